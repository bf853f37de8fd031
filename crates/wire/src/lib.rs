//! Internal to Akrida: its interface may change in any release.
//!
//! The messages between masters and workers.
//!
//! - [`frame`]: how they are cut out of a stream of bytes
//! - [`body`]: how a message becomes the bytes of a frame
//! - [`handshake`]: who may connect
//! - [`packed_delta`]: a delta whose endpoints stay serialized
//! - [`chunks`]: what is asked about chunks of files
//! - [`master_side`]: between the host of master-side code, the leader and workers
//! - [`hooks`]: about setup and teardown
//! - [`debug_user`]: about one user outside any run
//! - [`excess`]: detects oversized worker messages
//! - [`readiness`]: what nodes report about the next failover
//! - [`refused`]: who was rejected

pub mod body;
pub mod chunks;
pub mod debug_user;
pub mod excess;
pub mod frame;
pub mod handshake;
pub mod hooks;
pub mod limits;
pub mod master_side;
pub mod packed_delta;
pub mod readiness;
pub mod refused;

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::{RunId, Seq};
use akrida_model::layout;
use akrida_model::plan::Plan;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::exchange::{RowExchange, RowReply};
use akrida_model::rows::ranges::RowRange;
use akrida_model::settings::Capabilities;
use akrida_model::stats::delta::Delta;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Notice;
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use serde::{Deserialize, Serialize};

use self::debug_user::{DebugOrder, DebugReport};
use self::hooks::{HookMessage, HookReport};
use self::master_side::Segment;
use self::packed_delta::PackedDelta;

/// Who leads, as a master announces it to every worker that is attached to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Leadership {
    /// The master leads since this term.
    Leads { term: u64 },
    /// The master does not lead.
    Follows {
        /// The term that it knows.
        term: u64,
    },
}

/// A master's address, as every master announces it to every worker: masters added later may not be in any
/// configuration file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MasterEndpoint {
    pub name: Arc<str>,
    /// Its host name or address.
    pub host: Arc<str>,
    /// Its port for masters and workers.
    pub port: u16,
}

/// A message from a master to a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToWorker {
    /// The worker is registered; deltas up to this one are safe, the ones after it are to be sent again.
    Welcome {
        /// What may be dropped.
        last_seq: Seq,
        /// How long users may go on after the worker sent the last heartbeat that was answered; without end if `None`.
        lease_ms: Option<u64>,
        /// How often to send a heartbeat.
        heartbeat_ms: u64,
        /// Echoes the greeting's `greeted_us`, to distinguish this response from a delayed one to an earlier greeting.
        #[serde(default)]
        greeted_us: u64,
    },
    /// Prepare for a run, or continue it. Resent until the worker sends [`FromWorker::Ready`].
    Begin(Box<Assignment>),
    /// The run starts, or has started.
    Launch {
        run: RunId,
        /// Plan time when this was sent; negative before its start.
        plan_us: i64,
    },
    /// The slots that the worker owns from now on. It stops the users of slots that it no longer owns, sends
    /// [`FromWorker::Released`] when none of them is left, and starts the users of new slots. Resent until then.
    Slots {
        run: RunId,
        /// The number of this distribution of the slots; a lower one than the last is out of date.
        epoch: u64,
        /// All slots that the worker owns.
        slots: SlotSet,
    },
    /// The plan or the statistics segment of the run has changed.
    Update {
        run: RunId,
        /// The plan as it is now.
        plan: Plan,
        /// The statistics segment as it is now.
        segment: u32,
    },
    /// Deltas up to this one are safe.
    Acknowledge {
        run: RunId,
        /// What may be dropped.
        seq: Seq,
    },
    /// A leader's response to a heartbeat.
    HeartbeatHeard {
        /// The heartbeat's own `sent_us`.
        sent_us: u64,
        /// Plan time of the run under load, when the heartbeat was received.
        plan: Option<PlanTime>,
    },
    /// Rows of a `unique` feeder; none when no row is left.
    Rows {
        run: RunId,
        /// Which feeder, in the order of the scenario.
        feeder: u32,
        /// The request that this answers.
        request: u64,
        /// What was leased.
        rows: Vec<RowRange>,
    },
    /// Follows a [`FromWorker::ExchangeRows`].
    RowReply { run: RunId, reply: RowReply },
    /// The run is over for this worker, or was never its: stop all users and forget it.
    Leave { run: RunId },
    /// The masters are shutting down because their run is over, so the worker shuts down gracefully too. Resent until
    /// it is gone.
    Quit,
    /// The worker is not wanted now, and why: it forgets the run that it is in, and greets the leader again later.
    NotNow {
        /// For the worker's log.
        reason: Arc<str>,
    },
    /// The worker is not wanted, and why.
    Refused {
        /// For the worker's log.
        reason: Arc<str>,
    },
    /// A drill: the worker's process exits at once and without notice, as if it had been killed. A worker that would
    /// not be restarted keeps running.
    Die,
    /// About the setup, a refresh or the teardown of a run.
    Hook(HookMessage),
    /// A segment from the host of the run's master-side code.
    MasterSide {
        run: RunId,
        /// The host's epoch.
        epoch: u64,
        segment: Segment,
    },
    /// Seal deltas at this width. Repeated by a leader that has been behind.
    IntervalWidth {
        run: RunId,
        /// The order.
        width: IntervalWidth,
    },
    /// Answers a worker that has timed out in a run: it stops its users at once, sends its remaining deltas, and forgets
    /// the run when they are safe. Unlike [`Self::Welcome`], it renews no lease.
    Flush {
        run: RunId,
        /// What may be dropped.
        last_seq: Seq,
        heartbeat_ms: u64,
        /// Echoes the greeting.
        greeted_us: u64,
    },
    /// Run one user. Never resent.
    DebugUser(DebugOrder),
}

/// How much plan time a delta covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IntervalWidth {
    /// Intervals end at multiples of it.
    pub width_s: u32,
    /// It applies to intervals that begin in this second or later, so that all workers change over together.
    pub from_s: u64,
}

/// A message from a worker to a master. The link identifies the sender and its incarnation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The first message to a leader.
    Hello(Greeting),
    /// Ready for a run: its scenario is compiled and its data read.
    Ready { run: RunId },
    /// The worker cannot take part in a run.
    CannotRun { run: RunId, reason: Arc<str> },
    /// The worker is alive. Answered by [`ToWorker::HeartbeatHeard`].
    Heartbeat {
        /// The worker's own monotonic clock.
        sent_us: u64,
        /// The run that it is in.
        running: Option<Running>,
        vitals: WorkerHealth,
    },
    /// No user is left in the slots that the worker does not own in this distribution or an earlier one.
    Released {
        run: RunId,
        /// Which distribution.
        epoch: u64,
    },
    /// A sealed delta.
    Delta(Box<Delta>),
    /// The run cannot continue here and should stop everywhere. Resent while the plan continues. With
    /// [`StopReason::Quit`], this worker's users have ended on their own: the run stops when those of all workers have.
    StopRun {
        run: RunId,
        /// Since when, in plan time.
        at_us: u64,
        reason: StopReason,
    },
    /// Requests more rows of a `unique` feeder. Resent, with the same number, until it is answered.
    LeaseRows {
        run: RunId,
        /// Which feeder, in the order of the scenario.
        feeder: u32,
        /// 1, 2, 3, … of this feeder, in this incarnation of the worker.
        request: u64,
        /// Leased rows that were used and that no user has any more.
        used: Vec<RowRange>,
        /// How many more are wanted.
        want: u64,
    },
    /// The worker is done with a `unique` feeder.
    CloseRows {
        run: RunId,
        feeder: u32,
        /// What it did not use.
        unused: Vec<RowRange>,
    },
    /// Leases and returns rows, in a run with [`Assignment::shares_rows`]. Repeated until it is answered.
    ExchangeRows { run: RunId, request: Box<RowExchange> },
    /// The last lines of the worker's log, oldest first, for masters to show. Resent to a new leader.
    Log { lines: Vec<Arc<str>> },
    /// The worker leaves gracefully: its users are stopped and its last delta is safe.
    Goodbye,
    /// About the setup, a refresh or the teardown of a run.
    Hook(HookReport),
    /// A segment for the host of the run's master-side code.
    MasterSide {
        run: RunId,
        /// The epoch of the host that it is for.
        epoch: u64,
        segment: Segment,
    },
    /// [`Self::Notice`] before protocol 8.
    Warning {
        run: RunId,
        /// One line.
        text: Arc<str>,
    },
    /// No leader answers the worker. Sent to every master, and repeated while that lasts.
    NoLeader,
    /// A notice of the run, with its count so far. Repeated while the worker is in the run.
    Notice { run: RunId, notice: Notice },
    /// Answers [`ToWorker::DebugUser`].
    DebugReport(DebugReport),
    /// [`Self::Delta`] as [`Self::from_body`] reads it; the same bytes on the wire.
    #[serde(skip)]
    PackedDelta(PackedDelta),
}

/// A worker's first message to a leader.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Greeting {
    pub profile: WorkerProfile,
    /// The run that it is in.
    pub running: Option<Running>,
    /// When it turned to this leader, by its own clock.
    #[serde(default)]
    pub greeted_us: u64,
    /// What it can do.
    #[serde(default)]
    pub capabilities: Capabilities,
}

layout!(Greeting { profile, running, greeted_us } since 6 { capabilities });

/// Plan time as the leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanTime {
    pub run: RunId,
    /// Microseconds; negative before the first user starts.
    pub plan_us: i64,
}

/// Where a worker is in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Running {
    pub run: RunId,
    /// Its plan time when this was sent; `None` before the launch.
    pub plan_us: Option<u64>,
}

impl ToWorker {
    /// Whether a worker of this protocol can read it. It skips unknown fields, but ends its link over an unknown message.
    #[must_use]
    pub fn is_in_protocol(&self, protocol: u8) -> bool {
        match self {
            Self::RowReply { .. } => protocol >= 6,
            Self::Flush { .. } => protocol >= 7,
            Self::Hook(HookMessage::ChunkedValues { .. }) | Self::DebugUser(_) => protocol >= 8,
            _ => true,
        }
    }
}

impl FromWorker {
    /// What a master of this protocol can read of it.
    #[must_use]
    pub fn into_protocol(self, protocol: u8) -> Option<Self> {
        match self {
            Self::ExchangeRows { .. } | Self::NoLeader if protocol < 6 => None,
            Self::Notice { run, notice } if protocol < 8 => {
                notice.code().stands_alone().then_some(Self::Warning { run, text: notice.text })
            }
            Self::DebugReport(_) if protocol < 8 => None,
            known => Some(known),
        }
    }
}
