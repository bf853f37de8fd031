//! The time series of a run: one point an interval, thinned with age.

use std::collections::BTreeMap;
use std::iter;

use serde::{Deserialize, Serialize};

use super::measurements::is_zero;
use crate::limits;

/// The statistics of one interval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Point {
    /// Its start, in plan time.
    pub from_us: u64,
    /// Its end, in plan time: mostly a second later, less where a run or a segment of its statistics begins or ends, more
    /// once the next point was added to it.
    pub to_us: u64,
    /// Requests that ended in it.
    pub requests: u64,
    /// Failures among them.
    pub failures: u64,
    /// Users at its end.
    pub users: u64,
    /// Sum of the latencies, for the mean.
    pub latency_sum_us: u64,
    /// Median latency; 0 without requests.
    pub p50_us: u64,
    /// 95th percentile; 0 without requests.
    pub p95_us: u64,
    /// 99th percentile; 0 without requests.
    pub p99_us: u64,
    /// Requests among them that have no response time.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub untimed: u64,
}

/// Points by second of plan time, at most `limits::SERIES_POINTS_MAX`. The second in which a segment of the statistics
/// ends and the next begins has a point of each. When it is full, points of the older half are joined to wider ones:
/// their requests and failures are added up, so that the sums over the series stay exact.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Series {
    points: BTreeMap<BucketKey, Point>,
}

/// Which point: a second and a segment of the statistics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BucketKey {
    /// The second of plan time.
    pub second: u64,
    pub segment: u32,
}

impl Series {
    /// Puts or replaces a point.
    pub fn put(&mut self, place: BucketKey, point: Point) {
        self.points.insert(place, point);
        if self.points.len() > limits::SERIES_POINTS_MAX {
            self.thin();
        }
    }

    /// Counts requests that arrived after the point of their second was final: in that point, or in the one it was
    /// added to. Percentiles and span of the point stay as they are.
    pub fn add_late(&mut self, place: BucketKey, late: &Point) {
        match self.points.range_mut(..=place).next_back() {
            Some((_, point)) => point.count(late),
            None => self.put(place, *late),
        }
    }

    /// The users at a place that has a point, or lies before another one.
    #[must_use]
    pub fn users_at(&self, place: BucketKey) -> Option<u64> {
        self.points.range(place..).next()?;
        Some(self.points.range(..=place).next_back().map_or(0, |(_, point)| point.users))
    }

    /// From a place on, a worker has `after` users instead of `before`.
    pub fn replace_users(&mut self, from: BucketKey, before: u64, after: u64) {
        if before != after {
            let points = self.points.range_mut(from..);
            points.for_each(|(_, point)| point.users = point.users.saturating_add(after).saturating_sub(before));
        }
    }

    #[must_use]
    pub fn at(&self, place: BucketKey) -> Option<&Point> {
        self.points.get(&place)
    }

    /// The points, oldest first, with their second.
    pub fn points(&self) -> impl DoubleEndedIterator<Item = (u64, &Point)> {
        self.points.iter().map(|(place, point)| (place.second, point))
    }

    /// Whether there are no points.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.points.is_empty()
    }

    /// Joins the points of the older half to the same width. If each took in its neighbour every time, the first hours of
    /// a long run would end up in a single one.
    fn thin(&mut self) {
        let older: Vec<BucketKey> = self.points.keys().copied().take(self.points.len() / 2).collect();
        let Some(width_s) = joint_width_s(&older) else { return };
        for places in within(&older, width_s) {
            let Some((first, others)) = places.split_first() else { continue };
            for place in others {
                let Some(gone) = self.points.remove(place) else { continue };
                if let Some(kept) = self.points.get_mut(first) {
                    kept.absorb(&gone);
                }
            }
        }
    }
}

/// The least power of two that, as the width of points, leaves at most three quarters of them.
fn joint_width_s(places: &[BucketKey]) -> Option<u64> {
    let mut widths_s = iter::successors(Some(2_u64), |width_s| width_s.checked_mul(2));
    widths_s.find(|width_s| within(places, *width_s).count() <= places.len() * 3 / 4)
}

/// The places that one point of this width covers, for each such point. What counts is joined with nothing of a warm-up.
fn within(places: &[BucketKey], width_s: u64) -> impl Iterator<Item = &[BucketKey]> {
    let covered = move |place: &BucketKey| (place.segment, place.second / width_s);
    places.chunk_by(move |one, next| covered(one) == covered(next))
}

impl Point {
    /// Its width in microseconds.
    #[must_use]
    pub fn width_us(&self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }

    /// The requests that its latencies are of.
    #[must_use]
    pub fn timed(&self) -> u64 {
        self.requests.saturating_sub(self.untimed)
    }

    fn count(&mut self, other: &Self) {
        self.requests = self.requests.saturating_add(other.requests);
        self.failures = self.failures.saturating_add(other.failures);
        self.untimed = self.untimed.saturating_add(other.untimed);
        self.latency_sum_us = self.latency_sum_us.saturating_add(other.latency_sum_us);
    }

    /// Merges an adjacent point that is narrower than a second. Percentiles are not additive; those of the point with
    /// more requests are kept, because a few requests at an edge are not representative.
    #[must_use]
    pub fn joined(&self, edge: &Self) -> Self {
        let Self { p50_us, p95_us, p99_us, .. } = if edge.timed() > self.timed() { *edge } else { *self };
        let mut joined = Self { p50_us, p95_us, p99_us, ..*self };
        joined.count(edge);
        (joined.from_us, joined.to_us) = (self.from_us.min(edge.from_us), self.to_us.max(edge.to_us));
        joined
    }

    /// Takes in the next point. Percentiles do not add up, so the higher one stands: a peak stays visible.
    fn absorb(&mut self, next: &Self) {
        self.count(next);
        self.to_us = self.to_us.max(next.to_us);
        self.users = self.users.max(next.users);
        self.p50_us = self.p50_us.max(next.p50_us);
        self.p95_us = self.p95_us.max(next.p95_us);
        self.p99_us = self.p99_us.max(next.p99_us);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(second: u64) -> BucketKey {
        BucketKey { second, segment: 0 }
    }

    fn second(at: u64, requests: u64) -> Point {
        let (from_us, to_us) = (at * 1_000_000, (at + 1) * 1_000_000);
        Point { from_us, to_us, requests, failures: requests / 3, ..Point::default() }
    }

    #[test]
    fn a_long_run_keeps_its_sums_within_the_bound() {
        let mut series = Series::default();
        let seconds = limits::SERIES_POINTS_MAX as u64 * 5;
        (0..seconds).for_each(|at| series.put(place(at), second(at, 3)));
        let points: Vec<_> = series.points().collect();
        assert!(points.len() <= limits::SERIES_POINTS_MAX);
        assert_eq!(points.iter().map(|(_, point)| point.requests).sum::<u64>(), seconds * 3);
        assert_eq!(points.iter().map(|(_, point)| point.width_us()).sum::<u64>(), seconds * 1_000_000);
        assert!(points.windows(2).all(|pair| pair[0].1.to_us == pair[1].1.from_us), "no gap, no overlap");
        assert_eq!(points[points.len() - 1].1.width_us(), 1_000_000, "the newest keep their resolution");
    }

    #[test]
    fn the_first_hours_of_a_long_run_keep_their_shape() {
        let mut series = Series::default();
        let seconds = 8 * 3_600;
        (0..seconds).for_each(|at| series.put(place(at), second(at, 3)));
        let widest_us = series.points().map(|(_, point)| point.width_us()).max();
        assert_eq!(widest_us, Some(64_000_000));
        assert!(series.points().filter(|(at, _)| *at < seconds / 2).count() > 200);
    }

    #[test]
    fn a_warm_up_stays_apart_from_what_counts() {
        let mut series = Series::default();
        (0..8 * 3_600).for_each(|at| series.put(BucketKey { second: at, segment: (at >= 10).into() }, second(at, 3)));
        let warm_up = series.points.iter().filter(|(place, _)| place.segment == 0);
        assert_eq!(warm_up.map(|(_, point)| point.requests).sum::<u64>(), 30);
    }

    #[test]
    fn late_requests_are_counted_in_the_point_that_covers_them() {
        let mut series = Series::default();
        series.put(place(4), Point { to_us: 6_000_000, ..second(4, 1) });
        series.add_late(place(5), &second(5, 2));
        let points: Vec<_> = series.points().map(|(second, point)| (second, point.requests)).collect();
        assert_eq!(points, [(4, 3)]);
    }

    #[test]
    fn a_joined_edge_adds_its_counts_and_leaves_the_percentiles_to_the_many() {
        let whole = Point { p99_us: 7, users: 5, ..second(4, 90) };
        let edge = Point { to_us: 5_250_000, p99_us: 900, users: 0, ..second(5, 3) };
        let joined = whole.joined(&edge);
        assert_eq!((joined.requests, joined.failures, joined.width_us()), (93, 31, 1_250_000));
        assert_eq!((joined.p99_us, joined.users), (7, 5));
        assert_eq!(second(4, 0).joined(&edge).p99_us, 900);
        let joined = Point { untimed: 90, ..second(4, 90) }.joined(&edge);
        assert_eq!((joined.p99_us, joined.requests, joined.timed()), (900, 93, 3));
    }
}
