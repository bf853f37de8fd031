//! The gaps that a run's specification, or its view and its gate, show. Each is a warning, and fails a strict run.

use akrida_model::stop_reason::StopReason;
use akrida_notice::{Code, Notice, Notices};
use akrida_state::command::RunSpec;
use akrida_state::gate::Gate;
use akrida_text::numbers::grouped;

use super::{flaws, script};
use crate::check::{Check, Status, describe, join};
use crate::evidence::criteria::check_too_long;
use crate::evidence::load::planned;
use crate::notices::ListedNotice;
use crate::view::RunView;
use crate::view::loads::IterationsView;

/// The gaps that a run will have and does not accept.
#[derive(Debug)]
pub struct Prediction(Vec<Check>);

impl Prediction {
    #[must_use]
    pub fn new(spec: &RunSpec) -> Self {
        let gate = spec.gate.clone().unwrap_or_default();
        let end_us = spec.plan.ends_at_us().filter(|_| spec.search.is_none()).unwrap_or(u64::MAX);
        let too_long = check_too_long(&spec.thresholds, spec.warm_up_ms * 1_000, end_us);
        let unchecked = spec.notices.find(Code::PartUnchecked);
        let unchecked = unchecked.map(|notice| ListedNotice::from(notice).to_check(Status::Gap));
        let mut checks: Vec<_> = unchecked.chain(too_long).chain(planned::predict(spec, end_us)).collect();
        let gate = Gate { fail_on: Vec::new(), ..gate };
        checks.iter_mut().for_each(|check| check.apply_gate(&gate));
        checks.retain(|check| check.status == Status::Gap);
        Self(checks)
    }

    #[must_use]
    pub fn to_notices(&self) -> Notices {
        join(&self.0).into_iter().map(|(alike, text)| Notice::new(alike[0].code, text)).collect()
    }

    /// Why a strict run is rejected, if it is.
    #[must_use]
    pub fn to_rejection(&self) -> Option<String> {
        let mut codes: Vec<_> = self.0.iter().map(|check| check.code.as_str()).collect();
        codes.dedup();
        let (gaps, codes) = (describe(&self.0, Status::Gap).join("; "), codes.join(" --accept-gap "));
        (!self.0.is_empty())
            .then(|| format!("a strict run would fail: {gaps} (if that is intended: --accept-gap {codes})"))
    }
}

pub(super) fn in_view(view: &RunView, gate: &Gate) -> Vec<Check> {
    let outages = view.observed.iter().filter_map(|query| {
        Some(Check::new(Code::QueryIncomplete, query.gap_status(), query.outage.as_ref()?).about(&query.name))
    });
    let cut_short = describe_early_stop(view, gate).map(|text| Check::new(Code::StoppedEarly, Status::Gap, text));
    let of_run = cut_short.into_iter().chain(check_lost_iterations(view)).chain(script::find_gaps(view));
    check_scenario(gate).chain(of_run).chain(outages).collect()
}

/// Those of a run before cluster version 8. A later one has them as notices.
fn check_scenario(gate: &Gate) -> impl Iterator<Item = Check> {
    gate.scenario_gaps.iter().map(|gap| Check::new(Code::PartUnchecked, Status::Gap, &**gap))
}

fn count_left(iterations: impl Iterator<Item = IterationsView>) -> u64 {
    iterations.map(|counts| counts.planned.saturating_sub(counts.completed)).fold(0, u64::saturating_add)
}

/// No other worker takes over the iterations of a user.
fn check_lost_iterations(view: &RunView) -> Option<Check> {
    let left =
        count_left(view.loads.iter().filter_map(|load| load.iterations).filter(|counts| counts.per_user.is_some()));
    let lacked_workers = !view.incidents.lost_workers.is_empty() || view.incidents.idle_users_max > 0;
    let text = format!("{} iterations were not completed, and some users had no worker", grouped(left));
    (left > 0 && lacked_workers).then(|| Check::new(Code::IterationsIncomplete, Status::Gap, text).with_counts(0, left))
}

fn describe_early_stop(view: &RunView, gate: &Gate) -> Option<String> {
    if view.search.is_some() {
        let is_unfinished = matches!(view.run.stop_reason?, StopReason::Requested | StopReason::RunTime);
        return is_unfinished.then(|| "the run was stopped before its search had ended".to_owned());
    }
    if let Some(time) = flaws::time_until_stop(view) {
        return gate.may_be_stopped.then(|| format!("the run was stopped after {time}"));
    }
    let left = count_left(view.loads.iter().filter_map(|load| load.iterations));
    (view.run.stop_reason == Some(StopReason::Requested) && left > 0)
        .then(|| format!("the run was stopped with {} of its iterations left", grouped(left)))
}
