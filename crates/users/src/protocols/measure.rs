//! The one way in which an exchange is measured, whatever its protocol.

use akrida_http::client::Outcome;
use akrida_http::error::GeneratorFault;
use akrida_http::observe::Event;
use akrida_http::request::Outgoing;
use akrida_model::stats::recorder::EndpointId;

use super::completion::ExchangeResult;
use super::in_flight::{InFlight, Start};
use crate::flow::Flow;
use crate::limits;
use crate::runner::Runner;
use crate::session::stop::Phase;

impl Runner {
    /// Runs an exchange as soon as one may be sent, and counts it: as unanswered if it is cut off.
    ///
    /// The caller checks the result and passes it to [`Self::record_exchange`]. There is no result if this machine hit
    /// a resource limit: that is counted, the user pauses, and the error specifies how its task continues.
    ///
    /// `run` applies the timeout, since only a protocol knows whether its connection survives one.
    pub(crate) async fn measure_exchange<R: ExchangeResult>(
        &mut self,
        endpoint: EndpointId,
        start: Start,
        run: impl AsyncFnOnce(&mut Self, &mut InFlight) -> Result<R, Flow>,
    ) -> Result<R, Flow> {
        if !matches!(start, Start::At(_)) && !self.context.permit.holds() {
            Box::pin(self.await_permit()).await?;
        }
        let mut in_flight = InFlight::begin(self, endpoint, start);
        let result = run(self, &mut in_flight).await?;
        match in_flight.end(&result) {
            None => Ok(result),
            // Boxed, since it hardly ever happens.
            Some(fault) => Err(Box::pin(self.back_off(fault)).await),
        }
    }

    /// Measures an HTTP request.
    pub(crate) fn exchange(
        &mut self,
        endpoint: EndpointId,
        outgoing: &Outgoing,
    ) -> impl Future<Output = Result<Outcome, Flow>> {
        let start = self.http_start();
        self.measure_exchange(endpoint, start, async |user, _| Ok(user.session.client.send(outgoing).await))
    }

    /// The start of whatever the user's HTTP client sends next.
    pub(crate) fn http_start(&self) -> Start {
        Start::Metered(self.session.client.meter())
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

    /// Handles a resource limit of this machine, which is not the target's fault. Pauses, so that a retry does not make
    /// it worse, and ends the task, since its request is missing.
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
