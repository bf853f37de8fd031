//! Whether the results of a run describe its target, or the generator has distorted them.

use serde::{Deserialize, Serialize};

use crate::check::{Check, Status, join};

/// The verdict, from good to bad. Trends store it by its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    /// Nothing disturbed the measurement.
    Valid,
    /// The results are distorted enough to matter in comparisons.
    Degraded,
    /// The results do not describe the target.
    Invalid,
}

impl Verdict {
    /// The verdict that `as u8` has made this number of.
    #[must_use]
    pub fn from_position(position: u8) -> Self {
        [Self::Valid, Self::Degraded].get(usize::from(position)).copied().unwrap_or(Self::Invalid)
    }

    /// The word in reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Valid => "VALID",
            Self::Degraded => "DEGRADED",
            Self::Invalid => "INVALID",
        }
    }
}

/// A verdict with its reasons.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Validity {
    /// The verdict: the worst of the reasons.
    pub verdict: Verdict,
    /// The reasons, each with its severity. A reason rated [`Verdict::Valid`] is informational and casts no doubt on
    /// the results.
    pub reasons: Vec<(Verdict, String)>,
}

impl Validity {
    pub(crate) fn from_checks(checks: &[Check]) -> Self {
        let weigh = |status| match status {
            Status::Note => Some(Verdict::Valid),
            Status::Degraded => Some(Verdict::Degraded),
            Status::Invalid => Some(Verdict::Invalid),
            Status::Passed | Status::Warning | Status::Accepted | Status::Gap | Status::Failed => None,
        };
        let reasons: Vec<_> =
            join(checks).into_iter().filter_map(|(alike, text)| Some((weigh(alike[0].status)?, text))).collect();
        Self { verdict: reasons.iter().map(|(weight, _)| *weight).max().unwrap_or(Verdict::Valid), reasons }
    }
}

impl From<Verdict> for Status {
    fn from(weight: Verdict) -> Self {
        match weight {
            Verdict::Valid => Self::Note,
            Verdict::Degraded => Self::Degraded,
            Verdict::Invalid => Self::Invalid,
        }
    }
}
