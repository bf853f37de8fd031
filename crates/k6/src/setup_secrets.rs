//! Finds the credentials in a setup's data. It also holds URLs and ids, which belong in request names.

use akrida_model::hooks::HookValues;
use akrida_samples::mask::find_in_message;
use akrida_text::secret_names::is_secret_name;
use serde_json::Value;

/// What stands under a credential's name or its plural, and a bare string, as from `return token`.
pub(crate) fn find(values: &HookValues) -> Vec<String> {
    let mut found = find_in_message(&[], values.0.as_bytes());
    let values: Value = serde_json::from_str(&values.0).unwrap_or_default();
    collect(&values["data"], true, &mut found);
    found
}

fn collect(value: &Value, is_secret: bool, found: &mut Vec<String>) {
    match value {
        Value::String(text) if is_secret && !text.starts_with('/') && !text.contains("://") => found.push(text.clone()),
        Value::Array(items) => items.iter().for_each(|item| collect(item, is_secret, found)),
        Value::Object(members) => {
            for (name, member) in members {
                let is_secret = is_secret_name(name) || name.strip_suffix('s').is_some_and(is_secret_name);
                collect(member, is_secret, found);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_found_in_their_usual_places_and_ids_are_not() {
        let is_found = |data: &str| {
            find(&HookValues(format!(r#"{{"data":{data}}}"#).into())).iter().any(|one| one.contains("value-1"))
        };
        for data in [
            r#""value-1""#,
            r#"["value-1"]"#,
            r#"{"tokens":["value-1"]}"#,
            r#"{"token":["value-1"]}"#,
            r#"{"users":[{"authToken":"value-1"}]}"#,
        ] {
            assert!(is_found(data), "{data}");
        }
        for data in [r#"{"ids":["value-1"]}"#, r#""http://value-1.test""#, r#"[{"id":"value-1"}]"#] {
            assert!(!is_found(data), "{data}");
        }
    }
}
