//! A JSON document for the JSONPath library, which holds and compares numbers as 64-bit floats.
//!
//! Neighbouring integers from 2^53 share a float. Before a query runs, each of them is replaced, in the document and in
//! the query, by a stand-in of the same rank that a float holds exactly. The places that the query finds are then read
//! from the text.

use std::ops::Range;
use std::sync::LazyLock;

use akrida_template::value::{json, number};
use minijinja::Value;
use minijinja::value::Serde;
use regex::Regex;
use serde_json_path::{JsonPath, PathElement};

/// From here on, not every integer is a float.
const INEXACT_FROM: u64 = 1 << 53;

/// Digits from which a float may not give a number back as it was.
const LONG_DIGITS: usize = 16;

/// A parsed JSON text.
#[derive(Debug)]
pub(crate) struct JsonDocument {
    tree: serde_json::Value,
    /// The text and its exact value, if the tree may have rounded a number.
    exact: Option<(Box<str>, Value)>,
}

impl JsonDocument {
    pub(crate) fn parse(text: &str) -> Result<Self, serde_json::Error> {
        let tree = match serde_json::from_str(text) {
            Ok(tree) => tree,
            Err(error) => return replace_lone_surrogates(text).map_or(Err(error), |text| Self::parse(&text)),
        };
        let exact = has_long_numbers(text).then(|| json::read(text)).flatten();
        Ok(Self { tree, exact: exact.map(|root| (text.into(), root)) })
    }

    /// The values that a path finds, in order. `source` is the path's text.
    pub(crate) fn query(&self, path: &JsonPath, source: &str) -> Vec<Value> {
        let Some((text, root)) = &self.exact else {
            return path.query(&self.tree).into_iter().map(|found| Value::from(Serde(found))).collect();
        };
        let ranked = source.contains('?').then(|| rank_numbers(text, source)).flatten();
        let (tree, path) = ranked.as_ref().map_or((&self.tree, path), |(tree, path)| (tree, path));
        let step = |value: Value, element: &PathElement<'_>| match *element {
            PathElement::Name(name) => value.get_attr(name).ok(),
            PathElement::Index(index) => value.get_item_by_index(index).ok(),
        };
        path.query_located(tree).locations().filter_map(|place| place.iter().try_fold(root.clone(), step)).collect()
    }

    /// Whether a path finds a list or an object.
    pub(crate) fn has_collection(&self, path: &JsonPath) -> bool {
        path.query(&self.tree).into_iter().any(|found| found.is_array() || found.is_object())
    }
}

/// The text with U+FFFD for each escape of half a surrogate pair; `None` if it has none. JSON allows them, and
/// JavaScript writes one for a string that was cut in an emoji, but `serde_json` refuses the whole text.
fn replace_lone_surrogates(text: &str) -> Option<String> {
    static ESCAPE: LazyLock<Regex> = LazyLock::new(|| {
        let (high, low) = (r"\\u[dD][89abAB][[:xdigit:]]{2}", r"\\u[dD][c-fC-F][[:xdigit:]]{2}");
        Regex::new(&format!(r"\\\\|{high}{low}|({high}|{low})")).expect("the pattern is a constant, and tested")
    });
    let mut replaced: Option<String> = None;
    for lone in ESCAPE.captures_iter(text).filter_map(|groups| groups.get(1)) {
        replaced.get_or_insert_with(|| text.to_owned()).replace_range(lone.range(), r"\ufffd");
    }
    replaced
}

/// Whether a text has a run of digits and points that may be a long number. Skips most of the other bytes.
fn has_long_numbers(text: &str) -> bool {
    let mut start = 0;
    while let Some(window) = text.as_bytes().get(start..start + LONG_DIGITS) {
        match window.iter().rposition(|byte| !matches!(byte, b'0'..=b'9' | b'.')) {
            Some(other) => start += other + 1,
            None => return true,
        }
    }
    false
}

/// A document and a query with stand-ins for their large numbers; `None` if the document has none.
fn rank_numbers(document: &str, query: &str) -> Option<(serde_json::Value, JsonPath)> {
    let (in_document, in_query) = (find_large_numbers(document), find_large_numbers(query));
    if in_document.is_empty() {
        return None;
    }
    let mut ranks: Vec<&Value> = in_document.iter().chain(&in_query).map(|(_, magnitude)| magnitude).collect();
    ranks.sort_by(|left, right| number::order(left, right));
    let replace = |text: &str, numbers: &[(Range<usize>, Value)]| {
        let (mut replaced, mut copied) = (String::with_capacity(text.len()), 0);
        for (range, magnitude) in numbers {
            let rank = ranks.partition_point(|other| number::order(other, magnitude).is_lt()) as u64;
            replaced.extend([&text[copied..range.start], &(INEXACT_FROM + 2 * rank).to_string()]);
            copied = range.end;
        }
        replaced + &text[copied..]
    };
    let tree = serde_json::from_str(&replace(document, &in_document)).ok()?;
    Some((tree, JsonPath::parse(&replace(query, &in_query)).ok()?))
}

/// The numbers from 2^53 in JSON or in a JSONPath, without their signs.
fn find_large_numbers(text: &str) -> Vec<(Range<usize>, Value)> {
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || !byte.is_ascii() || b"_.+-".contains(byte);
    let (mut found, mut at) = (Vec::new(), 0);
    while let Some(&first) = text.as_bytes().get(at) {
        let rest = &text[at..];
        let length = match first {
            b'"' | b'\'' => json::quoted_length(rest).unwrap_or(rest.len()),
            b'-' => 1,
            _ => rest.bytes().take_while(is_in_word).count().max(1),
        };
        if first.is_ascii_digit()
            && let Some(magnitude) = number::parse(&rest[..length])
            && number::order(&magnitude, &Value::from(INEXACT_FROM)).is_ge()
        {
            found.push((at..at + length, magnitude));
        }
        at += length;
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_a_surrogate_pair_is_a_replacement_character() {
        let document = JsonDocument::parse(r#"["a\ud83d", "\ud83d\ud83d\ude00\uDE00", "\\ud83d"]"#).expect("JSON");
        let found = document.query(&JsonPath::parse("$[*]").expect("valid"), "$[*]");
        assert_eq!(found, ["a\u{fffd}", "\u{fffd}😀\u{fffd}", r"\ud83d"].map(Value::from));
        assert!(JsonDocument::parse(r#"["\ud83d""#).is_err());
    }

    fn query(document: &str, source: &str) -> String {
        let found =
            JsonDocument::parse(document).expect("JSON").query(&JsonPath::parse(source).expect("valid"), source);
        json::to_string(&Value::from(found))
    }

    #[test]
    fn filters_tell_large_integers_apart() {
        for stem in ["900719925474099", "-900719925474099", "8900000000123456789", &"7".repeat(60)] {
            let [a, b, c] = [2, 3, 4].map(|last| format!("{stem}{last}"));
            let document =
                format!(r#"{{"own": {b}, "all": [{{"n": {a}}}, {{"n": {b}}}, {{"n": {c}}}, {{"n": "{b}"}}]}}"#);
            let above = if stem.starts_with('-') { &a } else { &c };
            assert_eq!(query(&document, &format!("$.all[?@.n=={b}].n")), format!("[{b}]"));
            assert_eq!(query(&document, &format!("$.all[?@.n > {b}].n")), format!("[{above}]"));
            assert_eq!(query(&document, "$.all[?@.n == $.own]"), format!(r#"[{{"n":{b}}}]"#));
            assert_eq!(query(&document, &format!("$.all[?@.n == {stem}5]")), "[]");
            assert_eq!(query(&document, "$..n"), format!(r#"[{a},{b},{c},"{b}"]"#));
        }
    }

    #[test]
    fn other_numbers_and_names_are_left_alone() {
        let document = r#"{"n90071992547409930": [1e20, 100000000000000000000, 5, 0.21291890726713458, "é"]}"#;
        assert_eq!(query(document, "$.n90071992547409930[?@ == 1e20]").split(',').count(), 2);
        assert_eq!(query(document, "$.n90071992547409930[?@ < 6]"), "[5,0.21291890726713458]");
    }
}
