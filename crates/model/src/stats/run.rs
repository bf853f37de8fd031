//! The merged statistics of a run, part of the replicated state.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::breakdown::Counts;
use super::delta::Interval;
use super::endpoint::EndpointKey;
use super::heat::HeatMap;
use super::histogram::Histogram;
use super::load_report::MergedLoadReports;
use super::measurements::{EndpointMeasurements, Measurements, requests_of, total_of};
use super::metrics::builtin::HTTP_EXCHANGES;
use super::series::{BucketKey, Point, Series};
use crate::ids::WorkerId;
use crate::limits;

/// Intervals of one or more workers, merged by second of plan time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MergedIntervals {
    /// By segment and second.
    pub seconds: BTreeMap<(u32, u64), MergedInterval>,
}

/// What workers measured in one second of plan time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct MergedInterval {
    /// The earliest start of the intervals, in plan time.
    pub from_us: u64,
    /// The latest end of the intervals, in plan time.
    pub to_us: u64,
    /// Per-worker statistics.
    pub workers: BTreeMap<WorkerId, WorkerInterval>,
    /// What was measured.
    pub measurements: Measurements,
    /// The load that was delivered. Written only from cluster version 3 on.
    #[serde(default)]
    pub load: Option<MergedLoadReports>,
    /// The same second on the old side of a paired run.
    #[serde(default)]
    pub old_side: Option<Box<MergedInterval>>,
}

crate::layout!(MergedInterval { from_us, to_us, workers, measurements } optional { load } since 7 { old_side });

/// What a worker reports about itself for an interval.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerInterval {
    /// Its users per class at the end of the interval.
    pub users: Vec<u64>,
    /// Its CPU use, in thousandths of what it may use.
    pub cpu_permille: u16,
    /// How many seconds of plan time the interval completes. One that a reset ends early may complete none.
    pub width_s: u32,
    /// Whether users did not start because it had no memory for them.
    #[serde(default)]
    pub is_held_back: bool,
    /// Its requests. Written only from cluster version 5 on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<Counts>,
}

impl MergedIntervals {
    /// Requests that were on the wire in all of them.
    #[must_use]
    pub fn exchanges(&self) -> u64 {
        self.seconds.values().map(|merged| merged.measurements.count(&HTTP_EXCHANGES)).fold(0, u64::saturating_add)
    }

    /// Whether any of them counts the requests of each worker.
    #[must_use]
    pub fn has_worker_counts(&self) -> bool {
        self.seconds.values().flat_map(|merged| merged.workers.values()).any(|figures| figures.counts.is_some())
    }

    /// Credits a worker with the requests of an interval that was added.
    pub fn credit_worker(&mut self, worker: &WorkerId, interval: &Interval, counts: Counts) {
        if let Some(figures) = self.seconds.get_mut(&interval.key()).and_then(|merged| merged.workers.get_mut(worker)) {
            figures.counts.get_or_insert_default().merge(counts);
        }
    }

    /// The second that an interval belongs to.
    pub fn second_of(&mut self, interval: &Interval) -> &mut MergedInterval {
        let fresh = || MergedInterval { from_us: interval.from_us, ..MergedInterval::default() };
        self.seconds.entry(interval.key()).or_insert_with(fresh)
    }

    /// Adds a worker's interval.
    pub fn add(&mut self, worker: &WorkerId, interval: &Interval) {
        let merged = self.second_of(interval);
        merged.add(worker, interval, &interval.users, &interval.measurements);
        if let Some(report) = &interval.load {
            merged.load.get_or_insert_default().add(worker, interval.from_us, interval.to_us, report);
        }
        if let Some(old) = &interval.old_side {
            let fresh = || Box::new(MergedInterval { from_us: interval.from_us, ..MergedInterval::default() });
            merged.old_side.get_or_insert_with(fresh).add(worker, interval, &old.users, &old.measurements);
        }
    }

    /// Those of the old side of a paired run.
    #[must_use]
    pub fn to_old_side(&self) -> Self {
        let seconds = self.seconds.iter().filter_map(|(key, merged)| Some((*key, merged.old_side.as_deref()?.clone())));
        Self { seconds: seconds.collect() }
    }
}

impl MergedInterval {
    /// What was measured on each side.
    pub fn sides_mut(&mut self) -> impl Iterator<Item = &mut Measurements> {
        [&mut self.measurements].into_iter().chain(self.old_side.iter_mut().map(|old| &mut old.measurements))
    }

    fn add(&mut self, worker: &WorkerId, interval: &Interval, users: &[u64], measurements: &Measurements) {
        self.from_us = self.from_us.min(interval.from_us);
        self.to_us = self.to_us.max(interval.to_us);
        let [from_s, to_s] = [interval.from_us, interval.to_us].map(|us| us / limits::INTERVAL.as_micros() as u64);
        let width_s = to_s.saturating_sub(from_s) as u32;
        let figures = WorkerInterval {
            users: users.to_vec(),
            cpu_permille: interval.cpu_permille,
            width_s,
            is_held_back: interval.is_held_back,
            counts: self.workers.get(worker).and_then(|known| known.counts),
        };
        self.workers.insert(worker.clone(), figures);
        let mut measured = Cow::Borrowed(measurements);
        if !measured.exceptions.is_empty() {
            measured.to_mut().stamp(worker);
        }
        self.measurements.merge(&measured);
    }
}

/// The statistics of a run since its start or its last reset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunStats {
    /// Which segment these are; what belongs to an earlier one no longer counts.
    pub segment: u32,
    /// Start of the segment, in plan time.
    pub since_us: u64,
    /// Up to where intervals were merged, in plan time.
    pub until_us: u64,
    /// Everything since the start of the segment.
    pub total: Measurements,
    /// The latencies of the last seconds, for current rates and percentiles. Copies share those that are complete.
    pub recent: BTreeMap<u64, Arc<BTreeMap<EndpointKey, EndpointMeasurements>>>,
    /// The time series.
    pub series: Series,
    /// The first segment that the series has points of.
    pub series_since_segment: u32,
    /// Each worker's latest statistics.
    pub workers: BTreeMap<WorkerId, WorkerStats>,
    /// How latencies were spread over the time that the series is of.
    #[serde(default)]
    pub heat: HeatMap,
}

/// A worker's users and how hard it worked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerStats {
    /// The second that `users` is of.
    pub second: u64,
    /// Up to which second it has reported.
    pub until_s: u64,
    /// Users per class.
    pub users: Vec<u64>,
    /// CPU use in the latest interval, in thousandths.
    pub cpu_permille: u16,
    /// Seconds without a break above 80 %, now and at most.
    pub busy: Streak,
    /// Seconds without a break above 95 %, now and at most.
    pub saturated: Streak,
    /// Whether it had no memory for all of its users in the latest interval.
    #[serde(default)]
    pub is_held_back: bool,
}

/// A condition that held for some seconds without a break.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Streak {
    /// Until now.
    pub now_s: u32,
    /// The longest so far.
    pub longest_s: u32,
}

impl Streak {
    fn note(&mut self, holds: bool, width_s: u32) {
        self.now_s = if holds { self.now_s.saturating_add(width_s) } else { 0 };
        self.longest_s = self.longest_s.max(self.now_s);
    }
}

/// CPU use above which a generator counts as busy, in thousandths.
const BUSY_PERMILLE: u16 = 800;
/// CPU use above which a generator counts as saturated, in thousandths.
const SATURATED_PERMILLE: u16 = 950;

impl RunStats {
    /// Adds merged intervals. Those of an earlier segment are dropped, or seen in the time series alone if it was kept.
    pub fn merge(&mut self, intervals: &MergedIntervals) {
        for (&(segment, second), interval) in &intervals.seconds {
            if (self.series_since_segment..=self.segment).contains(&segment) {
                let latencies = requests_of(&interval.measurements.endpoints).flat_map(EndpointMeasurements::latencies);
                self.heat.add(second, &Histogram::sum_of(limits::LATENCY_DIGITS, latencies));
            }
            if segment == self.segment {
                self.merge_second(second, interval);
            } else if (self.series_since_segment..self.segment).contains(&segment) {
                self.merge_into_series(BucketKey { second, segment }, interval);
            }
        }
    }

    /// Opens the next segment at an instant of plan time: everything measured so far no longer counts.
    pub fn reset(&mut self, segment: u32, at_us: u64) {
        let mut workers = std::mem::take(&mut self.workers);
        for worker in workers.values_mut() {
            (worker.busy, worker.saturated) = (Streak::default(), Streak::default());
        }
        let series_since_segment = segment;
        *self = Self { segment, since_us: at_us, until_us: at_us, workers, series_since_segment, ..Self::default() };
    }

    /// Opens the next segment and keeps the time series, so that what came before, such as a warm-up, can still be seen.
    pub fn reset_totals(&mut self, segment: u32, at_us: u64) {
        let (series, since_segment) = (std::mem::take(&mut self.series), self.series_since_segment);
        let heat = std::mem::take(&mut self.heat);
        self.reset(segment, at_us);
        (self.series, self.series_since_segment, self.heat) = (series, since_segment, heat);
    }

    /// What workers had measured of an earlier segment when it ended and report only now.
    fn merge_into_series(&mut self, place: BucketKey, interval: &MergedInterval) {
        let point = Point { users: self.users(), ..point(interval, &interval.measurements.endpoints) };
        let point = self.series.at(place).map_or(point, |known| known.joined(&point));
        self.series.put(place, point);
    }

    fn merge_second(&mut self, second: u64, interval: &MergedInterval) {
        // A segment begins where the workers cut it, which is a little after the order to do so.
        let first = self.recent.is_empty();
        self.since_us = if first { interval.from_us } else { self.since_us.min(interval.from_us) };
        self.until_us = self.until_us.max(interval.to_us);
        self.total.merge_batch(&interval.measurements);
        // A worker's users count from the second in which it reports them until it reports others. So a point is right
        // once all have reported it, however far apart they do that.
        let place = BucketKey { second, segment: self.segment };
        let users = self.series.users_at(place).unwrap_or_else(|| self.users());
        self.merge_latencies(place, interval, users);
        let (mut before, mut after) = (0_u64, 0_u64);
        for (worker, figures) in &interval.workers {
            let stats = self.workers.entry(worker.clone()).or_default();
            before = before.saturating_add(stats.user_count());
            stats.note(second, figures);
            after = after.saturating_add(stats.user_count());
        }
        self.series.replace_users(place, before, after);
    }

    fn merge_latencies(&mut self, place: BucketKey, interval: &MergedInterval, users: u64) {
        let second = place.second;
        let newest = self.recent.last_key_value().map_or(second, |(newest, _)| second.max(*newest));
        let oldest_kept = newest.saturating_sub((limits::CURRENT_WINDOW + limits::REPORTS_SPREAD).as_secs());
        if second < oldest_kept {
            let late = point(interval, &interval.measurements.endpoints);
            return self.series.add_late(place, &late);
        }
        let recent = Arc::make_mut(self.recent.entry(second).or_default());
        for (key, measured) in &interval.measurements.endpoints {
            recent.entry(key.clone()).or_default().merge_latencies(measured);
        }
        let mut point = Point { users, ..point(interval, recent) };
        // Workers report a second one after the other.
        if let Some(known) = self.series.at(place) {
            (point.from_us, point.to_us) = (point.from_us.min(known.from_us), point.to_us.max(known.to_us));
        }
        self.series.put(place, point);
        self.recent = self.recent.split_off(&oldest_kept);
    }

    /// A worker is gone, and its users are, after the last second that it reported. What it measured stays.
    pub fn forget_users_of(&mut self, worker: &WorkerId) {
        if let Some(stats) = self.workers.get_mut(worker) {
            self.series.replace_users(BucketKey { second: stats.second + 1, segment: 0 }, stats.user_count(), 0);
            stats.users.clear();
        }
    }

    /// Users that exist.
    #[must_use]
    pub fn users(&self) -> u64 {
        self.workers.values().map(WorkerStats::user_count).fold(0, u64::saturating_add)
    }

    /// Up to which second of plan time every one of these workers has reported.
    #[must_use]
    pub fn complete_s<'a>(&self, workers: impl IntoIterator<Item = &'a WorkerId>) -> u64 {
        let reported = |worker| self.workers.get(worker).map_or(0, |stats: &WorkerStats| stats.until_s);
        workers.into_iter().map(reported).fold(self.newest_s(), u64::min)
    }

    /// Up to which second of plan time any worker has reported.
    #[must_use]
    pub fn newest_s(&self) -> u64 {
        self.until_us / limits::INTERVAL.as_micros() as u64
    }

    /// Users that exist, per class.
    #[must_use]
    pub fn users_per_class(&self) -> Vec<u64> {
        let mut sum: Vec<u64> = Vec::new();
        for worker in self.workers.values() {
            sum.resize(sum.len().max(worker.users.len()), 0);
            worker.users.iter().zip(&mut sum).for_each(|(users, sum)| *sum = sum.saturating_add(*users));
        }
        sum
    }

    /// The last `limits::CURRENT_WINDOW`, without the newest seconds if one of these workers is about to report them.
    #[must_use]
    pub fn current<'a>(&self, workers: impl IntoIterator<Item = &'a WorkerId>) -> CurrentWindow {
        let interval_us = limits::INTERVAL.as_micros() as u64;
        let starts_s = || self.recent.keys().copied();
        let [first_s, last_s] = [starts_s().next(), starts_s().next_back()].map(Option::unwrap_or_default);

        // The newest interval is awaited however wide it is.
        let lagging_s = self.newest_s().saturating_sub(limits::CURRENT_LAG_MAX.as_secs()).min(last_s);
        let awaited_s = lagging_s.max(first_s + 1)..self.newest_s();
        let reported_s = workers.into_iter().filter_map(|worker| Some(self.workers.get(worker)?.until_s));
        let complete_s = reported_s.filter(|until_s| awaited_s.contains(until_s)).min();
        let to_us = complete_s.map_or(self.until_us, |until_s| until_s * interval_us);

        // An interval cannot be split, so the window begins where one does.
        let wanted_s = to_us.div_ceil(interval_us).saturating_sub(limits::CURRENT_WINDOW.as_secs());
        let from_s = starts_s().rfind(|start_s| *start_s <= wanted_s).unwrap_or(first_s);
        let from_us = self.since_us.max(from_s * interval_us);

        let mut seconds: BTreeMap<&EndpointKey, Vec<&EndpointMeasurements>> = BTreeMap::new();
        for (_, endpoints) in self.recent.range(from_s..complete_s.unwrap_or(u64::MAX)) {
            endpoints.iter().for_each(|(key, measured)| seconds.entry(key).or_default().push(measured));
        }
        let sums = seconds.into_iter().map(|(key, seconds)| (key.clone(), EndpointMeasurements::sum_of(seconds)));
        let width_s = (to_us.saturating_sub(from_us) as f64 / 1e6).max(f64::MIN_POSITIVE);
        CurrentWindow { endpoints: sums.collect(), width_s }
    }
}

/// What current rates and percentiles are taken from.
#[derive(Debug)]
pub struct CurrentWindow {
    /// The latencies of each endpoint, without the phases of requests.
    pub endpoints: BTreeMap<EndpointKey, EndpointMeasurements>,
    /// The time that they were measured in; never 0.
    pub width_s: f64,
}

impl WorkerStats {
    fn user_count(&self) -> u64 {
        self.users.iter().copied().fold(0, u64::saturating_add)
    }

    fn note(&mut self, second: u64, figures: &WorkerInterval) {
        self.until_s = self.until_s.max(second + u64::from(figures.width_s));
        if second >= self.second {
            self.second = second;
            self.users.clone_from(&figures.users);
            self.cpu_permille = figures.cpu_permille;
            self.is_held_back = figures.is_held_back;
        }
        self.busy.note(figures.cpu_permille > BUSY_PERMILLE, figures.width_s);
        self.saturated.note(figures.cpu_permille > SATURATED_PERMILLE, figures.width_s);
    }
}

/// The point of what was measured at all endpoints in the span of an interval.
fn point(interval: &MergedInterval, endpoints: &BTreeMap<EndpointKey, EndpointMeasurements>) -> Point {
    let total = total_of(endpoints);
    let latency: Histogram = total.latency();
    let quantile = |quantile| latency.quantile_us(quantile).unwrap_or(0);
    Point {
        from_us: interval.from_us,
        to_us: interval.to_us,
        requests: total.requests(),
        failures: total.failures(),
        users: 0,
        latency_sum_us: latency.sum_us(),
        p50_us: quantile(0.5),
        p95_us: quantile(0.95),
        p99_us: quantile(0.99),
        untimed: total.untimed.count(),
    }
}

#[cfg(test)]
mod tests;
