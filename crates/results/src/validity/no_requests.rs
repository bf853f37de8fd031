//! Finds a run that ended without any request: it measured nothing, however little disturbed it.

use akrida_model::bundle::BundleKind;
use akrida_model::stats::metrics::builtin::INTERRUPTED;
use akrida_model::stop_reason::StopReason;
use akrida_state::run::{Run, RunPhase};

use super::Verdict;

/// The reason to doubt such a run. Requests before a reset of the statistics count.
pub(crate) fn reason(run: &Run) -> Option<(Verdict, String)> {
    let stats = run.stats();
    // That one is INVALID, and says why.
    let never_started = run.stop_reason() == Some(StopReason::NoWorkerReady);
    if run.phase() != RunPhase::Ended || never_started || may_have_had_requests(run) {
        return None;
    }
    let text = match stats.total.count(&INTERRUPTED) {
        0 => "the run sent no request".to_owned(),
        interrupted => format!("the run completed no request; {interrupted} in flight were interrupted"),
    };
    Some((Verdict::Degraded, text))
}

fn may_have_had_requests(run: &Run) -> bool {
    let stats = run.stats();
    // Users in Rust may speak other protocols than HTTP, of which a reset that clears the series leaves no trace.
    let is_program = run.spec().bundle.as_ref().is_some_and(|bundle| bundle.kind == BundleKind::Program);
    run.exchanges_merged() > 0
        || stats.total.requests() > 0
        || stats.total.metrics.last_event_us().is_some()
        || stats.series.points().any(|(_, point)| point.requests > 0)
        || (is_program && stats.series_since_segment > 0)
}
