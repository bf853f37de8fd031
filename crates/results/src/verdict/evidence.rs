//! Whether each kind of evidence of a run is ok. The names on the wire are those of 0.4.0.

use akrida_notice::{Code, EvidenceKind};
use serde::{Deserialize, Serialize};

use crate::check::{Check, Status};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EvidenceStatus {
    #[serde(rename = "Closed")]
    Ok,
    /// It has a gap, or makes the run INVALID.
    #[serde(rename = "Open")]
    Missing,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceResult {
    #[serde(rename = "account")]
    pub kind: EvidenceKind,
    pub status: EvidenceStatus,
    /// What was measured, in one line.
    pub summary: String,
    /// The codes that keep it from being ok.
    pub codes: Vec<Code>,
    /// The codes of its accepted gaps.
    pub accepted: Vec<Code>,
}

/// A gap for each kind that no worker has reported.
pub(super) fn check_missing(checks: &[Check]) -> Vec<Check> {
    let missing = EvidenceKind::ALL.into_iter().filter(|kind| checks.iter().all(|check| check.code != kind.code()));
    let gap = |kind: EvidenceKind| {
        let name = kind.title().to_lowercase();
        Check::listed(kind.code(), Status::Gap, &name, ["no worker has reported evidence of: ", &name, ""])
    };
    missing.map(gap).collect()
}

impl EvidenceResult {
    /// `checks` are in the order of their codes.
    pub(super) fn new(kind: EvidenceKind, checks: &[Check]) -> Self {
        let own = || checks.iter().filter(|check| check.code.row().evidence == kind);
        let codes = |statuses: &[Status]| {
            let mut codes: Vec<_> =
                own().filter(|check| statuses.contains(&check.status)).map(|check| check.code).collect();
            codes.dedup();
            codes
        };
        let missing = codes(&[Status::Failed, Status::Invalid, Status::Gap]);
        let status = match (codes(&[Status::Failed]).is_empty(), missing.is_empty()) {
            (false, _) => EvidenceStatus::Failed,
            (true, false) => EvidenceStatus::Missing,
            (true, true) => EvidenceStatus::Ok,
        };
        let measured = own().find(|check| check.status == Status::Passed);
        let summary = measured.map_or("unknown", |check| &check.message).to_owned();
        Self { kind, status, summary, codes: missing, accepted: codes(&[Status::Accepted]) }
    }

    /// "Load: 3 of 100 users, 100.0 % delivered (missing: users_not_reached)"
    #[must_use]
    pub fn to_text(&self) -> String {
        let label = if self.status == EvidenceStatus::Failed { "failed" } else { "missing" };
        let remarks =
            [(label, &self.codes), ("accepted", &self.accepted)].into_iter().filter(|(_, codes)| !codes.is_empty());
        let remarks = remarks.map(|(label, codes)| {
            format!(" ({label}: {})", Vec::from_iter(codes.iter().map(|code| code.as_str())).join(", "))
        });
        format!("{}: {}{}", self.kind.title(), self.summary, remarks.collect::<String>())
    }
}
