//! The part of a master that its web port talks to.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use actix::Addr;
use akrida_api::trend::TrendRun;
use akrida_cluster::peer_clocks::{Agreement, PeerClocks};
use akrida_config::{MasterConfig, NodeConfig};
use akrida_coordinator::master_side::HostLink;
use akrida_coordinator::messages::{CoordinatorSnapshot, Dismiss, Inspect, Propose};
use akrida_coordinator::{CoordinatorActor, Published};
use akrida_encryption::Keyring;
use akrida_model::bundle::Bundle;
use akrida_model::ids::Incarnation;
use akrida_os::wall_clock::{now_unix_ms, read_machine_unix_ms};
use akrida_results::view::RunView;
use akrida_state::access::Access;
use akrida_state::command::Command;
use akrida_state::enrollment::Enrollment;
use akrida_state::request::{Reply, RequestKey};
use akrida_storage::RaftHandle;
use akrida_storage::status::RaftStatus;
use akrida_telemetry::logging;
use akrida_transport::connection_permits::ConnectionPermits;
use akrida_transport::partition_switch::PartitionSwitch;
use akrida_transport::peers::{PeerAddress, Peers};
use akrida_transport::rejected_peers::RejectedPeers;
use akrida_web::{ControlError, WebSetup};
use akrida_wire::handshake::PeerHello;
use tokio::sync::watch;
use tokio::time::timeout;

use self::run_cache::RunCache;
use super::coordinator_client::{answered, control_error};
use super::drills::Drills;
use super::files::Files;
use super::host_router::HostRouter;
use super::membership::changes::Changes;
use super::readiness::Findings;
use super::setup::gate::Gate;
use super::setup::settings::{Effective, Settings};
use super::status::data_in_place::DataInPlace;
use super::status::quorum::{self, QuorumWatch};
use super::status::resource_usage::ResourceUsage;
use super::status::steady_clock::{Steadiness, SteadyClock};
use crate::certificates::Certificates;
use crate::role::MasterRole;

mod answers;
mod encryption;
mod kept_values;
mod library;
mod membership;
mod run_cache;

/// How long the coordinator or the raft thread may take to answer before the master counts as stuck.
const STUCK_AFTER: Duration = Duration::from_secs(10);

/// How long a master that ends waits for another one to lead.
const HAND_OVER_WAIT: Duration = Duration::from_secs(3);

/// The ended runs whose lines are kept for the list: as many as can be retained.
const LINES_KEPT: usize = 10_000;

/// The ended runs whose views are kept for the pages that show them.
const VIEWS_KEPT: usize = 4;

/// A running master, as its web port and its regular work use it.
pub(crate) struct Control {
    node: NodeConfig,
    nodes: Vec<NodeConfig>,
    pub(crate) settings: Settings,
    pub(crate) findings: Findings,
    started_unix_ms: u64,
    coordinator: Addr<CoordinatorActor>,
    raft: RaftHandle,
    published: Published,
    peer_status: PeerStatus,
    resource_usage: ResourceUsage,
    data_in_place: DataInPlace,
    changes: Changes,
    drills: Drills,
    files: Arc<Files>,
    /// The scenario that this master offers the cluster.
    brought: Option<Arc<Bundle>>,
    /// Whether a client has replaced the scenario here. Whoever stores a scenario holds it meanwhile.
    pub(crate) is_scenario_replaced: tokio::sync::Mutex<bool>,
    /// Who is called, and when each was last named as a master.
    called: Mutex<BTreeMap<Arc<str>, (PeerAddress, Instant)>>,
    is_draining: AtomicBool,
    /// Whether it has yet to take the only worker that there will be.
    awaits_own_worker: AtomicBool,
    /// `None` while there is a leader.
    without_leader_since: Mutex<Option<Since>>,
    quorum: Mutex<QuorumWatch>,
    coordinator_answered: Mutex<Instant>,
    clock: Mutex<SteadyClock>,
    pub(crate) certificates: Arc<Certificates>,
    pub(crate) keys: Keyring,
    /// Whether the log is on a disk.
    keeps_data: bool,
    /// Whether its only worker is in this process.
    is_standalone: bool,
    /// See [`MasterRole::is_like_locust`].
    is_like_locust: bool,
    last_start: Mutex<Option<kept_values::Started>>,
    lines: Arc<RunCache<TrendRun>>,
    views: Arc<RunCache<RunView>>,
}

/// What a master knows of the links with others.
pub(crate) struct PeerStatus {
    /// The hello that this master announces to its peers.
    pub(crate) own: watch::Receiver<PeerHello>,
    pub(crate) peers: Peers,
    pub(crate) rejected_peers: RejectedPeers,
    /// What all links go through.
    pub(crate) partition_switch: PartitionSwitch,
    /// Connections of workers.
    pub(crate) places: ConnectionPermits,
    pub(crate) hosts: Arc<HostRouter>,
    pub(crate) clocks: Arc<Mutex<PeerClocks>>,
    pub(crate) gate: Arc<Gate>,
    /// The other masters that one which has joined with a token knew when it started.
    pub(crate) remembered: Vec<PeerAddress>,
}

/// What a master has loaded before it speaks with others.
pub(crate) struct Loaded {
    pub(crate) settings: Settings,
    pub(crate) findings: Findings,
    pub(crate) certificates: Arc<Certificates>,
    pub(crate) files: Arc<Files>,
}

/// Since when a master has known of no leader.
#[derive(Clone, Copy, Debug)]
enum Since {
    /// It has never known one.
    Start,
    /// It lost the one that it knew.
    Loss(Instant),
}

impl Since {
    fn elapsed_ms(self) -> u64 {
        match self {
            Self::Start => u64::MAX,
            Self::Loss(since) => since.elapsed().as_millis() as u64,
        }
    }
}

impl Control {
    pub(crate) fn new(
        config: &MasterConfig,
        coordinator: Addr<CoordinatorActor>,
        raft: RaftHandle,
        published: Published,
        peer_status: PeerStatus,
        Loaded { settings, findings, certificates, files }: Loaded,
        brought: Option<Arc<Bundle>>,
    ) -> Self {
        let peers = peer_status.peers.clone();
        let changes = Changes::new(&config.nodes, raft.clone(), coordinator.clone(), peers);
        let drills = Drills::new(config, coordinator.clone(), peer_status.partition_switch.clone());
        Self {
            node: config.node.clone(),
            nodes: config.nodes.clone(),
            settings,
            findings,
            started_unix_ms: now_unix_ms(),
            coordinator,
            raft,
            published,
            resource_usage: ResourceUsage::new(config, peer_status.places.clone()),
            data_in_place: DataInPlace::from_config(config),
            peer_status,
            changes,
            drills,
            files,
            brought,
            is_scenario_replaced: tokio::sync::Mutex::default(),
            called: Mutex::default(),
            keys: Keyring::default(),
            keeps_data: false,
            is_standalone: false,
            is_like_locust: false,
            last_start: Mutex::default(),
            lines: Arc::new(RunCache::new(LINES_KEPT)),
            views: Arc::new(RunCache::new(VIEWS_KEPT)),
            certificates,
            is_draining: AtomicBool::new(false),
            awaits_own_worker: AtomicBool::new(false),
            without_leader_since: Mutex::new(Some(Since::Start)),
            quorum: Mutex::new(QuorumWatch::new(WebSetup::ready_grace_for(config.election.timeout))),
            coordinator_answered: Mutex::new(Instant::now()),
            clock: Mutex::new(SteadyClock::new(Instant::now(), read_machine_unix_ms())),
        }
    }

    pub(crate) fn peer_status(&self) -> &PeerStatus {
        &self.peer_status
    }

    /// The large files of scenarios.
    pub(crate) fn files(&self) -> &Arc<Files> {
        &self.files
    }

    pub(crate) fn published(&self) -> &Published {
        &self.published
    }

    pub(crate) fn coordinator(&self) -> &Addr<CoordinatorActor> {
        &self.coordinator
    }

    /// Who has joined with a token, as this master has applied it.
    pub(crate) fn enrollment(&self) -> Arc<Enrollment> {
        Arc::clone(&self.published.enrollment.borrow())
    }

    /// The configuration in effect, unless this master has yet to adopt newer shared settings.
    pub(crate) fn current_settings(&self) -> Option<Arc<Effective>> {
        self.settings.current_as_of(&self.published.settings.borrow())
    }

    pub(crate) fn with_role(self, role: &MasterRole, keys: Keyring) -> Self {
        let (is_standalone, is_like_locust) = (role.runs_users, role.is_like_locust());
        Self { keys, keeps_data: role.keeps_data, is_standalone, is_like_locust, ..self }
    }

    /// A link for a host of master-side code, to whichever master leads.
    pub(crate) fn host_link(&self) -> HostLink {
        self.peer_status.hosts.link()
    }

    /// What this master uses and may use.
    pub(crate) fn resource_usage(&self) -> &ResourceUsage {
        &self.resource_usage
    }

    /// Whether its log is where it was opened.
    pub(crate) fn data_in_place(&self) -> &DataInPlace {
        &self.data_in_place
    }

    /// The group, now and from now on.
    pub(crate) fn raft_status(&self) -> watch::Receiver<RaftStatus> {
        self.raft.status()
    }

    /// Time since the last message from another master; `None` if there was none.
    pub(crate) fn time_since_contact(&self, master: &str) -> Option<Duration> {
        self.raft.time_since_contact(master)
    }

    /// This master, and which incarnation of it this is.
    pub(crate) fn identity(&self) -> (Arc<str>, Incarnation) {
        let own = self.peer_status.own.borrow();
        (Arc::clone(&own.name), own.incarnation)
    }

    /// The hellos of the masters that are present, including this one.
    pub(crate) fn there(&self) -> Vec<PeerHello> {
        let own = self.peer_status.own.borrow().clone();
        self.peer_status.peers.present().into_iter().chain([own]).collect()
    }

    /// Whether a drill has this master end only to be started again.
    pub(crate) fn is_to_start_again(&self) -> bool {
        self.drills.is_to_start_again()
    }

    /// Whether requests wait for the worker in this process: without it no run can be started.
    pub(crate) fn await_own_worker(&self, is_awaited: bool) {
        self.awaits_own_worker.store(is_awaited, Ordering::Relaxed);
    }

    pub(crate) fn awaits_own_worker(&self) -> bool {
        self.awaits_own_worker.load(Ordering::Relaxed)
    }

    /// From now on this master wants no more requests.
    pub(crate) fn drain(&self) {
        self.is_draining.store(true, Ordering::Relaxed);
    }

    /// Whether the wall clock is as steady as needed, and agrees with a majority. To be asked often.
    pub(crate) fn trusts_clock(&self, needed: Steadiness) -> bool {
        let found =
            self.clock.lock().unwrap_or_else(PoisonError::into_inner).observe(Instant::now(), read_machine_unix_ms());
        found >= needed && self.compare_clocks() == Agreement::Confirmed
    }

    /// Takes note of whether there is a leader.
    pub(crate) fn note_leader(&self) {
        self.observe_quorum();
        let has_leader = self.raft.status().borrow().leader().is_some();
        let mut since = self.without_leader_since.lock().unwrap_or_else(PoisonError::into_inner);
        *since = if has_leader { None } else { since.or_else(|| Some(Since::Loss(Instant::now()))) };
    }

    /// Records whether the group is in service, and returns the length of its outage if it is not.
    fn observe_quorum(&self) -> Option<Duration> {
        let mut watch = self.quorum_watch();
        let raft = self.raft.status().borrow().clone();
        let is_isolated = quorum::is_isolated(&raft, &self.peer_status.peers.present());
        if let (Some(group), Some(leader), false) = (&raft.group, raft.leader(), is_isolated) {
            // A follower believes in a dead leader until its election timeout.
            let silence =
                leader.name.as_deref().filter(|_| leader.id != raft.id).and_then(|name| self.time_since_contact(name));
            let silence_ms = silence.unwrap_or_default().as_millis() as u64;
            watch.record_leader(group.term, now_unix_ms().saturating_sub(silence_ms));
        }
        watch.observe(Instant::now(), raft.leader().is_some(), is_isolated)
    }

    fn quorum_watch(&self) -> MutexGuard<'_, QuorumWatch> {
        self.quorum.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the term to the log context, and the active run if there is exactly one.
    pub(crate) fn note_in_log(&self) {
        let term = self.raft.status().borrow().group.as_ref().map(|group| group.term);
        let run = match self.published.current_runs.borrow().active[..] {
            [run] => Some(run.to_string()),
            _ => None,
        };
        logging::change_context(|context| (context.term, context.run) = (term, run));
    }

    /// Gives leadership to the best other master, if this one has it, and waits until that one leads.
    pub(crate) async fn hand_over_lead(&self) {
        if !self.has_heir() || self.raft.hand_over().is_err() {
            return;
        }
        let mut status = self.raft.status();
        let handed_over = status.wait_for(|status| !status.leads());
        if timeout(HAND_OVER_WAIT, handed_over).await.is_err() {
            tracing::warn!("leadership transfer timed out; an election follows when this master exits");
        }
    }

    /// Whether this master leads, and another one could.
    fn has_heir(&self) -> bool {
        let status = self.raft.status().borrow().clone();
        let Some(group) = status.group.filter(|group| group.leads) else { return false };
        group.members.iter().any(|member| member.id != group.id && member.is_voter && member.is_healthy)
    }

    /// Whether a run may be started now. After a leader change, that is known only once the workers have contacted the
    /// new leader, which takes a moment.
    pub(crate) async fn may_start(&self) -> Result<(), ControlError> {
        if let Some(shortage) = self.resource_usage.shortage() {
            return Err(ControlError::Impossible(shortage));
        }
        let awaits =
            |snapshot: CoordinatorSnapshot<'_>| snapshot.core.is_some_and(|core| core.awaits_workers(snapshot.state));
        if self.inspect(awaits).await? { Err(ControlError::Unavailable) } else { Ok(()) }
    }

    /// Proposes a command as the leader.
    pub(crate) async fn propose(&self, command: Command) -> Result<Reply, ControlError> {
        answered(self.coordinator.send(Propose { command, request: None })).await?.map_err(control_error)
    }

    /// The same for a request that takes effect once, however often its key comes.
    pub(crate) async fn propose_once(&self, command: Command, request: Option<RequestKey>) -> Result<(), ControlError> {
        answered(self.coordinator.send(Propose { command, request })).await?.map(drop).map_err(control_error)
    }

    /// Who may do what, as this master has applied it.
    pub(crate) fn access_now(&self) -> Arc<Access> {
        Arc::clone(&self.published.access.borrow())
    }

    /// Has the workers end that this master leads; how many are still attached.
    pub(crate) async fn dismiss(&self) -> Result<usize, ControlError> {
        answered(self.coordinator.send(Dismiss)).await
    }

    /// Runs a closure on the coordinator's snapshot of the state.
    pub(crate) async fn inspect<T: Send + 'static>(
        &self,
        look: impl FnOnce(CoordinatorSnapshot<'_>) -> T + Send + 'static,
    ) -> Result<T, ControlError> {
        let seen = answered(self.coordinator.send(Inspect(Box::new(look)))).await?;
        self.note_answer();
        Ok(seen)
    }

    fn note_answer(&self) {
        *self.coordinator_answered.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }
}
