//! Requests that one user sends at once: the `parallel` step, and the loop that it shares with users in Rust.

use std::borrow::Cow;
use std::future::poll_fn;
use std::task::Poll;

use akrida_http::client::Client;
use akrida_http::request::Outgoing;
use akrida_model::stats::recorder::EndpointId;
use futures_util::future::LocalBoxFuture;

use super::completion::ExchangeResult;
use super::in_flight::{InFlight, Start};
use super::recording::Answer;
use crate::flow::Flow;
use crate::runner::Runner;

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
    pub(crate) index: usize,
    pub(crate) lag_us: Option<u64>,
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
                match answer.outcome.completion().fault {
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
        let in_flight = InFlight::begin(self, endpoint, Start::Metered(client.meter()));
        let send = async move {
            let outcome = client.send(&outgoing).await;
            in_flight.end(&outcome);
            (client, Answer { endpoint, request: Cow::Owned(outgoing), outcome })
        };
        Lane::Busy(queued, Box::pin(send))
    }

    pub(crate) fn with_lag<T>(&mut self, queued: Queued, record: impl FnOnce(&mut Self) -> T) -> T {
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
