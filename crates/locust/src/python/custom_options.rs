//! Options that a locustfile adds to those of Locust, and other values for them.

use std::collections::BTreeMap;

use akrida_text::secret_names::is_secret_field;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::outline::Outline;

/// An option that a locustfile adds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CustomOption {
    /// Its name, under which the code of the file finds its value.
    pub name: String,
    pub help: Option<String>,
    /// `int` or `float`, if its values are made so.
    pub number: Option<String>,
    /// The only values that it takes; any if there are none.
    pub choices: Vec<Value>,
    /// Whether its value is not shown.
    pub is_secret: bool,
    /// Whether a page wants a value of it.
    pub is_required: bool,
    /// Whether it takes several values.
    pub is_multiple: bool,
    /// Whether pages ask for it. Scripts may change all of them.
    pub is_shown: bool,
}

/// Why an option does not get another value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionError {
    /// There is no such option.
    #[error("the locustfile adds no option {name:?}; allowed: {}", .known.join(", "))]
    Unknown {
        name: String,
        /// Those that there are.
        known: Vec<String>,
    },
    /// It takes others.
    #[error("the option {name} takes {wanted}, not {text:?}")]
    Value {
        name: String,
        /// What it takes.
        wanted: String,
        /// What it was to be.
        text: String,
    },
}

impl Outline {
    /// The values of its options that are secrets, by name.
    #[must_use]
    pub fn find_secret_options(&self) -> BTreeMap<String, Value> {
        let is_declared = |name: &str| self.own_options.iter().any(|option| option.is_secret && option.name == name);
        let is_secret = |name: &str| is_secret_field(name) || is_declared(name);
        let is_given = |value: &Value| !(value.is_null() || value.is_boolean() || value == "");
        let secrets = self.options.iter().filter(|(name, value)| is_secret(name) && is_given(value));
        secrets.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// Sets options from the strings of a form: several strings for a list. Each value keeps its type, and an empty
    /// string changes only a string option that is not a secret.
    ///
    /// # Errors
    /// If there is no such option, or it does not take such a value.
    pub fn set_options(&mut self, texts: &BTreeMap<String, Vec<String>>) -> Result<(), OptionError> {
        let Self { options: values, own_options, replaced_options, .. } = self;
        for (name, texts) in texts {
            let option = own_options.iter().find(|option| option.name == *name);
            let Some((option, value)) = option.zip(values.get_mut(name)) else {
                let known = own_options.iter().map(|option| option.name.clone()).collect();
                return Err(OptionError::Unknown { name: name.clone(), known });
            };
            let before = std::mem::replace(value, option.changed(value, texts)?);
            if before != *value && !option.is_secret && !is_secret_field(name) {
                replaced_options.insert(name.clone(), before);
            }
        }
        Ok(())
    }

    /// The values that the start of an earlier run gave to options, unless the file or its command line has others by now.
    #[must_use]
    pub fn find_kept_options(&self, earlier: Self) -> BTreeMap<String, Value> {
        let Self { mut options, replaced_options, .. } = earlier;
        options
            .retain(|name, _| replaced_options.get(name).is_some_and(|before| self.options.get(name) == Some(before)));
        options
    }
}

impl CustomOption {
    /// The value that comes of these texts, in place of this one.
    fn changed(&self, value: &Value, texts: &[String]) -> Result<Value, OptionError> {
        if self.is_multiple || value.is_array() {
            // In JSON an item can contain a comma.
            let items = |text: &String| serde_json::from_str(text).unwrap_or_else(|_| split_at_commas(text));
            let texts = texts.iter().flat_map(items);
            let like = value.as_array().and_then(|values| values.first()).cloned().unwrap_or_default();
            let values = texts.map(|text| self.typed(&like, &text)).collect::<Result<Vec<_>, _>>()?;
            return Ok(if values.is_empty() && value.is_null() { Value::Null } else { values.into() });
        }
        match texts.first().map_or("", String::as_str) {
            "" if self.is_secret || !value.is_string() => Ok(value.clone()),
            text => self.typed(value, text),
        }
    }

    /// A text as a value of the same type as another one.
    fn typed(&self, like: &Value, text: &str) -> Result<Value, OptionError> {
        let refused = |wanted: String| OptionError::Value { name: self.name.clone(), wanted, text: text.to_owned() };
        if !self.choices.is_empty() {
            let chosen = self.choices.iter().find(|choice| text_of(choice) == text);
            let all = || self.choices.iter().map(text_of).collect::<Vec<_>>().join(", ");
            return chosen.cloned().ok_or_else(|| refused(format!("one of {}", all())));
        }
        match (like, self.number.as_deref()) {
            (Value::Bool(_), _) => Ok((text == "true").into()),
            (Value::Object(_), _) => Err(refused("no value here".to_owned())),
            (Value::Number(number), _) if number.is_f64() => float(text).ok_or_else(|| refused("a number".to_owned())),
            (_, Some("float")) => float(text).ok_or_else(|| refused("a number".to_owned())),
            (Value::Number(_), _) | (_, Some("int")) => {
                text.trim().parse::<i64>().map(Value::from).map_err(|_| refused("a whole number".to_owned()))
            }
            _ => Ok(text.into()),
        }
    }
}

fn float(text: &str) -> Option<Value> {
    text.trim().parse::<f64>().ok().filter(|number| number.is_finite()).map(Value::from)
}

/// A value as a form has it.
fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn split_at_commas(text: &str) -> Vec<String> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn outline() -> Outline {
        let told = json!({
            "version": "2.47.0",
            "classes": [],
            "options": {
                "title": "a", "quick": false, "share": 0.5, "count": 3, "ids": [], "region": null, "token": "s3cret",
            },
            "own_options": [
                {"name": "title"}, {"name": "quick"}, {"name": "share"}, {"name": "count"}, {"name": "ids", "number": "int"},
                {"name": "region", "choices": ["north", "south"]}, {"name": "token", "is_secret": true},
            ],
        });
        serde_json::from_value(told).expect("an outline")
    }

    fn with(texts: &[(&str, &[&str])]) -> Result<Outline, String> {
        let owned = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
        let texts: BTreeMap<_, _> = texts.iter().map(|(name, texts)| ((*name).to_owned(), owned(texts))).collect();
        let mut outline = outline();
        outline.set_options(&texts).map(|()| outline).map_err(|error| error.to_string())
    }

    #[test]
    fn texts_of_a_form_become_values_of_the_same_type() {
        let changed = with(&[
            ("title", &["b, c"]),
            ("quick", &["true"]),
            ("share", &["2"]),
            ("count", &[" 7"]),
            ("ids", &["1,2", "3"]),
            ("region", &["south"]),
            ("token", &["other"]),
        ]);
        let expected = json!({
            "title": "b, c", "quick": true, "share": 2.0, "count": 7, "ids": [1, 2, 3], "region": "south", "token": "other",
        });
        assert_eq!(json!(changed.expect("good values").options), expected);
    }

    #[test]
    fn an_item_of_a_json_list_keeps_its_comma() {
        let option = &outline().own_options[0];
        let changed = option.changed(&json!([]), &[r#"["a, b", "c"]"#.to_owned()]);
        assert_eq!(changed.ok(), Some(json!(["a, b", "c"])));
    }

    /// The value of an empty form field.
    const NOTHING: &[&str] = &[""];

    #[test]
    fn an_empty_text_empties_texts_alone() {
        let names = ["title", "quick", "share", "count", "ids", "region", "token"];
        let emptied = with(&names.map(|name| (name, NOTHING))).expect("good values").options;
        let before = outline().options;
        assert_eq!((&emptied["title"], &emptied["token"]), (&json!(""), &json!("s3cret")));
        assert!(names[1..].iter().all(|name| emptied[*name] == before[*name]), "{emptied:?}");
    }

    #[test]
    fn what_an_option_does_not_take_is_refused() {
        for (name, text, reason) in [
            ("count", "2.5", "the option count takes a whole number, not \"2.5\""),
            ("share", "nan", "the option share takes a number, not \"nan\""),
            ("ids", "1,x", "the option ids takes a whole number, not \"x\""),
            ("region", "east", "the option region takes one of north, south, not \"east\""),
            ("titel", "", "the locustfile adds no option \"titel\"; allowed: title, quick"),
        ] {
            let refused = with(&[(name, &[text])]).expect_err(name);
            assert!(refused.starts_with(reason), "{refused}");
        }
    }
}
