//! Compares the load that workers delivered with the plan, second by second.
//!
//! Time for which no worker reports counts as not delivered. So one comparison finds every cause: expired leases, lost
//! and paused workers, slots on the move or without an owner, and users that restart at the spawn rate.

use std::collections::VecDeque;

use akrida_model::layout;
use akrida_model::limits::INTERVAL;
use akrida_model::plan::loads::{ClassLoad, IterationCount};
use akrida_model::plan::slots::SLOTS_U64;
use akrida_model::plan::{Plan, classes};
use akrida_model::stats::load_report::{LoadSpan, LoadTime, UsersOutOfRows, scale};
use akrida_model::stats::run::{MergedInterval, MergedIntervals};
use akrida_model::stop_reason::StopReason;
use serde::{Deserialize, Serialize};

use crate::command::RunSpec;
use crate::limits;
use crate::run::Run;
use crate::worker::LossReason;

const SECOND_US: u64 = INTERVAL.as_micros() as u64;

/// The seconds of a wider span are judged in at most so many parts.
const PARTS_MAX: u64 = 60;

/// Instants of a part at which the plan's users are counted.
const SAMPLES: u64 = 20;

/// What dividing a report among spans may lose to rounding, and more.
const ROUNDING_US: u64 = 1_000;

/// The planned and the delivered load of a run. Amounts are in thousandths of a user-second, or of an arrival.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Delivery {
    /// From when on every interval had a load report. Release 0.1.0 sends none.
    pub measured_since_us: u64,
    /// The last reset of the statistics.
    reset_us: u64,
    /// Where `pending` begins.
    compared_until_us: u64,
    /// Consecutive spans that some worker may still report on.
    pending: VecDeque<LoadSpan>,
    /// The length of the spans that were compared since the last reset.
    pub compared_us: u64,
    /// What the plan had in them.
    pub planned_milli: u64,
    /// At most `limits::INCIDENTS_KEPT_MAX`; further ones extend the last.
    pub gaps: Vec<Gap>,
    /// Since the start of the run: they are still missing after a reset.
    pub users_out_of_rows: UsersOutOfRows,
    /// The spans of `gaps` that a worker may still fill, if it returns after a timeout. Oldest first.
    #[serde(default)]
    provisional: VecDeque<ComparedSpan>,
}

layout!(Delivery {
    measured_since_us, reset_us, compared_until_us, pending, compared_us, planned_milli, gaps, users_out_of_rows
} since 7 {
    provisional
});

/// A span with the `amount_milli` and the `full_us` of its [`Demand`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ComparedSpan {
    span: LoadSpan,
    amount_milli: u64,
    full_us: u64,
}

/// Consecutive spans with less load than was planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub from_us: u64,
    pub to_us: u64,
    pub planned_milli: u64,
    pub missing_milli: u64,
    /// The part of `missing_milli` that workers reported themselves, so that their loss cannot be the cause.
    pub suspended_milli: u64,
    /// How long more than half of the load was missing.
    pub outage_us: u64,
}

/// How the spans of a run are compared.
#[derive(Clone, Copy)]
struct Rules {
    allowance: Allowance,
    /// Gaps that begin before this instant are provisional.
    provisional_until_us: u64,
}

/// When workers may follow a change of the plan a second late. Under a plan that keeps changing, that allowance would hide
/// a worker that is lost or paused.
#[derive(Clone, Copy)]
enum Allowance {
    /// In runs from before cluster version 7.
    Always,
    /// Before this instant, from which a lost worker's reports are missing, unless a worker has withheld load.
    Until(u64),
}

/// What the plan has in a span.
struct Demand {
    amount_milli: u64,
    /// That amount as workers measure it.
    full_us: u64,
    /// What workers deliver even if they follow each change of the plan a second late.
    least_us: u64,
}

impl Run {
    /// From when on workers have reported their load, in plan time; `None` if they never have.
    #[must_use]
    pub fn load_measured_since_us(&self) -> Option<u64> {
        self.extension.delivery.as_ref().map(|delivery| delivery.measured_since_us)
    }

    /// The plan time for which the last reset was ordered; 0 without one, or before the first load report.
    #[must_use]
    pub fn reset_us(&self) -> u64 {
        self.extension.delivery.as_ref().map_or(0, |delivery| delivery.reset_us)
    }

    /// Adds the load reports of intervals, before these are merged into the statistics.
    pub(super) fn add_load(&mut self, intervals: &MergedIntervals) {
        if self.extension.delivery.is_none() && intervals.seconds.values().any(|second| second.load.is_some()) {
            let measured_since_us = if self.stats.workers.is_empty() { 0 } else { self.stats.until_us };
            let reset_us = if self.stats.segment == 0 { 0 } else { self.stats.since_us };
            self.extension.delivery = Some(Delivery { measured_since_us, reset_us, ..Delivery::default() });
            self.skip_load_before_reset();
        }
        let spec = &self.spec;
        if let Some(delivery) = &mut self.extension.delivery {
            intervals.seconds.values().for_each(|interval| delivery.add(interval, spec));
        }
        for interval in intervals.seconds.values() {
            let spans = interval.load.iter().flat_map(|reports| &reports.loads);
            let loads = self.extension.loads.iter_mut().zip(spans);
            loads.for_each(|(load, spans)| load.delivery.add_spans(spans, interval, spec));
        }
    }

    /// What was missing before this instant no longer counts.
    pub(super) fn reset_load(&mut self, at_us: u64) {
        for (delivery, ..) in self.deliveries() {
            (delivery.reset_us, delivery.compared_us, delivery.planned_milli) = (at_us, 0, 0);
            delivery.gaps.clear();
            delivery.provisional.clear();
        }
        self.skip_load_before_reset();
    }

    /// A span that begins before the reset is not compared. In a long outage it would widen, and hide missing load.
    fn skip_load_before_reset(&mut self) {
        let keeps_evidence = self.keeps_evidence();
        for (delivery, ..) in self.deliveries().filter(|_| keeps_evidence) {
            let reset_us = delivery.reset_us;
            let mut until_us = reset_us.div_ceil(SECOND_US).saturating_mul(SECOND_US);
            while let Some(span) = delivery.pending.pop_front_if(|span| span.from_us < reset_us) {
                until_us = until_us.max(span.to_us);
            }
            delivery.compared_until_us = delivery.compared_until_us.max(until_us);
        }
    }

    /// Compares the seconds that every worker of the run has reported.
    pub(super) fn compare_load(&mut self, complete_s: u64) {
        let rules = self.find_rules();
        for (delivery, load, spec) in self.deliveries() {
            delivery.compare_until(complete_s.saturating_mul(SECOND_US), u64::MAX, rules, spec, load);
        }
    }

    fn find_rules(&self) -> Rules {
        if !self.keeps_evidence() {
            return Rules { allowance: Allowance::Always, provisional_until_us: 0 };
        }
        let first_loss_us = self.losses.iter().map(|loss| loss.reported_until_us).fold(u64::MAX, u64::min);
        let timeouts = self.losses.iter().filter(|loss| loss.reason == LossReason::Silence);
        let window_us = limits::LATE_LOAD_WINDOW.as_micros() as u64;
        let provisional_until_us = timeouts.map(|loss| loss.reported_until_us.saturating_add(window_us)).max();
        Rules { allowance: Allowance::Until(first_loss_us), provisional_until_us: provisional_until_us.unwrap_or(0) }
    }

    /// That of the run, and that of each load if it has several.
    fn deliveries(&mut self) -> impl Iterator<Item = (&mut Delivery, Option<&ClassLoad>, &RunSpec)> {
        let (spec, extension) = (&self.spec, &mut self.extension);
        let of_loads = extension.loads.iter_mut().zip(spec.plan.loads());
        let of_loads = of_loads.map(move |(state, load)| (&mut state.delivery, Some(load), spec));
        extension.delivery.iter_mut().map(move |delivery| (delivery, None, spec)).chain(of_loads)
    }

    /// Compares the rest when the run ends. One that lost its workers ends early, and owes no load after that.
    pub(super) fn compare_last_load(&mut self) {
        let is_cut_short = self.stop_reason == Some(StopReason::WorkerLost);
        let end_us = self.spec.plan.ends_at_us().filter(|_| !is_cut_short).unwrap_or(self.stats.until_us);
        let rules = self.find_rules();
        for (delivery, load, spec) in self.deliveries() {
            delivery.extend_to(end_us);
            delivery.compare_until(u64::MAX, end_us, rules, spec, load);
            delivery.provisional.clear();
        }
    }
}

impl Delivery {
    fn add(&mut self, interval: &MergedInterval, spec: &RunSpec) {
        let reports = interval.load.as_ref();
        if reports.is_none_or(|reports| reports.count < interval.workers.len() as u64) {
            self.measured_since_us = self.measured_since_us.max(interval.to_us);
        }
        let Some(reports) = reports else { return };
        self.users_out_of_rows.merge(&reports.users_out_of_rows);
        self.add_spans(&reports.spans, interval, spec);
    }

    /// Joins the pending spans that a widened interval covers. Spread evenly over them, a ramp would look like a gap.
    fn join_spans(&mut self, reported: &LoadSpan) {
        // A span that begins before a reset is not compared, so it must not swallow those after it.
        let counted_from_us = self.counted_from_us();
        let first =
            self.pending.partition_point(|span| span.to_us <= reported.from_us || span.from_us < counted_from_us);
        while self.pending.get(first + 1).is_some_and(|next| next.from_us < reported.to_us)
            && let Some(next) = self.pending.remove(first + 1)
        {
            self.pending[first].to_us = next.to_us;
            self.pending[first].time += next.time;
        }
    }

    fn add_spans(&mut self, spans: &[LoadSpan], interval: &MergedInterval, spec: &RunSpec) {
        let usual_us = u64::from(interval.measurements.resolution.interval_s.max(1)) * SECOND_US;
        let parts = spans.iter().flat_map(|span| split_at_pause(*span, usual_us)).map(|span| cut_at_end(span, spec));
        for reported in parts.filter(|span| span.to_us > span.from_us) {
            self.fill_gaps(&reported);
            self.extend_to(reported.to_us);
            if usual_us > SECOND_US && reported.to_us - reported.from_us <= usual_us {
                self.join_spans(&reported);
            }
            let first = self.pending.partition_point(|span| span.to_us <= reported.from_us);
            for span in self.pending.range_mut(first..).take_while(|span| span.from_us < reported.to_us) {
                let shared_us = span.to_us.min(reported.to_us) - span.from_us.max(reported.from_us);
                span.time += reported.time.share(shared_us, reported.to_us - reported.from_us);
            }
        }
    }

    /// Credits load that is reported after its spans were compared. Suspended load stays uncredited, and is still
    /// attributed to the loss: by then, the worker's slots were no longer its own.
    fn fill_gaps(&mut self, reported: &LoadSpan) {
        let mut at = self.provisional.partition_point(|known| known.span.to_us <= reported.from_us);
        while let Some(known) = self.provisional.get_mut(at).filter(|known| known.span.from_us < reported.to_us) {
            let (before, span) = (known.to_gap(), &mut known.span);
            let shared_us = span.to_us.min(reported.to_us) - span.from_us.max(reported.from_us);
            let delivered_us = reported.time.share(shared_us, reported.to_us - reported.from_us).delivered_us;
            span.time += LoadTime { delivered_us, suspended_us: 0 };
            let after = (span.time.delivered_us.saturating_add(ROUNDING_US) < known.full_us).then(|| known.to_gap());
            if let Some(gap) = self.gaps.iter_mut().rfind(|gap| gap.from_us <= before.from_us) {
                gap.replace_part(&before, after);
            }
            match after {
                Some(_) => at += 1,
                None => {
                    self.provisional.remove(at);
                    self.gaps.retain(|gap| gap.from_us < gap.to_us);
                }
            }
        }
    }

    fn counted_from_us(&self) -> u64 {
        self.reset_us.max(self.measured_since_us)
    }

    /// Appends a span for each second up to an instant. Beyond the limit, spans get wider.
    fn extend_to(&mut self, at_us: u64) {
        let mut end_us = self.pending.back().map_or(self.compared_until_us, |span| span.to_us);
        let seconds = at_us.saturating_sub(end_us).div_ceil(SECOND_US);
        let width_us = seconds.div_ceil(limits::LOAD_SPANS_PENDING_MAX as u64) * SECOND_US;
        while end_us < at_us {
            let rest_us = (at_us - end_us).div_ceil(SECOND_US).saturating_mul(SECOND_US);
            let to_us = end_us.saturating_add(width_us.min(rest_us));
            self.pending.push_back(LoadSpan { from_us: end_us, to_us, time: LoadTime::default() });
            end_us = to_us;
        }
        while self.pending.len() > limits::LOAD_SPANS_PENDING_MAX
            && let Some(oldest) = self.pending.pop_front()
            && let Some(next) = self.pending.front_mut()
        {
            next.from_us = oldest.from_us;
            next.time += oldest.time;
        }
    }

    fn compare_until(&mut self, complete_us: u64, end_us: u64, rules: Rules, spec: &RunSpec, load: Option<&ClassLoad>) {
        let ends = [spec.plan.ends_at_us(), load.and_then(|load| load.plan().ends_at_us())];
        let end_us = ends.into_iter().flatten().fold(end_us, u64::min);
        let start_us = load.map_or(0, |load| load.starts_at_us().unwrap_or(u64::MAX));
        while let Some(span) = self.pending.pop_front_if(|span| span.to_us <= complete_us) {
            self.compared_until_us = span.to_us;
            let span = LoadSpan { to_us: span.to_us.min(end_us), ..span };
            if span.from_us >= self.counted_from_us() && span.from_us.max(start_us) < span.to_us {
                self.compare(span, &Demand::from_span(span, spec, load), rules);
            }
        }
    }

    fn compare(&mut self, span: LoadSpan, demand: &Demand, rules: Rules) {
        let LoadSpan { from_us, to_us, time } = span;
        self.compared_us += to_us - from_us;
        self.planned_milli = self.planned_milli.saturating_add(demand.amount_milli);
        let least_us = match rules.allowance {
            Allowance::Until(until_us) if to_us > until_us || time.suspended_us > 0 => demand.full_us,
            Allowance::Until(_) | Allowance::Always => demand.least_us,
        };
        if time.delivered_us.saturating_add(ROUNDING_US) >= least_us {
            return;
        }
        let compared = ComparedSpan { span, amount_milli: demand.amount_milli, full_us: demand.full_us };
        if from_us < rules.provisional_until_us {
            if self.provisional.len() >= limits::LOAD_SPANS_PENDING_MAX {
                self.provisional.pop_front();
            }
            self.provisional.push_back(compared);
        }
        let gap = compared.to_gap();
        let is_full = self.gaps.len() >= limits::INCIDENTS_KEPT_MAX;
        match self.gaps.last_mut() {
            Some(last) if last.to_us == from_us || is_full => last.extend(&gap),
            Some(_) | None => self.gaps.push(gap),
        }
    }
}

impl ComparedSpan {
    fn to_gap(self) -> Gap {
        let Self { span: LoadSpan { from_us, to_us, time }, amount_milli, full_us } = self;
        let missing_us = full_us.saturating_sub(time.delivered_us);
        Gap {
            from_us,
            to_us,
            planned_milli: amount_milli,
            missing_milli: scale(amount_milli, missing_us, full_us),
            suspended_milli: scale(amount_milli, time.suspended_us.min(missing_us), full_us),
            outage_us: if missing_us > time.delivered_us { to_us - from_us } else { 0 },
        }
    }
}

impl Gap {
    /// One of its spans has less missing than `before`, or nothing. A gap begins later if its first span is filled.
    fn replace_part(&mut self, before: &Self, after: Option<Self>) {
        let replace =
            |whole: u64, of: fn(&Self) -> u64| whole.saturating_sub(of(before)) + after.as_ref().map_or(0, of);
        self.missing_milli = replace(self.missing_milli, |gap| gap.missing_milli);
        self.suspended_milli = replace(self.suspended_milli, |gap| gap.suspended_milli);
        self.outage_us = replace(self.outage_us, |gap| gap.outage_us);
        if after.is_none() && self.from_us == before.from_us {
            self.from_us = before.to_us;
            self.planned_milli = self.planned_milli.saturating_sub(before.planned_milli);
        }
    }

    fn extend(&mut self, next: &Self) {
        self.to_us = next.to_us;
        self.planned_milli = self.planned_milli.saturating_add(next.planned_milli);
        self.missing_milli = self.missing_milli.saturating_add(next.missing_milli);
        self.suspended_milli = self.suspended_milli.saturating_add(next.suspended_milli);
        self.outage_us += next.outage_us;
    }
}

impl Demand {
    fn from_span(LoadSpan { from_us, to_us, time }: LoadSpan, spec: &RunSpec, load: Option<&ClassLoad>) -> Self {
        let (plan, width_us) = (load.map_or(&spec.plan, ClassLoad::plan), to_us - from_us);
        if load.is_some_and(|load| matches!(load.iterations, Some(IterationCount::PerUser(_)))) {
            // The users of a lost worker may have been done. What they owed is counted in iterations.
            let full_us = time.delivered_us.saturating_add(time.suspended_us);
            return Self { amount_milli: full_us / 1_000, full_us, least_us: full_us };
        }
        if plan.arrivals().is_some() {
            let full_us = SLOTS_U64.saturating_mul(width_us);
            let least_us = SLOTS_U64.saturating_mul(to_us.saturating_sub(from_us.max(SECOND_US)));
            return Self { amount_milli: plan.arrivals_due(from_us, to_us).saturating_mul(1_000), full_us, least_us };
        }
        // Classes with fixed counts alone may have fewer users than the plan.
        let shares = load.map(|load| load.shares(&spec.shares));
        let users_max = classes::users_max(shares.as_ref().unwrap_or(&spec.shares)).unwrap_or(u64::MAX);
        let users = |from_us, to_us| sample_users(plan, from_us, to_us).map(move |users| users.min(users_max));
        let (mut full_us, mut least_us) = (0_u64, 0_u64);
        let part_us = width_us.div_ceil(SECOND_US * PARTS_MAX) * SECOND_US;
        for (from_us, to_us) in
            (from_us..to_us).step_by(part_us as usize).map(|at_us| (at_us, to_us.min(at_us.saturating_add(part_us))))
        {
            let before = from_us.checked_sub(SECOND_US).and_then(|before_us| users(before_us, from_us).min());
            let least = users(from_us, to_us).fold(before.unwrap_or(0), u64::min);
            full_us = full_us.saturating_add(scale(users(from_us, to_us).sum(), to_us - from_us, SAMPLES));
            least_us = least_us.saturating_add(least.saturating_mul(to_us - from_us));
        }
        Self { amount_milli: full_us / 1_000, full_us, least_us }
    }
}

/// A pause makes an interval longer than usual, and lasts until its end. What was delivered came first: the usual length at
/// most, and the second after which a worker counts as paused. More than that is no pause, and stays spread evenly.
fn split_at_pause(span: LoadSpan, usual_us: u64) -> [LoadSpan; 2] {
    let LoadSpan { from_us, to_us, time } = span;
    let (width_us, owed_us) = (to_us.saturating_sub(from_us), time.delivered_us.saturating_add(time.suspended_us));
    let served_us = scale(width_us, time.delivered_us, owed_us).max(usual_us);
    if served_us >= width_us || served_us > usual_us + SECOND_US || time.suspended_us == 0 {
        return [span, LoadSpan::default()];
    }
    let paused = LoadTime {
        delivered_us: 0,
        suspended_us: scale(owed_us, width_us - served_us, width_us).min(time.suspended_us),
    };
    let served = LoadTime { suspended_us: time.suspended_us - paused.suspended_us, ..time };
    let pause_us = from_us + served_us;
    [LoadSpan { from_us, to_us: pause_us, time: served }, LoadSpan { from_us: pause_us, to_us, time: paused }]
}

/// A worker that was cut off learns of a stop late. What it delivered after the end must not make up for a gap before
/// it.
fn cut_at_end(span: LoadSpan, spec: &RunSpec) -> LoadSpan {
    // Masters of 0.2.0 do not cut, and their runs have no gate.
    let Some(end_us) = spec.plan.ends_at_us().filter(|_| spec.gate.is_some()) else { return span };
    let stopped_us = end_us.saturating_add(spec.stop_timeout_ms.saturating_mul(1_000)).saturating_add(2 * SECOND_US);
    if span.from_us >= end_us {
        return LoadSpan::default();
    }
    // Otherwise its users were only stopping after the end, which is not reported as load.
    if span.time.suspended_us > 0 && span.to_us > stopped_us {
        return LoadSpan {
            to_us: end_us,
            time: span.time.share(end_us - span.from_us, span.to_us - span.from_us),
            ..span
        };
    }
    span
}

fn sample_users(plan: &Plan, from_us: u64, to_us: u64) -> impl Iterator<Item = u64> {
    (0..SAMPLES).map(move |sample| plan.users_at(from_us + scale(to_us - from_us, 2 * sample + 1, 2 * SAMPLES)))
}
