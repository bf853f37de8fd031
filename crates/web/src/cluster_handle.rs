//! The interface between the web port and its master.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::editing::TryStatus;
use akrida_api::trend::TrendRun;
use akrida_api::{AddMember, ClusterStatus, Fault, FaultBegins, QueueStatus, StateDigest};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::master_side::HostLink;
use akrida_coordinator::{CurrentRuns, PlacedViewReceiver, ViewReceiver};
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_results::view::RunView;
use akrida_state::access::{Access, AccessChange};
use akrida_state::audit::{Audited, Author};
use akrida_state::command::Refusal;
use akrida_state::drill::DrillNote;
use akrida_state::request::{Reply, RequestKey};
use akrida_transport::partition_switch::PartitionSwitch;
use akrida_wire::debug_user::DebugOrder;
use bytes::Bytes;

use crate::kept_values::KeptValues;
use crate::library_control::LibraryControl;
use crate::setup_control::SetupControl;

/// An answer that takes a while. It comes, or [`ControlError::TimedOut`] does: it never waits without end.
pub type Answering<'a, T> = Pin<Box<dyn Future<Output = Result<T, ControlError>> + Send + 'a>>;

/// A master as the web port knows it. Nothing here forwards anything: what only a leader can do fails with
/// [`ControlError::NotLeader`] on every other master.
pub trait MasterControl: Send + Sync + 'static {
    /// The current leader, as far as this master knows. It never blocks or makes a request.
    fn leadership(&self) -> Leadership;

    /// How long this master has been without a quorum, once that is too long for a failover. It never blocks or makes a
    /// request.
    fn outage(&self) -> Option<Duration> {
        None
    }

    /// The id of its cluster, once it has one. It never blocks or makes a request.
    fn cluster_id(&self) -> Option<String> {
        None
    }

    /// The health of this process. It never blocks or makes a request.
    fn health(&self) -> Health;

    /// Whether this machine's wall clock has jumped in the last minutes, and so may be wrong. It never blocks or makes
    /// a request.
    fn has_clock_jumped(&self) -> bool;

    /// Where the view of the default run appears, as this master has applied it.
    fn views(&self) -> ViewReceiver;

    /// The same with its place in the log.
    fn placed_views(&self) -> PlacedViewReceiver;

    /// The active and the queued runs, at least as recent as the views. It never blocks or makes a request.
    fn current_runs(&self) -> CurrentRuns;

    /// What has become of a run that was submitted, as this master has applied it; `None` if it is unknown.
    fn queue_status(&self, run: RunId) -> Answering<'_, Option<QueueStatus>>;

    /// Notifies the leader that the client of a queued run is still waiting for it.
    fn renew_queued(&self, run: RunId) -> Answering<'_, ()>;

    /// The cluster as this master knows it. It answers without a leader too.
    fn status(&self) -> Answering<'_, ClusterStatus>;

    /// Executes a command as the leader, and returns once it is applied. A key that was already used for the same
    /// command returns the original reply, whatever has happened to the run since: remembered requests are checked
    /// first.
    fn order(&self, order: OperatorCommand, key: Option<RequestKey>) -> Answering<'_, Reply>;

    /// What came of the order with this key, if it was executed before, as this master has applied it; an order that
    /// was refused then fails with the same refusal.
    fn outcome_of(&self, key: Option<RequestKey>) -> Answering<'_, Option<Reply>>;

    /// Records a request that takes effect outside the state.
    fn note_request(&self, _key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Confirms that this master is the leader at some time after the call, and has applied everything committed before
    /// it: the next read is not stale.
    fn read_barrier(&self) -> Answering<'_, ()>;

    /// Waits until the views show every start, end and order that this master has applied. It needs no leader.
    fn catch_up(&self) -> Answering<'_, ()>;

    /// The runs that are remembered, the newest first, as this master has applied them.
    fn runs(&self) -> Answering<'_, Vec<TrendRun>>;

    /// One of them; `None` if there is no such run.
    fn run_view(&self, run: RunId) -> Answering<'_, Option<Arc<RunView>>>;

    /// The scenario of runs that bring none, as this master has applied it. Until the cluster has one it is that which this
    /// master brings along; `None` if there is neither.
    fn scenario(&self) -> Answering<'_, Option<Arc<Bundle>>>;

    /// The scenario of a run while that goes on, and afterwards that of the masters if it has the same name, as this
    /// master has applied it.
    fn scenario_of(&self, run: RunId) -> Answering<'_, Option<Arc<Bundle>>>;

    /// Has an idle worker run one user, as the leader.
    fn start_debug_user(&self, _order: DebugOrder) -> Answering<'_, ()> {
        Box::pin(async { Err(ControlError::Impossible("this master has no workers that try a user".to_owned())) })
    }

    /// What has become of such a user; `None` if this master has not ordered it.
    fn find_debug_user(&self, _id: u64) -> Answering<'_, Option<TryStatus>> {
        Box::pin(async { Ok(None) })
    }

    /// The values that the last run of the masters' scenario was started with.
    fn kept_values(&self) -> Answering<'_, KeptValues> {
        Box::pin(async { Ok(KeptValues::default()) })
    }

    /// Whether it stands in for Locust's master, whose values last from run to run however a run is started.
    fn is_like_locust(&self) -> bool {
        false
    }

    /// The processes of its workers that have several, by name, if it [`is_like_locust`](Self::is_like_locust). Each is a
    /// worker to Locust's scripts.
    fn count_worker_processes(&self) -> Answering<'_, BTreeMap<String, u32>> {
        Box::pin(async { Ok(BTreeMap::new()) })
    }

    /// Those of these chunks of data files that no master has which answers.
    fn lacking_chunks(&self, chunks: Vec<ChunkHash>) -> Answering<'_, Vec<ChunkHash>>;

    /// Keeps a chunk; answered when a majority of the masters has it on disk.
    fn keep_chunk(&self, chunk: ChunkHash, content: Bytes) -> Answering<'_, ()>;

    /// Has the large data files of a scenario on this master's disk, so that they can be read here.
    fn gather_files(&self, bundle: Arc<Bundle>) -> Answering<'_, ()>;

    /// The last log lines that each worker has sent to this master; all workers send theirs to the leader.
    fn worker_logs(&self) -> Answering<'_, BTreeMap<String, Arc<[Arc<str>]>>>;

    /// Its named scenarios, owners and baselines.
    ///
    /// # Errors
    /// When this master has none.
    fn library(&self) -> Result<&dyn LibraryControl, ControlError> {
        Err(ControlError::Impossible("this master has no named scenarios".to_owned()))
    }

    /// Its join tokens, certificates and shared settings.
    ///
    /// # Errors
    /// When this master has none.
    fn setup(&self) -> Result<&dyn SetupControl, ControlError> {
        Err(ControlError::Impossible("this master has no join tokens or shared settings".to_owned()))
    }

    /// The sessions and API tokens, as this master has applied them. It never blocks or makes a request.
    fn access(&self) -> Arc<Access>;

    /// Changes that as the leader; answered when it is applied. A key that was used for the same change before gives what
    /// came of that one; the audit names the author of the key, if there is one.
    fn change_access(&self, change: AccessChange, author: Author, key: Option<RequestKey>) -> Answering<'_, ()>;

    /// What was done recently, the newest first, as this master has applied it.
    fn audit(&self) -> Answering<'_, Vec<Audited>>;

    /// Changes who is a master or who leads, as the leader; answered when it is done.
    fn change_members(&self, change: MemberChange, key: Option<RequestKey>) -> Answering<'_, ()>;

    /// Has this master do something to itself, or as the leader a worker; answered before it begins.
    fn suffer(&self, _fault: Fault) -> Answering<'_, FaultBegins> {
        Box::pin(async { Err(ControlError::Impossible("this master does not allow drills".to_owned())) })
    }

    /// Notes in a run what a drill has cost it, as the leader.
    fn note_drill(&self, _run: RunId, _drill: DrillNote, _key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async { Err(ControlError::Impossible("this master does not allow drills".to_owned())) })
    }

    /// A link to the leader for a host of master-side code; `None` if this master has none to give.
    fn open_host_link(&self) -> Option<HostLink> {
        None
    }

    /// The web port of a member of the cluster.
    fn web_address_of(&self, _master: &str) -> Option<WebAddress> {
        None
    }

    /// What everything goes through that reaches or leaves this master.
    fn partition_switch(&self) -> PartitionSwitch {
        PartitionSwitch::default()
    }

    /// A backup of the replicated state as this master has applied it: the bytes of a file.
    fn snapshot(&self) -> Answering<'_, Bytes>;

    /// The same in short.
    fn digest(&self) -> Answering<'_, StateDigest>;
}

/// A master, shared by all that ask it.
#[derive(Clone)]
pub struct ClusterHandle(Arc<dyn MasterControl>);

impl ClusterHandle {
    /// A handle to a master.
    pub fn new(control: impl MasterControl) -> Self {
        Self(Arc::new(control))
    }
}

impl<C: MasterControl> From<Arc<C>> for ClusterHandle {
    fn from(control: Arc<C>) -> Self {
        Self(control)
    }
}

impl std::ops::Deref for ClusterHandle {
    type Target = dyn MasterControl;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl fmt::Debug for ClusterHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClusterHandle").field(&self.leadership()).finish()
    }
}

/// Who leads, as one master knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The term that it knows.
    pub term: u64,
    /// What it is itself.
    pub role: Role,
    /// How long it has known of no leader: 0 while it knows one, `u64::MAX` before it has known any.
    pub without_leader_ms: u64,
}

/// What a master is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    Leading {
        /// Whether it has applied the first entry of its own term and has had responses from a quorum since: before
        /// that it must not act.
        is_ready: bool,
    },
    /// It does not lead.
    Following {
        /// Who does, as far as it is known.
        leader: Option<WebAddress>,
    },
}

/// Where the web port of a master is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebAddress {
    /// The master's name.
    pub name: Arc<str>,
    pub host: Arc<str>,
    pub port: u16,
}

/// How a master's process is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Health {
    /// Whether its Raft thread has ticked and its disk has answered lately.
    pub is_alive: bool,
    /// Whether it is about to end, and wants no more requests.
    pub is_draining: bool,
}

/// A change of who is a master or who leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberChange {
    /// Hand leadership to this master.
    Transfer(String),
    /// Add a master.
    Add(AddMember),
    /// Remove a master.
    Remove(String),
    /// Let a master with an empty data directory take the place of the one of its name.
    Replace(String),
}

impl MemberChange {
    /// The name of the master that it is about.
    #[must_use]
    pub fn subject(&self) -> &str {
        match self {
            Self::Transfer(name) | Self::Remove(name) | Self::Replace(name) => name,
            Self::Add(member) => &member.name,
        }
    }
}

/// Why a master did not do what it was asked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// The state refused it; nothing has changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// It cannot be done, for a reason that a repetition does not fix; nothing has changed.
    #[error("{0}")]
    Impossible(String),
    /// What was sent is wrong; nothing has changed.
    #[error("{0}")]
    Invalid(String),
    /// This action grants access, which the caller may not do; nothing has changed.
    #[error(
        "neither a pipeline, nor 'akrida login', nor a token of single sign-on can {0}; use a password, or run the command \
         as root on a master"
    )]
    MayNotGrantAccess(String),
    /// Parts of the data files that a run needs are on no master that answers; nothing has changed.
    #[error("chunks of this run's data files are missing; upload them first")]
    FilesLacking,
    /// A chunk of a data file does not match its declared hash; nothing has changed.
    #[error("the content does not match its hash")]
    OtherContent,
    /// This master does not lead, or no longer. What was asked may have been done all the same.
    #[error("this master is not the leader")]
    NotLeader,
    /// The master cannot act now. What was asked may have been done all the same.
    #[error("the cluster is temporarily unavailable")]
    Unavailable,
    /// It took too long. What was asked may still be done.
    #[error("the cluster did not answer in time")]
    TimedOut,
}

impl ControlError {
    /// Whether it may go better in a moment, here or on another master.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        matches!(self, Self::NotLeader | Self::Unavailable | Self::TimedOut)
    }
}
