//! What the table says about a code.

use std::str::FromStr;

use akrida_text::likeness::closest;
use akrida_text::one_line::one_line;
use serde::{Deserialize, Serialize};

use crate::{Code, Level};

/// What a run has to give evidence of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EvidenceKind {
    Load,
    Requests,
    Names,
    Time,
    Criteria,
}

impl EvidenceKind {
    pub const ALL: [Self; 5] = [Self::Load, Self::Requests, Self::Names, Self::Time, Self::Criteria];

    /// Its name in reports.
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Load => "Load",
            Self::Requests => "Requests",
            Self::Names => "Names",
            Self::Time => "Time",
            Self::Criteria => "Criteria",
        }
    }

    /// The check that reports what was measured. Without it, this evidence is missing.
    #[must_use]
    pub fn code(self) -> Code {
        match self {
            Self::Load => Code::LoadDelivered,
            Self::Requests => Code::RequestsCounted,
            Self::Names => Code::NamesSucceeded,
            Self::Time => Code::TimeAttributed,
            Self::Criteria => Code::CriteriaEvaluated,
        }
    }
}

/// A row of the table of codes. Its texts are Markdown with no other markup than code spans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Row {
    pub name: &'static str,
    pub evidence: EvidenceKind,
    /// That of a raised notice. A check may have a lower one, where its meaning says so.
    pub level: Level,
    /// The first cluster version whose runs can have it. An earlier run keeps the verdict that it had.
    pub since: u32,
    /// What the `NAME` of `CODE=NAME` is; `None` if it is about the whole run.
    pub subject: Option<&'static str>,
    pub meaning: &'static str,
    pub remedy: &'static str,
}

impl Code {
    #[must_use]
    pub fn as_str(self) -> &'static str {
        self.row().name
    }

    /// [`Self::Other`] for the code of a later release.
    #[must_use]
    pub fn from_name(name: &str) -> Self {
        Self::ALL.iter().copied().find(|code| code.as_str() == name).unwrap_or(Self::Other)
    }

    /// Whether `--accept-gap` takes it.
    #[must_use]
    pub fn can_be_accepted(self) -> bool {
        self.row().level == Level::Gap && self != self.row().evidence.code()
    }

    /// False if it only explains another notice, and is listed only with that. Such a one is never stored as a plain text.
    #[must_use]
    pub fn stands_alone(self) -> bool {
        self != Self::PythonTime
    }

    /// The error for an unknown name, which suggests the nearest of some codes.
    pub(crate) fn describe_unknown(name: &str, codes: impl Iterator<Item = Self>) -> String {
        let hint = closest(name, codes.map(Self::as_str)).map(|code| format!(", did you mean `{code}`?"));
        format!("unknown code `{:.100}`{}", one_line(name), hint.unwrap_or_default())
    }
}

impl FromStr for Code {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        Some(Self::from_name(name)).filter(|code| *code != Self::Other).ok_or_else(|| {
            format!("{} ('akrida explain' lists all codes)", Self::describe_unknown(name, Self::ALL.iter().copied()))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::limits::CODES_MAX;

    #[test]
    fn every_row_has_its_own_name_a_meaning_and_a_remedy() {
        assert!(Code::ALL.len() < CODES_MAX);
        assert_eq!(BTreeSet::from_iter(Code::ALL.iter().map(|code| code.as_str())).len(), Code::ALL.len());
        for Row { name, meaning, remedy, .. } in Code::ALL.iter().map(|code| code.row()) {
            assert!(name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_'));
            for text in [meaning, remedy] {
                assert!(text.ends_with('.') && !text.contains('|') && text.matches('`').count() % 2 == 0, "{name}");
            }
        }
    }

    #[test]
    fn an_unknown_name_suggests_the_nearest() {
        assert_eq!("proxy_ignored".parse(), Ok(Code::ProxyIgnored));
        let error = "Proxy-ignord".parse::<Code>().unwrap_err();
        assert!(error.starts_with("unknown code `Proxy-ignord`, did you mean `proxy_ignored`?"), "{error}");
        assert!("other".parse::<Code>().is_err());
    }
}
