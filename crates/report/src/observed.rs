//! The series of the queries that observe the target.

use std::sync::Arc;

use akrida_results::view::RunView;
use akrida_results::view::observed::QueryView;
use schemars::JsonSchema;
use serde::Serialize;

/// A query that observed the target.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ObservedQuery {
    /// The name of its metric.
    pub(crate) name: Arc<str>,
    /// The PromQL expression that was evaluated.
    pub(crate) query: String,
    /// Why it last had no value; null if it always had one.
    pub(crate) error: Option<Arc<str>>,
    pub(crate) series: Vec<ObservedSeries>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ObservedSeries {
    pub(crate) labels: Arc<str>,
    /// The start of each point in Unix milliseconds, and its mean; null marks a gap.
    #[schemars(with = "Vec<[Option<f64>; 2]>")]
    pub(crate) points: Vec<(u64, Option<f64>)>,
}

/// The queries of a run.
#[must_use]
pub fn queries(view: &RunView) -> Vec<ObservedQuery> {
    let unix_ms = |second: u64| view.run.started_unix_ms.saturating_add(second.saturating_mul(1_000));
    let convert = |QueryView { name, query, every_s, results, .. }: &QueryView| {
        let step_s = results.width_s().max(*every_s);
        let series = results.series().map(|(labels, means)| {
            let stretches =
                means.chunk_by(|one, next| next.0 - one.0 <= step_s + results.width_s()).flat_map(|stretch| {
                    let gap = (unix_ms(stretch[0].0.saturating_sub(step_s)), None);
                    [gap]
                        .into_iter()
                        .chain(stretch.iter().map(|(second, mean)| (unix_ms(*second), Some(mean.to_f64()))))
                });
            ObservedSeries { labels: Arc::clone(labels), points: stretches.skip(1).collect() }
        });
        ObservedQuery {
            name: Arc::clone(name),
            query: query.clone(),
            error: results.error.clone().map(|(_, text)| text),
            series: series.collect(),
        }
    };
    view.observed.iter().map(convert).collect()
}
