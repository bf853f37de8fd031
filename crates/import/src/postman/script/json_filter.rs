//! Conditions on a JSON response that no check has a key for, as JSONPath filters.
//!
//! `$[?$.count > 0]` finds all members of the response if the condition holds, and none otherwise.

use serde_json::Value;

use super::term::{LENGTH, Term};

/// A JSONPath that finds something if a condition has this value.
pub(super) fn path(condition: &Term, holds: bool) -> Option<String> {
    if let ("contains", Term::Constant(Value::Array(values)), Term::Json(path)) = parts(condition)? {
        let is_plain = |value: &Value| !value.is_array() && !value.is_object();
        let tests: Vec<String> = values.iter().map(|value| format!("{path} == {value}")).collect();
        let is_valid = holds && path != "$" && !tests.is_empty() && values.iter().all(is_plain);
        return is_valid.then(|| format!("$[?{}]", tests.join(" || ")));
    }
    let (operator, left, Term::Constant(right)) = parts(condition)? else { return None };
    let (subject, path) = match left {
        Term::Json(path) if path != "$" => (path.clone(), path),
        Term::Apply(LENGTH, operands, _) => match &operands[..] {
            [Term::Json(path)] => (format!("length({path})"), path),
            _ => return None,
        },
        _ => return None,
    };
    let test = match (operator, right) {
        ("is", Value::String(name)) => type_test(&subject, name)?,
        ("==" | "<" | "<=" | ">" | ">=", Value::Number(_) | Value::Bool(_) | Value::Null) => {
            format!("{subject} {operator} {right}")
        }
        ("==", Value::String(text)) if text.is_empty() => format!("{subject} == ''"),
        _ => return None,
    };
    // An empty response has no member to find.
    let is_true_of_empty = || {
        let order = 0.0.partial_cmp(&right.as_f64()?)?;
        Some(super::assertion::compare(operator, order)? == holds)
    };
    if path == "$" && is_true_of_empty() != Some(false) {
        return None;
    }
    Some(if holds { format!("$[?{test}]") } else { format!("$[?!({test})]") })
}

fn parts(condition: &Term) -> Option<(&str, &Term, &Term)> {
    match condition {
        Term::Binary(operator, left, right) => Some((operator, left, right)),
        _ => None,
    }
}

/// JSONPath has no test of types, but compares only values of one type. An empty array passes as an object, and the reverse.
fn type_test(path: &str, name: &str) -> Option<String> {
    Some(match &*name.to_lowercase() {
        "string" => format!("{path} >= ''"),
        "number" => format!("{path} >= 0 || {path} < 0"),
        "boolean" => format!("{path} == true || {path} == false"),
        "array" => format!("{path}[0] || length({path}) == 0 && {path} != ''"),
        "object" => format!("length({path}) >= 0 && !{path}[0] && !({path} >= '')"),
        _ => return None,
    })
}
