//! A streamed response under way: its timeouts, its trends and its sample, for steps and for users in Rust.

use std::time::{Duration, Instant};

use akrida_http::client::Outcome;
use akrida_http::error::HttpError;
use akrida_http::events::{EventReader, StreamEvent};
use akrida_http::observe::Event;
use akrida_http::request::Outgoing;
use akrida_model::http::StreamFormat;
use akrida_model::stats::errors::FailureClass;
use akrida_model::stats::metrics::{Fixed, MetricId, StreamMetric};
use akrida_model::stats::recorder::{EndpointId, Phases};
use akrida_model::stats::unanswered::RequestState;
use akrida_samples::limits::UNMASKED_BYTES_MAX;
use akrida_scenario::limits::REQUEST_TIMEOUT;
use serde::de::IgnoredAny;

use super::completion::{Completion, ExchangeResult};
use super::exchanges::{HttpExchange, OwnedHttpExchange};
use super::in_flight::classify;
use super::timing::Timing;
use crate::flow::Flow;
use crate::limits;
use crate::runner::Runner;

/// Why a stream has no further event.
#[derive(Debug)]
pub(crate) enum Ending {
    /// The server ended it.
    Closed,
    /// Its duration is over.
    Elapsed,
    Failed(String),
    /// The user was ordered to stop.
    Cut,
}

/// A request whose sample is yet to be recorded. Dropped, it has passed, or is interrupted if its user stops.
pub(crate) struct OpenStream<'u> {
    pub(crate) user: &'u mut Runner,
    /// From the start of the request until it ends and has not failed; without one, `timeout` fails it.
    pub(crate) duration: Option<Duration>,
    pub(crate) idle_timeout: Option<Duration>,
    timeout: Duration,
    exchange: Box<OwnedHttpExchange>,
    format: StreamFormat,
    /// `None` for a response without events, such as an error.
    reader: Option<EventReader>,
    endpoint: EndpointId,
    /// In the order of `StreamMetric::ALL`.
    metrics: [MetricId; 3],
    began: Instant,
    phases: Phases,
    body_bytes: u64,
    /// Of its failure, should it fail.
    class: FailureClass,
    lag_us: Option<u64>,
    /// When the last event came, whether it counts or not.
    last_received: Option<Instant>,
    opened: Instant,
    /// The events that count: how many, and when the first and the last came.
    counted: Option<(u64, Instant, Instant)>,
    /// Whether the user waits for an event. Otherwise one may have come, and be unread.
    is_receiving: bool,
    is_recorded: bool,
}

impl Runner {
    /// Measures the opening of a stream.
    pub(crate) async fn open_stream(
        &mut self,
        endpoint: EndpointId,
        outgoing: &Outgoing,
        format: StreamFormat,
    ) -> Result<(Outcome, Option<EventReader>), Flow> {
        self.measure_exchange(endpoint, self.http_start(), async |user, _| {
            let first_event = Timing::start(&user.context, endpoint, Some(StreamMetric::FirstEvent));
            let opened = user.session.client.open_stream(outgoing, format).await;
            first_event.finish();
            Ok(opened)
        })
        .await
    }
}

impl<'u> OpenStream<'u> {
    pub(crate) fn new(
        user: &'u mut Runner,
        endpoint: EndpointId,
        (request, outcome, reader): (&Outgoing, &Outcome, Option<EventReader>),
        format: StreamFormat,
    ) -> Self {
        let metrics = user.context.recorder.borrow_mut().stream_metrics(endpoint);
        Self {
            lag_us: user.take_lag_us(),
            user,
            duration: None,
            idle_timeout: None,
            timeout: request.timeout,
            exchange: Box::new(HttpExchange::new(request, outcome).abridge(UNMASKED_BYTES_MAX)),
            format,
            reader,
            endpoint,
            metrics,
            began: outcome.ended - outcome.latency,
            phases: outcome.phases,
            body_bytes: outcome.result.as_ref().map_or(0, |response| response.content_bytes),
            class: outcome.completion().class,
            last_received: None,
            opened: outcome.ended,
            counted: None,
            is_receiving: false,
            is_recorded: false,
        }
    }

    /// Whether there are events to wait for.
    pub(crate) fn is_open(&self) -> bool {
        self.reader.is_some() && !self.is_recorded
    }

    /// Keep-alives that a filter skips are no progress.
    fn state(&self) -> RequestState {
        let silent_state = match self.duration {
            Some(_) => RequestState::Waiting,
            None if self.idle_timeout.is_some() || self.timeout > REQUEST_TIMEOUT => RequestState::WithinTimeout,
            None => RequestState::Pending,
        };
        classify(silent_state, self.began, self.counted.map(|(_, _, last)| last))
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    /// Waits for the next event.
    pub(crate) async fn receive(&mut self) -> Result<StreamEvent, Ending> {
        let Some(reader) = self.reader.as_mut().filter(|_| !self.is_recorded) else { return Err(Ending::Closed) };
        let length = self.duration.unwrap_or(self.timeout);
        let quiet_since = self.last_received.unwrap_or(self.opened) - self.began;
        let idle = self.idle_timeout.filter(|idle| quiet_since.saturating_add(*idle) < length);
        let left = idle.map_or(length, |idle| quiet_since + idle).saturating_sub(self.began.elapsed());
        self.is_receiving = true;
        let read = tokio::select! {
            biased;
            () = self.user.stop.reaches(self.user.pauses_until()) => return Err(Ending::Cut),
            read = tokio::time::timeout(left, reader.next()) => read,
        };
        self.is_receiving = false;
        let event = match (read, idle) {
            (Ok(Ok(Some(event))), _) if reader.received_at() - self.began < length => event,
            (Ok(Ok(None)), _) => {
                let silence = self.counted.map_or(Duration::ZERO, |(_, _, last)| last.elapsed());
                self.user.context.recorder.borrow_mut().note_closing_silence(self.endpoint, silence.as_micros() as u64);
                return Err(Ending::Closed);
            }
            (Ok(Err(error)), _) => {
                self.class = if error.is_timeout() { FailureClass::Timeout } else { FailureClass::Other };
                return Err(Ending::Failed(error.to_string()));
            }
            (read, idle) => {
                if !self.is_left_out(false) {
                    self.record_silence(self.elapsed().min(length));
                }
                let reason = match idle.filter(|_| read.is_err()) {
                    Some(idle) => format!("no event for {idle:?}"),
                    None if self.duration.is_some() => return Err(Ending::Elapsed),
                    None => HttpError::TimedOut(length).to_string(),
                };
                self.class = FailureClass::Timeout;
                return Err(Ending::Failed(reason));
            }
        };
        self.last_received = Some(reader.received_at());
        self.user.context.show(&Event::ReceivesEvent(&event));
        if self.format == StreamFormat::Ndjson && serde_json::from_str::<IgnoredAny>(event.data()).is_err() {
            return Err(Ending::Failed("a line of the stream is not valid JSON".to_owned()));
        }
        Ok(event)
    }

    /// Counts the event that was received last, and returns how many count so far.
    pub(crate) fn count(&mut self) -> u64 {
        let ([first_event, event_gap, _], at) = (self.metrics, self.last_received.unwrap_or(self.opened));
        let (count, first) = match self.counted {
            // In an open model from when the request was due, as its latency is.
            None => {
                self.record(first_event, (at - self.began).as_micros() + u128::from(self.lag_us.unwrap_or(0)), at);
                (1, at)
            }
            Some((count, first, last)) => {
                self.record(event_gap, (at - last).as_micros(), at);
                (count + 1, first)
            }
        };
        self.counted = Some((count, first, at));
        count
    }

    /// Whether a timing belongs to the warm-up. A stream with `for` may span the whole run, so its later events count.
    fn is_left_out(&self, is_first_event: bool) -> bool {
        let context = &self.user.context;
        (is_first_event || self.duration.is_none())
            && context.recorder.borrow().is_before_reset(context.clock.at_us(self.began))
    }

    fn record(&self, metric: MetricId, millionths: u128, at: Instant) {
        let context = &self.user.context;
        if !self.is_left_out(metric == self.metrics[0])
            && let Ok(value) = Fixed(millionths as i128).within_range()
        {
            context.recorder.borrow_mut().metrics.record(metric, value, context.clock.at_us(at));
        }
    }

    /// Records how long the next event had been awaited when the stream was cut off at this age.
    fn record_silence(&self, age: Duration) {
        let (metric, silence) = match self.counted {
            None => (StreamMetric::FirstEvent, age),
            Some((_, _, last)) => (StreamMetric::EventGap, age.saturating_sub(last - self.began)),
        };
        self.user.context.recorder.borrow_mut().record_unfinished(
            self.endpoint,
            Some(metric),
            silence.as_micros() as u64,
        );
    }

    /// Why a stream fails that ends now, if no event has counted.
    pub(crate) fn emptiness(&self) -> Option<String> {
        let reason =
            if self.last_received.is_some() { "no event passed the filter" } else { "the stream had no event" };
        (self.reader.is_some() && self.counted.is_none()).then(|| reason.to_owned())
    }

    /// Records the sample, once. After a failure the connection is closed.
    pub(crate) fn finish(&mut self, failure: Option<&str>) {
        if std::mem::replace(&mut self.is_recorded, true) {
            return;
        }
        let ended = Instant::now();
        if let Some((count, first, last)) = self.counted
            && let Some(per_s) = (u128::from(count - 1) * 1_000_000_000_000).checked_div((last - first).as_micros())
        {
            self.record(self.metrics[2], per_s, ended);
        }
        let content_bytes = self.reader.as_ref().map_or(self.body_bytes, EventReader::content_bytes);
        if self.duration.is_some() {
            self.user.context.recorder.borrow_mut().mark_long_lived(self.endpoint);
        }
        self.user.put_lag_back(self.lag_us);
        let completion = Completion {
            phases: self.phases,
            content_bytes,
            class: self.class,
            ..Completion::between(self.began, ended)
        };
        self.user.record_exchange(self.endpoint, &completion, failure, Some(&self.exchange.as_exchange()));
        if failure.is_some() {
            self.reader = None;
        }
    }

    /// After the last event, gives the server a moment to end the body, so that the connection can be used again.
    pub(crate) async fn await_end(&mut self) {
        if let Some(reader) = &mut self.reader
            && let Ok(Err(_)) = tokio::time::timeout(limits::STREAM_END_WAIT, reader.next()).await
        {
            self.reader = None;
        }
    }
}

impl Drop for OpenStream<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        if !self.is_recorded && self.user.stop.phase() >= self.user.pauses_until() {
            let (state, age) = (self.state(), self.elapsed());
            if self.is_receiving {
                self.record_silence(age);
            }
            return self.user.context.recorder.borrow_mut().record_unanswered(
                self.endpoint,
                state,
                age.as_micros() as u64,
            );
        }
        self.finish(None);
        if let Some(reader) = self.reader.take() {
            self.user.session.client.release_stream(reader);
        }
    }
}
