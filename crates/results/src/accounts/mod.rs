//! The five accounts of a run: load, requests, names, time and criteria.
//!
//! Each has checks, and one piece of evidence without which it stays open. So what no worker reports is no pass.

pub(crate) mod criteria;
pub(crate) mod load;
mod names;
mod requests;
pub(crate) mod stalls;
mod time;

use akrida_state::run::{Run, RunPhase};
use akrida_text::numbers::count_of;

use crate::check::{Check, Evidence, Status};
use crate::view::RunView;

/// When checks are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    /// A capacity search judges each of its steps instead.
    Search,
    /// Requests may still be answered.
    Active,
    /// An ended run from before cluster version 7, which keeps the verdict that it had.
    Released,
    Accounts,
}

impl Evidence {
    /// `view` needs no tables, series, validity or verdict.
    pub(crate) fn collect(run: &Run, view: &RunView) -> Self {
        let is_ended = run.phase() == RunPhase::Ended;
        let scope = match (run.search().is_some(), is_ended, run.keeps_accounts()) {
            (true, ..) => Scope::Search,
            (false, false, _) => Scope::Active,
            (false, true, false) => Scope::Released,
            (false, true, true) => Scope::Accounts,
        };
        let mut checks = [
            load::check(run, view, scope),
            requests::check(run, scope),
            names::check(run, scope),
            time::check(run, view, scope),
            criteria::check(run, view, scope),
        ]
        .concat();
        if is_ended && run.keeps_accounts() {
            let evidence = [
                load::summarize(run, view),
                requests::summarize(run, view),
                names::summarize(run),
                time::summarize(run),
                criteria::summarize(run, view),
            ];
            checks.extend(evidence.into_iter().flatten());
        }
        checks.sort_by_key(|check: &Check| check.code);
        Self { checks, keeps_accounts: run.keeps_accounts() }
    }
}

/// Whether any worker has reported anything.
fn has_reports(run: &Run) -> bool {
    !run.stats().workers.is_empty()
}

/// A status, unless the scenario accepts its cause.
fn unless(is_accepted: bool, status: Status) -> Status {
    if is_accepted { Status::Note } else { status }
}

/// A loss degrades a run, and invalidates it beyond a share of what was due.
fn judge_loss(lost: u64, due: u64, invalid_ppm: u64) -> Status {
    let is_invalid = u128::from(lost) * 1_000_000 > u128::from(due) * u128::from(invalid_ppm);
    if is_invalid { Status::Invalid } else { Status::Degraded }
}
