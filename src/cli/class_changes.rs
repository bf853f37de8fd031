//! `--config-users`: overrides of a scenario's user classes, as inline JSON or JSON files.

use akrida_api::ClassConfig;
use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_model::class_change::ClassChange;
use akrida_os::file::read_up_to;
use serde_json::Value;

use super::Environment;

const EXAMPLE: &str =
    r#"allowed: JSON such as {"user_class_name": "Buyer", "weight": 2}, a list of it, or the name of a .json file"#;

/// Reads the values of the option.
///
/// # Errors
/// What is wrong with the first one that is.
pub(super) fn read(texts: &[String], environment: &Environment) -> Result<Vec<ClassChange>, String> {
    let mut changes = Vec::new();
    for text in texts {
        let wrong = |reason: String| format!("{text}: {reason}; {EXAMPLE}");
        for settings in settings_in(text, environment).map_err(wrong)? {
            let settings: ClassConfig = serde_json::from_value(settings).map_err(|error| wrong(error.to_string()))?;
            changes.push(settings.change().map_err(wrong)?);
        }
    }
    Ok(changes)
}

/// The objects in a value, which is a file if its name ends like one.
fn settings_in(text: &str, environment: &Environment) -> Result<Vec<Value>, String> {
    let value: serde_json::Result<Value> = if text.ends_with(".json") {
        let bytes = read_up_to(&environment.current_dir.join(text), CONFIG_BYTES_MAX);
        serde_json::from_slice(&bytes.map_err(|error| format!("cannot be read: {error}"))?)
    } else {
        serde_json::from_str(text)
    };
    match value.map_err(|error| format!("invalid JSON: {error}"))? {
        Value::Array(several) => Ok(several),
        one => Ok(vec![one]),
    }
}
