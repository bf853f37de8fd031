//! The trends of named scenarios: a short record of each run, which outlives the run's statistics.
//!
//! A verdict is computed outside of this crate, so the leader proposes the record. Until then the run is not evicted.

mod packed;

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::ids::RunId;
use serde::{Deserialize, Serialize};

pub use self::packed::PackedRecords;
use crate::ClusterState;
use crate::cluster_version::RELEASE_0_4;
use crate::provenance::Version;
use crate::run::Run;

/// The verdict and the key figures of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrendRecord {
    pub run: RunId,
    pub started_unix_ms: u64,
    pub ended_unix_ms: u64,
    pub label: Option<Box<str>>,
    pub owner: Option<Box<str>>,
    pub version: Option<Version>,
    /// The peak of its plan.
    pub users_max: u64,
    /// The length of its statistics.
    pub elapsed_us: u64,
    pub requests: u64,
    pub failures: u64,
    /// The p50, p95 and p99 of all requests.
    pub percentiles_us: Option<[u64; 3]>,
    pub thresholds_missed: u32,
    /// 0 if it was valid, 1 if degraded, 2 if invalid.
    pub validity: u8,
    pub exit_code: u8,
    /// The beginning of the reasons why it has failed.
    pub reason: Option<Box<str>>,
}

/// The records of each named scenario, in the order in which they were added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trends(BTreeMap<Arc<str>, Arc<PackedRecords>>);

impl Trends {
    #[must_use]
    pub fn get(&self, scenario: &str) -> Option<&Arc<PackedRecords>> {
        self.0.get(scenario)
    }

    /// The number of records in the longest one.
    #[must_use]
    pub fn longest(&self) -> usize {
        self.0.values().map(|records| records.runs().len()).max().unwrap_or(0)
    }

    pub(super) fn find_scenario(&self, run: RunId) -> Option<&Arc<str>> {
        self.0.iter().find(|(_, records)| records.runs().contains(&run)).map(|(name, _)| name)
    }

    /// Replaces the record of a run, or removes it. Returns whether the run had one.
    fn replace(&mut self, run: RunId, change: impl Fn(TrendRecord) -> Option<TrendRecord>) -> bool {
        let Some(records) = self.0.values_mut().find(|records| records.runs().contains(&run)) else { return false };
        let changed = records.iter().filter_map(|record| if record.run == run { change(record) } else { Some(record) });
        *records = Arc::new(changed.collect());
        true
    }

    pub(super) fn set_label(&mut self, run: RunId, label: Option<&str>) {
        self.replace(run, |record| Some(TrendRecord { label: label.map(Box::from), ..record }));
    }

    /// Returns whether the run had a record.
    pub(super) fn remove_run(&mut self, run: RunId) -> bool {
        self.replace(run, |_| None)
    }

    pub(super) fn remove_scenario(&mut self, scenario: &str) {
        self.0.remove(scenario);
    }

    pub(super) fn truncate(&mut self, runs_max: usize) {
        for records in self.0.values_mut().filter(|records| records.runs().len() > runs_max) {
            Arc::make_mut(records).keep_newest(runs_max);
        }
    }
}

impl ClusterState {
    #[must_use]
    pub fn trends(&self) -> &Trends {
        &self.trends
    }

    /// The run whose record the leader has to propose next.
    #[must_use]
    pub fn find_unrecorded_run(&self) -> Option<&Arc<Run>> {
        self.runs().filter(|run| self.lacks_trend_record(run)).last()
    }

    pub(super) fn lacks_trend_record(&self, run: &Run) -> bool {
        // An edited text has another name, and is no part of the trend.
        let name = run.spec.scenario_name().filter(|name| **name == run.spec.scenario);
        !run.extension.has_trend_record
            && self.cluster_version >= RELEASE_0_4
            && run.is_judged()
            && name.is_some_and(|name| self.library.scenario(name).is_some())
    }

    /// Does nothing for a run that has its record, or was deleted meanwhile.
    pub(super) fn add_trend_record(&mut self, record: &TrendRecord) {
        if !self.find_run(record.run).is_some_and(|run| self.lacks_trend_record(run)) {
            return;
        }
        let mut runs = self.run.iter_mut().chain(&mut self.history);
        let Some(run) = runs.find(|run| run.id == record.run).map(Arc::make_mut) else { return };
        run.extension.has_trend_record = true;
        // The label may have changed since the record was made.
        let record = TrendRecord { label: run.spec.profile.as_deref().map(Box::from), ..record.clone() };
        Arc::make_mut(self.trends.0.entry(Arc::clone(&run.spec.scenario)).or_default()).push(&record);
        self.trends.truncate(self.retention.trend_runs as usize);
        self.forget_old_runs();
    }
}
