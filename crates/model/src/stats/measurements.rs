//! Everything that some part of a cluster measured in a span of time. Measurements can be merged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::client_paths::ClientPaths;
use super::destinations::Destinations;
use super::endpoint::{EndpointKey, EndpointKind};
use super::errors::{ErrorCount, ErrorKey, FailureClass};
use super::failure_groups::FailureGroups;
use super::histogram::Histogram;
use super::metrics::Metrics;
use super::observed::Observed;
use super::omissions::Omissions;
use super::resolution::{NameQuota, Resolution};
use super::response_history::ResponseHistory;
use super::response_kinds::ResponseKinds;
use super::script::ScriptReport;
use super::servers::Servers;
use super::sources::Sources;
use super::stored::StoredMeasurements;
use super::text::{error_text, traceback_text};
use super::unanswered::Unanswered;
use super::user_time::UserTime;
use crate::ids::WorkerId;
use crate::limits;
use crate::samples::Samples;

/// The kind of generator error for users that did not start because a worker had no memory for them.
pub const NO_MEMORY_FOR_USERS: &str = "no memory left for users";

/// The kind of generator error for an interval whose statistics were lost in a panic.
pub const STATISTICS_LOST: &str = "statistics were lost";

/// The kind of generator error for requests that a Locust process has not reported. It is estimated as one for each user.
pub const LOST_WITH_PROCESS: &str = "lost with a Locust process";

/// Everything that was measured in a span.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "StoredMeasurements<'static>")]
pub struct Measurements {
    /// Per endpoint; up to the limit of names for each kind, and one "(other)".
    pub endpoints: BTreeMap<EndpointKey, EndpointMeasurements>,
    /// Failures by endpoint and text; at most `limits::ERRORS_MAX` and "(other)".
    pub errors: BTreeMap<ErrorKey, ErrorCount>,
    /// Panics and errors of scenario code, by message and trace; at most `limits::EXCEPTIONS_MAX` and "(other)".
    pub exceptions: BTreeMap<ExceptionKey, ExceptionCount>,
    /// What the generator itself could not do, by kind (out of descriptors, out of ports): neither requests nor
    /// failures of the target.
    pub generator_errors: BTreeMap<Arc<str>, u64>,
    /// How the requests of a locustfile's `self.client` were sent.
    pub client_paths: ClientPaths,
    /// Custom metrics.
    pub metrics: Metrics,
    /// The level of detail.
    pub resolution: Resolution,
    /// Examples of failures and of slow requests.
    pub samples: Samples,
    /// The interrupted requests by name.
    pub unanswered: Unanswered,
    /// The [built-in metrics](super::metrics::builtin). A master keeps those that it does not know.
    pub builtins: Metrics,
    /// The loads behind each name.
    pub sources: Sources,
    /// The ages of groups and stream timings that were cut off, each under its name as a group.
    pub unfinished_timings: Unanswered,
    /// The series of observed queries. Their values are among the metrics, too.
    pub observed: Observed,
    /// Of a script that drives its own load.
    pub script: ScriptReport,
    pub omissions: Omissions,
    pub servers: Servers,
    /// Only in a paired run.
    pub destinations: Destinations,
    /// Only in a paired run.
    pub response_kinds: ResponseKinds,
    pub user_time: UserTime,
    /// A worker sends it only every few intervals, and a reset keeps it.
    pub response_history: ResponseHistory,
    /// The failures of `errors` again, by pattern.
    pub failure_groups: FailureGroups,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde gives a reference")]
pub(super) fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The [built-in counters](super::metrics::builtin::ARRIVALS_DUE) of an open model, together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arrivals {
    pub due: u64,
    pub started: u64,
    pub late: u64,
    pub dropped: u64,
}

impl Arrivals {
    /// Adds others.
    pub fn merge(&mut self, other: Self) {
        self.due = self.due.saturating_add(other.due);
        self.started = self.started.saturating_add(other.started);
        self.late = self.late.saturating_add(other.late);
        self.dropped = self.dropped.saturating_add(other.dropped);
    }
}

/// What was measured at one endpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndpointMeasurements {
    /// Latencies of requests that passed.
    pub ok_latency: Histogram,
    /// Latencies of requests that failed.
    pub failed_latency: Histogram,
    /// In an open model: latencies of all requests from when they were due, not from when they were sent. Empty in a
    /// closed model, where nothing is due.
    pub corrected: Histogram,
    /// Bytes of response bodies, decoded from no content encoding.
    pub content_bytes: u64,
    /// Time to establish a TCP connection, including DNS resolution, for requests that opened one.
    pub connect: Histogram,
    /// Time of the TLS handshake, of requests that did one.
    pub tls: Histogram,
    /// Time from the start of a request to the first byte of its response, of requests that got one.
    pub first_byte: Histogram,
    /// Requests without a response time. They are in no histogram.
    #[serde(default, skip_serializing_if = "Untimed::is_empty")]
    pub untimed: Untimed,
}

/// Requests without a response time, as a locustfile reports messages that were pushed to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Untimed {
    /// Those that passed.
    pub ok: u64,
    /// Those that failed.
    pub failed: u64,
}

impl Untimed {
    #[must_use]
    pub fn count(&self) -> u64 {
        self.ok.saturating_add(self.failed)
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count() == 0
    }
}

/// The identity of an exception.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ExceptionKey {
    /// What happened.
    pub message: Arc<str>,
    /// Where it happened; of a long one the end.
    pub traceback: Arc<str>,
}

/// How often and where an exception was seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExceptionCount {
    /// How often.
    pub count: u64,
    /// On which workers.
    pub nodes: BTreeSet<WorkerId>,
}

impl Default for EndpointMeasurements {
    fn default() -> Self {
        Self {
            ok_latency: Histogram::new(limits::LATENCY_DIGITS),
            failed_latency: Histogram::new(limits::LATENCY_DIGITS),
            corrected: Histogram::new(limits::LATENCY_DIGITS),
            content_bytes: 0,
            connect: Histogram::new(limits::PHASE_DIGITS),
            tls: Histogram::new(limits::PHASE_DIGITS),
            first_byte: Histogram::new(limits::PHASE_DIGITS),
            untimed: Untimed::default(),
        }
    }
}

impl EndpointMeasurements {
    /// All requests, failed ones included.
    #[must_use]
    pub fn requests(&self) -> u64 {
        self.ok_latency.count().saturating_add(self.failed_latency.count()).saturating_add(self.untimed.count())
    }

    /// Failed requests.
    #[must_use]
    pub fn failures(&self) -> u64 {
        self.failed_latency.count().saturating_add(self.untimed.failed)
    }

    /// Latencies of all requests, failed ones included. In an open model they count from when a request was due, so that
    /// a target that stalls cannot hide how long its users waited (coordinated omission).
    #[must_use]
    pub fn latency(&self) -> Histogram {
        if self.corrected.is_empty() { self.service_latency() } else { self.corrected.clone() }
    }

    /// The histograms that [`Self::latency`] is the sum of.
    pub fn latencies(&self) -> impl Iterator<Item = &Histogram> {
        let Self { ok_latency, failed_latency, corrected, .. } = self;
        let parts =
            if corrected.is_empty() { [Some(ok_latency), Some(failed_latency)] } else { [Some(corrected), None] };
        parts.into_iter().flatten()
    }

    /// Latencies of all requests from when they were sent.
    #[must_use]
    pub fn service_latency(&self) -> Histogram {
        Histogram::sum_of(self.ok_latency.digits(), [&self.ok_latency, &self.failed_latency])
    }

    /// What merging these gives, with the histograms of [`Histogram::sum_of`].
    #[must_use]
    pub fn sum_of<'a>(parts: impl IntoIterator<Item = &'a Self>) -> Self {
        let parts: Vec<&Self> = parts.into_iter().collect();
        let sum = |digits, of: fn(&Self) -> &Histogram| Histogram::sum_of(digits, parts.iter().map(|part| of(part)));
        let count = |of: fn(&Self) -> u64| parts.iter().map(|part| of(part)).fold(0, u64::saturating_add);
        Self {
            ok_latency: sum(limits::LATENCY_DIGITS, |part| &part.ok_latency),
            failed_latency: sum(limits::LATENCY_DIGITS, |part| &part.failed_latency),
            corrected: sum(limits::LATENCY_DIGITS, |part| &part.corrected),
            content_bytes: count(|part| part.content_bytes),
            connect: sum(limits::PHASE_DIGITS, |part| &part.connect),
            tls: sum(limits::PHASE_DIGITS, |part| &part.tls),
            first_byte: sum(limits::PHASE_DIGITS, |part| &part.first_byte),
            untimed: Untimed { ok: count(|part| part.untimed.ok), failed: count(|part| part.untimed.failed) },
        }
    }

    /// Rounds all histograms as [`Histogram::round`] does.
    pub fn round(&mut self, digits: u8) {
        let Self { ok_latency, failed_latency, corrected, connect, tls, first_byte, .. } = self;
        [ok_latency, failed_latency, corrected, connect, tls, first_byte].into_iter().for_each(|all| all.round(digits));
    }

    /// Adds what was measured elsewhere or at another time.
    pub fn merge(&mut self, other: &Self) {
        self.merge_latencies(other);
        self.content_bytes = self.content_bytes.saturating_add(other.content_bytes);
        self.connect.merge(&other.connect);
        self.tls.merge(&other.tls);
        self.first_byte.merge(&other.first_byte);
    }

    /// Adds latencies and counts alone, which is half of the work.
    pub fn merge_latencies(&mut self, other: &Self) {
        self.ok_latency.merge(&other.ok_latency);
        self.failed_latency.merge(&other.failed_latency);
        self.corrected.merge(&other.corrected);
        self.untimed.ok = self.untimed.ok.saturating_add(other.untimed.ok);
        self.untimed.failed = self.untimed.failed.saturating_add(other.untimed.failed);
    }
}

impl Measurements {
    /// Adds what was measured elsewhere or at another time. What exceeds a bound is counted under "(other)", so that
    /// the totals stay whole. Names are bounded by the highest limit that a run can have.
    pub fn merge(&mut self, other: &Self) {
        self.merge_within(other, Resolution { max_names: limits::ENDPOINTS_MAX as u32, ..Resolution::default() });
    }

    /// The same for a batch of the log, which carries its run's limit of names.
    pub fn merge_batch(&mut self, batch: &Self) {
        self.merge_within(batch, batch.resolution);
    }

    fn merge_within(&mut self, other: &Self, limit: Resolution) {
        let mut quota = None;
        for (key, measured) in &other.endpoints {
            if let Some(known) = self.endpoints.get_mut(key) {
                known.merge(measured);
            } else {
                let key = quota.get_or_insert_with(|| NameQuota::new(limit, &self.endpoints)).admit(key);
                self.endpoints.entry(key).or_default().merge(measured);
            }
        }
        self.resolution.merge(other.resolution);
        for (key, count) in &other.errors {
            self.merge_error(key, *count);
        }
        self.failure_groups.merge(&other.failure_groups, |key| find_row(&self.endpoints, key));
        self.merge_exceptions(other);
        for (kind, count) in &other.generator_errors {
            let known = self.generator_errors.entry(Arc::clone(kind)).or_default();
            *known = known.saturating_add(*count);
        }
        self.client_paths.merge(&other.client_paths);
        self.metrics.merge(&other.metrics);
        self.samples.merge(&other.samples);
        self.unanswered.merge(&other.unanswered);
        self.builtins.merge(&other.builtins);
        self.sources.merge(&other.sources);
        self.unfinished_timings.merge(&other.unfinished_timings);
        self.observed.merge(&other.observed);
        self.script.merge(&other.script);
        self.omissions.merge(&other.omissions);
        self.servers.merge(&other.servers);
        self.destinations.merge(&other.destinations);
        self.response_kinds.merge(&other.response_kinds);
        self.user_time.merge(&other.user_time);
        self.response_history.merge(&other.response_history);
    }

    /// Counts failures by their text and by its pattern. Only a merge bounds their number.
    pub fn add_failures(&mut self, key: ErrorKey, count: ErrorCount) {
        self.failure_groups.add(key.clone(), count);
        self.errors.entry(key).and_modify(|known| known.merge(count)).or_insert(count);
    }

    /// Records the worker on which the exceptions occurred.
    pub fn stamp(&mut self, worker: &WorkerId) {
        for count in self.exceptions.values_mut() {
            count.nodes.insert(worker.clone());
        }
    }

    /// How many requests there were, failed ones included.
    #[must_use]
    pub fn requests(&self) -> u64 {
        requests_of(&self.endpoints).map(EndpointMeasurements::requests).fold(0, u64::saturating_add)
    }

    /// All requests together: the line "Aggregated".
    #[must_use]
    pub fn total(&self) -> EndpointMeasurements {
        total_of(&self.endpoints)
    }

    /// Rounds all latencies and phases up to so many digits.
    pub fn round_latencies(&mut self, digits: u8) {
        self.endpoints.values_mut().for_each(|measured| measured.round(digits));
    }

    fn merge_error(&mut self, key: &ErrorKey, mut count: ErrorCount) {
        let mut key = ErrorKey { endpoint: find_row(&self.endpoints, &key.endpoint), text: Arc::clone(&key.text) };
        if !self.errors.contains_key(&key) && self.errors.len() >= limits::ERRORS_MAX {
            (key, count.class) = (ErrorKey::other(key.endpoint.kind), FailureClass::Unknown);
        }
        self.errors.entry(key).and_modify(|known| known.merge(count)).or_insert(count);
    }

    /// Adds the exceptions of the other, and nothing else.
    pub fn merge_exceptions(&mut self, other: &Self) {
        for (key, count) in &other.exceptions {
            let full = !self.exceptions.contains_key(key) && self.exceptions.len() >= limits::EXCEPTIONS_MAX;
            let key = if full { ExceptionKey::other() } else { key.clone() };
            let known = self.exceptions.entry(key).or_default();
            known.count = known.count.saturating_add(count.count);
            known.nodes.extend(count.nodes.iter().cloned());
        }
    }
}

/// The endpoint under which the requests of this one are counted.
fn find_row(endpoints: &BTreeMap<EndpointKey, EndpointMeasurements>, key: &EndpointKey) -> EndpointKey {
    if endpoints.contains_key(key) { key.clone() } else { EndpointKey::other(key.kind) }
}

/// The sum of the requests of some endpoints.
#[must_use]
pub fn total_of(endpoints: &BTreeMap<EndpointKey, EndpointMeasurements>) -> EndpointMeasurements {
    EndpointMeasurements::sum_of(requests_of(endpoints))
}

/// What was measured of requests, without transactions.
pub fn requests_of(
    endpoints: &BTreeMap<EndpointKey, EndpointMeasurements>,
) -> impl Iterator<Item = &EndpointMeasurements> {
    endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request).map(|(_, measured)| measured)
}

impl ExceptionKey {
    /// An exception whose texts may be too long.
    #[must_use]
    pub fn bounded(message: &str, traceback: &str) -> Self {
        Self { message: error_text(message), traceback: traceback_text(traceback) }
    }

    /// The entry that collects what exceeds `limits::EXCEPTIONS_MAX`.
    #[must_use]
    pub fn other() -> Self {
        Self { message: limits::OTHER.into(), traceback: "".into() }
    }
}

#[cfg(test)]
mod tests;
