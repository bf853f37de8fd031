//! Builds what `akrida cluster status` shows, from what the master knows.

pub(crate) mod data_in_place;
pub(crate) mod disk;
pub(crate) mod quorum;
pub(crate) mod resource_usage;
pub(crate) mod steady_clock;
pub(crate) mod warnings;

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::{
    ClusterStatus, ElectionStatus, LeaderAddress, MasterRole, MemberStatus, QueueEntry, RetentionStatus, RunListed,
    WorkerStatus,
};
use akrida_cluster::coordinator::Now;
use akrida_config::NodeConfig;
use akrida_coordinator::messages::CoordinatorSnapshot;
use akrida_model::ids::WorkerId;
use akrida_results::view::line::RunLine;
use akrida_state::elections::Election;
use akrida_state::member::Member;
use akrida_state::worker::Worker;
use akrida_state::worker_view::{WorkerState, WorkerView};
use akrida_storage::status::{MemberStatus as InGroup, RaftStatus, Role};
use akrida_wire::handshake::PeerHello;
use akrida_wire::refused::RefusedCaller;

use self::quorum::{is_disconnected, is_isolated};
use self::warnings::warnings;
use super::membership::members;

/// What was seen of the coordinator.
pub(crate) struct Observation {
    applied: u64,
    cluster_version: u32,
    members: Vec<Member>,
    pub(crate) workers: Vec<WorkerStatus>,
    run: Option<RunListed>,
    active_runs: Vec<RunListed>,
    queue: Vec<QueueEntry>,
    pub(crate) excluded: Vec<(WorkerId, Arc<str>)>,
    pub(crate) contested: Vec<WorkerId>,
    elections: Vec<ElectionStatus>,
    retention: RetentionStatus,
    pub(crate) warnings: Vec<String>,
}

/// What the links of this master know.
pub(crate) struct Links {
    /// The other masters that are connected.
    pub(crate) connected: Vec<PeerHello>,
    /// Why other masters cannot be reached.
    pub(crate) troubles: BTreeMap<Arc<str>, String>,
    /// Who was rejected recently.
    pub(crate) refused: Vec<RefusedCaller>,
}

/// The parts of this master's configuration that its status needs.
pub(crate) struct Configured<'a> {
    /// Which of the masters it is.
    pub(crate) own: &'a NodeConfig,
    pub(crate) nodes: &'a [NodeConfig],
    /// How many workers a run that starts by itself waits for.
    pub(crate) workers: usize,
    /// Its wall clock time.
    pub(crate) clock_unix_ms: u64,
    pub(crate) drills_enabled: bool,
    pub(crate) is_standalone: bool,
}

impl Observation {
    pub(crate) fn from_snapshot(snapshot: CoordinatorSnapshot<'_>) -> Self {
        let now = Now { mono_us: snapshot.now_us, unix_ms: 0 };
        let excluded = snapshot.state.open_runs().flat_map(|run| run.excluded());
        let contested = snapshot.core.into_iter().flat_map(|core| core.contested_names(now));
        Self {
            excluded: excluded.map(|(worker, reason)| (worker.clone(), Arc::clone(reason))).collect(),
            contested: contested.cloned().collect(),
            warnings: warnings::of_state(&snapshot, now),
            applied: snapshot.state.applied().0,
            cluster_version: snapshot.state.cluster_version(),
            members: snapshot.state.members().to_vec(),
            workers: workers(&snapshot),
            run: snapshot.state.run().map(|run| RunListed::from_line(&RunLine::from_run(run))),
            active_runs: snapshot
                .state
                .active_runs()
                .map(|run| RunListed::from_line(&RunLine::from_run(run)))
                .collect(),
            queue: QueueEntry::all(snapshot.state),
            elections: snapshot.state.elections().map(election_status).collect(),
            retention: RetentionStatus::from_state(snapshot.state),
        }
    }
}

fn election_status(election: &Election) -> ElectionStatus {
    ElectionStatus {
        term: election.term,
        leader: election.leader.to_string(),
        at_unix_ms: election.at_unix_ms,
        last_seen_unix_ms: None,
    }
}

fn workers(snapshot: &CoordinatorSnapshot<'_>) -> Vec<WorkerStatus> {
    let now = Now { mono_us: snapshot.now_us, unix_ms: 0 };
    match snapshot.core {
        Some(core) => core.workers_view(now, snapshot.state).into_iter().map(worker_status).collect(),
        None => snapshot.state.workers().map(|(id, worker)| worker_status(unheard_of(id, worker))).collect(),
    }
}

/// A worker as a follower knows it, to which it does not speak.
fn unheard_of(id: &WorkerId, worker: &Worker) -> WorkerView {
    WorkerView {
        worker: id.clone(),
        incarnation: worker.incarnation,
        profile: worker.profile.clone(),
        state: if worker.is_present { WorkerState::Idle } else { WorkerState::Gone },
        heard_ms_ago: None,
        vitals: None,
        losses: worker.losses,
        run: None,
    }
}

pub(crate) fn worker_status(worker: WorkerView) -> WorkerStatus {
    let vitals = worker.vitals;
    let state = match worker.state {
        WorkerState::Idle => "ready",
        WorkerState::Preparing => "preparing",
        WorkerState::Running => "running",
        WorkerState::Finished => "stopped",
        WorkerState::Gone => "missing",
        WorkerState::Quarantined => "quarantined",
    };
    WorkerStatus {
        name: worker.worker.to_string(),
        state: state.to_owned(),
        users: vitals.map_or(0, |vitals| vitals.users),
        users_max: worker.profile.users_max,
        cpu_percent: vitals.map(|vitals| f64::from(vitals.cpu_permille) / 10.0),
        memory_bytes: vitals.map(|vitals| vitals.memory_bytes),
        memory_limit_bytes: vitals.and_then(|vitals| vitals.memory_limit_bytes),
        tags: worker.profile.tags.iter().map(ToString::to_string).collect(),
        version: worker.profile.version.to_string(),
        losses: worker.losses,
        heard_ms_ago: worker.heard_ms_ago,
        run: worker.run.map(|run| run.to_string()),
    }
}

/// The whole of it.
pub(crate) fn cluster_status(
    raft: RaftStatus,
    configured: &Configured<'_>,
    seen: Observation,
    links: &Links,
) -> ClusterStatus {
    let raft = &discount_disconnected(raft, &links.connected);
    let nodes = configured.nodes;
    let warnings = warnings(raft, nodes, &seen, links);
    let group = raft.group.as_ref();
    let leader = raft.leader();
    let leader_name = leader.and_then(|leader| leader.name.as_deref());
    let mut members: Vec<MemberStatus> = group
        .into_iter()
        .flat_map(|group| &group.members)
        .map(|member| member_status(member, raft, nodes, &seen.members, &links.connected))
        .collect();
    members.sort_by(|one, other| one.name.cmp(&other.name));
    let leader = leader_name.and_then(|name| members.iter().find(|member| member.name == name));
    let ready = leader.is_some_and(|leader| leader.is_reachable != Some(false)) && !is_isolated(raft, &links.connected);
    let leader = leader.map(|member| LeaderAddress {
        name: member.name.clone(),
        host: member.host.clone(),
        web_port: member.web_port,
    });
    ClusterStatus {
        cluster_id: raft.cluster.map(|cluster| cluster.to_string()).unwrap_or_default(),
        name: configured.own.name.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        clock_unix_ms: configured.clock_unix_ms,
        role: own_role(raft),
        term: group.map_or(0, |group| group.term),
        ready,
        leader,
        members,
        warnings,
        workers: seen.workers,
        expected_workers: configured.workers as u64,
        run: seen.run,
        active_runs: seen.active_runs,
        queue: seen.queue,
        applied: seen.applied,
        cluster_version: seen.cluster_version,
        committed: group.map_or(0, |group| group.commit),
        elections: seen.elections,
        drills_enabled: configured.drills_enabled,
        is_standalone: configured.is_standalone,
        retention: Some(seen.retention),
        access_digest: None,
        readiness: None,
    }
}

/// Raft calls a member healthy for an election timeout after its connection has ended.
fn discount_disconnected(mut raft: RaftStatus, connected: &[PeerHello]) -> RaftStatus {
    if let Some(mut group) = raft.group.take() {
        for member in &mut group.members {
            member.is_healthy &= !is_disconnected(member, &raft, connected);
        }
        raft.group = Some(group);
    }
    raft
}

fn own_role(raft: &RaftStatus) -> MasterRole {
    match raft.group.as_ref().map(|group| group.role) {
        Some(Role::Leader) => MasterRole::Leader,
        Some(Role::Candidate) => MasterRole::Candidate,
        Some(Role::Follower) => MasterRole::Follower,
        Some(Role::Learner | Role::Removed) | None => MasterRole::Waiting,
    }
}

fn member_status(
    member: &InGroup,
    raft: &RaftStatus,
    nodes: &[NodeConfig],
    known: &[Member],
    connected: &[PeerHello],
) -> MemberStatus {
    let name = member.name.as_deref().unwrap_or_default();
    let place = members::find(name, member.id, nodes, known);
    let place = place.as_ref();
    let leads = raft.leader().is_some_and(|leader| leader.id == member.id);
    MemberStatus {
        name: name.to_owned(),
        raft_id: member.id.to_string(),
        host: place.map(|place| place.host.to_string()).unwrap_or_default(),
        port: place.map_or(0, |place| place.port),
        web_port: place.map_or(0, |place| place.web_port),
        // Each has it from its own file, which need not be that of this master.
        priority: member.priority.or_else(|| place.map(|place| place.priority)).unwrap_or(0),
        role: match (leads, member.is_voter) {
            (true, _) => MasterRole::Leader,
            (false, true) => MasterRole::Follower,
            (false, false) => MasterRole::Waiting,
        },
        match_index: member.matched,
        lag: member.lag,
        is_reachable: if raft.leads() {
            Some(member.is_healthy)
        } else if is_disconnected(member, raft, connected) {
            Some(false)
        } else {
            // While there is a leader, only that one knows who keeps up with it.
            raft.leader().is_none().then_some(true)
        },
    }
}
