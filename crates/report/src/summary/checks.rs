//! The evidence and the checks of a verdict in a summary.

use akrida_results::check::{self, Status};
use akrida_results::verdict::evidence::{EvidenceResult, EvidenceStatus};
use schemars::JsonSchema;
use serde::Serialize;

use crate::numbers::finite;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Account")]
pub(super) struct Evidence {
    /// load, requests, names, time or criteria.
    name: String,
    /// `closed` if it is ok, `open` if it is missing. A strict run passes only if all are ok.
    #[schemars(extend("enum" = ["closed", "open", "failed"]))]
    status: &'static str,
    /// What was measured, and the codes that keep it from being ok, in one line.
    text: String,
}

impl Evidence {
    pub(super) fn new(result: &EvidenceResult) -> Self {
        let status = match result.status {
            EvidenceStatus::Ok => "closed",
            EvidenceStatus::Missing => "open",
            EvidenceStatus::Failed => "failed",
        };
        Self { name: result.kind.title().to_lowercase(), status, text: result.to_text() }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Check<'v> {
    /// What was checked. Codes never change; later versions add some.
    code: &'static str,
    /// The kind of evidence that it concerns.
    account: String,
    /// `failed` fails any run, and `gap` and `invalid` a strict one.
    #[schemars(extend("enum" = ["passed", "note", "degraded", "invalid", "warning", "accepted", "gap", "failed"]))]
    status: &'static str,
    /// The name, threshold, query, class or worker that it is about; null for the whole run.
    subject: Option<&'v str>,
    /// What should have been, in the unit of its code; null if it has no number.
    expected: Option<f64>,
    /// What was.
    actual: Option<f64>,
    /// The result as a sentence.
    message: &'v str,
}

impl<'v> Check<'v> {
    pub(super) fn new(check: &'v check::Check) -> Self {
        let status = match check.status {
            Status::Passed => "passed",
            Status::Note => "note",
            Status::Degraded => "degraded",
            Status::Invalid => "invalid",
            Status::Warning => "warning",
            Status::Accepted => "accepted",
            Status::Gap => "gap",
            Status::Failed => "failed",
        };
        Self {
            code: check.code.as_str(),
            account: check.code.row().evidence.title().to_lowercase(),
            status,
            subject: check.subject.as_deref(),
            expected: check.expected.map(finite),
            actual: check.actual.map(finite),
            message: &check.message,
        }
    }
}
