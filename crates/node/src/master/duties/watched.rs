//! Metrics and health of a master.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use actix_rt::task::spawn_blocking;
use akrida_cluster::coordinator::Now;
use akrida_config::MasterConfig;
use akrida_model::ids::RaftId;
use akrida_os::wall_clock::now_unix_ms;
use akrida_storage::status::RaftStatus;
use akrida_telemetry::monitoring::exported_runs::{ExportedRun, select_runs};
use akrida_telemetry::monitoring::metrics::{LeaderMetrics, MasterMetrics, PeerObservation, WorkerObservation};
use akrida_telemetry::monitoring::{Answering, NodeMetrics, Watched};
use akrida_web::{MasterControl, Role, WebSetup};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::master::control::Control;
use crate::master::status;
use crate::master::status::disk::Disk;
use crate::monitoring::process_figures;

/// Watches a master; what it counts for that ends when this is dropped.
pub(crate) struct Watching {
    watched: Arc<dyn Watched>,
    counting: JoinHandle<()>,
}

impl Watching {
    /// Starts on the calling thread's runtime.
    pub(crate) fn start(config: &MasterConfig, control: Arc<Control>) -> Self {
        let leader_changes = Arc::new(AtomicU64::new(0));
        let counting = actix_rt::spawn(count_changes(control.raft_status(), Arc::clone(&leader_changes)));
        let watched = WatchedMaster {
            control,
            leader_changes,
            disk: Disk::under(&config.data_dir),
            ready_grace: WebSetup::ready_grace_for(config.election.timeout),
        };
        Self { watched: Arc::new(watched), counting }
    }

    /// The part that answers for metrics and health checks.
    pub(crate) fn watched(&self) -> &Arc<dyn Watched> {
        &self.watched
    }
}

impl Drop for Watching {
    fn drop(&mut self) {
        self.counting.abort();
    }
}

/// Counts how often another one leads than before, or the same in a later term.
async fn count_changes(mut status: watch::Receiver<RaftStatus>, changes: Arc<AtomicU64>) {
    let mut known: Option<(RaftId, u64)> = None;
    loop {
        let now = {
            let status = status.borrow_and_update();
            let term = status.group.as_ref().map_or(0, |group| group.term);
            status.leader().map(|leader| (leader.id, term))
        };
        if now.is_some() && now != known {
            let first = known.is_none();
            known = now;
            if !first {
                changes.fetch_add(1, Ordering::Relaxed);
            }
        }
        if status.changed().await.is_err() {
            return;
        }
    }
}

struct WatchedMaster {
    control: Arc<Control>,
    leader_changes: Arc<AtomicU64>,
    disk: Disk,
    ready_grace: Duration,
}

impl WatchedMaster {
    async fn master(&self) -> MasterMetrics {
        let raft = self.control.raft_status().borrow().clone();
        let group = raft.group.as_ref();
        let leads = matches!(self.control.leadership().role, Role::Leading { is_ready: true });
        let resource_usage = self.control.resource_usage();
        MasterMetrics {
            is_leader: leads,
            is_elected: raft.leader().is_some_and(|leader| leader.id == raft.id),
            has_leader: raft.leader().is_some(),
            term: group.map_or(0, |group| group.term),
            last_index: group.map_or(0, |group| group.last_index),
            commit_index: group.map_or(0, |group| group.commit),
            applied_index: group.map_or(0, |group| group.applied),
            leader_changes: self.leader_changes.load(Ordering::Relaxed),
            connections: resource_usage.places().taken() as u64,
            connections_max: resource_usage.places().connections_max() as u64,
            disk: self.disk.figures().await,
            process: process_figures(
                resource_usage.memory_bytes(),
                resource_usage.near(),
                self.control.certificates.first_expiry_unix_s(),
            ),
            leader: if leads { self.leader(&raft).await } else { None },
        }
    }

    /// The leader's metrics; `None` if the coordinator does not respond in time.
    async fn leader(&self, raft: &RaftStatus) -> Option<LeaderMetrics> {
        let seen = self.control.inspect(|snapshot| {
            let now = Now { mono_us: snapshot.now_us, unix_ms: 0 };
            let of_core =
                snapshot.core.map(|core| (core.workers_view(now, snapshot.state), core.work(now, snapshot.state)));
            (of_core.unwrap_or_default(), snapshot.pending, snapshot.state.audit().noted())
        });
        let ((workers, work), pending, audited) = seen.await.ok()?;
        let workers = Vec::from_iter(workers.into_iter().map(status::worker_status));
        let present = workers.iter().filter(|worker| worker.is_present());
        let survives_failover =
            self.control.judge_readiness(present.map(|worker| (&*worker.name, &*worker.version))).survives;
        let workers = workers.into_iter().map(|worker| WorkerObservation {
            users: worker.users,
            is_present: worker.is_present(),
            name: worker.name,
            state: worker.state,
        });
        let others = raft.group.iter().flat_map(|group| &group.members).filter(|member| member.id != raft.id);
        let peer = |member: &akrida_storage::status::MemberStatus| PeerObservation {
            name: member.name.as_deref().map_or_else(|| member.id.to_string(), str::to_owned),
            match_index: member.matched,
            lag: member.lag,
            is_healthy: member.is_healthy,
            time_since_contact: member.name.as_deref().and_then(|name| self.control.time_since_contact(name)),
        };
        let (runs, of_state) = self
            .control
            .inspect(|snapshot| (select_runs(snapshot.state, now_unix_ms()), LeaderMetrics::from_state(snapshot.state)))
            .await
            .ok()?;
        let runs = spawn_blocking(move || runs.into_iter().map(ExportedRun::into_view).collect()).await.ok()?;
        Some(LeaderMetrics {
            runs,
            workers_expected: self.control.settings.current().config.workers.expect_workers as u64,
            survives_failover,
            workers: workers.collect(),
            peers: others.map(peer).collect(),

            proposals_pending: pending as u64,
            merge_lag_us: work.merge_lag_us,
            repeated_deltas: work.repeated_deltas,
            rebalances: work.rebalances,
            audited,
            ..of_state
        })
    }
}

impl Watched for WatchedMaster {
    fn figures(&self) -> Answering<'_, Option<NodeMetrics>> {
        Box::pin(async { Some(NodeMetrics::Master(Box::new(self.master().await))) })
    }

    fn is_alive(&self) -> Answering<'_, bool> {
        Box::pin(async { self.control.health().is_alive })
    }

    fn is_ready(&self) -> Answering<'_, bool> {
        let (health, leadership) = (self.control.health(), self.control.leadership());
        Box::pin(async move { akrida_web::is_ready(health, &leadership, self.ready_grace) })
    }
}
