//! The messages that other parts of the process send to a coordinator.

use actix::{Context, Handler, Message, MessageResult, ResponseFuture};
use akrida_cluster::coordinator::{Coordinator, Now, OperatorCommand, Settings};
use akrida_cluster::master::{CommandError, CommandResult, Master};
use akrida_cluster::wiring::Host;
use akrida_model::ids::{RaftId, RunId, WorkerId};
use akrida_state::ClusterState;
use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::Command;
use akrida_state::request::{Reply, RequestKey};
use akrida_transport::{Attach, Detach, Uplink};
use akrida_wire::{FromWorker, ToWorker};
use tokio::sync::oneshot;

use super::actor::CoordinatorActor;
use super::counters;
use super::host::Asker;
use super::log::LogMessage;
use super::parallel_sum::add_up_in_parallel;
use super::worker_logs::WorkerLogs;
use crate::master_side::HostMessage;

/// An operator's order; answered when it is applied.
#[derive(Debug, Message)]
#[rtype(result = "Result<Reply, CommandError>")]
pub struct Submit {
    /// What is wanted.
    pub order: OperatorCommand,
    /// What makes a repeat of it harmless.
    pub request: Option<RequestKey>,
}

/// Proposes a command as it is; answered when it is applied.
#[derive(Debug, Message)]
#[rtype(result = "Result<Reply, CommandError>")]
pub struct Propose {
    /// What is to be done.
    pub command: Command,
    /// What makes a repeat of it harmless.
    pub request: Option<RequestKey>,
}

/// The client of a queued run still waits for it.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct RenewQueued(pub RunId);

/// Replaces the settings, whether or not this master leads. Workers get another lease after their next heartbeat; a
/// longer one only once it is in the log.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct ChangeSettings(pub Settings);

/// Shuts down all workers that this master leads. Returns how many are still attached; the caller repeats it until none
/// is.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "usize")]
pub struct Dismiss;

/// Has a worker's process die, for a drill.
#[derive(Clone, Debug, Message)]
#[rtype(result = "Result<(), KillRefusal>")]
pub struct KillWorker {
    pub worker: WorkerId,
    /// Whether it is only asked if it would be done.
    pub is_question: bool,
}

/// Why a worker is not killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KillRefusal {
    /// This master leads no worker of that name.
    Unknown,
    /// Nothing is known to start it again.
    Unsupervised,
}

/// Waits until this master has proved that it leads, and has applied everything that was committed before the question.
#[derive(Debug, Message)]
#[rtype(result = "Result<(), CommandError>")]
pub struct ProveLeadership;

/// Runs a closure on the state, and on the leader's coordinator if this master is the leader.
pub struct Inspect<T>(pub Box<dyn FnOnce(CoordinatorSnapshot<'_>) -> T + Send>);

/// What there is to see.
#[derive(Debug)]
pub struct CoordinatorSnapshot<'a> {
    /// The state as it is applied here.
    pub state: &'a ClusterState,
    /// The leader's part, if this master leads.
    pub core: Option<&'a Coordinator>,
    /// Who else leads, as far as this master knows.
    pub leader: Option<RaftId>,
    /// Microseconds of the coordinator's monotonic clock.
    pub now_us: u64,
    /// How many proposals of this master are not applied yet.
    pub pending: usize,
    /// The workers' log lines, if this master is the leader.
    pub worker_logs: &'a WorkerLogs,
}

impl<T> std::fmt::Debug for Inspect<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Look").finish_non_exhaustive()
    }
}

impl<T: Send + 'static> Message for Inspect<T> {
    type Result = T;
}

impl Handler<LogMessage> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, LogMessage(event): LogMessage, _: &mut Context<Self>) {
        self.receive_log(event);
    }
}

impl Handler<Attach> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, Attach { worker, incarnation, downlink }: Attach, _: &mut Context<Self>) {
        self.wiring.attach(&mut self.host, worker, incarnation, downlink);
    }
}

impl Handler<Detach> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, Detach { worker, incarnation, downlink, died }: Detach, _: &mut Context<Self>) {
        self.wiring.detach(&mut self.host, worker, incarnation, &downlink, died);
    }
}

impl Handler<Uplink> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, Uplink { worker, incarnation, mut message }: Uplink, _: &mut Context<Self>) {
        if self.master().state().cluster_version() >= RELEASE_0_3 {
            self.host.secrets.encrypt(&mut message);
        }
        match message {
            FromWorker::Log { lines } => self.keep_worker_log(&worker, &lines),
            FromWorker::DebugReport(report) => self.debug_users.keep_report(&worker, report),
            message => self.act(|master, now| master.receive(worker, incarnation, message, now)),
        }
    }
}

impl Handler<HostMessage> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, HostMessage { message, route }: HostMessage, _: &mut Context<Self>) {
        self.host.host_routes.note(&message.host, route);
        self.act(|master, now| master.handle_host(message, now));
    }
}

impl Handler<Submit> for CoordinatorActor {
    type Result = ResponseFuture<CommandResult>;

    fn handle(&mut self, Submit { order, request }: Submit, _: &mut Context<Self>) -> Self::Result {
        let master = self.master();
        if master.coordinator().is_some() && request.as_ref().is_some_and(|request| master.has_answered(request)) {
            counters::repeated();
        }
        self.ask(|master, asker, now| master.order(order, request, asker, now))
    }
}

impl Handler<Propose> for CoordinatorActor {
    type Result = ResponseFuture<CommandResult>;

    fn handle(&mut self, Propose { command, request }: Propose, _: &mut Context<Self>) -> Self::Result {
        self.ask(|master, asker, now| master.command(command, request, asker, now))
    }
}

impl Handler<ProveLeadership> for CoordinatorActor {
    type Result = ResponseFuture<Result<(), CommandError>>;

    fn handle(&mut self, _: ProveLeadership, _: &mut Context<Self>) -> Self::Result {
        let proved = self.ask(Master::prove);
        Box::pin(async { proved.await.map(|_| ()) })
    }
}

impl CoordinatorActor {
    /// Has the master's part do something that is answered, now or later.
    fn ask(&mut self, ask: impl FnOnce(&mut Master<Asker>, Asker, Now)) -> ResponseFuture<CommandResult> {
        let (asker, outcome) = oneshot::channel();
        self.act(|master, now| ask(master, asker, now));
        Box::pin(async { outcome.await.unwrap_or(Err(CommandError::Unknown)) })
    }
}

impl Handler<RenewQueued> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, RenewQueued(run): RenewQueued, _: &mut Context<Self>) {
        self.act(|master, now| master.renew_queued(run, now));
    }
}

impl Handler<ChangeSettings> for CoordinatorActor {
    type Result = ();

    fn handle(&mut self, ChangeSettings(settings): ChangeSettings, _: &mut Context<Self>) {
        self.act(|master, now| master.change_settings(Settings { add_up: add_up_in_parallel, ..settings }, now));
    }
}

impl Handler<Dismiss> for CoordinatorActor {
    type Result = usize;

    fn handle(&mut self, _: Dismiss, _: &mut Context<Self>) -> usize {
        self.wiring.dismiss(&mut self.host)
    }
}

impl Handler<KillWorker> for CoordinatorActor {
    type Result = Result<(), KillRefusal>;

    fn handle(&mut self, KillWorker { worker, is_question }: KillWorker, _: &mut Context<Self>) -> Self::Result {
        let master = self.master();
        let life = master.coordinator().and_then(|core| core.incarnation_of(&worker)).ok_or(KillRefusal::Unknown)?;
        let known = master.state().worker(&worker).ok_or(KillRefusal::Unknown)?;
        if !known.profile.is_supervised {
            return Err(KillRefusal::Unsupervised);
        }
        if !is_question {
            self.wiring.send(&mut self.host, &worker, life, ToWorker::Die);
        }
        Ok(())
    }
}

impl<T: Send + 'static> Handler<Inspect<T>> for CoordinatorActor {
    type Result = MessageResult<Inspect<T>>;

    fn handle(&mut self, Inspect(look): Inspect<T>, _: &mut Context<Self>) -> Self::Result {
        let master = self.master();
        MessageResult(look(CoordinatorSnapshot {
            state: master.state(),
            core: master.coordinator(),
            leader: master.leader(),
            now_us: self.host.now().mono_us,
            pending: master.pending(),
            worker_logs: self.worker_logs(),
        }))
    }
}
