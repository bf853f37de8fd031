//! The regular expressions of schemas (ECMA-262): matches texts, and makes up texts that match.

use std::cell::RefCell;
use std::collections::BTreeMap;

use fancy_regex::Regex;
use regex_syntax::hir::{Class, Hir, HirKind};

/// The longest text that is made up.
pub(super) const TEXT_CHARS_MAX: usize = 65_536;

/// The characters that are tried for a class, in turns if a pattern asks for a mixture, as those of passwords do.
const PREFERRED: [&str; 4] = ["a1A", "Aa1", "1aA", "!@#$_-aA1"];

/// The patterns of a description, each compiled once.
#[derive(Default)]
pub(super) struct Patterns(RefCell<BTreeMap<String, Option<Regex>>>);

impl Patterns {
    /// Whether a text matches. A pattern that cannot be compiled allows all.
    pub(super) fn allows(&self, pattern: &str, text: &str) -> bool {
        let mut compiled = self.0.borrow_mut();
        let regex = compiled.entry(pattern.to_owned()).or_insert_with(|| Regex::new(&translate(pattern, true)).ok());
        regex.as_ref().is_none_or(|regex| regex.is_match(text).unwrap_or(false))
    }
}

/// Texts that are likely to match, about `length` characters long if the pattern lets them; none if it is invalid.
/// Each `variant` gives other ones.
pub(super) fn samples(pattern: &str, length: usize, variant: usize) -> Vec<String> {
    let Ok(hir) = regex_syntax::parse(&translate(pattern, false)) else { return Vec::new() };
    let sample = |branch, growth, is_mixed| {
        let mut sampler = Sampler { text: String::new(), chars: 0, growth, branch, variant, is_mixed };
        sampler.write(&hir);
        sampler
    };
    let mut samples = Vec::new();
    for branch in 0..4 {
        let shortest = sample(branch, 0, false).chars;
        for (length, is_mixed) in [(length, false), (length, true), (length.max(12), true), (0, false)] {
            samples.push(sample(branch, length.saturating_sub(shortest), is_mixed).text);
        }
    }
    samples
}

/// A pattern in the syntax of Rust's engines, whole or without its lookarounds and backreferences.
fn translate(pattern: &str, is_whole: bool) -> String {
    let mut translated = String::with_capacity(pattern.len());
    let (mut in_class, mut depth, mut lookaround) = (false, 0_usize, None);
    let mut rest = pattern;
    while let Some(first) = rest.chars().next() {
        let escaped = rest[first.len_utf8()..].chars().next().filter(|_| first == '\\');
        let (token, after) = rest.split_at(first.len_utf8() + escaped.map_or(0, char::len_utf8));
        let is_lookaround = ["(?=", "(?!", "(?<=", "(?<!"].iter().any(|start| rest.starts_with(start));
        if !in_class && is_lookaround && !is_whole {
            lookaround.get_or_insert(depth);
        }
        let is_repetition = || after.starts_with(|next: char| next.is_ascii_digit());
        let replacement = match (token, in_class) {
            _ if !is_whole && escaped.is_some_and(|digit| digit.is_ascii_digit()) => "(?:)",
            (r"\d", _) => "[0-9]",
            (r"\w", _) => "[0-9A-Za-z_]",
            (r"\<" | r"\>", _) => &token[1..],
            ("[", true) if !after.starts_with(':') => r"\[",
            ("&", true) => r"\&",
            ("~", true) => r"\~",
            ("{", false) if !is_repetition() && !translated.ends_with(['p', 'P', 'u', 'x']) => r"\{",
            ("-", true) if translated.ends_with(']') || translated.ends_with(r"\s") => r"\-",
            _ => token,
        };
        if lookaround.is_none() {
            translated.push_str(replacement);
        }
        match (token, in_class) {
            ("[", false) => in_class = true,
            ("]", true) => in_class = false,
            ("(", false) => depth += 1,
            (")", false) => {
                depth = depth.saturating_sub(1);
                lookaround = lookaround.filter(|start| *start < depth);
            }
            _ => {}
        }
        rest = after;
    }
    translated
}

struct Sampler {
    text: String,
    chars: usize,
    /// Characters that repetitions may still add to their least.
    growth: usize,
    /// Which of several alternatives is taken.
    branch: usize,
    variant: usize,
    is_mixed: bool,
}

impl Sampler {
    fn write(&mut self, hir: &Hir) {
        match hir.kind() {
            HirKind::Empty | HirKind::Look(_) | HirKind::Class(Class::Bytes(_)) => {}
            HirKind::Literal(literal) => String::from_utf8_lossy(&literal.0).chars().for_each(|one| self.push(one)),
            HirKind::Class(Class::Unicode(class)) => {
                let ranges = || class.ranges().iter().map(|range| range.start()..=range.end());
                let preferred = PREFERRED[if self.is_mixed { self.chars % PREFERRED.len() } else { 0 }];
                let liked = preferred.chars().chain('b'..='z').chain('B'..='Z').chain('2'..='9');
                let allowed = liked.filter(|one| ranges().any(|range| range.contains(one)));
                let others = ranges().flatten().filter(|one| !one.is_control());
                if let Some(one) = allowed.chain(others).take(self.variant + 1).last() {
                    self.push(one);
                }
            }
            HirKind::Capture(group) => self.write(&group.sub),
            HirKind::Concat(parts) => parts.iter().for_each(|part| self.write(part)),
            HirKind::Alternation(branches) => self.write(&branches[(self.branch + self.variant) % branches.len()]),
            HirKind::Repetition(repetition) => {
                for round in 0..repetition.max.unwrap_or(u32::MAX) {
                    let (before, is_extra) = (self.chars, round >= repetition.min);
                    if is_extra && self.growth == 0 {
                        break;
                    }
                    let least = repetition.sub.properties().minimum_len().unwrap_or(1);
                    self.growth = self.growth.saturating_sub(if is_extra { least } else { 0 });
                    self.write(&repetition.sub);
                    if self.chars == before {
                        break;
                    }
                }
            }
        }
    }

    fn push(&mut self, character: char) {
        if self.chars < TEXT_CHARS_MAX {
            self.text.push(character);
            self.chars += 1;
        }
    }
}
