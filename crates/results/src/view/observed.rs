//! The queries that observe the target of a run.

use std::sync::Arc;

use akrida_model::observe::ObserveSpec;
use akrida_model::settings::OBSERVE;
use akrida_model::stats::observed::QueryResults;
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

use super::progress::elapsed_s;
use crate::check::Status;

/// A query that covers less of a run has not checked it.
const COVERED_SHARE_MIN: f64 = 0.8;

/// A query and its results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueryView {
    /// The name of its metric.
    pub name: Arc<str>,
    /// Its PromQL.
    pub query: String,
    /// The time between its values.
    pub every_s: u64,
    /// Its series.
    pub results: Arc<QueryResults>,
    /// How much of the run it has missed, and why; `None` if that is little.
    pub outage: Option<String>,
    /// Whether a threshold depends on it.
    pub has_threshold: bool,
}

impl QueryView {
    /// What it means if its data is not whole.
    pub(crate) fn gap_status(&self) -> Status {
        if self.has_threshold { Status::Gap } else { Status::Warning }
    }

    pub(crate) fn from_run(run: &Run) -> Vec<Self> {
        let (ObserveSpec { every_s, queries, .. }, total) =
            (run.spec().settings.get(OBSERVE).unwrap_or_default(), &run.stats().total);
        let views = queries.into_iter().map(|(name, query)| {
            let results = total.observed.0.get(&name).cloned().unwrap_or_default();
            let (covered_s, elapsed_s) =
                (results.covered_us as f64 / 1e6, elapsed_s(run) - total.script.hooks_us as f64 / 1e6);
            // The last value stands until the next one is due.
            let is_covered =
                total.metrics.0.contains_key(&name) && covered_s + every_s as f64 >= COVERED_SHARE_MIN * elapsed_s;
            let cause = results.error.as_ref().map_or("no answer", |(_, cause)| cause);
            let outage = (!is_covered)
                .then(|| format!("the query `{name}` has values for {covered_s:.0} of {elapsed_s:.0} s: {cause}"));
            let has_threshold = run.spec().thresholds.iter().any(|threshold| threshold.target.as_ref() == Some(&name));
            Self { name, query, every_s, results, outage, has_threshold }
        });
        views.collect()
    }
}
