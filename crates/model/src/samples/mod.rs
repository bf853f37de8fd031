//! Samples: single requests with their headers and bodies, kept as examples of failures and of slow responses.

mod settings;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
pub use settings::{CaptureSettings, PPM, TraceContext, check_trace_url};

use crate::layout::Versioned;
use crate::stats::endpoint::EndpointKey;
use crate::stats::errors::ErrorKey;

/// The first samples that are kept of a kind of failure. The latest is kept beside them.
pub const FIRST_FAILURES_MAX: usize = 3;

/// The slowest requests that are kept of an endpoint.
pub const SLOWEST_MAX: usize = 3;

/// How much of the body of a failure is searched for its excerpt.
pub const BODY_BYTES_MAX: usize = 256 * 1024;

/// The size of all samples of failures of a run.
pub const FAILURES_BYTES_MAX: usize = 1024 * 1024;

/// The size of all samples of slow requests of a run.
pub const SLOWEST_BYTES_MAX: usize = 512 * 1024;

/// What all workers of a run together send each second, of failures and again of slow requests.
pub const SENT_BYTES_PER_S: usize = 256 * 1024;

/// The size of the samples in one delta. A worker may exceed each of its two budgets by one sample.
pub const DELTA_BYTES_MAX: usize = 2 * (SENT_BYTES_PER_S + 32 * 1024);

/// A body that waits for its excerpt counts as this part of its size, which bounds those that a worker holds.
const BODY_WEIGHT_DIVISOR: usize = 32;

/// Stands for the numbers and the framing of a sample or a key.
const OVERHEAD_BYTES: usize = 96;

/// The samples of a span of time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Samples {
    /// The first failures of each kind and the latest, oldest first.
    pub failures: BTreeMap<ErrorKey, SampleList>,
    /// The slowest requests of each endpoint, failed ones included, slowest first.
    pub slowest: BTreeMap<EndpointKey, SampleList>,
    /// Lines that workers could not write to their request logs.
    pub dropped_log_lines: u64,
}

/// Shared, so that a copy of a run copies no text.
pub type SampleList = Vec<Arc<RequestSample>>;

/// One request. Samples are ordered by time.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub struct RequestSample {
    /// When it ended, in plan time.
    pub ended_us: u64,
    /// From when it was sent.
    pub latency_us: u64,
    /// Time to connect, for TLS and to the first byte, as far as they occurred.
    pub phases_us: [Option<u64>; 3],
    /// The worker that sent it.
    pub worker: Arc<str>,
    /// The number of its user.
    pub user: Option<u64>,
    pub user_class: Option<Arc<str>>,
    /// Why it failed, if it did.
    pub error: Option<Arc<str>>,
    /// What was sent; of a redirected request, the last hop.
    pub request: Option<SentRequest>,
    /// What came back.
    pub response: Option<ReceivedResponse>,
    /// Of a failure: the hops before the last, in order.
    #[serde(default)]
    pub redirects: Vec<Redirect>,
    /// Of a failure: what its response says.
    #[serde(default)]
    pub excerpt: Excerpt,
}

crate::layout!(RequestSample {
    ended_us, latency_us, phases_us, worker, user, user_class, error, request, response
} since 8 { redirects, excerpt });

/// A request that was answered with a redirect.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Redirect {
    pub method: String,
    pub url: String,
    pub status: u16,
}

/// The readable part of a body, most telling lines first.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Excerpt {
    pub text: String,
    /// What the text is still to be taken from. It never leaves its worker.
    #[serde(skip)]
    pub source: Option<Arc<ExcerptSource>>,
}

/// An unmasked body, with the secrets that the rest of its sample does not show.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExcerptSource {
    pub body: Vec<u8>,
    pub is_truncated: bool,
    pub content_type: Option<String>,
    pub secrets: Vec<String>,
}

/// The request of a sample.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SentRequest {
    pub method: String,
    pub url: String,
    /// Its `traceparent`.
    pub trace: Option<TraceContext>,
    /// Headers and body.
    pub message: Message,
}

/// The response of a sample.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReceivedResponse {
    /// The HTTP status, or the code of a gRPC call.
    pub status: u16,
    /// Headers and body.
    pub message: Message,
}

/// The headers and the start of the body of a request or a response.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Message {
    /// A line `Name: value` for each header.
    pub head: String,
    /// Empty if the body is empty, binary or was not kept.
    pub body: String,
    /// The size of the whole body.
    pub body_bytes: u64,
    /// Whether the body goes on after `body`.
    pub is_truncated: bool,
}

impl Message {
    /// Names and values, in order.
    pub fn headers(&self) -> impl Iterator<Item = (&str, &str)> {
        self.head.lines().filter_map(|line| line.split_once(": "))
    }
}

impl RequestSample {
    /// An upper bound of its size when it is stored or sent.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let of_message = |message: &Message| message.head.len() + message.body.len();
        let request =
            self.request.as_ref().map_or(0, |sent| sent.method.len() + sent.url.len() + of_message(&sent.message));
        let response = self.response.as_ref().map_or(0, |received| of_message(&received.message));
        let texts = self.user_class.iter().chain(&self.error).map(|text| text.len()).sum::<usize>();
        let redirects = self.redirects.iter().map(|hop| OVERHEAD_BYTES + hop.method.len() + hop.url.len());
        let source = self.excerpt.source.as_ref().map_or(0, |source| source.body.len() / BODY_WEIGHT_DIVISOR);
        let reason = redirects.sum::<usize>() + self.excerpt.text.len() + source;
        2 * OVERHEAD_BYTES + self.worker.len() + texts + request + response + reason
    }
}

/// What samples are listed under.
pub trait SampleKey: Ord + Clone {
    /// An upper bound of its size when it is stored or sent.
    fn bytes(&self) -> usize;
}

impl SampleKey for EndpointKey {
    fn bytes(&self) -> usize {
        OVERHEAD_BYTES + self.method.len() + self.name.len()
    }
}

impl SampleKey for ErrorKey {
    fn bytes(&self) -> usize {
        self.endpoint.bytes() + self.text.len()
    }
}

impl Samples {
    /// Whether there is nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.failures.is_empty() && self.slowest.is_empty() && self.dropped_log_lines == 0
    }

    /// An upper bound of the size of all samples when they are stored or sent.
    #[must_use]
    pub fn bytes(&self) -> usize {
        bytes_of(&self.failures) + bytes_of(&self.slowest)
    }

    /// Adds a failure, if it is among the first of its kind or the latest. Only [`Self::merge`] limits the size.
    pub fn add_failure(&mut self, key: ErrorKey, sample: Arc<RequestSample>) {
        let list = self.failures.entry(key).or_default();
        if let Err(at) = list.binary_search(&sample) {
            list.insert(at, sample);
        }
        if list.len() > FIRST_FAILURES_MAX + 1 {
            list.remove(FIRST_FAILURES_MAX);
        }
    }

    /// Adds a request, if it is among the slowest of its endpoint. Only [`Self::merge`] limits the size.
    pub fn add_slow(&mut self, key: EndpointKey, sample: Arc<RequestSample>) {
        let list = self.slowest.entry(key).or_default();
        let order =
            |known: &Arc<RequestSample>| sample.latency_us.cmp(&known.latency_us).then_with(|| known.cmp(&sample));
        if let Err(at) = list.binary_search_by(order) {
            list.insert(at, sample);
        }
        list.truncate(SLOWEST_MAX);
    }

    /// Adds samples from elsewhere or another time; commutative. Beyond the size limits, each kind of failure keeps its
    /// first sample before any keeps its latest, and each endpoint its slowest before any keeps a second one.
    pub fn merge(&mut self, other: &Self) {
        self.dropped_log_lines = self.dropped_log_lines.saturating_add(other.dropped_log_lines);
        if !other.failures.is_empty() {
            for (key, list) in &other.failures {
                list.iter().for_each(|sample| self.add_failure(key.clone(), Arc::clone(sample)));
            }
            trim(&mut self.failures, FAILURES_BYTES_MAX, |list, at| (failure_rank(list, at), list[0].ended_us));
        }
        if !other.slowest.is_empty() {
            for (key, list) in &other.slowest {
                list.iter().for_each(|sample| self.add_slow(key.clone(), Arc::clone(sample)));
            }
            trim(&mut self.slowest, SLOWEST_BYTES_MAX, |list, at| (at, Reverse(list[at].latency_us)));
        }
    }
}

impl Versioned for Samples {
    fn find_newer(&self, version: u32) -> Option<&'static str> {
        self.failures.values().chain(self.slowest.values()).flatten().find_map(|sample| sample.find_newer(version))
    }

    fn downgrade(&mut self, version: u32) {
        let samples = self.failures.values_mut().chain(self.slowest.values_mut()).flatten();
        for sample in samples.filter(|sample| sample.find_newer(version).is_some()) {
            Arc::make_mut(sample).downgrade(version);
        }
    }
}

/// 0 for the first failure, 1 for the latest, more for those between them.
fn failure_rank(list: &SampleList, at: usize) -> usize {
    match at {
        0 => 0,
        _ if at + 1 == list.len() => 1,
        _ => at + 1,
    }
}

fn bytes_of<K: SampleKey>(lists: &BTreeMap<K, SampleList>) -> usize {
    lists.iter().map(|(key, list)| key.bytes() + list.iter().map(|sample| sample.bytes()).sum::<usize>()).sum()
}

/// Drops the samples of the highest ranks until the rest fits.
fn trim<K: SampleKey, R: Ord>(
    lists: &mut BTreeMap<K, SampleList>,
    bytes_max: usize,
    rank: impl Fn(&SampleList, usize) -> R,
) {
    let mut bytes = bytes_of(lists);
    if bytes <= bytes_max {
        return;
    }
    let mut entries: Vec<_> = lists.iter_mut().collect();
    let mut ranked = Vec::new();
    for (entry, (_, list)) in entries.iter().enumerate() {
        ranked.extend((0..list.len()).map(|at| (rank(list, at), entry, Arc::clone(&list[at]))));
    }
    ranked.sort_unstable();
    while bytes > bytes_max
        && let Some((_, entry, sample)) = ranked.pop()
    {
        let (key, list) = &mut entries[entry];
        list.retain(|known| !Arc::ptr_eq(known, &sample));
        bytes = bytes.saturating_sub(sample.bytes() + if list.is_empty() { key.bytes() } else { 0 });
    }
    lists.retain(|_, list| !list.is_empty());
}
