//! The messages that other parts of the process send to a worker.

use std::sync::Arc;

use actix::{Context, Handler, Message, Recipient, ResponseFuture};
use akrida_cluster::worker::{Input, RunEvent};
use akrida_transport::{Downlink, LinkEvent, LinkMessage, Uplink};
use akrida_users::shared::exhausted::RunExhausted;
use akrida_users::shared::row_link::AskRows;

use super::actor::WorkerActor;
use super::masters::LOCAL;
use super::notices::RaiseNotice;

/// Connects the worker to a master in the same process, which counts as leader until it reports otherwise. The worker
/// then sends `Hello`.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub struct Connect(pub Recipient<Uplink>);

/// Asks the worker to shut down gracefully: it stops its users, waits until its last delta is safe and sends `Goodbye`.
/// [`AwaitEnd`] resolves when that is done.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct Retire;

/// Asks the leader to give the worker no further run, and to retire it after its present one.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct Drain;

/// Asks the worker to shut down because no master is reachable. It does so only if nothing would be lost; the reply is
/// whether it does. [`AwaitEnd`] resolves when that is done.
#[derive(Clone, Debug, Message)]
#[rtype(result = "bool")]
pub struct GiveUp {
    /// Why, for the log.
    pub reason: Arc<str>,
}

/// Waits for the end of the worker. It never ends by itself unless it is not wanted or no master can be reached.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "WorkerEnd")]
pub struct AwaitEnd;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkerEnd {
    /// As it was asked to.
    Retired {
        /// Sealed deltas that are not known to be safe: their samples may be missing from the result.
        lost_deltas: usize,
    },
    /// A master refused it, or none could be reached. The process should end with an error.
    Rejected { reason: Arc<str> },
}

impl Handler<Connect> for WorkerActor {
    type Result = ();

    fn handle(&mut self, Connect(uplink): Connect, context: &mut Context<Self>) {
        let inputs = self.masters().connect(uplink);
        self.step_all(inputs, context);
    }
}

impl Handler<Downlink> for WorkerActor {
    type Result = ();

    fn handle(&mut self, downlink: Downlink, context: &mut Context<Self>) {
        let inputs = self.masters().receive(LinkMessage { link: LOCAL, event: LinkEvent::Says(downlink) });
        self.step_all(inputs, context);
    }
}

impl Handler<LinkMessage> for WorkerActor {
    type Result = ();

    fn handle(&mut self, heard: LinkMessage, context: &mut Context<Self>) {
        let inputs = self.masters().receive(heard);
        self.step_all(inputs, context);
    }
}

impl Handler<RunExhausted> for WorkerActor {
    type Result = ();

    fn handle(&mut self, RunExhausted { run, reason }: RunExhausted, context: &mut Context<Self>) {
        self.step(Input::OfRun { run, event: RunEvent::Exhausted(reason) }, context);
    }
}

impl Handler<RaiseNotice> for WorkerActor {
    type Result = ();

    fn handle(&mut self, raised: RaiseNotice, _: &mut Context<Self>) {
        self.raise(raised);
    }
}

impl Handler<AskRows> for WorkerActor {
    type Result = ();

    fn handle(&mut self, AskRows { run, request }: AskRows, context: &mut Context<Self>) {
        self.step(Input::OfRun { run, event: RunEvent::Rows(request) }, context);
    }
}

impl Handler<Drain> for WorkerActor {
    type Result = ();

    fn handle(&mut self, _: Drain, _: &mut Context<Self>) {
        self.drain();
    }
}

impl Handler<Retire> for WorkerActor {
    type Result = ();

    fn handle(&mut self, _: Retire, context: &mut Context<Self>) {
        self.step(Input::Retire, context);
    }
}

impl Handler<GiveUp> for WorkerActor {
    type Result = bool;

    fn handle(&mut self, GiveUp { reason }: GiveUp, context: &mut Context<Self>) -> bool {
        let may_give_up = self.snapshot().may_give_up;
        if may_give_up {
            self.step(Input::Unreachable { reason }, context);
        }
        may_give_up
    }
}

impl Handler<AwaitEnd> for WorkerActor {
    type Result = ResponseFuture<WorkerEnd>;

    fn handle(&mut self, _: AwaitEnd, _: &mut Context<Self>) -> Self::Result {
        let mut end = self.end();
        Box::pin(async move {
            let ended = end.wait_for(Option::is_some).await.map(|end| end.clone());
            let gone = || WorkerEnd::Rejected { reason: "the worker has stopped".into() };
            ended.ok().flatten().unwrap_or_else(gone)
        })
    }
}
