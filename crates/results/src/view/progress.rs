//! How far a run has come, in time and in users.

use akrida_model::plan::Plan;
use akrida_state::run::Run;

use super::ArrivalsView;

/// The plan time as of which a run is reported. An edit is reported at once, and takes effect a moment later.
pub(crate) fn reported_at_us(run: &Run) -> u64 {
    run.stats().until_us.max(run.edited_at_us())
}

pub(crate) fn target_users(run: &Run) -> u64 {
    let target = |plan: &Plan, at_us| plan.arrivals().map_or_else(|| plan.target_at(at_us), |open| open.users_max);
    let (plan, at_us) = (run.plan(), reported_at_us(run));
    // After the end, the loads that ran last.
    let last_us = plan.ends_at_us().map_or(at_us, |end_us| at_us.min(end_us.saturating_sub(1)));
    let active = plan.loads().iter().filter(|load| load.is_active_at(last_us));
    target(plan, at_us) + active.map(|load| target(load.plan(), last_us)).sum::<u64>()
}

pub(crate) fn elapsed_s(run: &Run) -> f64 {
    run.measured_until_us().saturating_sub(run.stats().since_us) as f64 / 1e6
}

pub(crate) fn unix_ms(run: &Run, plan_us: u64) -> u64 {
    run.started_unix_ms().saturating_add(plan_us / 1_000)
}

pub(crate) fn arrivals(run: &Run) -> Option<ArrivalsView> {
    let (peak, distribution) = run.plan().peak_rate().zip(run.plan().distribution())?;
    let stats = run.stats();
    let counted = stats.total.arrivals();
    Some(ArrivalsView {
        peak,
        distribution,
        due: run.arrivals_due(),
        started: counted.started,
        late: counted.late,
        dropped: counted.dropped,
        missed: run.missed_arrivals(),
    })
}
