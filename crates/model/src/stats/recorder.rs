//! Takes samples: one recorder an arbiter, one writer, no lock.

mod reset;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::destinations::Destinations;
use super::endpoint::{EndpointKey, EndpointKind};
use super::errors::{ErrorCount, ErrorKey, FailureClass};
use super::failure_groups::GROUPS_MAX;
use super::measurements::{ExceptionKey, Measurements};
use super::metrics::builtin::{Builtin, INTERRUPTED, SENT_BEFORE_RESET};
use super::metrics::{Fixed, MetricId, MetricRecorder, StreamMetric};
use super::recording::{EndpointTimers, Recording};
use super::response_history::Responses;
use super::response_kinds::ResponseKind;
use super::servers::ServerId;
use super::sources::LoadSet;
use super::text::error_text;
use super::unanswered::RequestState;
use crate::limits;

/// A handle to an endpoint of one [`Recorder`]; valid for as long as the recorder lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct EndpointId(u32);

impl EndpointId {
    /// Its position among the endpoints of its recorder, which count from 0.
    #[must_use]
    #[inline]
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// One request or transaction.
#[derive(Clone, Copy, Debug)]
pub struct Sample<'a> {
    pub endpoint: EndpointId,
    /// From the start to the last byte of the response, redirects included.
    pub latency_us: u64,
    /// Why it failed; `None` if it passed.
    pub failure: Option<&'a str>,
    /// The class of that failure; without one it means nothing.
    pub class: FailureClass,
    /// Bytes of the response body.
    pub content_bytes: u64,
    /// Parts of the latency.
    pub phases: Phases,
    /// In an open model: how late it started after it was due; 0 for what follows a request of the same task.
    /// `None` in a closed model.
    pub lag_us: Option<u64>,
    /// When it ended, in plan time.
    pub ended_us: u64,
}

/// Parts of a latency, as far as they occurred.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Phases {
    /// Time to establish the TCP connection, including DNS resolution.
    pub connect_us: Option<u64>,
    /// Time of the TLS handshake.
    pub tls_us: Option<u64>,
    /// Time to the first byte of the response.
    pub first_byte_us: Option<u64>,
    /// Where its last hop went, if the name has several addresses.
    pub server: Option<ServerId>,
}

/// Records samples until they are drained.
#[derive(Debug, Default)]
pub struct Recorder {
    /// Records custom metrics.
    pub metrics: MetricRecorder,
    /// The limit of names of each kind; `limits::ENDPOINTS_DEFAULT` if `None`.
    pub max_names: Option<u32>,
    /// Whether requests that cannot be built are kept out of the statistics of their name.
    pub keeps_unsent_apart: bool,
    /// The load whose users record here, if the run has several; otherwise none.
    pub load: LoadSet,
    /// When the statistics were last reset, in plan time.
    reset_at_us: u64,
    /// When the warm-up ends, in plan time, until it has.
    pub warm_up_end_us: Option<u64>,
    /// The last interval of the warm-up, from its end until it is taken for the reset.
    warm_up_rest: Option<Box<Recording>>,
    endpoints: Vec<Slot>,
    ids: BTreeMap<EndpointKey, EndpointId>,
    /// How many names of each kind have a slot, "(other)" aside.
    names: BTreeMap<EndpointKind, usize>,
    errors: BTreeMap<(u32, Arc<str>), ErrorCount>,
    /// The open interval, except what the fields above hold.
    open: Recording,
}

#[derive(Debug)]
struct Slot {
    key: EndpointKey,
    /// `None` while the open interval has no sample of it.
    timers: Option<Box<EndpointTimers>>,
    /// Whether an interval since the last reset has named its load.
    has_source: bool,
    is_long_lived: bool,
    slowest_left_out_us: u64,
    /// The longest time from the last event of a stream until its server closed it.
    closing_silence_us: u64,
}

impl Recorder {
    /// The handle of an endpoint, new or known. Beyond the limit of names it is that of "(other)".
    pub fn endpoint(&mut self, key: &EndpointKey) -> EndpointId {
        if let Some(&known) = self.ids.get(key) {
            return known;
        }
        if let Some(cut) = key.cut_to_bound() {
            return self.endpoint(&cut);
        }
        if !key.is_other() {
            let names = self.names.entry(key.kind).or_default();
            if *names >= self.max_names.map_or(limits::ENDPOINTS_DEFAULT, |max_names| max_names as usize) {
                return self.endpoint(&EndpointKey::other(key.kind));
            }
            *names += 1;
        }
        let id = EndpointId(self.endpoints.len() as u32);
        self.endpoints.push(Slot {
            key: key.clone(),
            timers: None,
            has_source: false,
            is_long_lived: false,
            slowest_left_out_us: 0,
            closing_silence_us: 0,
        });
        self.ids.insert(key.clone(), id);
        id
    }

    /// The endpoint of a handle.
    #[must_use]
    pub fn key(&self, endpoint: EndpointId) -> Option<&EndpointKey> {
        self.endpoints.get(endpoint.index()).map(|slot| &slot.key)
    }

    /// The handles of the trends of a streamed request, in the order of [`StreamMetric::ALL`].
    pub fn stream_metrics(&mut self, endpoint: EndpointId) -> [MetricId; 3] {
        let name = self.endpoints.get(endpoint.0 as usize).map_or(limits::OTHER, |slot| &slot.key.name);
        StreamMetric::ALL.map(|metric| self.metrics.metric(&metric.name(name), metric.kind()))
    }

    /// Records a request or transaction.
    pub fn record(&mut self, sample: &Sample<'_>) {
        let is_left_out = self.leaves_out(sample);
        let Some(slot) = self.endpoints.get_mut(sample.endpoint.0 as usize) else { return };
        if is_left_out {
            slot.slowest_left_out_us = slot.slowest_left_out_us.max(sample.latency_us);
            if slot.key.kind == EndpointKind::Request {
                self.record_builtin(&SENT_BEFORE_RESET, Fixed::whole(1));
            }
            return;
        }
        slot.timers.get_or_insert_default().record(sample);
        if let Some(text) = sample.failure {
            self.record_error(sample.endpoint, text, sample.class, sample.ended_us);
        }
    }

    /// Counts a recorded request for the address of its server.
    pub fn count_for_server(&mut self, address: &Arc<str>, sample: &Sample<'_>) {
        if !self.leaves_out(sample) {
            let row = self.open.rest.servers.row_mut(address);
            row.requests += 1;
            row.failures += u64::from(sample.failure.is_some());
        }
    }

    pub fn count_response(&mut self, endpoint: EndpointId, kind: ResponseKind) {
        let Some(slot) = self.endpoints.get(endpoint.index()) else { return };
        self.open.rest.response_kinds.add(&slot.key, kind, 1);
    }

    /// Those of the open interval; `None` unless it has a sample of the endpoint.
    #[inline]
    pub fn responses_mut(&mut self, endpoint: EndpointId) -> Option<&mut Responses> {
        Some(&mut self.endpoints.get_mut(endpoint.index())?.timers.as_mut()?.responses)
    }

    pub fn add_destinations(&mut self, destinations: &Destinations) {
        self.open.rest.destinations.merge(destinations);
    }

    pub fn count_failed_connects(&mut self, address: &Arc<str>, count: u64, error: &str) {
        let row = self.open.rest.servers.row_mut(address);
        (row.failed_connects, row.connect_error) = (row.failed_connects + count, error_text(error));
    }

    /// Records a request that could not be built. Masters before 0.4.0 need it as a failure, without a latency.
    pub fn record_unsent(&mut self, endpoint: EndpointId, failure: &str, at_us: u64) {
        let Some(slot) = self.endpoints.get_mut(endpoint.index()) else { return };
        if self.keeps_unsent_apart {
            let row = self.open.rest.omissions.row_mut(&slot.key);
            if row.unsent == 0 {
                row.unsent_reason = error_text(failure);
            }
            (row.unsent, row.last_unsent_us) = (row.unsent + 1, at_us);
            return;
        }
        slot.timers.get_or_insert_default().untimed.failed += 1;
        self.record_error(endpoint, failure, FailureClass::Other, at_us);
    }

    /// Records a value of a built-in metric.
    pub fn record_builtin(&mut self, metric: &Builtin, value: Fixed) {
        self.open.rest.record(metric, value);
    }

    /// Adds to a built-in counter.
    pub fn add(&mut self, counter: &Builtin, count: u64) {
        self.open.rest.add(counter, count);
    }

    /// Counts requests that were written to the wire in full and are over.
    pub fn count_exchanges(&mut self, count: u32) {
        self.open.http_exchanges += u64::from(count);
    }

    /// Records a request in flight that was cut off because its user was stopped.
    pub fn record_unanswered(&mut self, endpoint: EndpointId, state: RequestState, age_us: u64) {
        let Some(slot) = self.endpoints.get(endpoint.index()) else { return };
        self.open.rest.add(&INTERRUPTED, 1);
        let row = self.open.rest.unanswered.row_mut(&slot.key);
        row.slowest_left_out_us = slot.slowest_left_out_us;
        row.ages_mut(state).record(age_us);
    }

    /// Counts an unanswered request as cancelled by the code of its user.
    pub fn count_cancelled(&mut self, endpoint: EndpointId) {
        let Some(slot) = self.endpoints.get(endpoint.index()) else { return };
        self.open.rest.unanswered.row_mut(&slot.key).cancelled += 1;
    }

    /// Notes how long after its last event the server closed a stream.
    pub fn note_closing_silence(&mut self, endpoint: EndpointId, silence_us: u64) {
        let Some(slot) = self.endpoints.get_mut(endpoint.index()) else { return };
        slot.closing_silence_us = slot.closing_silence_us.max(silence_us);
    }

    /// Records the age of a group, or of a timing of a streamed request, that was cut off.
    pub fn record_unfinished(&mut self, endpoint: EndpointId, metric: Option<StreamMetric>, age_us: u64) {
        let Some(Slot { key, closing_silence_us, .. }) = self.endpoints.get(endpoint.index()) else { return };
        // Such a stream may have had all of its events.
        if metric == Some(StreamMetric::EventGap) && age_us / 2 < *closing_silence_us {
            return;
        }
        let key = metric.map_or_else(|| key.clone(), |metric| EndpointKey::group(&metric.name(&key.name)).bounded());
        self.open.rest.unfinished_timings.row_mut(&key).ages_mut(RequestState::Pending).record(age_us);
    }

    /// Counts what the generator itself could not do.
    pub fn count_generator_error(&mut self, kind: &str) {
        match self.open.rest.generator_errors.get_mut(kind) {
            Some(count) => *count += 1,
            None => {
                self.open.rest.generator_errors.insert(kind.into(), 1);
            }
        }
    }

    /// Records a panic or an error of scenario code. True for the first of its kind since the last drain: that is when
    /// it is worth a line in the log.
    pub fn record_exception(&mut self, message: &str, traceback: &str) -> bool {
        let key = ExceptionKey::bounded(message, traceback);
        let exceptions = &mut self.open.rest.exceptions;
        let full = !exceptions.contains_key(&key) && exceptions.len() >= limits::EXCEPTIONS_MAX;
        let known = exceptions.entry(if full { ExceptionKey::other() } else { key }).or_default();
        known.count += 1;
        known.count == 1
    }

    /// Records how late something started that had been planned.
    pub fn record_schedule_lag(&mut self, lag_us: u64) {
        self.open.record_schedule_lag(lag_us);
    }

    pub fn count_arrival_due(&mut self) {
        self.open.arrivals.due += 1;
    }

    /// Counts an arrival that a user took up.
    pub fn count_arrival_started(&mut self) {
        self.open.arrivals.started += 1;
    }

    /// Counts an arrival for which no user was free when it was due.
    pub fn count_arrival_late(&mut self) {
        self.open.arrivals.late += 1;
    }

    /// Counts arrivals that were given up.
    pub fn count_arrivals_dropped(&mut self, count: u64) {
        self.open.arrivals.dropped += count;
    }

    /// Hands over the buffers of everything since the last call. The handles stay valid.
    pub fn take(&mut self) -> Recording {
        if let Some(rest) = &mut self.warm_up_rest {
            return std::mem::take(rest);
        }
        let mut taken = std::mem::take(&mut self.open);
        taken.rest.metrics = self.metrics.drain();
        for slot in &mut self.endpoints {
            let Some(timers) = slot.timers.take() else { continue };
            taken.endpoints.push((slot.key.clone(), timers));
            if self.load != 0 && !std::mem::replace(&mut slot.has_source, true) {
                taken.rest.sources.endpoints.insert(slot.key.clone(), self.load);
            }
        }
        if self.load != 0 {
            taken.rest.sources.metrics =
                taken.rest.metrics.0.keys().map(|name| (Arc::clone(name), self.load)).collect();
        }
        for ((id, text), count) in std::mem::take(&mut self.errors) {
            let endpoint = self.endpoints[id as usize].key.clone();
            taken.rest.add_failures(ErrorKey { endpoint, text }, count);
        }
        taken
    }

    /// The same as measurements, for a thread that may take its time.
    pub fn drain(&mut self) -> Measurements {
        self.take().into_measurements()
    }

    fn record_error(&mut self, endpoint: EndpointId, text: &str, class: FailureClass, at_us: u64) {
        let once = ErrorCount { class, ..ErrorCount::at(at_us, 1) };
        let key = (endpoint.0, error_text(text));
        if self.errors.len() < limits::ERRORS_MAX || self.errors.contains_key(&key) {
            self.errors.entry(key).and_modify(|known| known.merge(once)).or_insert(once);
            return;
        }
        let (endpoint, rest) = (self.endpoints[endpoint.index()].key.clone(), &mut self.open.rest);
        let (other, unknown) = (ErrorKey::other(endpoint.kind), ErrorCount::at(at_us, 1));
        rest.errors.entry(other).and_modify(|known| known.merge(unknown)).or_insert(unknown);
        let known = rest.failure_groups.0.len();
        rest.failure_groups.add(ErrorKey { endpoint, text: key.1 }, once);
        if rest.failure_groups.0.len() > known.next_multiple_of(2 * GROUPS_MAX) {
            rest.failure_groups.trim();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sample(endpoint: EndpointId, latency_us: u64, failure: Option<&str>) -> Sample<'_> {
        Sample {
            endpoint,
            latency_us,
            failure,
            class: Default::default(),
            content_bytes: 3,
            phases: Phases::default(),
            lag_us: None,
            ended_us: latency_us,
        }
    }

    #[test]
    fn a_failure_is_a_request_and_a_failure_and_an_error() {
        let mut recorder = Recorder::default();
        let key = EndpointKey::request("GET", "/");
        let endpoint = recorder.endpoint(&key);
        recorder.record(&sample(endpoint, 10, None));
        recorder.record(&sample(endpoint, 20, Some("status was 500")));
        let measured = recorder.drain();
        let found = &measured.endpoints[&key];
        assert_eq!((found.requests(), found.failures(), found.content_bytes), (2, 1, 6));
        assert_eq!(found.latency().max_us(), Some(20));
        assert_eq!(measured.errors.values().next().map(|error| error.occurrences), Some(1));
        assert_eq!(recorder.drain(), Measurements::default(), "a drained recorder is empty");
    }

    #[test]
    fn endpoints_beyond_the_bound_are_recorded_as_other() {
        let mut recorder = Recorder::default();
        for at in 0..limits::ENDPOINTS_DEFAULT + 10 {
            let endpoint = recorder.endpoint(&EndpointKey::request("GET", &format!("/{at}")));
            recorder.record(&sample(endpoint, 1, None));
        }
        let measured = recorder.drain();
        assert_eq!(measured.endpoints[&EndpointKey::other(EndpointKind::Request)].requests(), 10);
        assert_eq!(measured.total().requests(), limits::ENDPOINTS_DEFAULT as u64 + 10);
    }

    #[test]
    fn long_names_are_cut_and_counted_together() {
        let mut recorder = Recorder::default();
        for ending in ["a", "b"] {
            let name = "é".repeat(100_000) + ending;
            let endpoint = recorder.endpoint(&EndpointKey::request("GET", &name));
            recorder.record(&sample(endpoint, 1, None));
        }
        let measured = recorder.drain();
        let (key, endpoint) = measured.endpoints.first_key_value().expect("recorded");
        assert_eq!((endpoint.requests(), key.name.chars().count()), (2, limits::ENDPOINT_NAME_CHARS_MAX));
    }

    #[test]
    fn percentiles_over_several_drains_are_exact_to_the_digits_promised() {
        let mut recorder = Recorder::default();
        let endpoint = recorder.endpoint(&EndpointKey::request("GET", "/"));
        let mut all = Measurements::default();
        for latency_us in 1..=100_000 {
            recorder.record(&sample(endpoint, latency_us, None));
            if latency_us % 7_000 == 0 {
                all.merge(&recorder.drain());
            }
        }
        all.merge(&recorder.drain());
        let latency = all.total().latency();
        for (quantile, exact) in [(0.5, 50_000.0), (0.95, 95_000.0), (0.999, 99_900.0)] {
            let found = latency.quantile_us(quantile).expect("not empty") as f64;
            assert!((found - exact).abs() / exact <= 0.001, "p{quantile}: {found} is not {exact}");
        }
    }

    #[test]
    fn in_an_open_model_latency_counts_from_when_a_request_was_due() {
        let mut recorder = Recorder::default();
        let endpoint = recorder.endpoint(&EndpointKey::request("GET", "/"));
        recorder.record(&Sample { lag_us: Some(1_000), ..sample(endpoint, 10, None) });
        recorder.record(&Sample { lag_us: Some(0), ..sample(endpoint, 20, Some("boom")) });
        let total = recorder.drain().total();
        assert_eq!((total.latency().max_us(), total.latency().min_us()), (Some(1_010), Some(20)));
        assert_eq!((total.service_latency().max_us(), total.requests()), (Some(20), 2));
    }

    #[test]
    fn a_value_beyond_the_range_keeps_its_exact_maximum() {
        let mut recorder = Recorder::default();
        let endpoint = recorder.endpoint(&EndpointKey::request("GET", "/"));
        let long_us = limits::LATENCY_MAX.as_micros() as u64 * 2;
        recorder.record(&sample(endpoint, long_us, None));
        assert_eq!(recorder.drain().total().latency().max_us(), Some(long_us));
    }

    #[test]
    fn an_exception_is_news_once_between_two_drains() {
        let mut recorder = Recorder::default();
        let news: Vec<_> = ["a", "a", "b", "a"].map(|message| recorder.record_exception(message, "")).into();
        assert_eq!(news, [true, false, true, false]);
        assert_eq!(recorder.drain().exceptions.values().map(|exception| exception.count).sum::<u64>(), 4);
        assert!(recorder.record_exception("a", ""));
        let distinct = (0..limits::EXCEPTIONS_MAX * 2).map(|at| recorder.record_exception(&at.to_string(), ""));
        assert_eq!(distinct.filter(|news| *news).count(), limits::EXCEPTIONS_MAX, "what is not kept apart is one kind");
    }

    #[test]
    fn long_error_texts_are_cut_at_a_character() {
        assert_eq!(error_text(&"é".repeat(1_000)).chars().count(), limits::ERROR_TEXT_CHARS_MAX + 1);
    }

    proptest! {
        #[test]
        fn splitting_over_recorders_and_intervals_changes_nothing(
            samples in prop::collection::vec((0_usize..4, 0_u64..10_000_000, any::<bool>(), 0_usize..3), 0..200),
        ) {
            let keys: Vec<_> = (0..4).map(|at| EndpointKey::request("GET", &format!("/{at}"))).collect();
            let (mut one, mut many) = (Recorder::default(), [(); 3].map(|()| Recorder::default()));
            let mut merged = Measurements::default();
            for (at, &(endpoint, latency_us, failed, recorder)) in samples.iter().enumerate() {
                let failure = failed.then_some("failed");
                let id = one.endpoint(&keys[endpoint]);
                one.record(&sample(id, latency_us, failure));
                let id = many[recorder].endpoint(&keys[endpoint]);
                many[recorder].record(&sample(id, latency_us, failure));
                if at % 50 == 0 {
                    merged.merge(&many[recorder].drain());
                }
            }
            many.iter_mut().for_each(|recorder| merged.merge(&recorder.drain()));
            prop_assert_eq!(one.drain(), merged);
        }
    }
}
