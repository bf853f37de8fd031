//! Records requests in the statistics, whether a step of a scenario or code of the program made them.

use std::borrow::Cow;
use std::time::{Duration, Instant};

use akrida_http::client::Outcome;
use akrida_http::observe::Event;
use akrida_http::request::Outgoing;
use akrida_http::response::Response;
use akrida_model::stats::errors::FailureClass;
use akrida_model::stats::recorder::{EndpointId, Phases, Sample};
use akrida_model::stats::response_history::{self, Responses};
use akrida_samples::exchange::Exchange;
use akrida_samples::sampler::Observation;

use super::completion::{Completion, ExchangeResult};
use super::exchanges::HttpExchange;
use super::timing::Timing;
use crate::runner::Runner;

/// The error message in the statistics for a group in which a step failed.
const GROUP_FAILURE: &str = "a step in the group failed";

/// The beginning of a transaction.
pub(crate) struct OpenGroup {
    timing: Timing,
    /// How late its first request is, if no request of the task came before it.
    lag_us: Option<u64>,
    /// The failures of the user until then.
    failures: u64,
}

/// What came back for a request, and where it is counted.
pub(crate) struct Answer<'r> {
    pub(crate) endpoint: EndpointId,
    pub(crate) request: Cow<'r, Outgoing>,
    pub(crate) outcome: Outcome,
}

impl Runner {
    /// Records an HTTP request that has ended.
    pub(crate) fn record_outcome(&mut self, answer: &Answer<'_>, failure: Option<&str>) {
        let Answer { endpoint, request, outcome } = answer;
        self.record_http(*endpoint, &outcome.completion(), failure, &HttpExchange::new(request, outcome));
    }

    /// The same from its parts. A response that has passed is counted by its shape, too.
    #[inline]
    pub(crate) fn record_http(
        &mut self,
        endpoint: EndpointId,
        completion: &Completion,
        failure: Option<&str>,
        exchange: &HttpExchange<'_>,
    ) {
        self.record_exchange(endpoint, completion, failure, Some(exchange));
        if let (None, Some(response)) = (failure, exchange.response)
            && let Some(known) = self.context.recorder.borrow_mut().responses_mut(endpoint)
            && (exchange.last_hop.is_redirected() || !known.count_if_known(response.status, response.content_bytes))
        {
            self.add_shape(known, exchange, response);
        }
    }

    #[cold]
    fn add_shape(&self, known: &mut Responses, exchange: &HttpExchange<'_>, response: &Response) {
        let url = exchange.last_hop.is_redirected().then(|| exchange.last_hop.url(exchange.request));
        let landing = url.as_deref().and_then(|url| url.split('?').next()).map(|url| self.mask(url, Some(exchange)));
        let (status, is_html, bytes) = (response.status, response.headers.is_html(), Some(response.content_bytes));
        known.add(response_history::Response { status, is_html, landing: landing.as_deref(), bytes }, 1);
    }

    /// Records a request that could not be built.
    pub(crate) fn record_not_sent(&mut self, endpoint: EndpointId, reason: &str) {
        self.note_outcome(Duration::ZERO, Some(reason));
        self.instant_failures = self.instant_failures.saturating_add(1);
        let (failure, ended_us) = (self.mask(reason, None), self.context.clock.now_us());
        self.context.recorder.borrow_mut().record_unsent(endpoint, &failure, ended_us);
        let sample = Sample {
            endpoint,
            latency_us: 0,
            failure: Some(&failure),
            class: FailureClass::Other,
            content_bytes: 0,
            phases: Phases::default(),
            lag_us: None,
            ended_us,
        };
        if self.context.sampler.borrow().is_interested(&sample) {
            self.observe(&sample, None);
        }
    }

    /// Records an exchange of any protocol. In an open model the first one after an arrival takes on how late its task started.
    pub(crate) fn record_exchange(
        &mut self,
        endpoint: EndpointId,
        completion: &Completion,
        failure: Option<&str>,
        exchange: Option<&dyn Exchange>,
    ) {
        let Completion { latency, ended, phases, content_bytes, class, .. } = *completion;
        let lag_us = self.take_lag_us();
        let (latency_us, ended_us) = (latency.as_micros() as u64, self.context.clock.at_us(ended));
        let sample = Sample { endpoint, latency_us, failure, class, content_bytes, phases, lag_us, ended_us };
        self.record_sample(&sample, exchange);
    }

    /// Begins a transaction. Leaves the lag for the first request in it, which takes it on as well.
    pub(crate) fn begin_group(&self, endpoint: EndpointId) -> OpenGroup {
        OpenGroup {
            timing: Timing::start(&self.context, endpoint, None),
            lag_us: self.lag_us(),
            failures: self.failures,
        }
    }

    /// Records a transaction that has ended now. It failed if something in it did, or if it was given up.
    pub(crate) fn record_group(&mut self, group: OpenGroup, given_up: bool) {
        let (endpoint, began, ended) = (group.timing.endpoint, group.timing.began, Instant::now());
        group.timing.finish();
        let failed = given_up || self.failures > group.failures;
        self.context.recorder.borrow_mut().record(&Sample {
            endpoint,
            latency_us: (ended - began).as_micros() as u64,
            failure: failed.then_some(GROUP_FAILURE),
            class: FailureClass::Other,
            content_bytes: 0,
            phases: Phases::default(),
            lag_us: group.lag_us,
            ended_us: self.context.clock.at_us(ended),
        });
    }

    fn record_sample(&mut self, sample: &Sample<'_>, exchange: Option<&dyn Exchange>) {
        self.note_outcome(Duration::from_micros(sample.latency_us), sample.failure);
        match sample.failure {
            None => self.count_sample(sample, exchange),
            Some(text) => self.count_sample(&Sample { failure: Some(&self.mask(text, exchange)), ..*sample }, exchange),
        }
    }

    #[inline]
    fn note_outcome(&mut self, latency: Duration, failure: Option<&str>) {
        self.failures += u64::from(failure.is_some());
        self.has_succeeded = failure.is_none();
        self.stop.note_progress();
        self.show_secrets();
        self.context.show(&Event::Samples { latency, failure });
    }

    #[inline]
    fn count_sample(&self, sample: &Sample<'_>, exchange: Option<&dyn Exchange>) {
        let mut recorder = self.context.recorder.borrow_mut();
        recorder.record(sample);
        self.program.network.record(sample, &mut recorder);
        drop(recorder);
        if self.context.sampler.borrow().is_interested(sample) {
            self.observe(sample, exchange);
        }
    }

    #[cold]
    fn observe(&self, sample: &Sample<'_>, exchange: Option<&dyn Exchange>) {
        let recorder = self.context.recorder.borrow();
        if let Some(endpoint) = recorder.key(sample.endpoint) {
            let (user, user_class) = (self.spec.index.0, &self.program.classes[self.spec.class].name);
            let hold_secrets = &|| self.hold_secrets();
            let (seen, mut sampler) = (
                Observation { sample, endpoint, user, user_class, exchange, hold_secrets },
                self.context.sampler.borrow_mut(),
            );
            if recorder.leaves_out(sample) { sampler.log(&seen) } else { sampler.observe(&seen) }
        }
    }
}
