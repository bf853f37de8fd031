//! How each account of a run has come out.

use akrida_criteria::check_code::{Account, Code};
use serde::{Deserialize, Serialize};

use crate::check::{Check, Status};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountStatus {
    Closed,
    /// It has a gap, or makes the run INVALID.
    Open,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountResult {
    pub account: Account,
    pub status: AccountStatus,
    /// Its evidence in one line.
    pub summary: String,
    /// The codes that keep it from closing.
    pub codes: Vec<Code>,
    /// The codes of its accepted gaps.
    pub accepted: Vec<Code>,
}

/// A gap for each account without evidence.
pub(super) fn check_evidence(checks: &[Check]) -> Vec<Check> {
    let lacking =
        Account::ALL.into_iter().filter(|account| checks.iter().all(|check| check.code != account.evidence()));
    let gap = |account: Account| {
        let name = account.title().to_lowercase();
        Check::listed(account.evidence(), Status::Gap, &name, ["no worker has reported evidence of: ", &name, ""])
    };
    lacking.map(gap).collect()
}

impl AccountResult {
    /// `checks` are in the order of their codes.
    pub(super) fn new(account: Account, checks: &[Check]) -> Self {
        let own = || checks.iter().filter(|check| check.code.account() == account);
        let codes = |statuses: &[Status]| {
            let mut codes: Vec<_> =
                own().filter(|check| statuses.contains(&check.status)).map(|check| check.code).collect();
            codes.dedup();
            codes
        };
        let open = codes(&[Status::Failed, Status::Invalid, Status::Gap]);
        let status = match (codes(&[Status::Failed]).is_empty(), open.is_empty()) {
            (false, _) => AccountStatus::Failed,
            (true, false) => AccountStatus::Open,
            (true, true) => AccountStatus::Closed,
        };
        let evidence = own().find(|check| check.status == Status::Passed);
        let summary = evidence.map_or("unknown", |check| &check.message).to_owned();
        Self { account, status, summary, codes: open, accepted: codes(&[Status::Accepted]) }
    }

    /// "Load: 3 of 100 users, 100.0 % delivered (open: users_not_reached)"
    #[must_use]
    pub fn to_text(&self) -> String {
        let label = if self.status == AccountStatus::Failed { "failed" } else { "open" };
        let remarks =
            [(label, &self.codes), ("accepted", &self.accepted)].into_iter().filter(|(_, codes)| !codes.is_empty());
        let remarks = remarks.map(|(label, codes)| {
            format!(" ({label}: {})", Vec::from_iter(codes.iter().map(|code| code.as_str())).join(", "))
        });
        format!("{}: {}{}", self.account.title(), self.summary, remarks.collect::<String>())
    }
}
