//! The options that a locustfile adds, for pages and scripts that start its runs.

use akrida_locust::python::custom_options::CustomOption;
use akrida_locust::python::outline::Outline;
use serde_json::{Value, json};

/// An option with its value, if that may be shown.
pub(crate) fn describe(option: &CustomOption, outline: &Outline) -> Value {
    let value = outline.options.get(&option.name).unwrap_or(&Value::Null);
    let (may_be_shown, has_one) = (option.is_shown && !option.is_secret, !value.is_null() && value != "");
    json!({
        "name": option.name,
        "value": may_be_shown.then_some(value),
        "help": option.help,
        "choices": option.choices,
        "is_secret": option.is_secret,
        // A hidden value does not have to be entered again.
        "is_required": option.is_required && (may_be_shown || !has_one),
        "is_multiple": option.is_multiple || value.is_array(),
        "is_shown": option.is_shown,
    })
}
