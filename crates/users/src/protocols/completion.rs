//! What every protocol reports about a completed exchange.

use std::time::{Duration, Instant};

use akrida_grpc::call::{self, CallError};
use akrida_http::client::Outcome;
use akrida_http::error::{GeneratorFault, HttpError};
use akrida_http::response::Response;
use akrida_http::websocket::WebSocket;
use akrida_model::stats::errors::FailureClass;
use akrida_model::stats::recorder::Phases;
use akrida_model::stats::response_kinds::ResponseKind;

/// The end of an exchange, before any check of its response.
#[derive(Clone, Copy)]
pub(crate) struct Completion {
    pub(crate) latency: Duration,
    pub(crate) ended: Instant,
    pub(crate) phases: Phases,
    pub(crate) content_bytes: u64,
    /// Its HTTP exchanges, redirects included.
    pub(crate) http_exchanges: u32,
    /// Whether it has an HTTP response with another status.
    pub(crate) is_not_200: bool,
    /// The class of its failure, should it fail.
    pub(crate) class: FailureClass,
    /// What this machine ran out of. It is then neither a request nor a failure.
    pub(crate) fault: Option<GeneratorFault>,
}

impl Completion {
    /// One without HTTP, phases or content.
    pub(crate) fn between(began: Instant, ended: Instant) -> Self {
        Self::new(ended.saturating_duration_since(began), ended)
    }

    #[inline]
    pub(crate) fn new(latency: Duration, ended: Instant) -> Self {
        let (phases, class) = (Phases::default(), FailureClass::Other);
        Self { latency, ended, phases, content_bytes: 0, http_exchanges: 0, is_not_200: false, class, fault: None }
    }

    /// The same, ended by an error of its connection if there is one.
    #[inline]
    pub(crate) fn with_error(self, error: Option<&HttpError>) -> Self {
        match error {
            None => self,
            Some(error) if error.is_timeout() => self.timed_out(),
            Some(error) => Self { fault: error.generator_fault(), ..self },
        }
    }

    pub(crate) fn timed_out(self) -> Self {
        Self { class: FailureClass::Timeout, ..self }
    }

    #[inline]
    fn from_http<T>(outcome: &Outcome<T>) -> Self {
        let Outcome { latency, ended, phases, exchanges: http_exchanges, .. } = *outcome;
        Self { phases, http_exchanges, ..Self::new(latency, ended) }.with_error(outcome.result.as_ref().err())
    }
}

/// The result of an exchange in some protocol.
pub(crate) trait ExchangeResult {
    fn completion(&self) -> Completion;

    /// That of its HTTP response. This searches the headers, so only a paired run asks.
    fn find_response_kind(&self) -> Option<ResponseKind> {
        None
    }
}

impl ExchangeResult for Completion {
    fn completion(&self) -> Completion {
        *self
    }
}

/// A result with what else its protocol returns, such as the reader of a stream.
impl<R: ExchangeResult, T> ExchangeResult for (R, T) {
    fn completion(&self) -> Completion {
        self.0.completion()
    }

    fn find_response_kind(&self) -> Option<ResponseKind> {
        self.0.find_response_kind()
    }
}

impl ExchangeResult for Outcome<Response> {
    #[inline]
    fn completion(&self) -> Completion {
        let (content_bytes, status) = self.result.as_ref().map_or((0, 200), |one| (one.content_bytes, one.status));
        Completion { content_bytes, is_not_200: status != 200, ..Completion::from_http(self) }
    }

    fn find_response_kind(&self) -> Option<ResponseKind> {
        let (response, is_redirected) = (self.result.as_ref().ok()?, self.last_hop.is_redirected());
        Some(ResponseKind { status: response.status, is_html: response.headers.is_html(), is_redirected })
    }
}

impl ExchangeResult for Outcome<WebSocket> {
    fn completion(&self) -> Completion {
        Completion::from_http(self)
    }
}

impl ExchangeResult for call::CallOutcome {
    fn completion(&self) -> Completion {
        let Self { latency, ended, phases, content_bytes, exchanges: http_exchanges, .. } = *self;
        let completion = Completion { phases, content_bytes, http_exchanges, ..Completion::new(latency, ended) };
        match &self.result {
            Err(CallError::Transport(error)) => completion.with_error(Some(error)),
            _ if self.is_timed_out => completion.timed_out(),
            _ => completion,
        }
    }
}
