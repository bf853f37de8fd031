//! Records requests in the statistics, whether a step of a scenario or code of the program made them.

use std::borrow::Cow;
use std::time::{Duration, Instant};

use akrida_http::client::Outcome;
use akrida_http::error::{GeneratorFault, HttpError};
use akrida_http::observe::Event;
use akrida_http::request::Outgoing;
use akrida_http::websocket::WebSocket;
use akrida_model::stats::recorder::{EndpointId, Phases, Sample};
use akrida_samples::exchange::Exchange;
use akrida_samples::sampler::Observation;

use super::exchanges::HttpExchange;
use super::in_flight::{InFlight, Start};
use super::timing::Timing;
use crate::flow::Flow;
use crate::limits;
use crate::runner::Runner;
use crate::session::stop::Phase;

/// What the statistics say of a group whose steps failed.
const GROUP_FAILURE: &str = "a step in the group failed";

/// A request, or a message that was waited for, when it is over.
pub(crate) struct Exchanged<'a> {
    pub(crate) latency: Duration,
    pub(crate) ended: Instant,
    pub(crate) phases: Phases,
    pub(crate) failure: Option<&'a str>,
    pub(crate) content_bytes: u64,
}

/// The beginning of a transaction.
pub(crate) struct Begun {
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
    /// Sends an HTTP request, as soon as one may be sent, and counts its exchanges. What came of it is for the caller to
    /// record, unless this machine was at its limit: then that is counted, the user pauses, and the error says how its
    /// task goes on.
    pub(crate) async fn exchange(&mut self, endpoint: EndpointId, outgoing: &Outgoing) -> Result<Outcome, Flow> {
        self.permitted().await?;
        let in_flight = InFlight::new(self, endpoint, Start::Metered(self.session.client.meter()));
        let outcome = self.session.client.send(outgoing).await;
        in_flight.landed();
        match self.counted(&outcome) {
            None => Ok(outcome),
            // Boxed, since it hardly ever happens.
            Some(fault) => Err(Box::pin(self.back_off(fault)).await),
        }
    }

    /// Opens a WebSocket, as [`Self::exchange`].
    pub(crate) async fn open_websocket(
        &mut self,
        endpoint: EndpointId,
        outgoing: &Outgoing,
    ) -> Result<Outcome<WebSocket>, Flow> {
        self.permitted().await?;
        let in_flight = InFlight::new(self, endpoint, Start::Metered(self.session.client.meter()));
        let outcome = self.session.client.open_websocket(outgoing).await;
        in_flight.landed();
        match self.counted(&outcome) {
            None => Ok(outcome),
            // Boxed, since it hardly ever happens.
            Some(fault) => Err(Box::pin(self.back_off(fault)).await),
        }
    }

    /// Waits until a request may be sent. `Cut` once the user is to stop and none may be any more.
    pub(crate) async fn permitted(&self) -> Result<(), Flow> {
        if self.context.permit.holds() {
            return Ok(());
        }
        // Boxed, since it hardly ever happens.
        Box::pin(self.await_permit()).await
    }

    /// The worker's lease has ended, so the worker is about to stop its users. They may end what they are at if there is
    /// time for it.
    async fn await_permit(&self) -> Result<(), Flow> {
        self.stop.reaches(Phase::Finishing).await;
        if self.context.permit.holds() {
            return Ok(());
        }
        self.stop.reaches(Phase::Cut).await;
        Err(Flow::Cut)
    }

    /// Counts the exchanges of a request that is over. What this machine ran out of, if that is why it failed.
    pub(crate) fn counted<T>(&mut self, outcome: &Outcome<T>) -> Option<GeneratorFault> {
        self.count_exchanges(outcome.exchanges);
        outcome.result.as_ref().err().and_then(HttpError::generator_fault)
    }

    /// Records an HTTP request that has ended.
    pub(crate) fn record_outcome(&mut self, answer: &Answer<'_>, failure: Option<&str>) {
        let Answer { endpoint, request, outcome } = answer;
        self.record_exchange(
            *endpoint,
            &Exchanged {
                latency: outcome.latency,
                ended: outcome.ended,
                phases: outcome.phases,
                failure,
                content_bytes: outcome.result.as_ref().map_or(0, |response| response.content_bytes),
            },
            Some(&HttpExchange::new(request, outcome)),
        );
    }

    /// Records a request that could not be made: a failure without a latency.
    pub(crate) fn record_not_sent(&mut self, endpoint: EndpointId, reason: &str) {
        self.note_outcome(Duration::ZERO, Some(reason));
        let (failure, ended_us) = (self.mask(reason, None), self.context.clock.now_us());
        self.context.recorder.borrow_mut().record_unsent(endpoint, &failure, ended_us);
        let sample = Sample {
            endpoint,
            latency_us: 0,
            failure: Some(&failure),
            content_bytes: 0,
            phases: Phases::default(),
            lag_us: None,
            ended_us,
        };
        if self.context.sampler.borrow().is_interested(&sample) {
            self.observe(&sample, None);
        }
    }

    /// Records what has ended, if there is no request and response to show.
    pub(crate) fn record_exchanged(&mut self, endpoint: EndpointId, exchanged: &Exchanged<'_>) {
        self.record_exchange(endpoint, exchanged, None);
    }

    /// Records what has ended. In an open model the first one after an arrival takes on how late its task started.
    pub(crate) fn record_exchange(
        &mut self,
        endpoint: EndpointId,
        exchanged: &Exchanged<'_>,
        exchange: Option<&dyn Exchange>,
    ) {
        let Exchanged { latency, ended, phases, failure, content_bytes } = *exchanged;
        let lag_us = self.take_lag_us();
        let (latency_us, ended_us) = (latency.as_micros() as u64, self.context.clock.at_us(ended));
        let sample = Sample { endpoint, latency_us, failure, content_bytes, phases, lag_us, ended_us };
        self.record_sample(&sample, exchange);
    }

    /// Begins a transaction. Leaves the lag for the first request in it, which takes it on as well.
    pub(crate) fn begin_group(&self, endpoint: EndpointId) -> Begun {
        Begun { timing: Timing::start(&self.context, endpoint, None), lag_us: self.lag_us(), failures: self.failures }
    }

    /// Records a transaction that has ended now. It failed if something in it did, or if it was given up.
    pub(crate) fn record_group(&mut self, begun: Begun, given_up: bool) {
        let (endpoint, began, ended) = (begun.timing.endpoint, begun.timing.began, Instant::now());
        begun.timing.finish();
        let failed = given_up || self.failures > begun.failures;
        self.context.recorder.borrow_mut().record(&Sample {
            endpoint,
            latency_us: (ended - began).as_micros() as u64,
            failure: failed.then_some(GROUP_FAILURE),
            content_bytes: 0,
            phases: Phases::default(),
            lag_us: begun.lag_us,
            ended_us: self.context.clock.at_us(ended),
        });
    }

    /// Records a request of any protocol.
    pub(crate) fn record_sample(&mut self, sample: &Sample<'_>, exchange: Option<&dyn Exchange>) {
        self.note_outcome(Duration::from_micros(sample.latency_us), sample.failure);
        match sample.failure {
            None => self.count_sample(sample, exchange),
            Some(text) => self.count_sample(&Sample { failure: Some(&self.mask(text, exchange)), ..*sample }, exchange),
        }
    }

    #[inline]
    fn note_outcome(&mut self, latency: Duration, failure: Option<&str>) {
        self.failures += u64::from(failure.is_some());
        self.show_secrets();
        self.context.show(&Event::Samples { latency, failure });
    }

    #[inline]
    fn count_sample(&self, sample: &Sample<'_>, exchange: Option<&dyn Exchange>) {
        self.context.recorder.borrow_mut().record(sample);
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

    pub(crate) fn count_exchanges(&mut self, exchanges: u32) {
        let mut recorder = self.context.recorder.borrow_mut();
        (0..exchanges).for_each(|_| recorder.count_exchange());
    }

    /// This machine is at its limit, which says nothing about the target. Pauses, so that trying again does not make
    /// it worse, and ends the task, whose request is missing.
    pub(crate) async fn back_off(&mut self, fault: GeneratorFault) -> Flow {
        self.context.recorder.borrow_mut().count_generator_error(fault.as_str());
        self.context.show(&Event::Limited(fault.as_str()));
        let jitter = 0.5 + self.session.random().f64();
        match self.pause(limits::GENERATOR_FAULT_PAUSE.mul_f64(jitter), Phase::Cut).await {
            Flow::Continue => Flow::EndTask,
            cut => cut,
        }
    }
}
