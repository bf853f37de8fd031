//! [`Measurements`] as they are stored and sent.
//!
//! Release 0.2.0 had a field for each of its built-in metrics. Those rows of the table are still written to these fields,
//! so that earlier builds read them and hashes stay the same. The fields are frozen: a new metric is only a row.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize, Serializer};

use super::client_paths::ClientPaths;
use super::destinations::Destinations;
use super::endpoint::EndpointKey;
use super::errors::{ErrorCount, ErrorKey};
use super::failure_groups::FailureGroups;
use super::histogram::Histogram;
use super::measurements::{Arrivals, EndpointMeasurements, ExceptionCount, ExceptionKey, Measurements};
use super::metrics::Metrics;
use super::metrics::builtin::{
    ARRIVALS_DROPPED, ARRIVALS_DUE, ARRIVALS_LATE, ARRIVALS_STARTED, Builtin, HTTP_EXCHANGES, INTERRUPTED,
    ROUNDED_LATENCIES, SCHEDULE_LAG, UNFINISHED_TASKS,
};
use super::observed::Observed;
use super::omissions::Omissions;
use super::resolution::Resolution;
use super::response_history::ResponseHistory;
use super::response_kinds::ResponseKinds;
use super::script::ScriptReport;
use super::servers::Servers;
use super::sources::Sources;
use super::unanswered::Unanswered;
use super::user_time::UserTime;
use crate::layout::Versioned;
use crate::limits::PHASE_DIGITS;
use crate::samples::Samples;

/// The rows that are written to fields.
const IN_FIELDS: [Builtin; 9] = [
    HTTP_EXCHANGES,
    INTERRUPTED,
    SCHEDULE_LAG,
    ARRIVALS_DUE,
    ARRIVALS_STARTED,
    ARRIVALS_LATE,
    ARRIVALS_DROPPED,
    ROUNDED_LATENCIES,
    UNFINISHED_TASKS,
];

#[derive(Deserialize)]
#[serde(expecting = "struct Measurements")]
pub(super) struct StoredMeasurements<'a> {
    endpoints: Cow<'a, BTreeMap<EndpointKey, EndpointMeasurements>>,
    errors: Cow<'a, BTreeMap<ErrorKey, ErrorCount>>,
    exceptions: Cow<'a, BTreeMap<ExceptionKey, ExceptionCount>>,
    generator_errors: Cow<'a, BTreeMap<Arc<str>, u64>>,
    http_exchanges: u64,
    interrupted: u64,
    schedule_lag: Option<Histogram>,
    arrivals: Arrivals,
    #[serde(default)]
    rounded_latencies: u64,
    #[serde(default)]
    client_paths: Cow<'a, ClientPaths>,
    #[serde(default)]
    unfinished_tasks: u64,
    #[serde(default)]
    metrics: Cow<'a, Metrics>,
    #[serde(default)]
    resolution: Resolution,
    #[serde(default)]
    samples: Cow<'a, Samples>,
    #[serde(default)]
    unanswered: Cow<'a, Unanswered>,
    /// The other rows.
    #[serde(default)]
    builtins: Metrics,
    #[serde(default)]
    sources: Cow<'a, Sources>,
    #[serde(default)]
    unfinished_timings: Cow<'a, Unanswered>,
    #[serde(default)]
    observed: Cow<'a, Observed>,
    #[serde(default)]
    script: Cow<'a, ScriptReport>,
    #[serde(default)]
    omissions: Cow<'a, Omissions>,
    #[serde(default)]
    servers: Cow<'a, Servers>,
    #[serde(default)]
    destinations: Cow<'a, Destinations>,
    #[serde(default)]
    response_kinds: Cow<'a, ResponseKinds>,
    #[serde(default)]
    user_time: Cow<'a, UserTime>,
    #[serde(default)]
    response_history: Cow<'a, ResponseHistory>,
    #[serde(default)]
    failure_groups: Cow<'a, FailureGroups>,
}

crate::layout!(StoredMeasurements<'_> {
    endpoints, errors, exceptions, generator_errors, http_exchanges, interrupted, schedule_lag, arrivals
} optional {
    rounded_latencies, client_paths, unfinished_tasks, metrics, resolution, samples
} since 6 {
    unanswered, builtins, sources, unfinished_timings, observed, script
} since 7 {
    omissions, servers, destinations, response_kinds
} since 8 {
    user_time, response_history, failure_groups
});

/// The schedule lag with the digits that it is recorded with, as the released formats have it. The table keeps each of its
/// buckets at the highest value, so nothing is lost either way.
#[must_use]
pub fn to_released_lag(measured: &Measurements) -> Option<Histogram> {
    let (times, mut lag) = (measured.times(&SCHEDULE_LAG)?, Histogram::new(PHASE_DIGITS));
    lag.merge(times);
    Some(lag)
}

impl<'a> From<&'a Measurements> for StoredMeasurements<'a> {
    fn from(measured: &'a Measurements) -> Self {
        let others = measured.builtins.0.iter().filter(|(name, _)| IN_FIELDS.iter().all(|row| row.name() != &***name));
        Self {
            endpoints: Cow::Borrowed(&measured.endpoints),
            errors: Cow::Borrowed(&measured.errors),
            exceptions: Cow::Borrowed(&measured.exceptions),
            generator_errors: Cow::Borrowed(&measured.generator_errors),
            http_exchanges: measured.count(&HTTP_EXCHANGES),
            interrupted: measured.count(&INTERRUPTED),
            schedule_lag: to_released_lag(measured),
            arrivals: measured.arrivals(),
            rounded_latencies: measured.count(&ROUNDED_LATENCIES),
            client_paths: Cow::Borrowed(&measured.client_paths),
            unfinished_tasks: measured.count(&UNFINISHED_TASKS),
            metrics: Cow::Borrowed(&measured.metrics),
            resolution: measured.resolution,
            samples: Cow::Borrowed(&measured.samples),
            unanswered: Cow::Borrowed(&measured.unanswered),
            builtins: Metrics(others.map(|(name, values)| (Arc::clone(name), values.clone())).collect()),
            sources: Cow::Borrowed(&measured.sources),
            unfinished_timings: Cow::Borrowed(&measured.unfinished_timings),
            observed: Cow::Borrowed(&measured.observed),
            script: Cow::Borrowed(&measured.script),
            omissions: Cow::Borrowed(&measured.omissions),
            servers: Cow::Borrowed(&measured.servers),
            destinations: Cow::Borrowed(&measured.destinations),
            response_kinds: Cow::Borrowed(&measured.response_kinds),
            user_time: Cow::Borrowed(&measured.user_time),
            response_history: Cow::Borrowed(&measured.response_history),
            failure_groups: Cow::Borrowed(&measured.failure_groups),
        }
    }
}

impl From<StoredMeasurements<'_>> for Measurements {
    fn from(stored: StoredMeasurements<'_>) -> Self {
        let mut measured = Self {
            endpoints: stored.endpoints.into_owned(),
            errors: stored.errors.into_owned(),
            exceptions: stored.exceptions.into_owned(),
            generator_errors: stored.generator_errors.into_owned(),
            client_paths: stored.client_paths.into_owned(),
            metrics: stored.metrics.into_owned(),
            resolution: stored.resolution,
            samples: stored.samples.into_owned(),
            unanswered: stored.unanswered.into_owned(),
            builtins: stored.builtins,
            sources: stored.sources.into_owned(),
            unfinished_timings: stored.unfinished_timings.into_owned(),
            observed: stored.observed.into_owned(),
            script: stored.script.into_owned(),
            omissions: stored.omissions.into_owned(),
            servers: stored.servers.into_owned(),
            destinations: stored.destinations.into_owned(),
            response_kinds: stored.response_kinds.into_owned(),
            user_time: stored.user_time.into_owned(),
            response_history: stored.response_history.into_owned(),
            failure_groups: stored.failure_groups.into_owned(),
        };
        stored.schedule_lag.iter().for_each(|lag| measured.add_times(&SCHEDULE_LAG, lag));
        measured
            .with(&HTTP_EXCHANGES, stored.http_exchanges)
            .with(&INTERRUPTED, stored.interrupted)
            .with_arrivals(stored.arrivals)
            .with(&ROUNDED_LATENCIES, stored.rounded_latencies)
            .with(&UNFINISHED_TASKS, stored.unfinished_tasks)
    }
}

impl Serialize for Measurements {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        StoredMeasurements::from(self).serialize(serializer)
    }
}

impl Versioned for Measurements {
    fn find_newer(&self, version: u32) -> Option<&'static str> {
        let of_errors = || self.errors.values().find_map(|count| count.find_newer(version));
        let of_queries = || self.observed.0.values().find_map(|results| results.find_newer(version));
        let of_parts = || of_errors().or_else(of_queries).or_else(|| self.script.find_newer(version));
        StoredMeasurements::from(self)
            .find_newer(version)
            .or_else(of_parts)
            .or_else(|| self.samples.find_newer(version))
    }

    fn downgrade(&mut self, version: u32) {
        self.errors.values_mut().for_each(|count| count.downgrade(version));
        self.observed.0.values_mut().for_each(|results| Arc::make_mut(results).downgrade(version));
        self.script.downgrade(version);
        self.samples.downgrade(version);
        let mut stored = StoredMeasurements::from(&*self);
        if stored.find_newer(version).is_some() {
            stored.downgrade(version);
            *self = stored.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_table_returns_the_lag_that_it_was_given(lags_us in prop::collection::vec(0..1_u64 << 40, 1..50)) {
            let (mut lag, mut measured) = (Histogram::new(PHASE_DIGITS), Measurements::default());
            lags_us.iter().for_each(|lag_us| lag.record(*lag_us));
            measured.add_times(&SCHEDULE_LAG, &lag);
            prop_assert_eq!(measured.times(&SCHEDULE_LAG).and_then(|times| times.quantile_us(0.99)), lag.quantile_us(0.99));
            prop_assert_eq!(to_released_lag(&measured), Some(lag));
        }
    }
}
