//! How much of the planned load workers delivered.

use std::collections::BTreeMap;
use std::ops::AddAssign;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::ids::WorkerId;
use crate::rows::iterations::IterationProgress;

/// Load over time: user-microseconds, or in an open model slot-microseconds, since each slot has an equal share of the
/// arrivals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadTime {
    /// What was generated. A user that ended by itself still counts: the test meant that.
    pub delivered_us: u64,
    /// What the worker owed and did not generate: its lease had expired, it was paused or had no memory, or a locustfile
    /// held its users up.
    pub suspended_us: u64,
}

impl LoadTime {
    /// The part of it that falls into `part_us` of `whole_us`.
    #[must_use]
    pub fn share(self, part_us: u64, whole_us: u64) -> Self {
        Self {
            delivered_us: scale(self.delivered_us, part_us, whole_us),
            suspended_us: scale(self.suspended_us, part_us, whole_us),
        }
    }
}

impl AddAssign for LoadTime {
    fn add_assign(&mut self, other: Self) {
        self.delivered_us = self.delivered_us.saturating_add(other.delivered_us);
        self.suspended_us = self.suspended_us.saturating_add(other.suspended_us);
    }
}

/// `amount · part / whole`, without overflow.
#[must_use]
pub fn scale(amount: u64, part: u64, whole: u64) -> u64 {
    u64::try_from(u128::from(amount) * u128::from(part) / u128::from(whole.max(1))).unwrap_or(u64::MAX)
}

/// A span of plan time and its load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadSpan {
    /// Start.
    pub from_us: u64,
    /// End, exclusive.
    pub to_us: u64,
    /// The load of all workers that have reported it.
    pub time: LoadTime,
}

/// Users that ended because a feeder had no row for them, by its name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsersOutOfRows(pub BTreeMap<Arc<str>, u64>);

impl UsersOutOfRows {
    /// Adds others. Feeders beyond `limits::FEEDERS_REPORTED_MAX` are counted together.
    pub fn merge(&mut self, other: &Self) {
        for (feeder, users) in &other.0 {
            let has_room = self.0.len() < crate::limits::FEEDERS_REPORTED_MAX || self.0.contains_key(feeder);
            let feeder = if has_room { super::text::error_text(feeder) } else { crate::limits::OTHER.into() };
            let known = self.0.entry(feeder).or_default();
            *known = known.saturating_add(*users);
        }
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The load of one worker in one interval.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct LoadReport {
    /// How much it was.
    pub time: LoadTime,
    /// Users that ended in the interval.
    pub users_out_of_rows: UsersOutOfRows,
    /// In a plan of several loads: how much of each it was.
    #[serde(default)]
    pub loads: Vec<LoadTime>,
    /// For each of those that counts iterations: how far the worker is.
    #[serde(default)]
    pub iterations: Vec<Option<IterationProgress>>,
}

crate::layout!(LoadReport { time, users_out_of_rows } optional { loads, iterations });

/// The reports for intervals that begin in the same second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct MergedLoadReports {
    pub count: u64,
    /// One for each distinct span: mostly that second alone.
    pub spans: Vec<LoadSpan>,
    /// Users that ended in them.
    pub users_out_of_rows: UsersOutOfRows,
    /// In a plan of several loads: the spans of each.
    #[serde(default)]
    pub loads: Vec<Vec<LoadSpan>>,
    /// The latest progress of each worker.
    #[serde(default)]
    pub iterations: BTreeMap<WorkerId, Vec<Option<IterationProgress>>>,
}

crate::layout!(MergedLoadReports { count, spans, users_out_of_rows } optional { loads, iterations });

impl MergedLoadReports {
    /// Adds the report for a span.
    pub fn add(&mut self, worker: &WorkerId, from_us: u64, to_us: u64, report: &LoadReport) {
        self.count += 1;
        self.users_out_of_rows.merge(&report.users_out_of_rows);
        self.loads.resize(self.loads.len().max(report.loads.len()), Vec::new());
        for (spans, time) in self.loads.iter_mut().zip(&report.loads).chain([(&mut self.spans, &report.time)]) {
            match spans.iter_mut().find(|span| (span.from_us, span.to_us) == (from_us, to_us)) {
                Some(span) => span.time += *time,
                None => spans.push(LoadSpan { from_us, to_us, time: *time }),
            }
        }
        if report.iterations.iter().any(Option::is_some) {
            self.iterations.insert(worker.clone(), report.iterations.clone());
        }
    }
}
