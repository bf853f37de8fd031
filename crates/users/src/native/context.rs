//! The context that the code of a user works with: requests, measurements, pauses and random numbers.

use std::error::Error;
use std::fmt;
use std::future::{Future, pending};
use std::rc::Rc;
use std::time::{Duration, Instant};

use akrida_http::error::GeneratorFault;
use akrida_http::observe::Event;
use akrida_http::target::Target;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::FailureClass;
use akrida_model::stats::recorder::EndpointId;
use fastrand::Rng;

use super::UserContext;
use super::error::{AT_LIMIT, Reason, TaskError, TaskResult};
use super::http::Http;
use super::names::NativeNames;
use super::sample::{Content, Sample, classify_error};
use crate::flow::Flow;
use crate::protocols::completion::Completion;
use crate::protocols::in_flight::{InFlight, Start};
use crate::session::stop::Phase;

impl UserContext {
    /// The user's HTTP client. Its requests are recorded by themselves.
    pub fn http(&mut self) -> Http<'_> {
        Http::new(self)
    }

    /// Does one request of any protocol and records it: how long it took, how many bytes it brought, and the text of
    /// the error if it failed. Errors of sockets have the texts that they have for HTTP.
    ///
    /// When the user is to stop, a request that has begun gets a second to end; after that it is dropped and counted as
    /// interrupted. None is begun any more.
    ///
    /// # Errors
    /// When the request failed, which is recorded by then; with `?` that ends the task. When this machine is at its
    /// limit (no file handles, no ports), which is counted apart.
    pub async fn measure<T, E>(
        &mut self,
        method: &str,
        name: &str,
        request: impl Future<Output = Result<T, E>>,
    ) -> TaskResult<T>
    where
        T: Content,
        E: Into<Box<dyn Error>>,
    {
        self.give_way().await;
        self.may_begin().await;
        let (endpoint, began, mut fault) = (self.endpoint_named(method, name), Instant::now(), None);
        let run = async |_: &mut Self, _: &mut InFlight| {
            let result = request.await;
            let completion = Completion::between(began, Instant::now());
            Ok(match result {
                Ok(content) => (Completion { content_bytes: content.content_bytes(), ..completion }, Ok(content)),
                Err(error) => {
                    let (completion, text) = classify_error(completion, &*error.into());
                    fault = completion.fault;
                    (completion, Err(text))
                }
            })
        };
        match self.measure_exchange(endpoint, Start::At(began), run).await {
            Ok((completion, result)) => {
                self.record_exchange(endpoint, &completion, result.as_ref().err().map(String::as_str), None);
                result.map_err(TaskError::recorded)
            }
            Err(Flow::Cut) => pending().await,
            Err(_) => Err(TaskError::recorded(fault.map_or(AT_LIMIT, GeneratorFault::as_str))),
        }
    }

    /// Records a request that was measured elsewhere and has just ended.
    pub fn record(&mut self, sample: &Sample<'_>) {
        let Sample { method, name, latency, content_bytes, ref failure } = *sample;
        let completion =
            Completion { content_bytes, class: FailureClass::Unknown, ..Completion::new(latency, Instant::now()) };
        self.record_exchange(self.endpoint_named(method, name), &completion, failure.as_deref(), None);
    }

    /// Times what is done as one transaction, pauses included: a line of its own in the statistics, not part of the
    /// totals. It fails when a request in it fails or it ends with an error. One that is cut short by a stop is not
    /// recorded.
    ///
    /// # Errors
    /// Those of what is done.
    pub async fn group<T>(
        &mut self,
        name: &str,
        steps: impl AsyncFnOnce(&mut UserContext) -> TaskResult<T>,
    ) -> TaskResult<T> {
        let endpoint = self.context.recorder.borrow_mut().endpoint(&EndpointKey::group(name));
        let group = self.begin_group(endpoint);
        let result = steps(self).await;
        let raised = matches!(&result, Err(error) if error.0 != Reason::StopUser);

        self.record_group(group, raised);
        result
    }

    /// Pauses. A task that pauses when the user is to stop ends here.
    pub async fn wait(&mut self, pause: Duration) {
        self.give_way().await;
        if self.pause(pause, self.pauses_until()).await == Flow::Cut {
            pending().await
        }
    }

    /// The user's random numbers: with the same seed and index the same.
    pub fn random(&mut self) -> &mut Rng {
        self.session.random()
    }

    /// The user's index in the run, from 0; no other user has it at the same time.
    #[must_use]
    pub fn index(&self) -> u64 {
        self.spec.index.0
    }

    /// The name of the user's class.
    #[must_use]
    pub fn class(&self) -> &str {
        &self.program.classes[self.spec.class].name
    }

    /// The host as `-H`, the class or the program gave it, without a slash at its end.
    #[must_use]
    pub fn host(&self) -> Option<&str> {
        self.names().host()
    }

    /// Whether the user has been asked to stop, so that a long task can finish early.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.stop.phase() > Phase::Running
    }

    /// Writes a line to the log.
    pub fn log(&self, text: impl fmt::Display) {
        match self.context.observer.as_deref() {
            Some(observer) => observer.see(&Event::Logs(&text.to_string())),
            None => {
                tracing::info!(user = self.index(), class = %self.class(), "{}", self.mask(&text.to_string(), None))
            }
        }
    }

    /// Goes on unless the user is cut off: then the task is dropped here.
    pub(super) async fn may_begin(&self) {
        if self.is_cut() || self.permitted().await.is_err() {
            pending().await
        }
    }

    /// The line of the statistics for requests of this method and name.
    pub(super) fn endpoint_named(&self, method: &str, name: &str) -> EndpointId {
        self.names().endpoint(&self.context.recorder, method, name)
    }

    /// The target of a URL or path.
    pub(super) fn target(&self, url: &str) -> Result<Rc<Target>, String> {
        self.names().target(url)
    }

    fn names(&self) -> &NativeNames {
        &self.program.classes[self.spec.class].names
    }
}

impl fmt::Debug for UserContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UserContext").field("spec", &self.spec).finish_non_exhaustive()
    }
}
