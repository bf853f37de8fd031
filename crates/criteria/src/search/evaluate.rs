//! Evaluates a step: whether it passed, and if not, whether the target or the generator was the limit.

use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::stats::endpoint::EndpointKind;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::load_report::scale;
use akrida_model::stats::measurements::{Measurements, NO_MEMORY_FOR_USERS};
use akrida_model::stats::metrics::builtin::SCHEDULE_LAG;
use akrida_model::stats::metrics::{Fixed, MetricValues, StreamMetric};
use akrida_model::stats::run::RunStats;

use super::step::{Disturbance, GeneratorLimit, Step, StepVerdict, TargetLimit};
use super::trial::{LatencySum, Trial};
use super::{Criteria, Rules, SECOND_US, gaps};
use crate::threshold::coverage::find_uncovered;
use crate::threshold::evaluate::{Observations, ThresholdWatch};
use crate::threshold::quantity::Unit;
use crate::threshold::result::{ThresholdResult, Verdict};
use crate::threshold::{Judged, Metric, Operator, Threshold};

/// Growth of the backlog, in tasks, that is always taken for chance.
const BACKLOG_NOISE: u64 = 10;

/// Schedule lag below the limit of an invalid run explains a slow step if it is this fraction of the latency, as a divisor.
const LAG_SHARE_DIVISOR: u64 = 4;

impl Trial {
    /// The step that this trial was. `earlier` are the steps before it.
    pub(super) fn evaluate(&self, earlier: &[Step], plan: &ArrivalPlan, criteria: Criteria<'_>) -> Step {
        let (until_us, missed_arrivals) = (self.end_s * SECOND_US, self.missed_arrivals(plan));
        let observations = Observations { stats: &self.stats, until_us, missed_arrivals };
        let mut thresholds = self.watch.results(criteria.thresholds, &observations);
        // `abort` has ended the step, not the run.
        let aborted = thresholds.iter_mut().filter(|result| result.verdict == Verdict::Aborted);
        aborted.for_each(|result| result.verdict = Verdict::Failed);
        if criteria.spec.is_strict {
            gaps::fail_untested(&mut thresholds, &self.stats.total, criteria);
        }
        let total = self.stats.total.total();
        let (latency, service) = (total.latency(), total.service_latency());
        let window = self.window;
        let evidence = Evidence {
            trial: self,
            criteria,
            plan,
            thresholds: &thresholds,
            latency: &latency,
            service: &service,
            baseline: earlier.iter().find(|step| step.verdict == StepVerdict::Passed),
        };
        let verdict = evidence.verdict();
        let finished = window.accepted.saturating_add(window.unfinished_before).saturating_sub(window.unfinished_after);
        let percentiles = [0.5, 0.95, 0.99].map(|quantile| latency.quantile_us(quantile).unwrap_or(0));
        Step {
            rate: self.rate,
            from_s: self.from_s,
            measured_s: self.measured_s(),
            ended_early: self.ended_early,
            finished_tasks: finished,
            requests: total.requests(),
            failures: total.failures(),
            percentiles_us: (!latency.is_empty()).then_some(percentiles),
            service_mean_us: service.sum_us().checked_div(service.count()).unwrap_or(0),
            thresholds,
            verdict,
            silent_endpoint: self.silence.find_silent().cloned(),
        }
    }

    fn measured_s(&self) -> u64 {
        self.end_s.saturating_sub(self.from_s)
    }
}

struct Evidence<'a> {
    trial: &'a Trial,
    criteria: Criteria<'a>,
    plan: &'a ArrivalPlan,
    thresholds: &'a [ThresholdResult],
    /// From when requests were due.
    latency: &'a Histogram,
    /// From when they were sent.
    service: &'a Histogram,
    /// The step at the lowest rate, if it passed.
    baseline: Option<&'a Step>,
}

impl Evidence<'_> {
    /// A step that passes needs no doubt about the generator: its lateness is part of the latency.
    fn verdict(&self) -> StepVerdict {
        if self.trial.has_lost_worker {
            return StepVerdict::Disturbed(Disturbance::WorkerLost);
        }
        if self.has_generator_errors() {
            return StepVerdict::Limited(GeneratorLimit::Errors);
        }
        let forbids_missed = self.failed_thresholds().any(|(threshold, _)| threshold.metric == Metric::MissedArrivals);
        if forbids_missed || self.trial.has_missed_arrivals(self.plan, self.criteria) {
            let disturbed = StepVerdict::Disturbed(Disturbance::MissedArrivals);
            return if self.is_short_of_cpu() { StepVerdict::Limited(GeneratorLimit::Cpu) } else { disturbed };
        }
        if self.trial.silence.find_silent().is_some() {
            return StepVerdict::Failed(TargetLimit::UnfinishedTasks);
        }
        match self.target_limit() {
            None => StepVerdict::Passed,
            Some(limit) => self.generator_limit().map_or(StepVerdict::Failed(limit), StepVerdict::Limited),
        }
    }

    fn measured(&self) -> &Measurements {
        &self.trial.stats.total
    }

    fn failed_thresholds(&self) -> impl Iterator<Item = (&Threshold, &ThresholdResult)> {
        self.criteria.thresholds.iter().zip(self.thresholds).filter(|(_, result)| !result.verdict.is_kept())
    }

    fn exceeds_loss_limit(&self, lost: u64, of: u64) -> bool {
        lost > scale(of, self.criteria.validity.invalid_lost_ppm, 1_000_000)
    }

    fn target_limit(&self) -> Option<TargetLimit> {
        let arrivals = self.measured().arrivals();
        let has_failed = self.failed_thresholds().next().is_some();
        let limits = [
            has_failed.then_some(TargetLimit::Thresholds),
            unallowed_errors(self.measured(), self.criteria),
            (self.trial.unfinished > 0).then_some(TargetLimit::UnfinishedTasks),
            self.exceeds_loss_limit(arrivals.dropped, arrivals.due).then_some(TargetLimit::DroppedArrivals),
            self.has_growing_backlog().then_some(TargetLimit::GrowingBacklog),
            // Its last requests may have brought a hopeless step back within the limits.
            self.trial.ended_early.then_some(TargetLimit::Thresholds),
        ];
        limits.into_iter().flatten().next()
    }

    /// Whether the target fell behind by more than half the precision. Long tasks alone also add to the backlog for a
    /// while, but only a queue makes the latency rise with it.
    fn has_growing_backlog(&self) -> bool {
        let (window, precision_ppm) = (self.trial.window, self.criteria.spec.precision_ppm);
        let growth = window.unfinished_after.saturating_sub(window.unfinished_before);
        let mean_us = |half: LatencySum| half.sum_us.checked_div(half.count).unwrap_or(0);
        let rise_us = mean_us(window.halves[1]).saturating_sub(mean_us(window.halves[0]));
        let half_us = self.trial.measured_s() * SECOND_US / 2;
        growth > scale(window.accepted, precision_ppm / 2, 1_000_000).max(BACKLOG_NOISE)
            && rise_us > scale(half_us, precision_ppm / 4, 1_000_000)
    }

    fn has_generator_errors(&self) -> bool {
        let errors = &self.measured().generator_errors;
        let count = errors.values().copied().fold(0, u64::saturating_add);
        errors.contains_key(NO_MEMORY_FOR_USERS)
            || self.exceeds_loss_limit(count, self.measured().requests().saturating_add(count))
    }

    /// A generator can make a step slow, but it does not make the target answer wrongly.
    fn generator_limit(&self) -> Option<GeneratorLimit> {
        let is_only_slow = self.failed_thresholds().all(|(threshold, result)| self.is_of_speed(threshold, result))
            && !self.has_hanging_tasks()
            && unallowed_errors(self.measured(), self.criteria).is_none();
        let limits = [
            self.is_short_of_cpu().then_some(GeneratorLimit::Cpu),
            self.is_short_of_users().then_some(GeneratorLimit::MaxUsers),
            self.is_lagging().then_some(GeneratorLimit::ScheduleLag),
        ];
        limits.into_iter().flatten().next().filter(|_| is_only_slow)
    }

    /// Whether a slow generator can fail the threshold: it raises latencies, and lowers whatever adds up.
    fn is_of_speed(&self, threshold: &Threshold, result: &ThresholdResult) -> bool {
        let Some(observed) = result.observed else { return false };
        let adds_up = observed.unit == Unit::MillionthsPerSecond
            || matches!(threshold.metric, Metric::Requests | Metric::Count | Metric::Sum);
        let is_too_low = match threshold.operator {
            Operator::Greater | Operator::GreaterOrEqual => true,
            Operator::Equal | Operator::NotEqual => observed.signed() < threshold.limit.signed(),
            Operator::Less | Operator::LessOrEqual => false,
        };
        observed.unit == Unit::Microseconds || (self.criteria.rules == Rules::Current && adds_up && is_too_low)
    }

    /// Whether tasks are left although requests have ceased to end. They occupy users without raising any latency, whereas
    /// a backlog of the generator keeps draining.
    fn has_hanging_tasks(&self) -> bool {
        let stats = &self.trial.stats;
        let last = stats.series.points().map(|(_, point)| point).rfind(|point| point.requests > 0);
        let quiet_us = stats.until_us.saturating_sub(last.map_or(stats.since_us, |point| point.to_us));
        self.criteria.rules == Rules::Current
            && self.trial.unfinished > 0
            && quiet_us > self.service.max_us().unwrap_or(0)
    }

    fn is_short_of_cpu(&self) -> bool {
        !self.criteria.validity.accepted.cpu && self.trial.window.busy_s * 2 > self.trial.measured_s()
    }

    fn is_lagging(&self) -> bool {
        let lag_us = self.measured().times(&SCHEDULE_LAG).and_then(|lag| lag.quantile_us(0.99)).unwrap_or(0);
        let latency_us = self.latency.quantile_us(0.99).unwrap_or(0);
        let limits = self.criteria.validity;
        lag_us > limits.invalid_us || (lag_us > limits.degraded_us && lag_us >= latency_us / LAG_SHARE_DIVISOR)
    }

    /// A saturated target also occupies all users, by answering more slowly. So users are the limit only if the slowdown
    /// since the first step took less than half of their time, and requests met the limits once they were sent.
    fn is_short_of_users(&self) -> bool {
        let arrivals = self.measured().arrivals();
        if !self.exceeds_loss_limit(arrivals.late, arrivals.due) {
            return false;
        }
        let expected_us = self.baseline.map(|step| step.service_mean_us.saturating_mul(self.service.count()));
        let slowdown_us = expected_us.map_or(0, |expected_us| self.service.sum_us().saturating_sub(expected_us));
        let observed_us = self.trial.stats.until_us.saturating_sub(self.trial.stats.since_us);
        // Its last second was idle.
        let users_us = self.plan.users_max.saturating_mul(observed_us.saturating_sub(SECOND_US));
        let mut as_sent = self.measured().clone();
        if self.criteria.rules == Rules::Current {
            remove_wait_from_first_events(&mut as_sent);
        }
        as_sent.endpoints.values_mut().for_each(|measured| measured.corrected = measured.service_latency());
        slowdown_us < users_us / 2 && !violates_limit(&as_sent, self.criteria)
    }
}

/// The time to a stream's first event includes the wait for a user. Without the wait only its mean is known, which then
/// stands for all values.
fn remove_wait_from_first_events(measured: &mut Measurements) {
    for (name, values) in &mut measured.metrics.0 {
        let Some((StreamMetric::FirstEvent, request)) = StreamMetric::split(name) else { continue };
        let wait_us = (measured.endpoints.iter())
            .filter(|(key, _)| key.kind == EndpointKind::Request && *key.name == *request)
            .map(|(_, endpoint)| endpoint.latency().sum_us().saturating_sub(endpoint.service_latency().sum_us()))
            .fold(0, u64::saturating_add);
        if wait_us > 0 && values.count() > 0 {
            let sum_us = values.sum().0.saturating_sub(wait_us.into()).max(0);
            let mean = Fixed::quotient(sum_us, values.count().into());
            *values = MetricValues::new(values.kind());
            values.record(mean, 0);
        }
    }
}

/// Errors that would fail any run: exceptions, and failed requests unless a threshold specifies how many are allowed.
fn unallowed_errors(measured: &Measurements, criteria: Criteria<'_>) -> Option<TargetLimit> {
    let allows_failures = criteria.thresholds.iter().any(|threshold| threshold.metric.is_of_failures());
    let has_uncovered = criteria.spec.is_strict && find_uncovered(measured, criteria.thresholds).next().is_some();
    if has_uncovered || (!allows_failures && measured.total().failures() > 0) {
        return Some(TargetLimit::Failures);
    }
    (!measured.exceptions.is_empty()).then_some(TargetLimit::Exceptions)
}

/// Whether part of a step or probe exceeds an upper limit, or falls short of a required ratio. Other lower limits and
/// per-second rates need the whole step.
pub(super) fn violates_limit(measured: &Measurements, criteria: Criteria<'_>) -> bool {
    let stats = RunStats { total: measured.clone(), ..RunStats::default() };
    let applies_to_part = |threshold: &&Threshold| match threshold.operator {
        Operator::Less | Operator::LessOrEqual => true,
        Operator::Equal => threshold.limit.value == 0,
        Operator::NotEqual => false,
        Operator::Greater | Operator::GreaterOrEqual => threshold.metric == Metric::Rate,
    };
    let at_once = |threshold: &Threshold| Threshold { judged: Judged::AtEnd, ..threshold.clone() };
    let limits: Vec<_> = criteria.thresholds.iter().filter(applies_to_part).map(at_once).collect();
    let observations = Observations { stats: &stats, until_us: 0, missed_arrivals: 0 };
    let results = ThresholdWatch::default().results(&limits, &observations);
    unallowed_errors(measured, criteria).is_some()
        || results.iter().any(|result| result.verdict == Verdict::Failed && result.observed.is_some())
}
