//! The load of a script, which is divided into fixed parts.

use akrida_model::ids::WorkerId;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::SCRIPT_PAUSED_S;
use akrida_model::stats::script::SEGMENT_FAILED;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_4;
use akrida_state::limits::SHORTFALL_INVALID_PPM;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use crate::check::{Check, Status};
use crate::evidence::{Scope, judge_loss};

/// The workers that the segments were dealt to. A spare reports under the number of the one that it replaces.
fn first_workers(run: &Run) -> impl Iterator<Item = &WorkerId> {
    run.participants().iter().filter(|one| one.replaces.is_none()).map(|one| &one.worker)
}

/// The segments that ran to their end, and all.
pub(super) fn count(run: &Run) -> (u64, u64) {
    (run.stats().total.script.ended_segments.len() as u64, first_workers(run).count() as u64)
}

pub(super) fn check(run: &Run, scope: Scope) -> Vec<Check> {
    let Some(rules) = run.spec().script_rules() else { return Vec::new() };
    let (total, (ended, all)) = (&run.stats().total, count(run));
    let incomplete = |text: String| Check::new(Code::SegmentIncomplete, Status::Invalid, text).with_counts(all, ended);
    let lost = run.losses().iter().filter(|loss| !run.has_ended_segment(&loss.worker)).map(|loss| {
        let (from_s, worker) = (loss.reported_until_us / 1_000_000, &loss.worker);
        let when =
            if loss.late.is_some() { "ended early".to_owned() } else { format!("is missing from {from_s} s on") };
        incomplete(format!("1 of {all} segments of the load {when}: that of worker {worker}"))
    });
    let failed = total.script.exits.get(&SEGMENT_FAILED).filter(|reason| !reason.is_empty());
    let mut checks: Vec<_> = lost.chain(failed.map(|reason| incomplete(reason.to_string()))).collect();
    // Any other end has stopped all segments, and fails the run.
    let has_ended_by_itself = matches!(run.stop_reason(), Some(StopReason::Iterations | StopReason::RunTime));
    if scope == Scope::Ended && has_ended_by_itself && ended.saturating_add(checks.len() as u64) < all {
        checks.push(
            incomplete(format!("only {ended} of {all} segments of the load ran to their end")).since(RELEASE_0_4),
        );
    }
    checks.extend(check_pauses(run, all).map(|check| check.since(RELEASE_0_4)));
    let [dropped, done] = [rules.dropped_iterations_metric, rules.iterations_metric]
        .map(|name| total.metrics.0.get(name).map_or(0, |values| values.sum().0 / Fixed::SCALE));
    let due = dropped + done;
    checks.extend((dropped > 0).then(|| {
        let [lost, all] = [dropped, due].map(|count| u64::try_from(count).unwrap_or(u64::MAX));
        let status = judge_loss(lost, all, run.spec().validity.invalid_lost_ppm);
        let text = format!(
            "{} dropped {} of {} iterations: it lacked VUs or time",
            rules.program,
            grouped(dropped),
            grouped(due)
        );
        Check::new(Code::IterationsDropped, status, text).with_values(due as f64, done as f64)
    }));
    checks
}

/// A script's stages follow the clock, so the time in which its process did not run is missing from the load.
fn check_pauses(run: &Run, segments: u64) -> Option<Check> {
    let paused_s = Some(run.stats().total.count(&SCRIPT_PAUSED_S)).filter(|seconds| *seconds > 0)?;
    let planned_s = (run.stats().until_us / 1_000_000).saturating_mul(segments).max(paused_s);
    let status = judge_loss(paused_s, planned_s, SHORTFALL_INVALID_PPM);
    let text = format!("the processes of the script were paused for {paused_s} of their {planned_s} s");
    Some(Check::new(Code::LoadShortfall, status, text).with_counts(planned_s, planned_s - paused_s))
}
