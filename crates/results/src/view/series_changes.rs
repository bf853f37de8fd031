//! Changes in the time series of a run since an entry of the log, for clients that follow it from master to master.
//!
//! The series at an entry is the same on every master, but each master samples it at different entries. So a change is
//! dated to the sample that found it, never earlier than it happened, and a client that requests the changes after an
//! entry misses none. A change that is sent twice is a whole point, and replaces itself.
//!
//! A master cannot see a point that appeared and disappeared between two of its samples, which a client may still have
//! from another master. That always leaves a surplus, never a deficit, so the [sums](SeriesSums) of the whole series
//! reveal it, and the client requests the series again.

use std::collections::BTreeMap;

use akrida_model::ids::{LogIndex, RunId};

use super::HistoryPoint;

/// The series of the active or last run, and when each of its points changed last.
#[derive(Clone, Debug, Default)]
pub struct SeriesChanges {
    run: Option<RunId>,
    /// The latest entry sampled.
    index: LogIndex,
    /// What was known before this entry is no part of the series as it is now.
    begun: LogIndex,
    points: BTreeMap<PointStart, (HistoryPoint, LogIndex)>,
}

/// Where a point begins: the second of plan time, and the wall clock for the two points of a second that was cut.
type PointStart = (u64, u64);

/// What the whole series adds up to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SeriesSums {
    pub points: u64,
    pub requests: u64,
}

/// What has changed.
#[derive(Clone, Debug, PartialEq)]
pub enum SeriesUpdate {
    /// The whole series; it replaces what was known.
    Whole(Vec<HistoryPoint>),
    /// Points that are new or have changed, by their second and start; the others are as they were.
    Changed(Vec<HistoryPoint>),
}

impl SeriesChanges {
    /// The latest entry sampled.
    #[must_use]
    pub fn index(&self) -> LogIndex {
        self.index
    }

    /// What the whole series adds up to. A client that followed it and has anything else, asks for all of it.
    #[must_use]
    pub fn sums(&self) -> SeriesSums {
        let requests = self.points.values().map(|(point, _)| point.requests);
        SeriesSums { points: self.points.len() as u64, requests: requests.fold(0, u64::saturating_add) }
    }

    /// Samples the active or last run and its series at an entry. Entries must be passed in order.
    pub fn update(&mut self, index: LogIndex, run: Option<RunId>, history: &[HistoryPoint]) {
        let is_first = self.index == LogIndex::default();
        self.index = index;
        let mut points = BTreeMap::new();
        for point in history {
            let known = self.points.get(&place(point)).filter(|(known, _)| known == point);
            points.insert(place(point), (*point, known.map_or(index, |(_, changed)| *changed)));
        }
        let lost_any = self.points.keys().any(|place| !points.contains_key(place));
        if is_first || lost_any || run != self.run {
            self.begun = index;
        }
        (self.run, self.points) = (run, points);
    }

    /// The changes after an entry, up to the latest sample; the whole series for a client that has none of it.
    #[must_use]
    pub fn since(&self, after: Option<LogIndex>) -> SeriesUpdate {
        match after {
            Some(after) if after >= self.begun => {
                let changed = self.points.values().filter(|(_, changed)| *changed > after);
                SeriesUpdate::Changed(changed.map(|(point, _)| *point).collect())
            }
            _ => SeriesUpdate::Whole(self.points.values().map(|(point, _)| *point).collect()),
        }
    }
}

fn place(point: &HistoryPoint) -> PointStart {
    (point.second, point.unix_ms)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn point(second: u64, requests: u64) -> HistoryPoint {
        HistoryPoint {
            second,
            unix_ms: 1_000 * second,
            width_s: 1.0,
            users: 1,
            requests,
            failures: 0,
            rps: requests as f64,
            failures_per_s: 0.0,
            mean_us: None,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            untimed: 0,
        }
    }

    fn update(changes: &mut SeriesChanges, index: u64, run: u64, points: &[HistoryPoint]) {
        changes.update(LogIndex(index), Some(RunId(run)), points);
    }

    /// As a client follows it: a page goes on after an entry, and asks for everything if its sums are not those of the
    /// master.
    fn follow(known: &mut BTreeMap<PointStart, HistoryPoint>, asked: &SeriesChanges, last: Option<LogIndex>) {
        take(known, asked.since(last));
        let requests = known.values().map(|point| point.requests).sum();
        if (SeriesSums { points: known.len() as u64, requests }) != asked.sums() {
            assert!(last.is_some(), "the whole series has the sums of the whole series");
            take(known, asked.since(None));
        }
    }

    fn take(known: &mut BTreeMap<PointStart, HistoryPoint>, news: SeriesUpdate) {
        let points = match news {
            SeriesUpdate::Whole(points) => {
                known.clear();
                points
            }
            SeriesUpdate::Changed(points) => points,
        };
        known.extend(points.into_iter().map(|point| (place(&point), point)));
    }

    #[test]
    fn who_knows_nothing_or_another_run_gets_all() {
        let mut changes = SeriesChanges::default();
        update(&mut changes, 5, 1, &[point(0, 3), point(1, 4)]);
        let all = SeriesUpdate::Whole(vec![point(0, 3), point(1, 4)]);
        assert_eq!(changes.since(None), all);
        assert_eq!(changes.since(Some(LogIndex(4))), all, "what was before the first look is not known");
        assert_eq!(changes.since(Some(LogIndex(5))), SeriesUpdate::Changed(vec![]));
        update(&mut changes, 7, 2, &[point(0, 3)]);
        assert_eq!(changes.since(Some(LogIndex(6))), SeriesUpdate::Whole(vec![point(0, 3)]));
    }

    #[test]
    fn only_what_changed_after_an_entry_is_told() {
        let mut changes = SeriesChanges::default();
        update(&mut changes, 5, 1, &[point(0, 3), point(1, 4)]);
        update(&mut changes, 9, 1, &[point(0, 3), point(1, 5), point(2, 1)]);
        let changed = SeriesUpdate::Changed(vec![point(1, 5), point(2, 1)]);
        assert_eq!(changes.since(Some(LogIndex(5))), changed);
        assert_eq!(changes.since(Some(LogIndex(8))), changed, "found later than it may have happened");
        assert_eq!(changes.since(Some(LogIndex(9))), SeriesUpdate::Changed(vec![]));
    }

    #[test]
    fn a_point_that_goes_begins_the_series_anew() {
        let mut changes = SeriesChanges::default();
        update(&mut changes, 5, 1, &[point(0, 3), point(1, 4)]);
        update(&mut changes, 6, 1, &[point(0, 7)]);
        assert_eq!(changes.since(Some(LogIndex(5))), SeriesUpdate::Whole(vec![point(0, 7)]));
    }

    /// A step of a series: what it becomes with the next entry of the log.
    fn step(points: &mut Vec<HistoryPoint>, (kind, at, requests): (u8, usize, u64)) {
        match kind {
            0 => points.push(point(points.last().map_or(0, |last| last.second + 1), requests)),
            1 if !points.is_empty() => {
                let at = at % points.len();
                points[at].requests += requests;
            }
            2 if points.len() > 2 => drop(points.remove(1 + at % (points.len() - 2))),
            3 => join_or_split(points),
            _ => {}
        }
    }

    /// The last point takes in a fraction of the next second, or gives it back to a point of its own.
    fn join_or_split(points: &mut Vec<HistoryPoint>) {
        let Some(last) = points.last_mut() else { return };
        if last.width_s > 1.0 {
            (last.width_s, last.requests) = (1.0, last.requests - 5);
            let next = point(last.second + 1, 9);
            points.push(next);
        } else {
            (last.width_s, last.requests) = (1.3, last.requests + 5);
        }
    }

    proptest! {
        /// Whenever the masters sample and however a client switches between them, it has the series of its current
        /// entry.
        #[test]
        fn a_page_that_changes_masters_misses_nothing(
            steps in prop::collection::vec((0..4_u8, 0..50_usize, 1..9_u64), 1..60),
            looks in prop::collection::vec((any::<bool>(), any::<bool>()), 60),
            asks in prop::collection::vec(prop::option::of(0..2_usize), 60),
        ) {
            let (mut points, mut masters) = (Vec::new(), [SeriesChanges::default(), SeriesChanges::default()]);
            let mut at_entry = BTreeMap::new();
            let (mut known, mut last) = (BTreeMap::new(), None);
            for (entry, change) in (1_u64..).zip(steps) {
                step(&mut points, change);
                at_entry.insert(LogIndex(entry), points.clone());
                let (first, second) = looks[entry as usize - 1];
                for (looked, master) in [first, second].into_iter().zip(&mut masters) {
                    if looked {
                        update(master, entry, 1, &points);
                    }
                }
                let Some(asked) = asks[entry as usize - 1].map(|asked| &masters[asked]) else { continue };
                if asked.index() == LogIndex::default() || last > Some(asked.index()) {
                    continue;
                }
                follow(&mut known, asked, last);
                last = Some(asked.index());
                let expected: BTreeMap<_, _> =
                    at_entry[&asked.index()].iter().map(|point| (place(point), *point)).collect();
                prop_assert_eq!(&known, &expected);
            }
        }
    }
}
