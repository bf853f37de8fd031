//! Selects the samples of one arbiter. A request that succeeds and is not among the slowest costs one comparison.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use akrida_model::samples::{BODY_BYTES_MAX, FIRST_FAILURES_MAX, RequestSample, SLOWEST_MAX, Samples};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::ErrorKey;
use akrida_model::stats::recorder::Sample;
use akrida_text::failure_pattern::collapse;

use crate::capture::RunCapture;
use crate::exchange::{Exchange, HeldExchange, cut};
use crate::limits::{HELD_BODIES_BYTES_MAX, KINDS_MAX, KINDS_OF_ENDPOINT_MAX, UNMASKED_BYTES_MAX};
use crate::mask::mask_own;
use crate::request_log::{LogEntry, LogSelection};

/// A request that is over.
pub struct Observation<'a> {
    /// What the statistics have recorded.
    pub sample: &'a Sample<'a>,
    /// Its row there.
    pub endpoint: &'a EndpointKey,
    /// The number of its user.
    pub user: u64,
    pub user_class: &'a Arc<str>,
    /// `None` if nothing was sent, or by a client that is not ours.
    pub exchange: Option<&'a dyn Exchange>,
    /// Takes a cheap copy of what its user knows.
    pub hold_secrets: &'a dyn Fn() -> HeldSecrets,
}

/// Lists the secrets of a user whose request turned out to be shown.
pub type HeldSecrets = Box<dyn FnOnce() -> Vec<String>>;

/// Holds the candidates of one interval, and remembers what earlier intervals have kept.
#[derive(Default)]
pub struct Sampler {
    capture: Arc<RunCapture>,
    /// By endpoint: the least latency at which a success is of interest.
    floors_us: Vec<u64>,
    endpoints: BTreeMap<usize, Endpoint>,
    kinds: usize,
    /// The size of the bodies that are held for excerpts.
    body_bytes: usize,
    resets: u32,
    /// What it holds is from after a warm-up whose last interval is not taken yet.
    is_reset_early: bool,
}

#[derive(Default)]
struct Endpoint {
    /// Slowest first. Those that were drained keep only their latency.
    slowest: Vec<(u64, Option<Box<Held>>)>,
    /// By pattern.
    kinds: BTreeMap<String, Kind>,
    /// Stands for all kinds beyond the limits.
    further_kinds: Kind,
}

#[derive(Default)]
struct Kind {
    failures: usize,
    first: Vec<Held>,
    latest: Option<Held>,
}

struct Held {
    endpoint: EndpointKey,
    sample: RequestSample,
    exchange: Option<HeldExchange>,
    body_bytes: usize,
    secrets: HeldSecrets,
}

impl Sampler {
    /// A sampler that has seen nothing.
    #[must_use]
    pub fn new(capture: Arc<RunCapture>) -> Self {
        Self { resets: capture.resets(), capture, ..Self::default() }
    }

    /// Whether [`Self::observe`] may do anything with this request.
    #[must_use]
    #[inline]
    pub fn is_interested(&self, sample: &Sample<'_>) -> bool {
        let floor_us = self.floors_us.get(sample.endpoint.index());
        sample.failure.is_some() || floor_us.is_none_or(|floor_us| sample.latency_us >= *floor_us)
    }

    /// Logs a request and holds it, as far as either is wanted.
    pub fn observe(&mut self, seen: &Observation<'_>) {
        let (index, selection) = (seen.sample.endpoint.index(), self.capture.log_selection());
        let is_logged = selection.is_some_and(|selection| selection.includes(seen.sample.failure.is_some()));
        let is_kept = self.capture.keeps_samples();
        let failure = seen.sample.failure.filter(|_| is_logged || is_kept);
        let error = failure.map(|text| ErrorKey::bounded(seen.endpoint.clone(), text).text);
        let floor_us = if is_kept { self.hold(seen, error.as_ref()) } else { u64::MAX };
        if is_logged {
            self.capture.log(log_entry(seen, error));
        }
        self.floors_us.resize(self.floors_us.len().max(index + 1), 0);
        self.floors_us[index] = if matches!(selection, Some(LogSelection::Share(_))) { 0 } else { floor_us };
    }

    /// Logs a request that is in no statistics, if that is wanted.
    pub fn log(&self, seen: &Observation<'_>) {
        let failure = seen.sample.failure;
        if self.capture.log_selection().is_some_and(|selection| selection.includes(failure.is_some())) {
            self.capture.log(log_entry(seen, failure.map(|text| ErrorKey::bounded(seen.endpoint.clone(), text).text)));
        }
    }

    /// Returns the least latency that is among the slowest from now on.
    fn hold(&mut self, seen: &Observation<'_>, error: Option<&Arc<str>>) -> u64 {
        let Endpoint { slowest, kinds, further_kinds } =
            self.endpoints.entry(seen.sample.endpoint.index()).or_default();
        let mut hold = |replaced: Option<&Held>, bytes_max: usize| {
            self.body_bytes -= replaced.map_or(0, |held| held.body_bytes);
            let held = Held::new(seen, error, bytes_max.saturating_sub(self.body_bytes));
            self.body_bytes += held.body_bytes;
            held
        };
        if let Some(pattern) = error.map(|text| collapse(text)) {
            if self.kinds < KINDS_MAX && kinds.len() < KINDS_OF_ENDPOINT_MAX && !kinds.contains_key(&pattern) {
                self.kinds += 1;
                kinds.insert(pattern.clone(), Kind::default());
            }
            let kind = kinds.get_mut(&pattern).unwrap_or(further_kinds);
            kind.failures = kind.failures.saturating_add(1);
            if kind.failures <= FIRST_FAILURES_MAX {
                kind.first.push(hold(None, 2 * HELD_BODIES_BYTES_MAX));
            } else {
                kind.latest = Some(hold(kind.latest.take().as_ref(), HELD_BODIES_BYTES_MAX));
            }
        }
        let place = slowest.partition_point(|(latency_us, _)| *latency_us >= seen.sample.latency_us);
        if place < SLOWEST_MAX {
            let replaced = slowest.drain((SLOWEST_MAX - 1).min(slowest.len())..).next().and_then(|(_, held)| held);
            let held = hold(replaced.as_deref(), HELD_BODIES_BYTES_MAX);
            slowest.insert(place, (seen.sample.latency_us, Some(Box::new(held))));
        }
        slowest.get(SLOWEST_MAX - 1).map_or(0, |(latency_us, _)| latency_us.saturating_add(1))
    }

    /// Starts again now instead of at the next reset, which would discard what comes until then.
    pub fn end_warm_up(&mut self) {
        *self = Self { resets: self.resets, is_reset_early: true, ..Self::new(Arc::clone(&self.capture)) };
    }

    /// Takes out the candidates of this interval. Each is to be rendered on this thread.
    pub fn take(&mut self) -> Vec<Candidate> {
        if self.is_reset_early {
            let resets = self.capture.resets();
            self.is_reset_early = std::mem::replace(&mut self.resets, resets) == resets;
            return Vec::new();
        }
        let slowest = self.endpoints.values_mut().flat_map(|endpoint| &mut endpoint.slowest);
        let slowest = slowest.filter_map(|(_, held)| held.take());
        let mut candidates: Vec<_> = slowest.map(|held| Candidate { held, is_slow: true }).collect();
        self.body_bytes = 0;
        let endpoints = self.endpoints.values_mut();
        for kind in endpoints.flat_map(|endpoint| endpoint.kinds.values_mut().chain([&mut endpoint.further_kinds])) {
            let failures = kind.first.drain(..).chain(kind.latest.take());
            candidates.extend(failures.map(|held| Candidate { held: Box::new(held), is_slow: false }));
        }
        if self.is_reset_due() {
            *self = Self::new(Arc::clone(&self.capture));
        }
        candidates
    }

    /// Whether the statistics are reset after this interval.
    #[must_use]
    pub fn is_reset_due(&self) -> bool {
        self.resets != self.capture.resets()
    }
}

/// A request that may become a sample: as one of the slowest, or as a failure.
pub struct Candidate {
    held: Box<Held>,
    is_slow: bool,
}

impl Candidate {
    /// Adds it to samples.
    pub fn render(self, samples: &mut Samples) {
        let (endpoint, sample) = self.held.render();
        if self.is_slow {
            samples.add_slow(endpoint, sample);
        } else {
            let text = collapse(sample.error.as_deref().unwrap_or_default()).into();
            samples.add_failure(ErrorKey { endpoint, text }, sample);
        }
    }
}

impl fmt::Debug for Candidate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Candidate").field("is_slow", &self.is_slow).finish_non_exhaustive()
    }
}

impl Held {
    /// Holds the body of a failure for its excerpt if it has no more than `room_bytes`, and otherwise its start.
    fn new(seen: &Observation<'_>, error: Option<&Arc<str>>, room_bytes: usize) -> Self {
        let wanted = seen.exchange.filter(|_| error.is_some()).map(|one| one.body_bytes_max().min(BODY_BYTES_MAX));
        let body_bytes = wanted.filter(|bytes| *bytes <= room_bytes).unwrap_or(0);
        let Sample { latency_us, ended_us, phases, .. } = *seen.sample;
        let sample = RequestSample {
            ended_us,
            latency_us,
            phases_us: [phases.connect_us, phases.tls_us, phases.first_byte_us],
            user: Some(seen.user),
            user_class: Some(Arc::clone(seen.user_class)),
            error: error.cloned(),
            ..RequestSample::default()
        };
        Self {
            endpoint: seen.endpoint.clone(),
            sample,
            exchange: seen.exchange.map(|exchange| exchange.hold(body_bytes.max(UNMASKED_BYTES_MAX))),
            body_bytes,
            secrets: (seen.hold_secrets)(),
        }
    }

    fn render(self) -> (EndpointKey, Arc<RequestSample>) {
        let RequestSample { request, response, redirects, excerpt, .. } =
            self.exchange.map(|render| render()).unwrap_or_default();
        let mut sample = RequestSample { request, response, redirects, excerpt, ..self.sample };
        mask_own(&mut sample, (self.secrets)());
        (self.endpoint, Arc::new(sample))
    }
}

fn log_entry(seen: &Observation<'_>, error: Option<Arc<str>>) -> LogEntry {
    let mut exchange = seen.exchange.map(Exchange::outline).unwrap_or_default();
    if let Some(url) = exchange.url.as_mut().filter(|url| url.len() > UNMASKED_BYTES_MAX) {
        *url = cut(url, UNMASKED_BYTES_MAX);
    }
    LogEntry {
        ended: SystemTime::now(),
        secrets: (seen.hold_secrets)()(),
        endpoint: seen.endpoint.clone(),
        latency_us: Some(seen.sample.latency_us),
        content_bytes: seen.sample.content_bytes,
        error,
        user: Some(seen.user),
        user_class: Some(Arc::clone(seen.user_class)),
        exchange,
    }
}

impl fmt::Debug for Sampler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sampler").field("kinds", &self.kinds).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::RunId;
    use akrida_model::samples::{CaptureSettings, SampleList};
    use akrida_model::stats::recorder::{Phases, Recorder};

    use super::*;
    use crate::capture::CaptureOptions;
    use crate::mask::Masker;

    fn sampler(no_samples: bool) -> Sampler {
        let settings = CaptureSettings { no_samples, ..CaptureSettings::default() };
        let capture = RunCapture::new(&CaptureOptions::default(), &settings, (RunId(1), "w", 1), Masker::default());
        Sampler::new(Arc::new(capture))
    }

    /// Whether the request took more than the comparison.
    fn offer(sampler: &mut Sampler, ended_us: u64, latency_us: u64, failure: Option<&str>) -> bool {
        let key = EndpointKey::request("GET", "/");
        let (endpoint, phases) = (Recorder::default().endpoint(&key), Phases::default());
        let sample = Sample {
            endpoint,
            latency_us,
            failure,
            class: Default::default(),
            content_bytes: 0,
            phases,
            lag_us: None,
            ended_us,
        };
        let seen = Observation {
            sample: &sample,
            endpoint: &key,
            user: 0,
            user_class: &"A".into(),
            exchange: None,
            hold_secrets: &|| Box::new(Vec::new),
        };
        sampler.is_interested(&sample).then(|| sampler.observe(&seen)).is_some()
    }

    /// The times of the failures and of the slowest requests in the next delta.
    fn delta(sampler: &mut Sampler) -> (Vec<u64>, Vec<u64>) {
        let mut samples = Samples::default();
        sampler.take().into_iter().for_each(|candidate| candidate.render(&mut samples));
        sampler.capture.submit(&samples);
        let Samples { failures, slowest, .. } = sampler.capture.take(false);
        let times = |lists: Vec<SampleList>| lists.concat().iter().map(|sample| sample.ended_us).collect();
        (times(failures.into_values().collect()), times(slowest.into_values().collect()))
    }

    #[test]
    fn only_what_the_run_will_keep_is_sent_until_a_reset() {
        let mut sampler = sampler(false);
        (1..=9).for_each(|time| _ = offer(&mut sampler, time, 100 - time, Some("boom")));
        assert_eq!(delta(&mut sampler), (vec![1, 2, 3, 9], vec![1, 2, 3]));
        assert!(!offer(&mut sampler, 10, 97, None) && offer(&mut sampler, 11, 98, None));
        (12..=13).for_each(|time| _ = offer(&mut sampler, time, 1, Some("boom")));
        sampler.capture.announce_reset();
        assert_eq!(delta(&mut sampler), (vec![13], vec![11]));
        (14..=15).for_each(|time| _ = offer(&mut sampler, time, 1, Some("boom")));
        assert_eq!(delta(&mut sampler), (vec![14, 15], vec![14, 15]));
    }

    #[test]
    fn what_follows_a_warm_up_is_kept_however_late_the_reset_comes() {
        let mut sampler = sampler(false);
        (1..=5).for_each(|time| _ = offer(&mut sampler, time, 100, Some("boom")));
        sampler.end_warm_up();
        offer(&mut sampler, 6, 1, Some("boom"));
        assert_eq!(delta(&mut sampler), (vec![], vec![]));
        sampler.capture.announce_reset();
        assert_eq!(delta(&mut sampler), (vec![], vec![]));
        assert_eq!(delta(&mut sampler), (vec![6], vec![6]));
    }

    #[test]
    fn failures_that_differ_in_an_id_are_one_kind() {
        let mut sampler = sampler(false);
        (1..=2_000).for_each(|time| _ = offer(&mut sampler, time, 1, Some(&format!("no order {time}"))));
        assert_eq!(delta(&mut sampler).0, [1, 2, 3, 2_000]);
    }

    #[test]
    fn failures_whose_patterns_all_differ_are_bounded_in_the_whole_run() {
        let (mut sampler, mut run) = (sampler(false), Samples::default());
        for time in 1..=150 {
            offer(&mut sampler, time, 1, Some(&"x".repeat(time as usize)));
            let mut samples = Samples::default();
            sampler.take().into_iter().for_each(|candidate| candidate.render(&mut samples));
            sampler.capture.submit(&samples);
            run.merge(&sampler.capture.take(false));
        }
        assert_eq!((sampler.kinds, run.failures.len()), (KINDS_OF_ENDPOINT_MAX, KINDS_OF_ENDPOINT_MAX + 1));
    }

    #[test]
    fn without_samples_nothing_is_held() {
        let mut sampler = sampler(true);
        offer(&mut sampler, 1, 1, Some("boom"));
        assert!(!offer(&mut sampler, 2, 1_000_000, None));
        assert_eq!(delta(&mut sampler), (vec![], vec![]));
    }
}
