//! Answers what the web port asks of a master.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use akrida_api::editing::TryStatus;
use akrida_api::trend::TrendRun;
use akrida_api::{ClusterStatus, Fault, FaultBegins, QueueStatus, StateDigest};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::debug_users::{FindDebugUser, StartDebugUser};
use akrida_coordinator::master_side::HostLink;
use akrida_coordinator::messages::{ProveLeadership, RenewQueued, Submit};
use akrida_coordinator::{CurrentRuns, PlacedViewReceiver, ViewReceiver};
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_os::wall_clock::{now_unix_ms, read_machine_unix_ms};
use akrida_results::view::RunView;
use akrida_results::view::trend::TrendPoint;
use akrida_state::access::{Access, AccessChange};
use akrida_state::audit::{Audited, Author};
use akrida_state::command::Command;
use akrida_state::drill::DrillNote;
use akrida_state::provenance::Content;
use akrida_state::request::{Reply, RequestKey};
use akrida_storage::status::Phase;
use akrida_storage::store::StoredSnapshot;
use akrida_storage::store::backup::{self, Origin};
use akrida_transport::partition_switch::PartitionSwitch;
use akrida_web::{
    Answering, ControlError, Health, KeptValues, Leadership, LibraryControl, MasterControl, MemberChange, Role,
    SetupControl, WebAddress,
};
use akrida_wire::debug_user::DebugOrder;
use bytes::Bytes;
use sha2::{Digest, Sha256};
use tokio::task::spawn_blocking;

use super::{Control, STUCK_AFTER, Since};
use crate::master::coordinator_client::{answered, control_error};
use crate::master::duties::history::warn_of_retention;
use crate::master::status;
use crate::master::status::steady_clock::Steadiness;

impl MasterControl for Control {
    fn cluster_id(&self) -> Option<String> {
        self.raft.status().borrow().cluster.map(|id| id.to_string())
    }

    fn leadership(&self) -> Leadership {
        let status = self.raft.status().borrow().clone();
        let term = status.group.as_ref().map_or(0, |group| group.term);
        let leader = status.leader().map(|leader| leader.id);
        let role = if leader == Some(status.id) {
            let is_complete = !self.awaits_own_worker();
            Role::Leading { is_ready: is_complete && status.leads() && self.published.leads.borrow().is_some() }
        } else {
            let named = status.leader().and_then(|leader| Some((leader.name.as_deref()?, leader.id)));
            Role::Following { leader: named.and_then(|(name, id)| self.address_of(name, id)) }
        };
        let since = *self.without_leader_since.lock().unwrap_or_else(PoisonError::into_inner);
        let without_leader_ms = match leader {
            Some(_) => 0,
            None => since.map_or(0, Since::elapsed_ms),
        };
        Leadership { term, role, without_leader_ms }
    }

    fn outage(&self) -> Option<Duration> {
        self.observe_quorum()
    }

    fn health(&self) -> Health {
        let answered = *self.coordinator_answered.lock().unwrap_or_else(PoisonError::into_inner);
        let has_ended = matches!(self.raft.status().borrow().phase, Phase::Removed | Phase::Stopped);
        let silent_for = answered.elapsed().max(self.raft.busy_for());
        Health {
            is_alive: !has_ended && silent_for < STUCK_AFTER,
            is_draining: self.is_draining.load(Ordering::Relaxed),
        }
    }

    fn has_clock_jumped(&self) -> bool {
        let mut clock = self.clock.lock().unwrap_or_else(PoisonError::into_inner);
        clock.observe(Instant::now(), read_machine_unix_ms()) == Steadiness::Jumped
    }

    fn views(&self) -> ViewReceiver {
        self.published.views.clone()
    }

    fn placed_views(&self) -> PlacedViewReceiver {
        self.published.placed_views.clone()
    }

    fn current_runs(&self) -> CurrentRuns {
        self.published.current_runs.borrow().clone()
    }

    fn queue_status(&self, run: RunId) -> Answering<'_, Option<QueueStatus>> {
        Box::pin(self.inspect(move |snapshot| QueueStatus::find(snapshot.state, run)))
    }

    fn renew_queued(&self, run: RunId) -> Answering<'_, ()> {
        Box::pin(async move { answered(self.coordinator.send(RenewQueued(run))).await })
    }

    fn status(&self) -> Answering<'_, ClusterStatus> {
        Box::pin(async {
            let seen = self.inspect(status::Observation::from_snapshot).await?;
            let raft = self.raft.status().borrow().clone();
            let links = status::Links {
                connected: self.peer_status.peers.present(),
                troubles: self.peer_status.peers.troubles(),
                refused: self.peer_status.rejected_peers.recent(),
            };
            let (settings, nodes) = (self.settings.current(), self.list_configured(&self.published.members.borrow()));
            let configured = status::Configured {
                own: &self.node,
                nodes: &nodes,
                workers: settings.config.workers.expect_workers,
                clock_unix_ms: read_machine_unix_ms(),
                drills_enabled: settings.config.drills.is_enabled,
                is_standalone: self.is_standalone,
            };
            let mut status = status::cluster_status(raft, &configured, seen, &links);
            for election in &mut status.elections {
                election.last_seen_unix_ms = self.quorum_watch().leader_seen_unix_ms(election.term);
            }
            status.warnings.extend(self.resource_usage.warnings());
            status.warnings.extend(self.data_in_place.warning());
            status.warnings.extend(
                status
                    .retention
                    .and_then(|limits| warn_of_retention(&self.node.name, settings.config.retention, limits)),
            );
            status.warnings.extend(self.compare_clocks().to_warning(&self.node.name));
            let of_certificates = self.certificates.find_problems().into_iter();
            status.warnings.extend(of_certificates.map(|problem| format!("{}; {}", problem.cause, problem.remedy)));
            let workers = status.workers.iter().filter(|worker| worker.is_present());
            let workers = workers.map(|worker| (worker.name.as_str(), worker.version.as_str()));
            status.readiness = (!self.is_standalone).then(|| self.judge_readiness(workers));
            if self.is_draining.load(Ordering::Relaxed) {
                status.warnings.push(format!("{} is shutting down", self.node.name));
            }
            Ok(status)
        })
    }

    fn order(&self, order: OperatorCommand, key: Option<RequestKey>) -> Answering<'_, Reply> {
        Box::pin(async {
            if matches!(order, OperatorCommand::Start(..)) && self.outcome_of(key.clone()).await?.is_none() {
                self.may_start().await?;
            }
            if let OperatorCommand::Start(_, spec) = &order
                && let Some(bundle) = &spec.bundle
            {
                self.files.secure(&bundle.chunks().collect::<Vec<_>>()).await?;
            }
            let started = self.find_start_to_keep(&order);
            let order = match order {
                OperatorCommand::Start(run, spec) => {
                    if !self.await_newest_version().await {
                        tracing::warn!(
                            "not all masters are known to be upgraded: the run is judged by the rules of the oldest"
                        );
                    }
                    OperatorCommand::Start(run, self.with_pinned_baseline(self.encrypt_run(spec).await?).await?)
                }
                OperatorCommand::SetScenario(bundle) => OperatorCommand::SetScenario(self.encrypt(bundle).await?),
                other => other,
            };
            let is_scenario = matches!(order, OperatorCommand::SetScenario(_));
            let is_replaced = if is_scenario { Some(self.is_scenario_replaced.lock().await) } else { None };
            let given = answered(self.coordinator.send(Submit { order, request: key })).await?;
            is_replaced.into_iter().for_each(|mut is_replaced| *is_replaced |= given.is_ok());
            // A repeated request is answered with the run that it has started before.
            if let Some(started) = started.filter(|(run, _)| matches!(&given, Ok(Reply::Run(id)) if id == run)) {
                self.keep_start(started);
            }
            // The client reads the views right after the response, so they must include the change.
            self.catch_up().await?;
            given.map_err(control_error)
        })
    }

    fn outcome_of(&self, key: Option<RequestKey>) -> Answering<'_, Option<Reply>> {
        Box::pin(async {
            let Some(key) = key else { return Ok(None) };
            let outcome = self.inspect(move |snapshot| snapshot.state.outcome_of(&key)).await?;
            outcome.transpose().map_err(ControlError::Refused)
        })
    }

    fn note_request(&self, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(self.propose_once(Command::NoteRequest, key))
    }

    fn read_barrier(&self) -> Answering<'_, ()> {
        Box::pin(async {
            answered(self.coordinator.send(ProveLeadership)).await?.map_err(control_error)?;
            self.catch_up().await
        })
    }

    fn catch_up(&self) -> Answering<'_, ()> {
        Box::pin(answered(self.published.catch_up()))
    }

    fn runs(&self) -> Answering<'_, Vec<TrendRun>> {
        Box::pin(async {
            let runs: Vec<_> = self.inspect(|snapshot| snapshot.state.runs().cloned().collect()).await?;
            let lines = Arc::clone(&self.lines);
            let line = move |run| lines.get_or_derive(&run, |run| TrendRun::from_point(&TrendPoint::from_run(run)));
            apart(move || runs.into_iter().map(line).map(Arc::unwrap_or_clone).collect()).await
        })
    }

    fn run_view(&self, run: RunId) -> Answering<'_, Option<Arc<RunView>>> {
        Box::pin(async move {
            let found = self.inspect(move |snapshot| snapshot.state.find_run(run).cloned()).await?;
            let views = Arc::clone(&self.views);
            apart(move || found.map(|run| views.get_or_derive(&run, RunView::from_run))).await
        })
    }

    fn start_debug_user(&self, order: DebugOrder) -> Answering<'_, ()> {
        Box::pin(async {
            let none = || {
                ControlError::Impossible(
                    "no idle worker can try a user: all are in a run, absent, or older than 0.5.0".to_owned(),
                )
            };
            answered(self.coordinator.send(StartDebugUser(order))).await?.then_some(()).ok_or_else(none)
        })
    }

    fn find_debug_user(&self, id: u64) -> Answering<'_, Option<TryStatus>> {
        Box::pin(async move {
            let found = answered(self.coordinator.send(FindDebugUser(id))).await?;
            Ok(found.map(|user| {
                let (is_done, report) = (user.report.is_some(), user.report.unwrap_or_default());
                TryStatus {
                    worker: user.worker.to_string(),
                    is_done,
                    output: report.output.to_string(),
                    failures: report.failures,
                    error: report.error.as_deref().map(str::to_owned),
                }
            }))
        })
    }

    fn scenario(&self) -> Answering<'_, Option<Arc<Bundle>>> {
        Box::pin(async {
            let applied = self.inspect(|snapshot| snapshot.state.scenario().cloned()).await?;
            Ok(applied.map(|bundle| self.keys.decrypt_bundle(&bundle)).or_else(|| self.brought.clone()))
        })
    }

    fn kept_values(&self) -> Answering<'_, KeptValues> {
        Box::pin(self.find_kept_values())
    }

    fn count_worker_processes(&self) -> Answering<'_, BTreeMap<String, u32>> {
        Box::pin(async move {
            if !self.is_like_locust {
                return Ok(BTreeMap::new());
            }
            let counted = self.inspect(|snapshot| {
                let present = snapshot.state.workers().filter(|(_, worker)| worker.is_present);
                let counts = present.map(|(id, worker)| (id.0.to_string(), worker.profile.processes.unwrap_or(1)));
                counts.filter(|(_, processes)| *processes > 1).collect()
            });
            counted.await
        })
    }

    fn is_like_locust(&self) -> bool {
        self.is_like_locust
    }

    fn scenario_of(&self, run: RunId) -> Answering<'_, Option<Arc<Bundle>>> {
        Box::pin(async move {
            let of_open_run = self.published.scenarios.borrow().iter().find(|(known, _)| *known == run).cloned();
            if let Some((_, bundle)) = of_open_run {
                return Ok(Some(self.keys.decrypt_bundle(&bundle)));
            }
            let found = self.inspect(move |snapshot| {
                let (state, spec) = (&snapshot.state, snapshot.state.find_run(run)?.spec());
                if let Some(own) = &spec.bundle {
                    return Some((Arc::clone(own), None));
                }
                let source = match spec.scenario_name() {
                    Some(name) => &state.library().scenario(name)?.saved.bundle,
                    None => state.scenario().filter(|bundle| bundle.name == spec.scenario)?,
                };
                Some((Arc::clone(source), spec.provenance.clone()))
            });
            let Some((bundle, provenance)) = found.await? else { return Ok(None) };
            let bundle = self.keys.decrypt_bundle(&bundle);
            let Some(provenance) = provenance else { return Ok(Some(bundle)) };
            // An archived run has that of its source, as long as this is the version that it ran.
            apart(move || {
                let is_same = Content::from_bundle(&bundle).version() == provenance.version;
                is_same.then(|| {
                    Arc::new(Bundle { selection: provenance.recipe.selection, ..Arc::unwrap_or_clone(bundle) })
                })
            })
            .await
        })
    }

    fn lacking_chunks(&self, chunks: Vec<ChunkHash>) -> Answering<'_, Vec<ChunkHash>> {
        Box::pin(async move { self.files.lacking(&chunks).await })
    }

    fn keep_chunk(&self, chunk: ChunkHash, content: Bytes) -> Answering<'_, ()> {
        Box::pin(async move { self.files.keep(chunk, content).await })
    }

    fn gather_files(&self, bundle: Arc<Bundle>) -> Answering<'_, ()> {
        Box::pin(async move { self.files.gather(&bundle.chunks().collect::<Vec<_>>()).await })
    }

    fn worker_logs(&self) -> Answering<'_, BTreeMap<String, Arc<[Arc<str>]>>> {
        Box::pin(async {
            self.inspect(|snapshot| {
                let logs = snapshot.worker_logs.iter();
                logs.map(|(worker, lines)| (worker.to_string(), Arc::clone(lines))).collect()
            })
            .await
        })
    }

    fn library(&self) -> Result<&dyn LibraryControl, ControlError> {
        Ok(self)
    }

    fn setup(&self) -> Result<&dyn SetupControl, ControlError> {
        Ok(self)
    }

    fn access(&self) -> Arc<Access> {
        self.access_now()
    }

    fn change_access(&self, change: AccessChange, author: Author, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            let command = Command::Access { change, author };
            self.propose_once(command, key).await
        })
    }

    fn audit(&self) -> Answering<'_, Vec<Audited>> {
        Box::pin(async {
            self.inspect(|snapshot| snapshot.state.audit().newest().into_iter().cloned().collect()).await
        })
    }

    fn change_members(&self, change: MemberChange, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(self.change_nodes(change, key))
    }

    fn suffer(&self, fault: Fault) -> Answering<'_, FaultBegins> {
        Box::pin(self.drills.suffer(fault, self.settings.current().config.drills.is_enabled))
    }

    fn note_drill(&self, run: RunId, drill: DrillNote, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            let command = Command::NoteDrill { run, drill: Box::new(drill) };
            self.propose_once(command, key).await
        })
    }

    fn open_host_link(&self) -> Option<HostLink> {
        Some(self.host_link())
    }

    fn web_address_of(&self, master: &str) -> Option<WebAddress> {
        let id = self.published.members.borrow().iter().find(|member| *member.name == *master)?.id;
        self.address_of(master, id)
    }

    fn partition_switch(&self) -> PartitionSwitch {
        self.drills.partition_switch().clone()
    }

    fn snapshot(&self) -> Answering<'_, Bytes> {
        Box::pin(async {
            let raft = self.raft.status().borrow().clone();
            // A master without a cluster has no state, and an empty one must not be mistaken for a backup.
            let (Some(cluster), Some(group)) = (raft.cluster, raft.group) else {
                return Err(ControlError::Unavailable);
            };
            let (index, members, data) = self
                .inspect(|snapshot| {
                    (snapshot.state.applied().0, snapshot.state.members().to_vec(), snapshot.state.to_bytes().into())
                })
                .await?;
            let made_unix_ms = now_unix_ms();
            let origin = Origin { cluster, master: self.node.name.clone(), made_unix_ms, members };
            // The term of that entry is not known here. It is not a later one, and nothing else matters to a new cluster.
            let snapshot = StoredSnapshot { index, term: group.term, conf_state: Default::default(), data };
            let backup = backup::to_bytes(&snapshot, &origin);
            backup.map(Bytes::from).map_err(|error| ControlError::Impossible(error.to_string()))
        })
    }

    fn digest(&self) -> Answering<'_, StateDigest> {
        Box::pin(async {
            let (applied, state) =
                self.inspect(|snapshot| (snapshot.state.applied().0, snapshot.state.to_bytes())).await?;
            let hash = apart(move || Sha256::digest(state)).await?;
            Ok(StateDigest { applied, digest: hash.iter().map(|byte| format!("{byte:02x}")).collect() })
        })
    }
}

/// Makes something of a large state, which keeps a thread busy for long: neither the coordinator's nor this one.
pub(super) async fn apart<T: Send + 'static>(make: impl FnOnce() -> T + Send + 'static) -> Result<T, ControlError> {
    spawn_blocking(make).await.map_err(|_| ControlError::Unavailable)
}
