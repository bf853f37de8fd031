//! What Locust takes for a user class, by `/user` and by `--config-users`.

use std::collections::BTreeMap;

use akrida_model::class_change::ClassChange;
use akrida_model::limits;
use serde::Deserialize;
use serde_json::Value;

/// The requested settings of a user class, with Locust's keys. An omitted key or an empty form field changes nothing.
#[derive(Clone, Debug, Deserialize)]
pub struct ClassConfig {
    user_class_name: String,
    host: Option<String>,
    #[serde(default)]
    weight: Value,
    #[serde(default)]
    fixed_count: Value,
    tasks: Option<Vec<String>>,
    /// Attributes that the locustfile gives the class.
    #[serde(flatten)]
    attributes: BTreeMap<String, Value>,
}

impl ClassConfig {
    /// The changes relative to the scenario.
    ///
    /// # Errors
    /// When something is no number, or out of range.
    pub fn change(self) -> Result<ClassChange, String> {
        let number = |value: &Value| match value {
            Value::Null => Ok(None),
            Value::String(text) if text.trim().is_empty() => Ok(None),
            Value::String(text) => text.trim().parse().map(Some).map_err(|_| format!("{text:?} is not a number")),
            other => other.as_f64().map(Some).ok_or_else(|| format!("{other} is not a number")),
        };
        let mut change = ClassChange {
            class: self.user_class_name,
            host: self.host.filter(|host| !host.trim().is_empty()),
            tasks: self.tasks,
            attributes: self.attributes,
            ..ClassChange::default()
        };
        if let Some(weight) = number(&self.weight)? {
            change.weigh(weight)?;
        }
        if let Some(count) = number(&self.fixed_count)? {
            if count < 0.0 || count.fract() != 0.0 || count > limits::USERS_MAX as f64 {
                return Err(format!("fixed_count: {count} is not a number of users"));
            }
            change.fixed_count = Some(count as u64);
        }
        Ok(change)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn change(json: Value) -> Result<ClassChange, String> {
        serde_json::from_value::<ClassConfig>(json).expect("settings").change()
    }

    #[test]
    fn what_locusts_form_sends_is_understood() {
        let sent = json!({
            "user_class_name": "A", "host": "", "weight": 2, "fixed_count": "3", "tasks": ["t"], "plan": {"name": "big"},
        });
        let expected = ClassChange {
            class: "A".to_owned(),
            weight_milli: Some(2_000),
            fixed_count: Some(3),
            host: None,
            tasks: Some(vec!["t".to_owned()]),
            attributes: [("plan".to_owned(), json!({"name": "big"}))].into(),
            host_was_shown: false,
        };
        assert_eq!(change(sent), Ok(expected));
        assert!(change(json!({"user_class_name": "A", "weight": "x"})).is_err());
        assert!(change(json!({"user_class_name": "A", "fixed_count": 1.5})).is_err());
    }
}
