//! Remembers what servers said before: a value that is sent back to them is no constant. A variable stands for it, which
//! is taken from the response that had the value first.

#![allow(clippy::disallowed_types, reason = "only looked up, so their order never shows")]

use std::collections::{HashMap, HashSet};

use serde_json::Value;

use super::value_path;
use crate::draft::unique;
use crate::har::entry::Recorded;
use crate::text::identifier;

/// Shorter words are in responses by chance.
const TOKEN_CHARS_MIN: usize = 16;
const TOKEN_CHARS_MAX: usize = 4_096;

/// A scenario has not many more patterns.
const TAKEN_MAX: usize = 200;

/// Words of responses that look as if they had been made for one visitor.
#[derive(Default)]
pub(super) struct ResponseValues<'n> {
    /// The words, and the response that had them first.
    words: HashMap<&'n str, Source<'n>>,
    taken: Vec<Taken<'n>>,
    told: HashSet<&'n str>,
}

struct Source<'n> {
    /// Which of the translated requests it answered, from 0.
    request: usize,
    /// This request, for people.
    name: String,
    body: &'n str,
}

/// A variable that is taken from a response.
pub(super) struct Taken<'n> {
    word: &'n str,
    /// Which of the translated requests takes it, from 0.
    pub(super) request: usize,
    pub(super) variable: String,
    /// Where it is found, as `extract` says it.
    pub(super) from: Value,
}

impl<'n> ResponseValues<'n> {
    /// Notes what a translated request was answered, if need be after redirects: variables are taken from the last response.
    pub(super) fn learn(&mut self, entry: &Recorded<'n>, request: usize) {
        let response = entry.response.filter(|_| entry.redirects_to.is_none());
        let body = response.and_then(|response| response.path(&["content", "text"])?.str()).unwrap_or_default();
        for word in body.split(|character: char| !is_of_token(character)) {
            if is_token(word) {
                let source = || Source { request, name: format!("{} {}", entry.method, entry.url.path()), body };
                self.words.entry(word).or_insert_with(source);
            }
        }
    }

    /// The variable in place of a value that a response had. If the value cannot be told from others there, it is the name of
    /// the request, once.
    pub(super) fn variable_of(&mut self, value: &str, name: &str) -> Option<Result<String, &str>> {
        let (&word, source) = self.words.get_key_value(value)?;
        if let Some(taken) = self.taken.iter().find(|taken| taken.word == word) {
            return Some(Ok(taken.variable.clone()));
        }
        // Looking for it again would go through all of a response for each request that has it.
        if self.told.contains(word) {
            return None;
        }
        let from = if self.taken.len() < TAKEN_MAX { value_path::of(word, source.body) } else { None };
        let Some(from) = from else {
            self.told.insert(word);
            return Some(Err(source.name.as_str()));
        };
        let variable = self.free_variable(name);
        self.taken.push(Taken { word, request: source.request, variable: variable.clone(), from });
        Some(Ok(variable))
    }

    /// A variable of about this name that no response gives.
    pub(super) fn free_variable(&self, name: &str) -> String {
        let is_used = |name: &str| self.taken.iter().any(|taken| taken.variable == identifier(name));
        identifier(&unique(name, is_used))
    }

    /// The variables that are taken from responses.
    pub(super) fn taken(&self) -> &[Taken<'n>] {
        &self.taken
    }
}

fn is_of_token(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_.~+/=".contains(character)
}

/// Long, and of letters and digits: a session, a signature, an id.
fn is_token(word: &str) -> bool {
    (TOKEN_CHARS_MIN..=TOKEN_CHARS_MAX).contains(&word.len())
        && word.bytes().any(|byte| byte.is_ascii_digit())
        && word.bytes().any(|byte| byte.is_ascii_alphabetic())
}
