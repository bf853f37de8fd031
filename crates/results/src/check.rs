//! One result about a run, from which its validity and its verdict are read.

use std::ops::Range;

use akrida_notice::Code;
use akrida_notice::selector::Selector;
use akrida_state::cluster_version::{RELEASE_0_3, RELEASE_0_4};
use akrida_state::gate::Gate;
use serde::{Deserialize, Serialize};

/// Names that one reason lists.
const LISTED_MAX: usize = 5;

/// What a check means for its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// It is one of the five pieces of evidence.
    Passed,
    /// Worth knowing; listed with the validity.
    Note,
    Degraded,
    Invalid,
    /// Listed with the gaps, but fails no run.
    Warning,
    /// A gap that the user has accepted.
    Accepted,
    /// Fails a strict run.
    Gap,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Check {
    pub code: Code,
    pub status: Status,
    /// The name, threshold, query or class that it is about.
    pub subject: Option<String>,
    pub expected: Option<f64>,
    pub actual: Option<f64>,
    pub message: String,
    /// The part of the message in which it differs from the checks of other subjects.
    item: Option<Range<usize>>,
    /// The first cluster version of its rule, if that is later than its code.
    #[serde(skip)]
    since: u32,
}

/// The checks that a master has made on the state of a run. Those that need only its view and its gate are not among them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Evidence {
    pub checks: Vec<Check>,
    /// For clients of 0.4.0: whether the rules are those of cluster version 7 or later.
    #[serde(rename = "keeps_accounts")]
    pub is_required: bool,
    /// The cluster version of the run's rules; `None` from masters before 0.5.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rules_version: Option<u32>,
}

impl Evidence {
    /// The cluster version whose rules judge the run.
    #[must_use]
    pub fn rules_version(&self) -> u32 {
        self.rules_version.unwrap_or(if self.is_required { RELEASE_0_4 } else { RELEASE_0_3 })
    }
}

impl Check {
    pub(crate) fn new(code: Code, status: Status, message: impl Into<String>) -> Self {
        Self {
            code,
            status,
            subject: None,
            expected: None,
            actual: None,
            message: message.into(),
            item: None,
            since: 0,
        }
    }

    /// One whose message shares its beginning and its end with those of other subjects, so that [`join`] lists them.
    pub(crate) fn listed(code: Code, status: Status, subject: impl ToString, parts: [&str; 3]) -> Self {
        let item = Some(parts[0].len()..parts[0].len() + parts[1].len());
        Self { item, ..Self::new(code, status, parts.concat()).about(subject) }
    }

    pub(crate) fn about(self, subject: impl ToString) -> Self {
        Self { subject: Some(subject.to_string()), ..self }
    }

    /// The check of one of several loads, which is named by its classes.
    pub(crate) fn of_load(self, classes: &str) -> Self {
        Self { message: format!("{classes}: {}", self.message), ..self }.about(classes)
    }

    /// A rule that was added to a released code. One with a new code has its version in the table.
    pub(crate) fn since(self, version: u32) -> Self {
        Self { since: version, ..self }
    }

    /// Whether the rules of a cluster version have it. A stored run keeps its verdict, because later checks are dropped.
    pub(crate) fn is_in_rules(&self, version: u32) -> bool {
        self.since.max(self.code.row().since) <= version
    }

    pub(crate) fn with_values(self, expected: f64, actual: f64) -> Self {
        Self { expected: Some(expected), actual: Some(actual), ..self }
    }

    pub(crate) fn with_counts(self, expected: u64, actual: u64) -> Self {
        self.with_values(expected as f64, actual as f64)
    }

    pub(crate) fn with_subject(self, subject: Option<String>) -> Self {
        Self { subject, ..self }
    }

    /// Applies `--fail-on` and `--accept-gap`. Where both cover it, `--fail-on` wins unless only the other names its subject.
    pub(crate) fn apply_gate(&mut self, gate: &Gate) {
        let (code, subject) = (self.code, self.subject.as_deref());
        let failing = gate.fail_on.iter().filter(|one| one.may_cover(code, subject)).map(Selector::has_name).max();
        let accepting = gate.accept_gaps.iter().filter(|one| one.covers(code, subject)).map(Selector::has_name).max();
        let accepting = accepting.filter(|_| self.status == Status::Gap);
        if accepting > failing {
            self.status = Status::Accepted;
        } else if failing.is_some() && !matches!(self.status, Status::Passed | Status::Failed) {
            let reason = format!("--fail-on {}: ", code.as_str());
            self.item = self.item.take().map(|item| item.start + reason.len()..item.end + reason.len());
            (self.status, self.message) = (Status::Failed, reason + &self.message);
        }
    }

    fn split(&self) -> Option<(&str, &str, &str)> {
        let item = self.item.clone()?;
        Some((self.message.get(..item.start)?, self.message.get(item.clone())?, self.message.get(item.end..)?))
    }
}

/// The messages of some checks. Neighbours that differ only in their subject share one.
pub(crate) fn join<'c>(checks: impl IntoIterator<Item = &'c Check>) -> Vec<(Vec<&'c Check>, String)> {
    let checks: Vec<_> = checks.into_iter().collect();
    let frame = |check: &'c Check| check.split().map(|(before, _, after)| (check.status, before, after));
    let join_alike = |alike: &[&'c Check]| {
        let items = list(alike.iter().filter_map(|check| Some(check.split()?.1.to_owned())));
        let joined = frame(alike[0]).zip(items).map(|((_, before, after), items)| format!("{before}{items}{after}"));
        (alike.to_vec(), joined.unwrap_or_else(|| alike[0].message.clone()))
    };
    checks.chunk_by(|one, next| frame(one).is_some() && frame(one) == frame(next)).map(join_alike).collect()
}

/// The messages of the checks with one status.
pub(crate) fn describe<'c>(checks: impl IntoIterator<Item = &'c Check>, status: Status) -> Vec<String> {
    join(checks.into_iter().filter(|check| check.status == status)).into_iter().map(|(_, text)| text).collect()
}

/// The first few items in one line; `None` without any.
pub(crate) fn list(items: impl IntoIterator<Item = String>) -> Option<String> {
    let mut items = items.into_iter();
    let first: Vec<_> = items.by_ref().take(LISTED_MAX).collect();
    let more = match items.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    (!first.is_empty()).then(|| first.join(", ") + &more)
}

pub(crate) fn to_s(us: u64) -> f64 {
    us as f64 / 1e6
}

/// "from 10 s to 30 s", with decimals if whole seconds would hide its length.
pub(crate) fn format_interval(from_s: f64, to_s: f64) -> String {
    let places = if to_s - from_s <= 1.0 { 2 } else { 0 };
    format!("from {from_s:.places$} s to {to_s:.places$} s")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_of_several_subjects_share_a_message() {
        let overdue = |name: &str| Check::listed(Code::AnswersOverdue, Status::Gap, name, ["late: ", name, "!"]);
        let plain = Check::new(Code::NoRequests, Status::Gap, "none");
        let checks = [["a", "b", "c", "d", "e", "f", "g"].map(overdue).as_slice(), &[plain.clone(), plain]].concat();
        assert_eq!(describe(&checks, Status::Gap), ["late: a, b, c, d, e and 2 more!", "none", "none"]);
    }

    #[test]
    fn a_short_interval_does_not_read_as_empty() {
        assert_eq!(format_interval(0.1, 0.42), "from 0.10 s to 0.42 s");
    }
}
