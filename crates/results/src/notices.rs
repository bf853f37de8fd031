//! The one list of all that is said about a run. Every output renders it, and adds nothing.

use std::fmt;

use akrida_model::ids::WorkerId;
use akrida_notice::limits::NOTICES_PER_CODE_MAX;
use akrida_notice::{Code, Level, Notice, OVERFLOW_SUBJECT};
use akrida_state::gate::Gate;
use akrida_text::numbers::grouped;
use serde::{Deserialize, Serialize};

use crate::check::{Check, Status, join};
use crate::validity::Verdict;
use crate::view::RunView;

/// A notice as reports show it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedNotice {
    pub code: Code,
    /// As it counts under the gate of its run.
    pub level: Level,
    /// `None` if it is about the whole run, or about several subjects.
    pub subject: Option<String>,
    pub message: String,
    /// How often it was raised, or how many subjects it lists.
    pub count: u64,
    /// The workers that have raised it.
    pub workers: Vec<WorkerId>,
}

impl ListedNotice {
    fn new(code: Code, level: Level, message: String) -> Self {
        Self { code, level, subject: None, message, count: 1, workers: Vec::new() }
    }

    pub(crate) fn to_check(&self, status: Status) -> Check {
        Check::new(self.code, status, &self.message).with_subject(self.subject.clone())
    }
}

impl From<&Notice> for ListedNotice {
    fn from(notice: &Notice) -> Self {
        let (code, subject) = (notice.code(), notice.subject.as_deref().map(str::to_owned));
        Self { subject, count: notice.count, ..Self::new(code, code.row().level, notice.text.to_string()) }
    }
}

/// `Warning (gap): only 3 of 100 users start before the run ends [users_not_reached]`
impl fmt::Display for ListedNotice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} [{}]", self.level.label(), self.message, self.code.as_str())
    }
}

impl RunView {
    /// All its notices, the most severe first.
    #[must_use]
    pub fn notices(&self) -> Vec<ListedNotice> {
        self.verdict.notices.clone().unwrap_or_else(|| self.list_released_texts())
    }

    /// The verdict of a master before 0.5.0 has only texts.
    fn list_released_texts(&self) -> Vec<ListedNotice> {
        let failures = self.verdict.reasons.iter().map(|text| (Level::Error, text));
        let warnings = self.verdict.warnings.iter().map(|text| (Level::Warning, text));
        let doubts = self.validity.reasons.iter().map(|(weight, text)| match weight {
            Verdict::Valid => (Level::Note, text),
            Verdict::Degraded => (Level::Degraded, text),
            Verdict::Invalid => (Level::Invalid, text),
        });
        let checks = self.verdict.checks.iter().chain(self.evidence.iter().flat_map(|evidence| &evidence.checks));
        let to_notice = |(level, text): (Level, &String)| {
            let code = checks.clone().find(|check| text.ends_with(&check.message)).map(|check| check.code);
            ListedNotice::new(code.unwrap_or(Code::Other), level, text.clone())
        };
        sort_and_limit(failures.chain(warnings).chain(doubts).map(to_notice).collect())
    }
}

/// The checks of a run as its gate weighs them, and the notices that were raised.
pub(crate) fn list(view: &RunView, gate: &Gate, checks: &[Check], raised: Vec<ListedNotice>) -> Vec<ListedNotice> {
    // Such a master lists these among the raised ones, too.
    let has_raised = view.evidence.as_ref().is_some_and(|evidence| evidence.rules_version.is_some());
    let is_repeated = |check: &Check| has_raised && (check.code, check.status) == (Code::RunWarning, Status::Note);
    let mut checks = Vec::from_iter(checks.iter().filter(|check| !is_repeated(check)));
    checks.sort_by_key(|check| (check.code, check.status as u8));
    let joined = checks.chunk_by(|one, next| one.code == next.code).flat_map(|of_code| join(of_code.iter().copied()));
    let of_checks = joined.filter_map(|(alike, message)| {
        let (first, (level, reason)) = (alike[0], weigh(alike[0], gate)?);
        let subject = first.subject.clone().filter(|_| alike.len() == 1);
        let notice = ListedNotice::new(first.code, level, format!("{reason}{message}"));
        // One that `--fail-on` has made a check of.
        let origin =
            view.raised_notices.iter().find(|raised| raised.code == first.code && message.ends_with(&raised.message));
        let (count, workers) = origin.map_or((alike.len() as u64, Vec::new()), |one| (one.count, one.workers.clone()));
        Some(ListedNotice { subject, count, workers, ..notice })
    });
    sort_and_limit(of_checks.chain(raised).collect())
}

/// The level of a check, and why the gate has changed it.
fn weigh(check: &Check, gate: &Gate) -> Option<(Level, &'static str)> {
    let is_allowed = gate.exit_code_on_error == 0;
    Some(match check.status {
        Status::Passed => return None,
        Status::Failed if is_allowed && ![Code::RunAborted, Code::LocustfileExitCode].contains(&check.code) => {
            (Level::Warning, "allowed by --exit-code-on-error 0: ")
        }
        Status::Failed => (Level::Error, ""),
        Status::Invalid => (Level::Invalid, ""),
        Status::Gap if gate.is_strict && (!is_allowed || check.code == Code::ComparisonInconclusive) => {
            (Level::Error, "strict: ")
        }
        Status::Gap => (Level::Gap, ""),
        Status::Degraded => (Level::Degraded, ""),
        Status::Warning => (Level::Warning, ""),
        Status::Accepted => (Level::Note, "accepted: "),
        Status::Note => (Level::Note, ""),
    })
}

/// Keeps each message once, at its most severe level, and only the first few of a code.
fn sort_and_limit(mut all: Vec<ListedNotice>) -> Vec<ListedNotice> {
    all.sort_by_key(|notice| (notice.level, notice.code));
    let mut listed: Vec<ListedNotice> = Vec::new();
    for alike in all.chunk_by(|one, next| (one.level, one.code) == (next.level, next.code)) {
        let (first, rest) = alike.split_at(alike.len().min(NOTICES_PER_CODE_MAX + 1));
        for notice in first {
            if listed.iter().all(|known| known.message != notice.message) {
                listed.push(notice.clone());
            }
        }
        if let [next, ..] = rest {
            let count = rest.iter().map(|notice| notice.count).fold(0, u64::saturating_add);
            let more = ListedNotice::new(next.code, next.level, format!("and {} more of this kind", grouped(count)));
            listed.push(ListedNotice { subject: Some(OVERFLOW_SUBJECT.to_owned()), count, ..more });
        }
    }
    listed
}
