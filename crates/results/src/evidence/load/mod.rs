//! The evidence of the load: what was asked for was planned, and what was planned was delivered.

mod delivery;
mod idle;
pub(crate) mod ledger;
pub(crate) mod planned;
mod segments;
mod users;
mod workers;

use akrida_criteria::search::step::{Step, StepVerdict};
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::builtin::PROCESS_STALL;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use self::ledger::Ledger;
use self::users::Users;
use super::{Scope, count_of, has_reports};
use crate::bridge::has_stop_timeouts;
use crate::check::{Check, Status, to_s};
use crate::view::RunView;
use crate::view::search::{Outcome, SearchView, cause};
use crate::view::shortfall::LoadTotals;

pub(super) fn check(run: &Run, view: &RunView, scope: Scope) -> Vec<Check> {
    let mut checks = [workers::check(run, view, scope), delivery::check_rows(run, view)].concat();
    if let Some(search) = &view.search {
        return [checks, check_search(search)].concat();
    }
    checks.extend(delivery::check(run, view, scope));
    checks.extend(idle::find_longest(run).filter(|_| !run.spec().is_segmented()).map(idle::Idle::to_check));
    checks.extend(segments::check(run, scope));
    checks.extend(planned::check(run, scope));
    if scope == Scope::Ended {
        checks.extend(Ledger::from_run(run).iter().flat_map(Ledger::check));
    }
    checks
}

fn check_search(search: &SearchView) -> Vec<Check> {
    let discarded = search.steps.iter().filter(|step| matches!(step.verdict, StepVerdict::Disturbed(_)));
    let note = |step: &Step| {
        let text = format!("the step at {} was discarded: {}", step.rate, cause(step).unwrap_or_default());
        Check::new(Code::SearchResult, Status::Note, text)
    };
    let limited = matches!(search.outcome, Outcome::GeneratorLimited | Outcome::Disturbed).then(|| {
        let text = format!("the search did not reach the limit of the target: {}", search.conclusion());
        let status = if search.bracket().held.is_none() { Status::Invalid } else { Status::Degraded };
        Check::new(Code::SearchResult, status, text)
    });
    discarded.map(note).chain(limited).collect()
}

/// "100 of 100 users, 99.8 % delivered"
pub(super) fn summarize(run: &Run, view: &RunView) -> Option<Check> {
    let passed = |text| Check::new(Code::LoadDelivered, Status::Passed, text);
    if let Some(search) = &view.search {
        return has_reports(run)
            .then(|| passed(format!("a search of {}", count_of(search.steps.len() as u64, "step"))));
    }
    let ledger = Ledger::from_run(run);
    let undelivered = ledger.iter().flat_map(Ledger::describe);
    if run.spec().is_segmented() {
        let (ended, all) = segments::count(run);
        let parts = Vec::from_iter([format!("{ended} of {all} segments complete")].into_iter().chain(undelivered));
        return has_reports(run).then(|| passed(parts.join(", ")).with_counts(all, ended));
    }
    if view.load_totals.is_empty() {
        return None;
    }
    // Workers report the time in which they served arrivals, which only approximates how many they started.
    let of_arrivals = view
        .arrivals
        .filter(|arrivals| arrivals.due > 0)
        .map(|arrivals| arrivals.due.saturating_sub(arrivals.dropped + arrivals.missed) as f64 / arrivals.due as f64);
    let shares = LoadTotals::find_least_share(&view.load_totals, &[]).into_iter().chain(of_arrivals);
    // An arrival is delivered once it has started.
    let of_users = ledger.as_ref().filter(|_| of_arrivals.is_none()).map_or(1.0, Ledger::find_delivered_share);
    let iterations = || view.loads.iter().filter_map(|load| load.iterations);
    // So is an iteration. Users that have none left are finished, so their time does not show what is missing.
    let of_iterations = iterations().filter(|one| ledger.is_some() && one.planned > 0);
    let of_iterations = of_iterations.map(|one| 1.0 - one.remaining() as f64 / one.planned as f64).fold(1.0, f64::min);
    let percent = shares.reduce(f64::min).map(|share| 100.0 * (share * of_users).min(of_iterations));
    let users = Users::from_run(run).count();
    let amounts = [
        (users, "users"),
        (view.arrivals.map_or((0, 0), |arrivals| (arrivals.started, arrivals.due)), "arrivals"),
        ((iterations().map(|one| one.completed).sum(), iterations().map(|one| one.planned).sum()), "iterations"),
    ];
    let amounts = amounts.into_iter().filter(|((_, expected), _)| *expected > 0);
    let mut parts: Vec<_> = amounts
        .map(|((actual, expected), unit)| format!("{} of {} {unit}", grouped(actual), grouped(expected)))
        .collect();
    // The share is of what was due, which is less than was asked for if the run ended in its ramp-up.
    let ends_early = ledger.is_some() && !planned::is_reached(users.0, users.1) && percent > Some(99.0);
    let until = if ends_early { " of the part of the ramp-up that ran" } else { "" };
    parts.extend(percent.map(|percent| format!("{percent:.1} % delivered{until}")));
    parts.extend(undelivered);
    let has_unknown_time = run.has_unknown_user_time() || has_stop_timeouts(run);
    parts.extend(has_unknown_time.then(|| "the time of some users is unknown".to_owned()));
    let out_of_rows = view.incidents.users_out_of_rows.0.values().copied().fold(0, u64::saturating_add);
    parts.extend((out_of_rows > 0).then(|| format!("{} ran out of rows", count_of(out_of_rows, "user"))));
    let end_us = run.plan().ends_at_us().filter(|_| run.stop_reason() == Some(StopReason::DataExhausted));
    parts.extend(end_us.map(|end_us| format!("until its data ran out at {:.1} s", to_s(end_us))));
    // Its users exist, so they count as delivered.
    let stall_us = run.stats().total.times(&PROCESS_STALL).and_then(Histogram::max_us);
    parts.extend(stall_us.map(|stall_us| format!("but a Locust process stalled for {:.1} s", to_s(stall_us))));
    let check = passed(if parts.is_empty() { "none was planned".to_owned() } else { parts.join(", ") });
    Some(check.with_values(100.0, percent.unwrap_or(100.0)))
}
