//! Streamed responses for users in Rust.

use std::fmt;
use std::future::pending;
use std::time::Duration;

use akrida_http::events::StreamEvent;
use akrida_model::http::StreamFormat;

use super::{HttpRequest, failure_of};
use crate::native::UserContext;
use crate::native::error::{TaskError, TaskResult, at_limit};
use crate::native::response::Response;
use crate::protocols::stream::{Ending, OpenStream};

impl<'a> HttpRequest<'a> {
    /// Sends the request, and returns once the head of the response has come and passed its checks. The timeout is that of
    /// the whole stream. An expected status other than 2xx gives a stream without events.
    ///
    /// # Errors
    /// As [`Self::send`].
    pub async fn stream(mut self, format: StreamFormat) -> TaskResult<EventStream<'a>> {
        self.user.may_begin().await;
        let endpoint = self.endpoint();
        let outgoing = self.outgoing();
        let Self { user, statuses, checks, .. } = self;
        // Yield, or code that retries an immediate failure would starve other users.
        user.give_way().await;
        let outgoing =
            outgoing.inspect_err(|reason| user.record_not_sent(endpoint, reason)).map_err(TaskError::recorded)?;
        let (outcome, reader) = match Box::pin(user.open_stream(endpoint, &outgoing, format)).await {
            Ok(opened) => opened,
            Err(flow) => return Err(at_limit(flow).await),
        };
        let mut stream = OpenStream::new(user, endpoint, (&outgoing, &outcome, reader), format);
        let response = outcome.result.map_err(|error| error.to_string()).and_then(|received| {
            let response = Response { received, elapsed: outcome.latency, is_body_read: false.into() };
            failure_of(&response, &statuses, checks, false).map_or(Ok(response), Err)
        });
        if response.is_err() || !stream.is_open() {
            stream.finish(response.as_ref().err().map(String::as_str));
        }
        Ok(EventStream { response: response.map_err(TaskError::recorded)?, stream, filter: None })
    }
}

type Filter<'a> = Box<dyn FnMut(&StreamEvent) -> bool + 'a>;

/// The events of a response. The request is recorded when the stream ends, is closed or is dropped; one that a stop of the
/// user cuts off counts as interrupted.
pub struct EventStream<'a> {
    stream: OpenStream<'a>,
    response: Response,
    filter: Option<Filter<'a>>,
}

impl<'a> EventStream<'a> {
    /// Only these events count in `first_event`, `event_gap` and `events_per_s`. [`Self::next`] returns the others, too.
    #[must_use]
    pub fn count_if(mut self, counts: impl FnMut(&StreamEvent) -> bool + 'a) -> Self {
        self.filter = Some(Box::new(counts));
        self
    }

    /// Ends the stream so long after the start of its request, in place of the timeout, and without a failure.
    #[must_use]
    pub fn duration(mut self, duration: Duration) -> Self {
        self.stream.duration = Some(duration);
        self
    }

    /// The stream fails if it goes so long without an event.
    #[must_use]
    pub fn idle_timeout(mut self, timeout: Duration) -> Self {
        self.stream.idle_timeout = Some(timeout);
        self
    }

    /// Status and headers.
    #[must_use]
    pub fn response(&self) -> &Response {
        &self.response
    }

    /// The user's context, for metrics and other requests while the stream is open.
    pub fn context(&mut self) -> &mut UserContext {
        self.stream.user
    }

    /// Waits for the next event; `None` once the server has ended the stream or its duration is over.
    ///
    /// # Errors
    /// When the stream breaks off, times out, or ends without an event that counts. That is recorded by then.
    pub async fn next(&mut self) -> TaskResult<Option<StreamEvent>> {
        let failure = match self.stream.receive().await {
            Ok(event) => {
                if self.filter.as_mut().is_none_or(|counts| counts(&event)) {
                    self.stream.count();
                }
                return Ok(Some(event));
            }
            Err(Ending::Cut) => return pending().await,
            Err(Ending::Failed(reason)) => Some(reason),
            Err(Ending::Closed | Ending::Elapsed) => self.stream.emptiness(),
        };
        self.stream.finish(failure.as_deref());
        failure.map_or(Ok(None), |reason| Err(TaskError::recorded(reason)))
    }

    /// Records the request as passed. Unlike a drop, it waits a moment for the end of the body, to keep the connection.
    pub async fn close(mut self) {
        self.stream.finish(None);
        self.stream.await_end().await;
    }

    /// Records the request as failed, and returns the error that ends the task. If the stream has ended, and so is
    /// recorded already, the error counts as an exception.
    pub fn fail(mut self, reason: impl Into<String>) -> TaskError {
        let reason = reason.into();
        if !self.stream.is_open() {
            return TaskError::new(reason);
        }
        self.stream.finish(Some(&reason));
        TaskError::recorded(reason)
    }
}

impl fmt::Debug for EventStream<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EventStream").field("response", &self.response).finish_non_exhaustive()
    }
}
