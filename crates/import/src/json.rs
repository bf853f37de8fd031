//! Bodies of JSON whose texts become templates.

use serde_json::Value;

/// A scenario holds no levels without end, and a body stands some way down in it.
const DEPTH_MAX: usize = 32;

/// Whether a body nests so deep that it has to be sent as text.
pub(crate) fn is_too_deep(value: &Value) -> bool {
    depth(value) > DEPTH_MAX
}

fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or_default(),
        Value::Object(entries) => 1 + entries.values().map(depth).max().unwrap_or_default(),
        _ => 0,
    }
}

/// A value with each text in it changed.
pub(crate) fn with_texts(value: Value, change: &mut impl FnMut(&str) -> String) -> Value {
    with_named_texts("", value, &mut |_, text| change(text))
}

/// A value with each text in it changed, which may depend on the key that it stands under. `name` is that of the value.
pub(crate) fn with_named_texts(name: &str, value: Value, change: &mut impl FnMut(&str, &str) -> String) -> Value {
    match value {
        Value::String(text) => Value::String(change(name, &text)),
        Value::Array(items) => items.into_iter().map(|item| with_named_texts(name, item, change)).collect(),
        Value::Object(entries) => {
            let changed = entries.into_iter().map(|(key, item)| {
                let item = with_named_texts(&key, item, change);
                (key, item)
            });
            Value::Object(changed.collect())
        }
        other => other,
    }
}
