//! Masks the values of a setup in texts that people read.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::Value;

use crate::hooks::HookValues;
use crate::stats::measurements::{ErrorKey, ExceptionKey, Measurements};

/// Shorter values stay readable: masking `7` or `true` would garble every text.
const SECRET_BYTES_MIN: usize = 6;

/// Messages truncate long values, so a prefix of this length counts as the value.
const PREFIX_BYTES_MIN: usize = 16;

/// Sets of values that stay masked. Requests in flight still carry those from before a refresh.
const GENERATIONS_MAX: usize = 4;

/// Secrets by their first bytes.
type Index = BTreeMap<[u8; SECRET_BYTES_MIN], BTreeSet<String>>;

/// The texts to mask.
#[derive(Default)]
pub struct Secrets(VecDeque<Index>);

impl Secrets {
    /// Adds all strings and numbers in these values, also in the forms that they have in JSON and in URLs.
    pub fn add(&mut self, values: &HookValues) {
        let mut index = Index::new();
        collect(&serde_json::from_str(&values.0).unwrap_or_default(), &mut index);
        self.0.push_front(index);
        self.0.truncate(GENERATIONS_MAX);
    }

    /// The text with `***` in place of each secret.
    #[must_use]
    pub fn mask<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let (mut masked, mut copied) = (String::new(), 0);
        for (at, _) in text.char_indices() {
            if at >= copied
                && let Some(length) = self.match_length(&text[at..])
            {
                masked.extend([&text[copied..at], "***"]);
                copied = at + length;
            }
        }
        if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(masked + &text[copied..]) }
    }

    /// Masks the texts of failures and exceptions. Those that become equal are counted together.
    pub fn mask_measurements(&self, measurements: &mut Measurements) {
        for (key, count) in std::mem::take(&mut measurements.errors) {
            let key = ErrorKey { text: self.mask(&key.text).into(), ..key };
            measurements.errors.entry(key).and_modify(|known| known.merge(count)).or_insert(count);
        }
        for (key, count) in std::mem::take(&mut measurements.exceptions) {
            let key = ExceptionKey { message: self.mask(&key.message).into(), ..key };
            measurements.merge(&Measurements { exceptions: [(key, count)].into(), ..Measurements::default() });
        }
    }

    /// The bytes of the longest secret that a text starts with.
    fn match_length(&self, text: &str) -> Option<usize> {
        let start = text.as_bytes().first_chunk::<SECRET_BYTES_MIN>()?;
        let candidates = self.0.iter().filter_map(|index| index.get(start)).flatten();
        let lengths = candidates.filter_map(|secret| {
            let common = text.bytes().zip(secret.bytes()).take_while(|(ours, theirs)| ours == theirs).count();
            let common = text.floor_char_boundary(common);
            (common >= secret.len().min(PREFIX_BYTES_MIN) || text[common..].starts_with('…')).then_some(common)
        });
        lengths.max()
    }
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secrets")
    }
}

fn collect(value: &Value, index: &mut Index) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect(item, index)),
        Value::Object(members) => members.values().for_each(|member| collect(member, index)),
        Value::Number(number) => insert(&number.to_string(), index),
        Value::String(text) => {
            let quoted = value.to_string();
            let in_form: String = url::form_urlencoded::byte_serialize(text.as_bytes()).collect();
            let in_url = in_form.replace('+', "%20");
            let forms = [&quoted[1..quoted.len() - 1], in_form.as_str(), in_url.as_str()];
            text.lines().chain(forms).for_each(|form| insert(form, index));
        }
        Value::Null | Value::Bool(_) => {}
    }
}

fn insert(secret: &str, index: &mut Index) {
    if let Some(start) = secret.as_bytes().first_chunk() {
        index.entry(*start).or_default().insert(secret.to_owned());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::recorder::Recorder;

    fn secrets(json: &str) -> Secrets {
        let mut secrets = Secrets::default();
        secrets.add(&HookValues(json.into()));
        secrets
    }

    #[test]
    fn values_are_masked_at_any_depth_when_encoded_and_when_truncated() {
        let secrets = secrets(r#"{"id":7,"a":[{"key":"p&ss \"wörd\""}],"pin":123456,"t":"0123456789abcdefghij"}"#);
        for (text, masked) in [
            ("status was 407, id 7", "status was 407, id 7"),
            ("é p&ss \"wörd\" é 123456", "é *** é ***"),
            (r#"{"key":"p&ss \"wörd\""}"#, r#"{"key":"***"}"#),
            ("?a=p%26ss+%22w%C3%B6rd%22&b=p%26ss%20%22w%C3%B6rd%22", "?a=***&b=***"),
            ("was 0123456789abcdefg, and 01234567…", "was ***, and ***…"),
            ("p&ss \"wå", "p&ss \"wå"),
        ] {
            assert_eq!(secrets.mask(text), masked);
        }
    }

    #[test]
    fn values_from_before_a_refresh_stay_masked_and_equal_texts_are_counted_together() {
        let mut secrets = secrets(r#"{"t":"first-token"}"#);
        secrets.add(&HookValues(r#"{"t":"second-token"}"#.into()));
        let mut recorder = Recorder::default();
        recorder.record_exception("bad first-token", "");
        recorder.record_exception("bad second-token", "");
        let mut measured = recorder.drain();
        secrets.mask_measurements(&mut measured);
        let exceptions: Vec<_> = measured.exceptions.iter().map(|(key, seen)| (&*key.message, seen.count)).collect();
        assert_eq!(exceptions, [("bad ***", 2)]);
    }
}
