//! Numbers that the template engine cannot hold: those with a spelling of their own, and integers beyond 128 bits.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use minijinja::Value;
use minijinja::value::{Object, ObjectRepr, ValueKind};

/// A number that renders as it was written, such as `0042` or `1.10`.
struct Numeral {
    text: Box<str>,
    /// What arithmetic sees; `None` for an integer beyond 128 bits, whose text has no leading zeros.
    number: Option<Value>,
}

impl fmt::Debug for Numeral {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Object for Numeral {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn is_true(self: &Arc<Self>) -> bool {
        self.number.as_ref().is_none_or(Value::is_true)
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Parses a decimal number. Integers keep all their digits; anything else becomes a 64-bit float.
pub fn parse(text: &str) -> Option<Value> {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    if unsigned.is_empty() || !unsigned.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse::<f64>().ok().filter(|float| float.is_finite()).map(Value::from);
    }
    let small = text.parse::<i64>().map(Value::from).or_else(|_| text.parse::<u64>().map(Value::from));
    let large = small.or_else(|_| text.parse::<i128>().map(Value::from));
    Some(large.unwrap_or_else(|_| {
        let sign = if text.starts_with('-') { "-" } else { "" };
        let text = format!("{sign}{}", unsigned.trim_start_matches('0')).into();
        Value::from_object(Numeral { text, number: None })
    }))
}

/// Parses a decimal number that renders as `text`.
pub fn parse_as_written(text: &str) -> Option<Value> {
    let number = parse(text)?;
    if number.to_string() == text {
        return Some(number);
    }
    Some(Value::from_object(Numeral { text: text.into(), number: Some(number) }))
}

/// Whether a value is a number that the engine does not take for one.
pub fn is_numeral(value: &Value) -> bool {
    value.downcast_object_ref::<Numeral>().is_some()
}

/// Whether a value is a number of any kind.
pub fn is_number(value: &Value) -> bool {
    value.is_number() || is_numeral(value)
}

/// The number that a value is, or that its text spells.
pub fn coerce(value: &Value) -> Option<Value> {
    match value.as_str() {
        Some(text) => parse(text.trim()),
        None => is_number(value).then(|| value.clone()),
    }
}

/// Whether there is a numeral in a value, at any depth.
pub fn has_numeral(value: &Value) -> bool {
    match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => value.try_iter().is_ok_and(|mut all| all.any(|one| has_numeral(&one))),
        ValueKind::Map => entries(value).any(|(_, member)| has_numeral(&member)),
        _ => is_numeral(value),
    }
}

/// Replaces the numerals in a value by their numbers, at any depth. Integers beyond 128 bits remain.
pub fn strip_spelling(value: &Value) -> Value {
    if !has_numeral(value) {
        return value.clone();
    }
    match value.downcast_object_ref::<Numeral>() {
        Some(numeral) => numeral.number.as_ref().unwrap_or(value).clone(),
        None if value.kind() == ValueKind::Map => {
            Value::from_pairs(entries(value).map(|(key, member)| (key, strip_spelling(&member))))
        }
        None => value.try_iter().into_iter().flatten().map(|item| strip_spelling(&item)).collect(),
    }
}

/// The keys and values of a map.
pub fn entries(map: &Value) -> impl Iterator<Item = (Value, Value)> {
    map.as_object().and_then(|object| object.try_iter_pairs()).into_iter().flatten()
}

/// Orders two numbers by their value.
pub fn order(left: &Value, right: &Value) -> Ordering {
    if left.is_number() && right.is_number() {
        return if left == right { Ordering::Equal } else { left.cmp(right) };
    }
    let (left, right) = (strip_spelling(left), strip_spelling(right));
    if left.is_number() && right.is_number() {
        return order(&left, &right);
    }
    // One has at least 39 digits, so the other's fraction does not matter.
    let digits = |number: Value| match f64::try_from(number.clone()) {
        Ok(float) if !number.is_integer() => format!("{float:.0}"),
        _ => number.to_string(),
    };
    let (left, right) = (digits(left), digits(right));
    match (left.starts_with('-'), right.starts_with('-')) {
        (false, false) => (left.len(), &left).cmp(&(right.len(), &right)),
        (true, true) => (right.len(), &right).cmp(&(left.len(), &left)),
        (left_is_negative, right_is_negative) => right_is_negative.cmp(&left_is_negative),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_of_any_length_are_ordered_by_value() {
        let long = "9".repeat(45);
        let ascending = [
            &format!("-1{long}"),
            &format!("-{long}"),
            "-1e40",
            "-89000000001234567891",
            "-0.5",
            "0042",
            "9007199254740992",
            "9007199254740993",
            "89000000001234567891",
            "89000000001234567892",
            &format!("{}8", &long[1..]),
            &format!("+0{long}"),
            "1e50",
        ]
        .map(|text| parse_as_written(text).expect(text));
        for (i, left) in ascending.iter().enumerate() {
            for (j, right) in ascending.iter().enumerate() {
                assert_eq!(order(left, right), i.cmp(&j), "{left} and {right}");
            }
        }
    }

    #[test]
    fn only_decimal_numbers_are_parsed() {
        for text in ["", "-", "inf", "NaN", "1e999", "0x1F", "1,5", "1_000", "7 kg", "+-1"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
