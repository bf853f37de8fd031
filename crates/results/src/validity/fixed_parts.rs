//! The validity of a run whose load is divided into fixed parts.

use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::script::SEGMENT_FAILED;
use akrida_state::run::Run;

use super::Verdict;

/// The script's load that was not generated.
pub(super) fn find_shortfalls(run: &Run) -> Vec<(Verdict, String)> {
    let Some(rules) = run.spec().script_rules() else { return Vec::new() };
    let (total, limits) = (&run.stats().total, run.spec().validity);
    let segments = run.participants().iter().filter(|one| one.replaces.is_none()).count();
    let lost = run.losses().iter().filter(|loss| !run.has_ended_segment(&loss.worker)).map(|loss| {
        let (from_s, worker) = (loss.reported_until_us / 1_000_000, &loss.worker);
        format!("1 of {segments} segments of the load is missing from {from_s} s on: that of worker {worker}")
    });
    let failed = total.script.exits.get(&SEGMENT_FAILED).filter(|reason| !reason.is_empty());
    let [dropped, done] = [rules.dropped_iterations_metric, rules.iterations_metric]
        .map(|name| total.metrics.0.get(name).map_or(0, |values| values.sum().0 / Fixed::SCALE));
    let due = dropped + done;
    let weight = if dropped * 1_000_000 > due.saturating_mul(limits.invalid_lost_ppm.into()) {
        Verdict::Invalid
    } else {
        Verdict::Degraded
    };
    let dropped = (dropped > 0)
        .then(|| (weight, format!("{} dropped {dropped} of {due} iterations: it lacked VUs or time", rules.program)));
    lost.chain(failed.map(ToString::to_string)).map(|reason| (Verdict::Invalid, reason)).chain(dropped).collect()
}
