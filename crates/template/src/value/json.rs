//! Reads and writes JSON with all digits of its integers. `serde_json` rounds those beyond 64 bits, and its feature
//! against that would change every number that the program serializes.

use std::fmt::Write as _;

use minijinja::Value;
use minijinja::value::ValueKind;
use serde::de::IgnoredAny;

use super::number::{self, entries};

/// Builds the value of a text that a parser has accepted as JSON, which also bounds its depth.
pub fn read(valid: &str) -> Option<Value> {
    Reader { rest: valid }.read_value()
}

struct Reader<'t> {
    rest: &'t str,
}

impl Reader<'_> {
    fn read_value(&mut self) -> Option<Value> {
        match self.peek()? {
            b'"' => self.read_string(),
            b'[' => self.read_items(b']', Self::read_value).map(Value::from),
            b'{' => {
                let members = self.read_items(b'}', |reader| Some((reader.read_value()?, reader.read_value()?)));
                members.map(Value::from_pairs)
            }
            _ => self.read_word(),
        }
    }

    fn read_items<T>(&mut self, close: u8, read_item: fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        self.rest = &self.rest[1..];
        let mut items = Vec::new();
        while self.peek()? != close {
            items.push(read_item(self)?);
        }
        self.rest = &self.rest[1..];
        Some(items)
    }

    fn read_string(&mut self) -> Option<Value> {
        let (quoted, rest) = self.rest.split_at(quoted_length(self.rest)?);
        self.rest = rest;
        if quoted.contains('\\') {
            return serde_json::from_str::<String>(quoted).ok().map(Value::from);
        }
        Some(Value::from(&quoted[1..quoted.len() - 1]))
    }

    fn read_word(&mut self) -> Option<Value> {
        let end = self.rest.bytes().position(|byte| byte <= b' ' || matches!(byte, b',' | b']' | b'}'));
        let (word, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        match word {
            "null" => Some(Value::from(())),
            "true" => Some(Value::from(true)),
            "false" => Some(Value::from(false)),
            // As `serde_json` has it: no integer keeps this sign.
            "-0" => Some(Value::from(-0.0)),
            _ => number::parse(word),
        }
    }

    /// Skips whitespace and separators, and gives the next byte.
    fn peek(&mut self) -> Option<u8> {
        let at = self.rest.bytes().position(|byte| byte > b' ' && !matches!(byte, b',' | b':'))?;
        self.rest = &self.rest[at..];
        self.rest.bytes().next()
    }
}

/// The bytes of the string at the start of a text, with its single or double quotes.
pub fn quoted_length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut at = 1;
    while *bytes.get(at)? != bytes[0] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    Some(at + 1)
}

/// A value as JSON without whitespace.
#[must_use]
pub fn to_string(value: &Value) -> String {
    let mut json = String::new();
    write(value, &mut json);
    json
}

/// Appends a value as JSON.
pub fn write(value: &Value, json: &mut String) {
    if let Some(text) = value.as_str().filter(|_| value.kind() == ValueKind::String) {
        return write_string(text, json);
    }
    match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => {
            json.push('[');
            for (index, item) in value.try_iter().into_iter().flatten().enumerate() {
                json.push_str(if index == 0 { "" } else { "," });
                write(&item, json);
            }
            json.push(']');
        }
        ValueKind::Map => {
            json.push('{');
            for (index, (key, member)) in entries(value).enumerate() {
                json.push_str(if index == 0 { "" } else { "," });
                match key.as_str() {
                    Some(key) => write_string(key, json),
                    None => write_string(&to_string(&key), json),
                }
                json.push(':');
                write(&member, json);
            }
            json.push('}');
        }
        _ if number::is_numeral(value) => match value.to_string() {
            text if serde_json::from_str::<IgnoredAny>(&text).is_ok() => json.push_str(&text),
            _ => write(&number::strip_spelling(value), json),
        },
        _ if value.is_integer() => {
            let _ = write!(json, "{value}");
        }
        _ => json.push_str(&serde_json::to_string(value).expect("every scalar has a JSON form")),
    }
}

/// Appends text as a JSON string.
pub fn write_string(text: &str, json: &mut String) {
    if text.bytes().any(|byte| byte < b' ' || matches!(byte, b'"' | b'\\')) {
        return json.push_str(&serde_json::to_string(text).expect("every text has a JSON form"));
    }
    json.extend(["\"", text, "\""]);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn integers_keep_their_digits() {
        let text = format!(r#"[18446744073709551616,{{"n":-89000000001234567891}},{}]"#, "7".repeat(78));
        assert_eq!(read(&text).as_ref().map(to_string), Some(text));
    }

    fn document() -> impl Strategy<Value = serde_json::Value> {
        let scalar = prop_oneof![
            Just(json!(null)),
            any::<bool>().prop_map(|value| json!(value)),
            any::<i64>().prop_map(|value| json!(value)),
            any::<f64>().prop_map(|value| json!(value)),
            any::<String>().prop_map(|value| json!(value)),
        ];
        scalar.prop_recursive(3, 20, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(|items| json!(items)),
                prop::collection::btree_map("(?s).{0,4}", inner, 0..4).prop_map(|members| json!(members)),
            ]
        })
    }

    proptest! {
        #[test]
        fn what_serde_json_wrote_is_written_again(document in document()) {
            let value = read(&format!("{document:#}"));
            prop_assert_eq!(value.as_ref().map(to_string), Some(document.to_string()));
        }
    }
}
