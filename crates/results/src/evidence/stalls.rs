//! Finds endpoints that had stopped answering when their users were stopped.
//!
//! Every run ends with requests in flight. One is overdue only if it is far older than any answer of its name.

use std::collections::BTreeMap;

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::StreamMetric;
use akrida_model::stats::unanswered::{RequestState, UnansweredRequests};
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::limits::{SILENCE_DEGRADED, SILENCE_REQUESTS_MIN};
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use super::stuck::{Stuck, find_measured_us};
use crate::check::{Check, Status, to_s};
use crate::view::silence::Silence;

/// No younger request is overdue.
const OVERDUE_MIN_US: u64 = 2_000_000;

/// With fewer answers the usual latency of a name is unknown.
const ANSWERS_MIN: u64 = 10;

/// So many overdue requests are no coincidence.
const SEVERAL: u64 = 3;

/// An endpoint that leaves one request in so many overdue has stalled, even if it answers others.
const STALLED_ONE_IN: u64 = 10;

/// Streams that have had events for so long are expected to go on. After only a first burst, one may be idle by design.
const FLOW_MIN_US: u64 = 2_000_000;

/// The overdue requests of a name.
struct Overdue {
    count: u64,
    answered: u64,
    oldest_us: u64,
    /// When the youngest was sent at the latest, in plan time.
    last_sent_us: u64,
    stuck: Option<Stuck>,
}

/// Stalled endpoints fail the run. Other overdue requests are a gap: no metric includes their outcome.
pub(super) fn check(run: &Run) -> Vec<Check> {
    let (measured_us, overdue) = (find_measured_us(run), find_all_overdue(run));
    let last_answers_us = find_last_answers_us(run, &overdue);
    let of_names = overdue.iter().map(|(key, overdue)| {
        let (code, status, before) = if overdue.is_stall(last_answers_us.get(*key).copied(), measured_us) {
            (Code::NameStalled, Status::Failed, "no answer from ")
        } else {
            (Code::AnswersOverdue, Status::Gap, "answers were overdue from ")
        };
        Check::listed(code, status, key, [before, &overdue.describe(key), ""]).with_counts(0, overdue.count)
    });
    let of_target = Silence::from_run(run).into_iter().flat_map(|silence| {
        [Status::Degraded, Status::Failed].map(|status| Check::new(Code::TargetStalled, status, silence.to_string()))
    });
    of_target.chain(of_names).chain(check_streams(run)).collect()
}

/// A dead stream adds one silence to many short gaps, which no percentile sees, and none at all before its first event.
fn check_streams(run: &Run) -> impl Iterator<Item = Check> {
    let total = &run.stats().total;
    total.unfinished_timings.0.iter().filter_map(|(key, row)| {
        let (metric, request) = StreamMetric::split(&key.name)?;
        let limits_us = run.spec().thresholds.iter().filter_map(|threshold| {
            StreamMetric::split(threshold.target.as_deref()?).filter(|(_, name)| *name == request)?;
            threshold.latency_limit_us()
        });
        let (ended, open) = (total.metrics.0.get(&key.name)?.times(), row.select(|_| true));
        let has_flowed = metric == StreamMetric::EventGap
            && ended.count() >= ANSWERS_MIN
            && ended.sum_us() >= FLOW_MIN_US.saturating_mul(open.count());
        let by_default_us =
            (has_flowed && run.rules_version() >= RELEASE_0_5).then_some(SILENCE_DEGRADED.as_micros() as u64);
        let allowed_us = limits_us.max().or(by_default_us)?.max(ended.max_us()?.saturating_mul(2)).max(OVERDUE_MIN_US);
        let silence_us = open.max_us().filter(|silence_us| *silence_us > allowed_us)?;
        let parts = ["streams went silent: ", &format!("{} ({:.1} s)", key.name, to_s(silence_us)), ""];
        Some(
            Check::listed(Code::StreamSilent, Status::Gap, request, parts)
                .with_values(to_s(allowed_us), to_s(silence_us)),
        )
    })
}

/// A stall lasts as long as the silence of a whole target, or most of a shorter run.
pub(super) fn stall_min_us(measured_us: u64) -> u64 {
    (measured_us / 2).clamp(OVERDUE_MIN_US, SILENCE_DEGRADED.as_micros() as u64)
}

fn find_overdue(run: &Run, key: &EndpointKey, row: &UnansweredRequests, measured_us: u64) -> Option<Overdue> {
    let measured = run.stats().total.endpoints.get(key);
    let answered = measured.map_or(0, |measured| measured.requests());
    let slowest_us = measured.and_then(|measured| measured.service_latency().max_us()).unwrap_or(0);
    let is_known = answered >= ANSWERS_MIN;
    let ages = row.select(|state| state == RequestState::Pending || (is_known && state == RequestState::WithinTimeout));
    let slowest_us = if is_known { slowest_us } else { slowest_us.max(row.slowest_left_out_us) };
    let thresholds =
        run.spec().thresholds.iter().filter(|threshold| threshold.target.is_some() && threshold.applies_to(key));
    let allowed_us = thresholds.filter_map(|threshold| threshold.latency_limit_us()).max().unwrap_or(0);
    let floor_us = if is_known { OVERDUE_MIN_US } else { stall_min_us(measured_us) };
    let limit_us = floor_us.max(slowest_us.saturating_mul(2)).max(allowed_us);
    let mut buckets = ages.buckets().filter(|(age_us, ..)| *age_us > limit_us).peekable();
    let last_sent_us = row.until_us.saturating_sub(buckets.peek()?.0);
    let count = buckets.map(|(.., count)| count).fold(0, u64::saturating_add);
    let oldest_us = ages.max_us()?;
    let stuck = Stuck::select(run, &ages, limit_us, row.until_us.saturating_sub(oldest_us), key.to_string());
    Some(Overdue { count, answered, oldest_us, last_sent_us, stuck })
}

/// The start of the last point of each name's series in which a request ended.
fn find_last_answers_us<'r>(run: &'r Run, names: &BTreeMap<&EndpointKey, Overdue>) -> BTreeMap<&'r EndpointKey, u64> {
    let Some(breakdown) = run.breakdown().filter(|_| !names.is_empty()) else { return BTreeMap::new() };
    let series = breakdown.endpoint_series(|key| names.contains_key(key)).into_iter();
    series
        .filter_map(|(key, points)| Some((key, points.iter().rfind(|point| point.counts.requests > 0)?.span.from_us)))
        .collect()
}

impl Overdue {
    fn is_stall(&self, last_answer_us: Option<u64>, measured_us: u64) -> bool {
        if self.oldest_us < stall_min_us(measured_us) {
            return false;
        }
        if last_answer_us.is_some_and(|at_us| at_us > self.last_sent_us) {
            return self.count >= SEVERAL && self.count.saturating_mul(STALLED_ONE_IN) >= self.sent();
        }
        let missing_answers = self.answered as f64 * self.oldest_us as f64 / measured_us.max(1) as f64;
        self.count >= SEVERAL || missing_answers >= SILENCE_REQUESTS_MIN || self.oldest_us >= measured_us / 2
    }

    fn sent(&self) -> u64 {
        self.answered.saturating_add(self.count)
    }

    fn describe(&self, key: &EndpointKey) -> String {
        let Self { count, answered, oldest_us, .. } = self;
        let hint = if *answered == 0 { ": if it is only slow, raise --stop-timeout" } else { "" };
        format!(
            "{key} ({} unanswered for up to {:.1} s, {} ended{hint})",
            grouped(count),
            to_s(*oldest_us),
            grouped(answered)
        )
    }
}

/// The users that wait for overdue requests, by name.
pub(super) fn list_stuck(run: &Run) -> Vec<Stuck> {
    find_all_overdue(run).into_values().filter_map(|overdue| overdue.stuck).collect()
}

/// The overdue requests by name.
pub(crate) fn count_overdue(run: &Run) -> BTreeMap<&EndpointKey, u64> {
    find_all_overdue(run).into_iter().map(|(key, overdue)| (key, overdue.count)).collect()
}

fn find_all_overdue(run: &Run) -> BTreeMap<&EndpointKey, Overdue> {
    let (rows, measured_us) = (run.stats().total.unanswered.0.iter(), find_measured_us(run));
    rows.filter_map(|(key, row)| Some((key, find_overdue(run, key, row, measured_us)?))).collect()
}
