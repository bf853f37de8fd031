//! Whether the figures of a run describe its target, or the generator has spoiled them.

pub(crate) mod assess;
pub(crate) mod fixed_parts;
pub(crate) mod idle;
mod no_requests;
mod resolution;
mod rules;
pub(crate) mod stranded_rows;

use serde::{Deserialize, Serialize};

/// The verdict, from good to bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    /// Nothing disturbed the measurement.
    Valid,
    /// Something did, to a degree that matters when figures are compared.
    Degraded,
    /// The figures do not describe the target.
    Invalid,
}

impl Verdict {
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
    /// Why, each with its weight. What weighs as [`Verdict::Valid`] is worth knowing, and no reason to doubt the figures.
    pub reasons: Vec<(Verdict, String)>,
}

impl Validity {
    /// The same with further reasons.
    #[must_use]
    pub(crate) fn with_reasons(mut self, reasons: impl IntoIterator<Item = (Verdict, String)>) -> Self {
        self.reasons.extend(reasons);
        self.verdict = self.reasons.iter().map(|(weight, _)| *weight).fold(self.verdict, Verdict::max);
        self
    }
}

/// "from 10 s to 30 s", with decimals if whole seconds would hide its length.
pub(crate) fn format_interval(from_s: f64, to_s: f64) -> String {
    let places = if to_s - from_s <= 1.0 { 2 } else { 0 };
    format!("from {from_s:.places$} s to {to_s:.places$} s")
}
