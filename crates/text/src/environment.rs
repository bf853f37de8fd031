//! Environment variables that a scenario references, with the syntax of master and worker configurations: `${NAME}` or
//! `${NAME:-default}`.
//!
//! The process that reads a scenario's data files also resolves the variables. The values are therefore sent to a
//! cluster with those files, and never appear in the scenario's text.

use std::io;

use crate::line_break::without_line_break;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EnvironmentVariable<'t> {
    pub name: &'t str,
    /// What stands for it if it is not set or empty.
    pub default: Option<&'t str>,
}

impl<'t> EnvironmentVariable<'t> {
    /// The variable that a whole text stands for.
    #[must_use]
    pub fn parse(text: &'t str) -> Option<Self> {
        Self::named(text.strip_prefix("${")?.strip_suffix('}')?)
    }

    /// The variable that stands between the braces.
    #[must_use]
    pub fn named(inside: &'t str) -> Option<Self> {
        let (name, default) = inside.split_once(":-").map_or((inside, None), |(name, default)| (name, Some(default)));
        let is_first = |character: char| character.is_ascii_alphabetic() || character == '_';
        let is_name = name.starts_with(is_first)
            && name.chars().all(|character| is_first(character) || character.is_ascii_digit());
        is_name.then_some(Self { name, default })
    }

    /// A variable that a text seems to mean, whole or in part: one in capitals, as they are in the environment.
    #[must_use]
    pub fn meant_in(text: &'t str) -> Option<Self> {
        text.split("${").skip(1).find_map(|rest| {
            let variable = Self::named(&rest[..rest.find('}')?])?;
            let has = |is_such: fn(&char) -> bool| variable.name.chars().any(|character| is_such(&character));
            (has(char::is_ascii_uppercase) && !has(char::is_ascii_lowercase)).then_some(variable)
        })
    }

    /// The name under which it is asked for, which no data file has.
    #[must_use]
    pub fn key(&self) -> String {
        format!("${{{}}}", self.name)
    }

    /// The variable's value, or else its default, given the result of reading its key.
    ///
    /// # Errors
    /// The reason why it has neither.
    pub fn value(&self, read: io::Result<Vec<u8>>) -> Result<String, String> {
        let text =
            read.and_then(|bytes| String::from_utf8(bytes).map_err(|_| io::Error::other("it is not valid UTF-8")));
        let reason = match text.as_deref().map(without_line_break) {
            Ok("") => "it is empty".to_owned(),
            Ok(value) => return Ok(value.to_owned()),
            Err(reason) => reason.to_string(),
        };
        let (name, default) = (self.name, self.default.map(str::to_owned));
        default.ok_or_else(|| {
            format!("the variable {name} has no value: {reason}; `${{{name}:-default}}` gives it a default")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_is_all_of_a_text() {
        let of = |text| EnvironmentVariable::parse(text).map(|variable| (variable.name, variable.default));
        assert_eq!(of("${SHOP_USER}"), Some(("SHOP_USER", None)));
        assert_eq!(of("${URL:-http://x/{a}}"), Some(("URL", Some("http://x/{a}"))));
        assert_eq!(of("${A:-}"), Some(("A", Some(""))));
        for text in ["$A", "${}", "${1A}", "a${A}", "${A} ", "${A-b}", "{{ A }}", "${A}${B}"] {
            assert_eq!(of(text), None, "{text}");
        }
        assert_eq!(EnvironmentVariable::parse("${A:-b}").map(|variable| variable.key()).as_deref(), Some("${A}"));
    }

    #[test]
    fn a_variable_in_capitals_is_meant_also_within_a_text() {
        let meant_in = |text| EnvironmentVariable::meant_in(text).map(|variable| variable.name);
        for text in ["${API_KEY}", "Bearer ${API_KEY}", "`${name}` ${API_KEY:-x}", "${ ${API_KEY}"] {
            assert_eq!(meant_in(text), Some("API_KEY"), "{text}");
        }
        for text in ["${name}", "${Name}", "$API_KEY", "{API_KEY}", "${_}", "${API_KEY", "${{ API_KEY }}"] {
            assert_eq!(meant_in(text), None, "{text}");
        }
    }
}
