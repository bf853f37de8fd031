//! Comparisons. CSV cells, headers and markup only have text, so text that spells a number compares as that number.

use std::cmp::Ordering;

use minijinja::Value;
use minijinja::value::ValueKind;

use super::number::{self, entries, is_number};

/// Why two values have no order. It leaves them out, because messages are keys of the error statistics.
const TEXT_AND_NUMBER: &str =
    "cannot compare a number with text that is not a number; `| float(0)` gives such text a value";
const COLLECTION_AND_NUMBER: &str =
    "cannot compare a number with a list or an object; use `| length`, or `all: false` in its extraction";

/// Whether two values are equal as JSON: numbers by value, and never equal to text.
pub fn equal_strictly(left: &Value, right: &Value) -> bool {
    equal_by(left, right, |left, right| left.kind() == right.kind() && left == right)
}

/// Whether two values are equal, where text equals the number or boolean that it spells. Two texts are equal only
/// character by character.
pub fn equal_loosely(left: &Value, right: &Value) -> bool {
    equal_by(left, right, |left, right| match (left.as_str(), right.as_str()) {
        (Some(text), None) => spells(text, right),
        (None, Some(text)) => spells(text, left),
        _ => left == right,
    })
}

fn spells(text: &str, value: &Value) -> bool {
    if value.kind() == ValueKind::Bool {
        return text.trim().eq_ignore_ascii_case(if value.is_true() { "true" } else { "false" });
    }
    is_number(value) && number::parse(text.trim()).is_some_and(|parsed| number::order(&parsed, value).is_eq())
}

fn equal_by(left: &Value, right: &Value, scalars_equal: fn(&Value, &Value) -> bool) -> bool {
    match (left.kind(), right.kind()) {
        (ValueKind::String, ValueKind::String) => left == right,
        (ValueKind::Seq | ValueKind::Iterable, ValueKind::Seq | ValueKind::Iterable) => {
            let items = |list: &Value| list.try_iter().into_iter().flatten();
            items(left).count() == items(right).count()
                && items(left).zip(items(right)).all(|(left, right)| equal_by(&left, &right, scalars_equal))
        }
        (ValueKind::Map, ValueKind::Map) => {
            left.len() == right.len()
                && entries(left).all(|(key, member)| {
                    right.get_item(&key).is_ok_and(|other| equal_by(&member, &other, scalars_equal))
                })
        }
        _ if is_number(left) && is_number(right) => number::order(left, right).is_eq(),
        _ => scalars_equal(left, right),
    }
}

/// Orders two values, by their numbers if both are numbers or spell one.
///
/// # Errors
/// When one is a number and the other is other text, a list or an object.
pub fn order(left: &Value, right: &Value) -> Result<Ordering, &'static str> {
    if let (Some(left), Some(right)) = (number::coerce(left), number::coerce(right)) {
        return Ok(number::order(&left, &right));
    }
    let other = [(left, right), (right, left)].into_iter().find(|(one, _)| is_number(one));
    match other.map(|(_, other)| other.kind()) {
        Some(ValueKind::String) => Err(TEXT_AND_NUMBER),
        Some(ValueKind::Seq | ValueKind::Iterable | ValueKind::Map) => Err(COLLECTION_AND_NUMBER),
        _ => Ok(number::strip_spelling(left).cmp(&number::strip_spelling(right))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::json::read;

    #[test]
    fn json_values_are_equal_by_value_and_type() {
        for (left, right, strictly, loosely) in [
            (r#"{"a": [1, 2.0]}"#, r#"{"a": [1.0, 2]}"#, true, true),
            (r#"{"a": 1}"#, r#"{"a": 1, "b": 2}"#, false, false),
            (r#"{"a": null}"#, r#"{"b": null}"#, false, false),
            ("[1]", r#"["1"]"#, false, true),
            ("true", r#""TRUE""#, false, true),
            ("true", "1", false, true),
            (r#""01""#, r#""1""#, false, false),
            ("9007199254740993", "9007199254740992", false, false),
            ("89000000001234567891", "89000000001234567892", false, false),
        ] {
            let (left, right) = (read(left).expect("JSON"), read(right).expect("JSON"));
            assert_eq!((equal_strictly(&left, &right), equal_loosely(&left, &right)), (strictly, loosely), "{left}");
        }
    }
}
