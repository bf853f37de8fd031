//! Whether a run has passed, and why not. Every input is stored with the run, and every output shows `RunView::verdict`.

mod comparison;
mod evaluate;
pub mod evidence;
mod flaws;
pub mod gaps;
mod script;
#[cfg(test)]
mod tests;

use akrida_state::gate::Gate;
use serde::{Deserialize, Serialize};

pub use self::evaluate::evaluate;
use self::evidence::EvidenceResult;
use crate::check::{Check, Evidence, Status, describe};
use crate::notices::ListedNotice;

/// How the traceback of an exception ends that a listener of a locustfile has raised: `listeners.py` has the same.
pub const OF_LISTENER: &str = "raised by a listener of the locustfile";

/// The exit code of an INVALID run, or an inconclusive comparison, that is to fail.
pub const INVALID: u8 = 3;

/// The evidence of a run as release 0.3.0 sends and reads it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Defects {
    /// The target, or endpoints, that had stopped answering at the end.
    pub stalls: Vec<String>,
    /// What the run has left unchecked.
    pub gaps: Vec<String>,
}

impl Defects {
    pub(crate) fn new(evidence: &Evidence, gate: Option<&Gate>) -> Self {
        let mut checks = evidence.checks.clone();
        gate.into_iter().for_each(|gate| checks.iter_mut().for_each(|check| check.apply_gate(gate)));
        Self { stalls: describe(&checks, Status::Failed), gaps: describe(&checks, Status::Gap) }
    }
}

/// How a run came out, or how an active one stands so far.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    /// `None` until the run has ended and its locustfile has had the chance to set it.
    pub exit_code: Option<u8>,
    /// Why it has failed, or is failing.
    pub reasons: Vec<String>,
    /// What does not fail it, though a stricter gate would.
    pub warnings: Vec<String>,
    /// All but the warnings, in one line.
    pub message: String,
    /// All that was checked, once it is final.
    #[serde(default)]
    pub checks: Vec<Check>,
    /// None for a run from before cluster version 7.
    #[serde(default, rename = "accounts")]
    pub evidence: Vec<EvidenceResult>,
    /// What [`RunView::notices`](crate::view::RunView::notices) returns; `None` from masters before 0.5.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notices: Option<Vec<ListedNotice>>,
}

impl Verdict {
    /// Whether the run has ended and passed.
    #[must_use]
    pub fn has_passed(&self) -> bool {
        self.exit_code == Some(0)
    }

    /// PASSED, FAILED, or PENDING until it is final.
    #[must_use]
    pub fn as_str(&self) -> &'static str {
        match self.exit_code {
            Some(0) => "PASSED",
            Some(_) => "FAILED",
            None => "PENDING",
        }
    }

    pub(crate) fn pending(reasons: Vec<String>) -> Self {
        Self { reasons, message: "the run has not ended yet".to_owned(), ..Self::default() }
    }
}

/// Whether an exception of a run was raised by a locustfile's listener rather than by a user. Only processes that
/// Akrida starts mark this.
#[must_use]
pub fn is_of_listener(traceback: &str) -> bool {
    traceback.ends_with(OF_LISTENER)
}
