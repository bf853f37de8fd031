//! The events of the simulation.

use akrida_cluster::master::CommandResult;
use akrida_cluster::worker::RunEvent;
use akrida_model::hooks::Hook;
use akrida_model::ids::RunId;
use akrida_replica::output::Send;
use akrida_state::master_side::HostId;
use akrida_wire::chunks::ChunkMessage;
use akrida_wire::hooks::JobId;
use akrida_wire::master_side::{FromHost, HostStatus};

use crate::message::{ActionId, ConnectionId, Inbox};

/// A machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Node {
    Master(usize),
    Worker(usize),
}

impl Node {
    pub(crate) fn is_master(self) -> bool {
        matches!(self, Self::Master(_))
    }
}

/// One thing that happens.
#[derive(Debug)]
pub(crate) enum Event {
    /// To a process, unless it has died since; later if it is paused.
    Master {
        at: usize,
        life: u64,
        what: MasterEvent,
    },
    Worker {
        at: usize,
        life: u64,
        what: WorkerEvent,
    },
    /// What is next on a connection may arrive at its master, or at its worker.
    Up(ConnectionId),
    Down(ConnectionId),
    /// Both sides of every connection check whether the peer is still alive.
    CheckLinks,
    /// A machine starts its process, if it has none.
    Start(Node),
    /// A paused process goes on.
    Wake(Node, u64),
    /// Something goes wrong, or is over.
    Fault,
    FaultOver(Fault),
    /// The clients of the cluster: the next action, another attempt, an answer.
    NextAction,
    Attempt(ActionId, u64),
    Answered {
        action: ActionId,
        outcome: CommandResult,
    },
    /// The timer of a host of master-side code goes off, or a status reaches it.
    HostTick(usize),
    HostStatus(HostId, Box<HostStatus>),
    /// Clients renew their queued runs.
    RenewQueue,
    /// The operator changes the settings of some masters.
    ChangeSettings,
    /// The operator checks whether a membership change is complete.
    Operator,
    /// The world checks whether it has healed.
    CheckHealing,
}

/// What happens to a master.
#[derive(Debug)]
pub(crate) enum MasterEvent {
    RaftTick,
    /// The oldest write is durable.
    Written,
    /// A write is reported as durable.
    Persisted(u64),
    Peer(Send),
    /// A message from the coordinator to the raft thread.
    Raft(Inbox),
    /// The raft thread has queued an event for the coordinator.
    Log,
    CoordinatorTick,
    /// The master reads its settings again.
    ReloadSettings,
    AutostartTick,
    /// The master checks whether it has all chunks that its state refers to.
    ChunkTick,
    Chunks {
        from: usize,
        message: ChunkMessage,
    },
    /// The request about chunks with this number is given up, unless it was answered.
    ChunkTimeout(u64),
    Arrived(ConnectionId),
    Order(ActionId),
    FromHost(FromHost),
    RenewQueued(RunId),
}

/// What happens to a worker.
#[derive(Debug)]
pub(crate) enum WorkerEvent {
    /// The timer with this number goes off.
    Tick(u64),
    Connect(usize),
    Arrived(ConnectionId),
    /// The preparation with this number is done.
    Prepared(u64),
    OfRun(RunId, RunEvent),
    /// A job has completed this hook, or was interrupted.
    HookEnded(JobId, Option<Hook>),
    /// The collectors are drained for the preparation with this number.
    Collect(u64),
    /// A user sends a request.
    Sample(u64),
    /// The timer for arrivals of a preparation goes off.
    Arrivals {
        preparation: u64,
        timer: u64,
    },
    /// A user serves its arrival.
    Serve(u64),
    /// A user that was ordered to stop has stopped.
    UserEnded(u64),
}

impl MasterEvent {
    /// Whether it is a timer: a process that was paused handles its queued messages before its timers fire.
    pub(crate) fn is_timer(&self) -> bool {
        matches!(
            self,
            Self::RaftTick | Self::CoordinatorTick | Self::AutostartTick | Self::ChunkTick | Self::ChunkTimeout(_)
        )
    }
}

/// A fault that ends by itself.
#[derive(Clone, Debug)]
pub(crate) enum Fault {
    Cut(Vec<(Node, Node)>),
    SlowDisk(usize),
    Lag(usize),
    Loss,
    SlowNetwork,
    /// The operator waits, and then removes this master.
    Removal(usize),
}
