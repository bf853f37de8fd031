//! Requests that one user sends at once: the `parallel` step, and the loop that it shares with users in Rust.

use std::borrow::Cow;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use akrida_http::client::Client;
use akrida_http::request::Outgoing;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::model::Parallel;
use futures_util::future::LocalBoxFuture;
use minijinja::Value;

use super::in_flight::{InFlight, Start};
use crate::runner::{Flow, Runner};
use crate::steps::program::Compiler;
use crate::steps::request::Answer;
use crate::steps::request_program::RequestProgram;

/// Requests that are known by their indexes. Whatever is recorded in a call takes on the lag of that request.
pub(crate) trait Batch {
    /// Renders a request, or records why it cannot be sent.
    fn prepare(&mut self, runner: &mut Runner, index: usize) -> Option<(EndpointId, Outgoing)>;

    /// Takes what came back for a request.
    fn finish(&mut self, runner: &mut Runner, index: usize, answer: Answer<'static>);
}

/// A request of a batch that is yet to be recorded.
#[derive(Clone, Copy)]
pub(crate) struct Queued {
    index: usize,
    lag_us: Option<u64>,
}

/// One of a user's clients.
enum Lane {
    Idle(Box<Client>),
    Busy(Queued, LocalBoxFuture<'static, (Box<Client>, Answer<'static>)>),
}

impl Runner {
    /// Queues so many requests. In an open model, those that start at once share the lag of the arrival. The others
    /// follow a response, as the later requests of any task do.
    pub(crate) fn queue(&mut self, count: usize, concurrency: usize) -> Vec<Queued> {
        let lag_us = if count == 0 { None } else { self.take_lag_us() };
        (0..count)
            .map(|index| Queued { index, lag_us: if index < concurrency { lag_us } else { self.lag_us() } })
            .collect()
    }

    /// Sends requests in their order, each as soon as a client is free. A cut, the end of the lease or a limit of this
    /// machine lets those in flight end, and no other start.
    pub(crate) async fn send_batch(&mut self, queue: &[Queued], concurrency: usize, batch: &mut impl Batch) -> Flow {
        // An observer could not tell interleaved exchanges apart.
        let width = if self.context.observer.is_some() { 1 } else { concurrency.min(queue.len()).max(1) };
        let mut lanes = self.take_clients(width);
        let (mut queue, mut fault) = (queue.iter().copied(), None);
        let flow = loop {
            while fault.is_none()
                && !self.is_cut()
                && let Some(free) = lanes.iter().position(|lane| matches!(lane, Lane::Idle(_)))
                && self.context.permit.holds()
                && let Some(queued) = queue.next()
            {
                if let Some(request) = self.with_lag(queued, |runner| batch.prepare(runner, queued.index))
                    && let Lane::Idle(client) = lanes.remove(free)
                {
                    lanes.insert(free, self.launch(client, queued, request));
                }
            }
            if let Some((queued, answer)) = next_answer(&mut lanes).await {
                match self.counted(&answer.outcome) {
                    None => self.with_lag(queued, |runner| batch.finish(runner, queued.index, answer)),
                    Some(new) => {
                        if let Some(earlier) = fault.replace(new) {
                            self.context.recorder.borrow_mut().count_generator_error(earlier.as_str());
                        }
                    }
                }
            } else if fault.is_some() || queue.len() == 0 {
                break Flow::Continue;
            } else if self.is_cut() || self.permitted().await.is_err() {
                break Flow::Cut;
            }
        };
        self.put_clients_back(lanes);
        match fault {
            Some(fault) => self.back_off(fault).await,
            None => flow,
        }
    }

    /// The user's own client first. One without connections stands in for it, so that the user is free to record.
    fn take_clients(&mut self, count: usize) -> Vec<Lane> {
        let session = &mut self.session;
        let stand_in = session.client.sibling();
        let mut clients = vec![std::mem::replace(&mut session.client, stand_in)];
        while clients.len() < count {
            clients.push(session.siblings.pop().unwrap_or_else(|| session.client.sibling()));
        }
        clients.into_iter().map(|client| Lane::Idle(Box::new(client))).collect()
    }

    fn put_clients_back(&mut self, lanes: Vec<Lane>) {
        let mut clients = lanes.into_iter().filter_map(|lane| match lane {
            Lane::Idle(client) => Some(*client),
            Lane::Busy(..) => None,
        });
        if let Some(own) = clients.next() {
            self.session.client = own;
        }
        self.session.siblings.extend(clients.rev());
    }

    fn launch(&self, mut client: Box<Client>, queued: Queued, (endpoint, outgoing): (EndpointId, Outgoing)) -> Lane {
        let in_flight = InFlight::new(self, endpoint, Start::Metered(client.meter()));
        let send = async move {
            let outcome = client.send(&outgoing).await;
            in_flight.landed();
            (client, Answer { endpoint, request: Cow::Owned(outgoing), outcome })
        };
        Lane::Busy(queued, Box::pin(send))
    }

    fn with_lag<T>(&mut self, queued: Queued, record: impl FnOnce(&mut Self) -> T) -> T {
        self.put_lag_back(queued.lag_us);
        let result = record(self);
        self.take_lag_us();
        result
    }
}

/// The next request that ends; `None` if none is in flight. It waits only once every lane was polled, so each request
/// that was launched has begun by then.
async fn next_answer(lanes: &mut [Lane]) -> Option<(Queued, Answer<'static>)> {
    poll_fn(|cx| {
        let mut none = Poll::Ready(None);
        for lane in &mut *lanes {
            let Lane::Busy(queued, send) = lane else { continue };
            if let Poll::Ready((client, answer)) = send.as_mut().poll(cx) {
                let queued = *queued;
                *lane = Lane::Idle(client);
                return Poll::Ready(Some((queued, answer)));
            }
            none = Poll::Pending;
        }
        none
    })
    .await
}

/// A compiled `parallel` step.
#[derive(Debug)]
pub(crate) struct ParallelProgram {
    requests: Box<[RequestProgram]>,
    concurrency: usize,
}

impl ParallelProgram {
    pub(crate) fn compile(compiler: &mut Compiler<'_>, parallel: &Parallel) -> Self {
        let requests = parallel.requests.iter().map(|request| RequestProgram::compile(compiler, request)).collect();
        Self { requests, concurrency: parallel.concurrency }
    }
}

/// A `parallel` step under way.
struct StepBatch<'a> {
    requests: &'a [RequestProgram],
    /// The values that were extracted, with the index of their request.
    extracted: Vec<(usize, (Arc<str>, Value))>,
    /// Answers that wait for `on_unauthorized`; `None` once it has run.
    refused: Option<Vec<(Queued, Answer<'static>)>>,
    ends_task: bool,
}

impl Batch for StepBatch<'_> {
    fn prepare(&mut self, runner: &mut Runner, index: usize) -> Option<(EndpointId, Outgoing)> {
        let ready = runner.ready(&self.requests[index]).ok();
        self.ends_task |= ready.is_none();
        ready.map(|(endpoint, outgoing)| (endpoint, outgoing.into_owned()))
    }

    fn finish(&mut self, runner: &mut Runner, index: usize, answer: Answer<'static>) {
        let request = &self.requests[index];
        if let Some(refused) = self.refused.as_mut().filter(|_| runner.is_to_authorize(request, &answer)) {
            return refused.push((Queued { index, lag_us: runner.lag_us() }, answer));
        }
        runner.session.deferred = Some(Vec::new());
        self.ends_task |= runner.judge(request, &answer) != Flow::Continue;
        self.extracted.extend(runner.session.deferred.take().into_iter().flatten().map(|value| (index, value)));
    }
}

impl Runner {
    /// Sends the requests of a `parallel` step. Those with status 401 share one run of `on_unauthorized`.
    pub(crate) async fn parallel_step(&mut self, program: &ParallelProgram) -> Flow {
        let ParallelProgram { requests, concurrency } = program;
        let mut batch = StepBatch { requests, extracted: Vec::new(), refused: Some(Vec::new()), ends_task: false };
        let queue = self.queue(requests.len(), *concurrency);
        let mut flow = self.send_batch(&queue, *concurrency, &mut batch).await;
        let mut refused = batch.refused.take().unwrap_or_default();
        refused.sort_by_key(|(queued, _)| queued.index);
        if flow == Flow::Continue && !refused.is_empty() {
            flow = self.authorize().await;
            if flow == Flow::Continue {
                let queue: Vec<_> = refused.drain(..).map(|(queued, _)| queued).collect();
                flow = self.send_batch(&queue, *concurrency, &mut batch).await;
            }
        }
        for (queued, answer) in refused {
            self.with_lag(queued, |runner| batch.finish(runner, queued.index, answer));
        }
        batch.extracted.sort_by_key(|(index, _)| *index);
        batch.extracted.into_iter().for_each(|(_, (name, value))| self.session.set(&name, value));
        if flow == Flow::Continue && batch.ends_task { Flow::EndTask } else { flow }
    }
}
