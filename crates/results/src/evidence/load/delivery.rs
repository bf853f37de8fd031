//! Compares what workers delivered with the plan: users, arrivals, iterations and rows.

use akrida_model::stats::measurements::NO_MEMORY_FOR_USERS;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_4;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use super::planned::is_reached;
use super::users::Users;
use crate::check::{Check, Status, to_s};
use crate::evidence::{Scope, count_of, judge_loss, unless};
use crate::view::loads::{IterationsView, LoadView};
use crate::view::shortfall::{Shortfall, excused_arrivals, lacks_user_rows};
use crate::view::{ArrivalsView, RunView};

pub(super) fn check(run: &Run, view: &RunView, scope: Scope) -> Vec<Check> {
    let excused = excused_arrivals(run, &view.incidents.users_out_of_rows);
    let invalid_ppm = run.spec().validity.invalid_lost_ppm;
    let had_rows = view.incidents.users_out_of_rows.is_empty() && !lacks_user_rows(run);
    let arrivals = view.arrivals.and_then(|arrivals| check_arrivals(arrivals, invalid_ppm, excused, had_rows));
    let held_back = run.stats().total.generator_errors.contains_key(NO_MEMORY_FOR_USERS).then(|| {
        let text = "some users did not start: a worker had no memory left for them";
        Check::new(Code::UsersWithoutMemory, Status::Degraded, text)
    });
    let shortfall = Shortfall::from_run(run).as_ref().and_then(Shortfall::to_check);
    let users = (scope == Scope::Ended && !run.spec().is_segmented()).then(|| Users::from_run(run));
    let of_users = users.and_then(|users| match shortfall.as_ref().map(|check| check.status) {
        Some(Status::Invalid) => None,
        Some(_) => users.check_late(),
        None => users.check_late().or_else(|| users.check_ended(view)),
    });
    let of_loads = view.loads.iter().flat_map(|load| check_load(run, view, load, scope));
    [arrivals, held_back, shortfall, of_users].into_iter().flatten().chain(of_loads).collect()
}

/// `excused` of the lost arrivals are listed and do not count.
fn check_arrivals(arrivals: ArrivalsView, invalid_ppm: u64, excused: u64, had_rows: bool) -> Option<Check> {
    let ArrivalsView { due, dropped, missed, .. } = arrivals;
    let lost = (dropped + missed).saturating_sub(excused);
    let status = unless(lost == 0, judge_loss(lost, due, invalid_ppm));
    let lacked_users = dropped > 0 && had_rows;
    let advice = if lacked_users { "; raise max_users, unless the target is too slow for this rate" } else { "" };
    let text = format!(
        "of {} arrivals that were due, {} were dropped and {} missed{advice}",
        grouped(due),
        grouped(dropped),
        grouped(missed)
    );
    let check = Check::new(Code::ArrivalsLost, status, text).with_counts(due, due.saturating_sub(dropped + missed));
    (dropped + missed > 0).then_some(check)
}

fn check_load(run: &Run, view: &RunView, load: &LoadView, scope: Scope) -> Vec<Check> {
    let mut checks = Vec::from_iter(load.shortfall.as_ref().and_then(Shortfall::to_check));
    let is_over = scope == Scope::Ended && run.was_launched();
    let end_s = run.plan().ends_at_us().map_or(f64::MAX, to_s);
    if is_over && load.from_s.is_none_or(|from_s| from_s > 0.0 && from_s >= end_s) {
        checks.push(Check::new(Code::LoadNotStarted, Status::Note, "the run ended before this load began"));
    } else if let Some(iterations @ IterationsView { planned, completed, unaccounted, .. }) = load.iterations {
        let mut add = |status, text| {
            checks.push(Check::new(Code::IterationsIncomplete, status, text).with_counts(planned, completed));
        };
        if unaccounted > 0 {
            let status = unless(run.spec().validity.accepted.worker_losses, Status::Degraded);
            add(
                status,
                format!(
                    "{} of {} iterations are unaccounted for: lost workers held them",
                    grouped(unaccounted),
                    grouped(planned)
                ),
            );
        }
        if is_over && iterations.remaining() > 0 {
            add(
                Status::Note,
                format!("{} of {} iterations were not started", grouped(iterations.remaining()), grouped(planned)),
            );
        }
        if scope == Scope::Ended
            && !is_reached(completed.saturating_add(unaccounted), planned)
            && let Some(cause) = describe_unplanned_end(run, view)
        {
            let [done, all] = [completed, planned].map(grouped);
            let text = format!("only {done} of {all} iterations were completed{cause}");
            let gap = Check::new(Code::IterationsIncomplete, Status::Gap, text);
            checks.push(gap.with_counts(planned, completed).since(RELEASE_0_4));
        }
    }
    let classes = load.classes.join(", ");
    checks.into_iter().map(|check| check.of_load(&classes)).collect()
}

/// What has kept iterations from running. Any other end is the test's own choice, or has a check of its own.
fn describe_unplanned_end(run: &Run, view: &RunView) -> Option<&'static str> {
    match run.stop_reason() {
        Some(StopReason::DataExhausted) => None,
        _ if lacks_user_rows(run) => Some(": a data file had no row for a user"),
        Some(StopReason::RunTime) if view.incidents.users_out_of_rows.is_empty() => Some(" in the run time"),
        _ => None,
    }
}

/// Users that went without a row, and rows that stayed unused meanwhile.
pub(super) fn check_rows(run: &Run, view: &RunView) -> Vec<Check> {
    let out_of_rows = &view.incidents.users_out_of_rows;
    // Each arrival that is dropped for lack of a row counts as a user.
    let ended = if view.arrivals.is_some() { "ended or did not start" } else { "ended" };
    let note = |(feeder, users): (_, &u64)| {
        let text = format!("{} {ended} because data feeder `{feeder}` had no rows left", count_of(*users, "user"));
        Check::new(Code::UsersOutOfRows, Status::Note, text).about(feeder).with_counts(0, *users)
    };
    let is_stopped = run.stop_reason() == Some(StopReason::DataExhausted);
    let stranded = (is_stopped || !out_of_rows.is_empty()).then(|| check_stranded_rows(run)).flatten();
    // A search reports its own end.
    let cut_short = (is_stopped && lacks_user_rows(run) && view.search.is_none()).then(|| {
        Check::new(Code::StoppedEarly, Status::Gap, "the run ended because a data file had no row for a user")
    });
    out_of_rows.0.iter().map(note).chain(stranded).chain(cut_short).collect()
}

fn check_stranded_rows(run: &Run) -> Option<Check> {
    let (status, cause) = match (run.stranded_rows(), run.burnt_rows()) {
        (0, _) if !run.shares_rows() && run.participants().len() > 1 => (
            Status::Note,
            "other workers may have had unused rows, which masters before 0.3.0 do not recall".to_owned(),
        ),
        (0, 0) => return None,
        (0, lost) => (Status::Note, format!("up to {} unused rows were lost with their workers", grouped(lost))),
        (stranded, _) => (Status::Degraded, format!("{} rows stayed unused on other workers", grouped(stranded))),
    };
    Some(Check::new(Code::RowsStranded, status, format!("users ran out of data while {cause}")))
}

#[cfg(test)]
mod tests {
    use akrida_model::limits::LOST_ARRIVALS_INVALID_PPM;
    use akrida_model::plan::arrivals::{ArrivalRate, Distribution};

    use super::*;

    #[test]
    fn lost_arrivals_degrade_and_many_invalidate() {
        let (peak, distribution) = (ArrivalRate::per_second(100.0).expect("a rate"), Distribution::Uniform);
        let (due, late, missed) = (1_000, 0, 0);
        let judge = |invalid_ppm, dropped| {
            let arrivals = ArrivalsView { peak, distribution, due, started: due - dropped, late, dropped, missed };
            check_arrivals(arrivals, invalid_ppm, 0, true).map(|check| check.status)
        };
        let (degraded, invalid) = (Some(Status::Degraded), Some(Status::Invalid));
        let usual = |dropped| judge(LOST_ARRIVALS_INVALID_PPM, dropped);
        assert_eq!([0, 1, 10, 11].map(usual), [None, degraded, degraded, invalid]);
        assert_eq!([50, 51].map(|dropped| judge(50_000, dropped)), [degraded, invalid]);
    }
}
