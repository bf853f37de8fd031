//! The values of `--accept-gap` and `--fail-on`: a code, and perhaps one of its subjects.

use std::fmt;
use std::sync::Arc;

use akrida_text::limits::REASON_CHARS_MAX;
use serde::{Deserialize, Serialize};

use crate::{Code, OVERFLOW_SUBJECT};

/// Written as `CODE` or `CODE=NAME`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Selector {
    /// A text, so that a master keeps a code that it does not know.
    code: Arc<str>,
    name: Option<Arc<str>>,
}

impl Selector {
    /// Reads a value of `--fail-on`.
    ///
    /// # Errors
    /// What is wrong, and what is allowed.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (word, name) = split(text);
        match (word.parse::<Code>()?.row().subject, name) {
            (None, Some(_)) => Err(format!("`{word}` is about the whole run and takes no name")),
            (_, Some(name)) if !(1..=REASON_CHARS_MAX).contains(&name.chars().count()) => {
                Err(format!("expected a name of 1 to {REASON_CHARS_MAX} characters after `{word}=`"))
            }
            _ => Ok(Self { code: word.into(), name: name.map(Arc::from) }),
        }
    }

    /// Reads a value of `--accept-gap`.
    ///
    /// # Errors
    /// As [`Self::parse`], and if the code is no gap.
    pub fn parse_gap(text: &str) -> Result<Self, String> {
        let word = split(text).0;
        let gaps = || Code::ALL.iter().copied().filter(|code| code.can_be_accepted());
        let problem = match Code::from_name(word) {
            code if code.can_be_accepted() => return Self::parse(text),
            Code::Other => Code::describe_unknown(word, gaps()),
            _ => format!("`{word}` is not a gap and cannot be accepted"),
        };
        Err(format!("{problem} (allowed: {})", Vec::from_iter(gaps().map(Code::as_str)).join(", ")))
    }

    #[must_use]
    pub fn code(&self) -> Code {
        Code::from_name(&self.code)
    }

    #[must_use]
    pub fn has_name(&self) -> bool {
        self.name.is_some()
    }

    /// Whether it is this notice. The name of a request may leave out its method, and that of an option its dashes.
    #[must_use]
    pub fn covers(&self, code: Code, subject: Option<&str>) -> bool {
        let without_method = subject
            .and_then(|subject| subject.split_once(' '))
            .filter(|(method, _)| method.chars().all(|letter| letter.is_ascii_uppercase()));
        let short = without_method.map(|(_, rest)| rest).or(subject.and_then(|subject| subject.strip_prefix("--")));
        let is_subject = |name: &str| [subject, short].contains(&Some(name));
        *self.code == *code.as_str() && self.name.as_deref().is_none_or(is_subject)
    }

    /// The same, where a notice that stands for several subjects may include this one.
    #[must_use]
    pub fn may_cover(&self, code: Code, subject: Option<&str>) -> bool {
        self.covers(code, subject) || (self.code() == code && subject == Some(OVERFLOW_SUBJECT))
    }
}

fn split(text: &str) -> (&str, Option<&str>) {
    text.split_once('=').map_or((text.trim(), None), |(word, name)| (word.trim(), Some(name.trim())))
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.code)?;
        self.name.iter().try_for_each(|name| write!(f, "={name}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_needs_no_dashes() {
        let covers = |text: &str| Selector::parse(text).unwrap().covers(Code::OptionIgnored, Some("--env"));
        assert_eq!(
            ["option_ignored=env", "option_ignored=--env", "option_ignored=en"].map(covers),
            [true, true, false]
        );
    }

    #[test]
    fn it_covers_one_code_and_at_most_one_name() {
        let covers = |text: &str, subject| Selector::parse_gap(text).unwrap().covers(Code::NameNeverSucceeded, subject);
        for text in ["name_never_succeeded", "name_never_succeeded=/a?b=1", " name_never_succeeded = GET /a?b=1"] {
            assert!(covers(text, Some("GET /a?b=1")), "{text}");
        }
        for text in ["name_stopped_succeeding", "name_never_succeeded=/a", "name_never_succeeded=POST /a?b=1"] {
            assert!(!covers(text, Some("GET /a?b=1")), "{text}");
        }
        assert!(!covers("name_never_succeeded=/a", None));
    }

    #[test]
    fn an_error_names_the_nearest_code_or_the_rule() {
        for (text, start) in [
            ("users-not-reched", "unknown code `users-not-reched`, did you mean `users_not_reached`? (allowed: "),
            ("", "unknown code `` (allowed: "),
            ("threshold_missed", "`threshold_missed` is not a gap and cannot be accepted"),
            ("no_requests=/a", "`no_requests` is about the whole run and takes no name"),
            ("answers_overdue=", "expected a name of 1 to"),
        ] {
            let error = Selector::parse_gap(text).unwrap_err();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
