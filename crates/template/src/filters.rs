//! The filters that [rewritten](super::rewrite) templates call, and those of the engine that have to know our numbers.

use minijinja::value::{Kwargs, Rest, ValueKind};
use minijinja::{Environment, Error, ErrorKind, State, Value, filters, tests};

use crate::value::{compare, json, number};

/// Compares its input with its arguments, which are operators and operands in turn.
pub(super) const COMPARE: &str = "__compare";
/// Drops the spelling of numbers.
pub(super) const NUMBER: &str = "__number";
/// The same, and turns text that spells a number into that number.
pub(super) const FACTOR: &str = "__factor";
/// Turns a single match into a list of one.
pub(super) const MATCHES: &str = "__matches";
/// The same where text has a meaning too, and so is an error.
pub(super) const MATCHES_UNLESS_TEXT: &str = "__matches_unless_text";

/// The operators, and the other names of their tests, as in `selectattr('age', 'gt', 18)`.
const TESTS: [(&str, &[&str]); 7] = [
    ("==", &["eq", "equalto"]),
    ("!=", &["ne"]),
    ("<", &["lt", "lessthan"]),
    ("<=", &["le"]),
    (">", &["gt", "greaterthan"]),
    (">=", &["ge"]),
    ("in", &[]),
];

/// Adds the filters and tests to an environment.
pub(super) fn register(environment: &mut Environment<'static>) {
    environment.add_filter(COMPARE, compare_chain);
    environment.add_filter(NUMBER, number::strip_spelling);
    environment.add_filter(FACTOR, to_factor);
    environment.add_filter(MATCHES, to_matches);
    environment.add_filter(MATCHES_UNLESS_TEXT, to_matches_unless_text);
    environment.add_filter("int", to_integer);
    environment.add_filter("tojson", to_json);
    environment.add_test("even", |value: &Value| tests::is_even(to_factor(value)));
    environment.add_test("odd", |value: &Value| tests::is_odd(to_factor(value)));
    environment.add_test("divisibleby", is_divisible);
    for (operator, names) in TESTS {
        for name in names.iter().copied().chain([operator]) {
            environment
                .add_test(name, move |state: &State, left: &Value, right: &Value| holds(state, left, operator, right));
        }
    }
}

fn compare_chain(state: &State, first: &Value, rest: Rest<Value>) -> Result<bool, Error> {
    let mut left = first;
    for [operator, right] in rest.as_chunks().0 {
        if left.is_undefined() || right.is_undefined() {
            return Err(ErrorKind::UndefinedError.into());
        }
        if !holds(state, left, operator.as_str().unwrap_or_default(), right)? {
            return Ok(false);
        }
        left = right;
    }
    Ok(true)
}

fn holds(state: &State, left: &Value, operator: &str, right: &Value) -> Result<bool, Error> {
    let order = || compare::order(left, right).map_err(invalid);
    Ok(match operator {
        "==" => compare::equal_loosely(left, right),
        "!=" => !compare::equal_loosely(left, right),
        "<" => order()?.is_lt(),
        "<=" => order()?.is_le(),
        ">" => order()?.is_gt(),
        ">=" => order()?.is_ge(),
        "in" => contains(state, right, left)?,
        _ => !contains(state, right, left)?,
    })
}

fn contains(state: &State, container: &Value, wanted: &Value) -> Result<bool, Error> {
    // The engine goes first, as it counts the search towards the template's instructions.
    if tests::is_in(state, wanted, container)? {
        return Ok(true);
    }
    match container.kind() {
        ValueKind::String | ValueKind::Bytes => Ok(false),
        ValueKind::Map if !number::is_number(wanted) => Ok(false),
        ValueKind::Map => tests::is_in(state, &Value::from(wanted.to_string()), container),
        ValueKind::Seq | ValueKind::Iterable => {
            Ok(container.try_iter()?.any(|item| compare::equal_loosely(&item, wanted)))
        }
        _ => Err(invalid("`in` needs a list, an object or text; `all: true` makes an extraction a list")),
    }
}

fn is_divisible(value: &Value, divisor: &Value) -> Result<bool, Error> {
    let divisor = to_factor(divisor);
    if !divisor.is_true() {
        return Err(invalid("division by zero"));
    }
    Ok(tests::is_divisibleby(&to_factor(value), &divisor))
}

fn to_factor(value: &Value) -> Value {
    value.as_str().and_then(|text| number::parse(text.trim())).unwrap_or_else(|| number::strip_spelling(value))
}

fn to_matches(value: &Value) -> Value {
    // Null and empty text are the usual defaults for "no match".
    let is_no_match = value.is_undefined() || value.is_none() || value.as_str() == Some("");
    let is_list = matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable);
    if is_no_match || is_list { value.clone() } else { Value::from(vec![value.clone()]) }
}

fn to_matches_unless_text(value: &Value) -> Result<Value, Error> {
    if value.as_str().is_some_and(|text| !text.is_empty()) {
        return Err(invalid(
            "its JSONPath matched one text: add `all: true` for a list, or `all: false` for that text",
        ));
    }
    Ok(to_matches(value))
}

/// The engine's `int`, which would clamp long integers.
fn to_integer(
    state: &State,
    value: &Value,
    default: Option<Value>,
    base: Option<u32>,
    kwargs: Kwargs,
) -> Result<Value, Error> {
    let is_decimal = base.is_none() && !kwargs.has("base");
    let number = if is_decimal { to_factor(value) } else { value.clone() };
    if number::is_numeral(&number) {
        return Ok(number);
    }
    // The engine would speak of a float literal.
    let explain = |error| {
        if is_decimal && number.as_str().is_some() { invalid("`int` found text that is not a number") } else { error }
    };
    filters::int(state, &number, default, base, kwargs).map_err(explain)
}

/// The engine's `tojson`, which would put numerals in quotes.
fn to_json(value: &Value, indent: Option<Value>, kwargs: Kwargs) -> Result<Value, Error> {
    let value = number::strip_spelling(value);
    if number::has_numeral(&value) {
        return Ok(Value::from(json::to_string(&value)));
    }
    filters::tojson(&value, indent, kwargs)
}

fn invalid(reason: &'static str) -> Error {
    Error::new(ErrorKind::InvalidOperation, reason)
}
