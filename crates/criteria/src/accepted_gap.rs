//! A gap that a user accepts, so that it does not fail a strict run.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use akrida_model::limits::ENDPOINT_NAME_CHARS_MAX;
use akrida_text::likeness::closest;
use akrida_text::one_line::one_line;
use serde::{Deserialize, Serialize};

use crate::check_code::{Acceptance, Code};

/// Of one run.
pub const ACCEPTED_GAPS_MAX: usize = 200;

/// Written as `CODE` or `CODE=NAME`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedGap {
    /// A text, so that a master keeps a code that it does not know.
    code: Arc<str>,
    name: Option<Arc<str>>,
}

impl AcceptedGap {
    /// Whether it is this gap. The name of a request may leave out its method.
    #[must_use]
    pub fn covers(&self, code: Code, subject: Option<&str>) -> bool {
        let without_method = subject
            .and_then(|subject| subject.split_once(' '))
            .filter(|(method, _)| method.chars().all(|letter| letter.is_ascii_uppercase()));
        let is_subject = |name: &str| subject == Some(name) || without_method.is_some_and(|(_, rest)| rest == name);
        *self.code == *code.as_str() && self.name.as_deref().is_none_or(is_subject)
    }
}

impl FromStr for AcceptedGap {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (word, name) = text.split_once('=').map_or((text, None), |(word, name)| (word, Some(name.trim())));
        let word = word.trim();
        let code = Code::ALL.iter().find(|code| code.as_str() == word);
        let gaps = || Code::ALL.iter().filter(|code| code.acceptance() != Acceptance::Never).map(|code| code.as_str());
        let allowed = || format!("allowed: {}", Vec::from_iter(gaps()).join(", "));
        match (code.map(|code| code.acceptance()), name) {
            (None, _) => {
                let hint = closest(word, gaps()).map(|code| format!(", did you mean `{code}`?")).unwrap_or_default();
                Err(format!("unknown code `{:.100}`{hint} ({})", one_line(word), allowed()))
            }
            (Some(Acceptance::Never), _) => {
                Err(format!("`{word}` is not a gap and cannot be accepted ({})", allowed()))
            }
            (Some(Acceptance::Whole), Some(_)) => Err(format!("`{word}` is about the whole run and takes no name")),
            (_, Some(name)) if !(1..=ENDPOINT_NAME_CHARS_MAX).contains(&name.chars().count()) => {
                Err(format!("expected a name of 1 to {ENDPOINT_NAME_CHARS_MAX} characters after `{word}=`"))
            }
            _ => Ok(Self { code: word.into(), name: name.map(Arc::from) }),
        }
    }
}

impl fmt::Display for AcceptedGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.code)?;
        self.name.iter().try_for_each(|name| write!(f, "={name}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_covers_one_code_and_at_most_one_name() {
        let covers =
            |text: &str, subject| text.parse::<AcceptedGap>().unwrap().covers(Code::NameNeverSucceeded, subject);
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
            let error = text.parse::<AcceptedGap>().unwrap_err();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
