//! A request under way, which is recorded as unanswered if its user is stopped first.

use std::rc::Rc;
use std::time::Instant;

use akrida_http::error::GeneratorFault;
use akrida_http::meter::Meter;
use akrida_model::stats::metrics::builtin::RESPONSES_NOT_200;
use akrida_model::stats::recorder::{EndpointId, Recorder};
use akrida_model::stats::unanswered::RequestState;

use super::completion::ExchangeResult;
use crate::runner::Runner;
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::SharedContext;

/// A request under way, which a cut lets end. Dropped before it has ended, it is unanswered; its HTTP hops that were
/// over by then are exchanges.
pub(crate) struct InFlight {
    context: SharedContext,
    stop: Rc<StopSignal>,
    endpoint: EndpointId,
    start: Start,
    /// Its state while the target is silent.
    silent_state: RequestState,
    last_message: Option<Instant>,
    has_ended: bool,
}

/// When a request begins.
pub(crate) enum Start {
    /// As the meter of its HTTP client has it, which spares reading the clock.
    Metered(Rc<Meter>),
    /// It has begun already, so it waits for no permit.
    At(Instant),
}

impl Start {
    fn began(&self) -> Instant {
        match self {
            Self::Metered(meter) => meter.began(),
            Self::At(began) => *began,
        }
    }
}

impl InFlight {
    /// Only for an exchange that outlives the call that starts it; all others use [`Runner::measure_exchange`].
    pub(crate) fn begin(runner: &Runner, endpoint: EndpointId, start: Start) -> Self {
        runner.stop.set_under_way(true);
        let (context, stop) = (Rc::clone(&runner.context), Rc::clone(&runner.stop));
        Self {
            context,
            stop,
            endpoint,
            start,
            silent_state: RequestState::Pending,
            last_message: None,
            has_ended: false,
        }
    }

    /// It is meant to wait.
    pub(crate) fn mark_waiting(&mut self) {
        self.silent_state = RequestState::Waiting;
        self.context.recorder.borrow_mut().mark_long_lived(self.endpoint);
    }

    pub(crate) fn mark_within_timeout(&mut self) {
        self.silent_state = RequestState::WithinTimeout;
    }

    /// A message of its stream was sent or received.
    pub(crate) fn note_message(&mut self) {
        self.last_message = Some(Instant::now());
    }

    /// Counts its HTTP exchanges. Returns what this machine ran out of, if that ended it.
    #[inline]
    pub(crate) fn end(mut self, result: &impl ExchangeResult) -> Option<GeneratorFault> {
        let completion = result.completion();
        self.has_ended = true;
        let mut recorder = self.context.recorder.borrow_mut();
        if recorder.warm_up_end_us.is_some() {
            self.advance(&mut recorder);
        }
        recorder.count_exchanges(completion.http_exchanges);
        if completion.is_not_200 || self.context.side.is_some() {
            self.count_response(&mut recorder, result, completion.is_not_200);
        }
        completion.fault
    }

    #[cold]
    fn advance(&self, recorder: &mut Recorder) {
        self.context.advance_to(recorder, self.context.clock.at_us(self.start.began()));
    }

    /// Apart, so that [`Self::end`] stays small enough to be inlined.
    #[inline(never)]
    fn count_response(&self, recorder: &mut Recorder, result: &impl ExchangeResult, is_not_200: bool) {
        if is_not_200 {
            recorder.add(&RESPONSES_NOT_200, 1);
        }
        if let Some(kind) = self.context.side.and_then(|_| result.find_response_kind()) {
            recorder.count_response(self.endpoint, kind);
        }
    }

    #[cold]
    fn record_unanswered(&self) {
        let Ok(mut recorder) = self.context.recorder.try_borrow_mut() else { return };
        if let Start::Metered(meter) = &self.start {
            recorder.count_exchanges(meter.exchanges_over());
        }
        let began = self.start.began();
        let state = classify(self.silent_state, began, self.last_message);
        recorder.record_unanswered(self.endpoint, state, began.elapsed().as_micros() as u64);
        if self.stop.phase() < Phase::Cut {
            recorder.count_cancelled(self.endpoint);
        }
    }
}

/// The state of a request now. A stream that has been silent for most of its time is owed an answer.
pub(crate) fn classify(silent_state: RequestState, began: Instant, last_message: Option<Instant>) -> RequestState {
    match last_message {
        _ if silent_state == RequestState::Waiting => silent_state,
        Some(last) if last.elapsed() < last - began => {
            if silent_state.may_wait() {
                RequestState::Waiting
            } else {
                RequestState::Streaming
            }
        }
        _ => silent_state,
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.stop.set_under_way(false);
        if !self.has_ended && !std::thread::panicking() {
            self.record_unanswered();
        }
    }
}
