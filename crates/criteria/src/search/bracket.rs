//! Chooses the next rate: doubles until a step does not pass, then bisects.

use akrida_model::plan::arrivals::ArrivalRate;
use akrida_model::stats::load_report::scale;

use super::Ending;
use super::spec::SearchSpec;
use super::step::{GeneratorLimit, Step, StepVerdict};

/// Disturbed attempts at one rate after which a search gives up.
pub const ATTEMPTS_MAX: usize = 4;

/// The steps between which the capacity lies.
#[derive(Clone, Copy, Debug)]
pub struct Bracket<'a> {
    /// The highest one that passed.
    pub held: Option<&'a Step>,
    /// The lowest one above it that failed or was limited by the generator; of several attempts the last.
    pub limit: Option<&'a Step>,
}

/// What follows the steps so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Next {
    Rate(ArrivalRate),
    End(Ending),
}

impl<'a> Bracket<'a> {
    #[must_use]
    pub fn from_steps(steps: &'a [Step]) -> Self {
        let held = steps.iter().filter(|step| step.verdict == StepVerdict::Passed).max_by_key(|step| step.rate);
        let is_limit = |step: &&Step| {
            matches!(step.verdict, StepVerdict::Failed(_) | StepVerdict::Limited(_))
                && held.is_none_or(|held| held.rate < step.rate)
        };
        Self { held, limit: steps.iter().rev().filter(is_limit).min_by_key(|step| step.rate) }
    }

    /// The step whose threshold results are those of the run.
    #[must_use]
    pub fn reported(&self) -> Option<&'a Step> {
        self.held.or(self.limit)
    }
}

pub(super) fn next(spec: &SearchSpec, steps: &[Step]) -> Next {
    if let Some(retry) = retry(steps) {
        return retry;
    }
    let Bracket { held, limit } = Bracket::from_steps(steps);
    let Some(low) = held.map(|step| step.rate.millionths()) else { return Next::End(Ending::Complete) };
    let rate = match limit.map(|step| step.rate.millionths()) {
        None => Some(low.saturating_mul(2).min(spec.highest.millionths())).filter(|rate| *rate > low),
        Some(high) => (high - low > scale(low, spec.precision_ppm, 1_000_000).max(1)).then(|| midpoint(low, high)),
    };
    rate.map_or(Next::End(Ending::Complete), |rate| Next::Rate(ArrivalRate::from_millionths(rate)))
}

/// A disturbed step is retried. So is, once, one in which the generator ran late: a single pause can cause that.
fn retry(steps: &[Step]) -> Option<Next> {
    let last = steps.last()?;
    let attempts = |is_alike: fn(&StepVerdict) -> bool| {
        steps.iter().filter(|step| step.rate == last.rate && is_alike(&step.verdict)).count()
    };
    let is_disturbed = |verdict: &StepVerdict| matches!(verdict, StepVerdict::Disturbed(_));
    let is_late = |verdict: &StepVerdict| *verdict == StepVerdict::Limited(GeneratorLimit::ScheduleLag);
    if is_disturbed(&last.verdict) {
        let may_retry = attempts(is_disturbed) < ATTEMPTS_MAX;
        return Some(if may_retry { Next::Rate(last.rate) } else { Next::End(Ending::Disturbed) });
    }
    (is_late(&last.verdict) && attempts(is_late) == 1).then_some(Next::Rate(last.rate))
}

/// The middle, with three significant digits where that is still between the two.
fn midpoint(low: u64, high: u64) -> u64 {
    let middle = low.midpoint(high);
    let unit = 10_u64.pow(middle.ilog10().saturating_sub(2));
    let rounded = (middle + unit / 2) / unit * unit;
    if low < rounded && rounded < high { rounded } else { middle }
}
