//! A master whose leadership, answers and failures a test decides.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use akrida::api::trend::TrendRun;
use akrida::api::{ClusterStatus, QueueStatus, StateDigest};
use akrida::web::{Answering, ControlError, Health, Leadership, MasterControl, MemberChange, Role, WebAddress};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::{CurrentRuns, PlacedView, PlacedViewReceiver, ViewReceiver};
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::{RunId, WorkerId};
use akrida_model::stop_reason::StopReason;
use akrida_results::view::RunView;
use akrida_results::view::line::RunLine;
use akrida_results::view::trend::TrendPoint;
use akrida_state::access::{Access, AccessChange, RelayKey};
use akrida_state::audit::{Audited, Author};
use akrida_state::command::{Command, Refusal, RunSpec};
use akrida_state::master_side::{HostId, HostKind};
use akrida_state::request::{Reply, RequestKey};
use akrida_state::worker::WorkerProfile;
use akrida_state::{ClusterState, Entry};
use bytes::Bytes;
use tokio::sync::watch;

use super::fake_scenario::bundle;

/// What a test decides, and what it wants to know.
pub(crate) struct Behind {
    pub(crate) leadership: Leadership,
    pub(crate) health: Health,
    /// Its entries are from 1970, so that by a clock that can be trusted the time of every session is over.
    pub(crate) has_clock_jumped: bool,
    /// What the next orders fail with, after they were noted.
    pub(crate) failures: VecDeque<ControlError>,
    /// What was ordered, with its key.
    pub(crate) orders: Vec<(String, Option<RequestKey>)>,
    pub(crate) changes: Vec<MemberChange>,
    /// How long it takes to look at a scenario.
    pub(crate) outline_takes: Duration,
    /// Whether views lag behind the state until somebody waits for them, as on a busy master.
    pub(crate) has_late_views: bool,
    remembered: HashMap<String, (u64, Reply)>,
    state: ClusterState,
    host: Option<WebAddress>,
}

/// The stand-in.
#[derive(Clone)]
pub(crate) struct FakeMaster {
    name: &'static str,
    behind: Arc<Mutex<Behind>>,
    views: Arc<watch::Sender<Option<Arc<RunView>>>>,
    placed_views: Arc<watch::Sender<PlacedView>>,
}

impl FakeMaster {
    /// One with a worker and without a leader.
    pub(crate) fn new(name: &'static str) -> Self {
        let role = Role::Following { leader: None };
        let behind = Behind {
            leadership: Leadership { term: 1, role, without_leader_ms: 0 },
            health: Health { is_alive: true, is_draining: false },
            has_clock_jumped: true,
            failures: VecDeque::new(),
            orders: Vec::new(),
            changes: Vec::new(),
            outline_takes: Duration::ZERO,
            has_late_views: false,
            remembered: HashMap::new(),
            state: ClusterState::default(),
            host: None,
        };
        let fake = Self {
            name,
            behind: Arc::new(Mutex::new(behind)),
            views: Arc::new(watch::channel(None).0),
            placed_views: Arc::new(watch::channel(PlacedView::default()).0),
        };
        let (worker, incarnation) = (WorkerId("w".into()), akrida_model::ids::Incarnation(1));
        fake.apply(Command::RegisterWorker { worker, incarnation, profile: WorkerProfile::default() }).unwrap();
        fake.change_access_now(AccessChange::SetRelayKey(RelayKey([7; 32])), Author::default());
        fake
    }

    pub(crate) fn behind(&self) -> MutexGuard<'_, Behind> {
        self.behind.lock().unwrap()
    }

    pub(crate) fn leads(&self) {
        self.behind().leadership = Leadership { term: 2, role: Role::Leading { is_ready: true }, without_leader_ms: 0 };
    }

    pub(crate) fn follows(&self, leader: Option<u16>) {
        let leader = leader.map(|port| WebAddress { name: "leader".into(), host: "127.0.0.1".into(), port });
        let without_leader_ms = if leader.is_some() { 0 } else { 1 };
        self.behind().leadership = Leadership { term: 2, role: Role::Following { leader }, without_leader_ms };
    }

    fn apply(&self, command: Command) -> Result<Reply, Refusal> {
        self.apply_to(&mut self.behind(), command)
    }

    fn apply_to(&self, behind: &mut Behind, command: Command) -> Result<Reply, Refusal> {
        self.apply_request(behind, command, None)
    }

    /// Views come in the order of what they show: nobody else may apply anything meanwhile.
    fn apply_request(
        &self,
        behind: &mut Behind,
        command: Command,
        request: Option<RequestKey>,
    ) -> Result<Reply, Refusal> {
        let index = akrida_model::ids::LogIndex(behind.state.applied().0 + 1);
        let entry = Entry { index, time_ms: 1_000 * index.0, request, command };
        behind.state.apply(&entry).reply?;
        if !behind.has_late_views {
            self.publish(&behind.state);
        }
        Ok(Reply::Done)
    }

    fn publish(&self, state: &ClusterState) {
        let view = state.run().map(|run| Arc::new(RunView::from_run(run)));
        self.placed_views.send_replace(PlacedView { index: state.applied(), view: view.clone() });
        self.views.send_replace(view);
    }

    fn ordered(&self, order: OperatorCommand, key: Option<RequestKey>) -> Result<Reply, ControlError> {
        let (wanted, order) = match order {
            OperatorCommand::To(run, order) => (Some(run), *order),
            order => (None, order),
        };
        let mut behind = self.behind();
        let known = key.as_ref().and_then(|key| behind.remembered.get(&*key.key).cloned());
        let run = behind.state.run().map(|run| run.id());
        if known.is_none() && wanted.is_some() && wanted != run {
            return Err(Refusal::NoSuchRun.into());
        }
        behind.orders.push((format!("{order:?}").split(['(', ' ']).next().unwrap().to_owned(), key.clone()));
        if let Some(failure) = behind.failures.pop_front() {
            return Err(failure);
        }
        if let (Some(key), Some((fingerprint, reply))) = (&key, known) {
            return if fingerprint == key.fingerprint { Ok(reply) } else { Err(Refusal::KeyReused.into()) };
        }
        let run = run.ok_or(Refusal::NoSuchRun);
        let (command, reply) = match order {
            OperatorCommand::Start(run, spec) => (Command::StartRun { run, spec }, Reply::Run(run)),
            OperatorCommand::Edit { users, rate } => {
                (Command::EditRun { run: run?, at_us: 1, users, rate }, Reply::Done)
            }
            OperatorCommand::Reset => {
                (Command::ResetStatistics { run: run?, at_us: 1, keep_series: false }, Reply::Done)
            }
            OperatorCommand::Stop | OperatorCommand::Interrupt => {
                (Command::StopRun { run: run?, at_us: 1, reason: StopReason::Requested }, Reply::Done)
            }
            OperatorCommand::SetScenario(bundle) => (Command::SetScenario { bundle, replaces: true }, Reply::Done),
            OperatorCommand::Describe(run, words) => (Command::DescribeRun { run, words }, Reply::Done),
            OperatorCommand::Readmit(worker) => (Command::ReadmitWorker { worker }, Reply::Done),
            OperatorCommand::To(..) | OperatorCommand::Cancel(_) => return Err(Refusal::NoSuchRun.into()),
        };
        self.apply_to(&mut behind, command)?;
        if let Reply::Run(run) = reply {
            // Its worker is ready at once.
            self.apply_to(&mut behind, Command::LaunchRun { run })?;
        }
        if let Some(key) = key {
            behind.remembered.insert(key.key.to_string(), (key.fingerprint, reply.clone()));
        }
        Ok(reply)
    }

    /// What the active or last run is.
    pub(crate) fn spec(&self) -> RunSpec {
        self.behind().state.run().unwrap().spec().clone()
    }

    /// Who did what, the newest first.
    pub(crate) fn audit_text(&self) -> Vec<String> {
        let behind = self.behind();
        behind.state.audit().newest().iter().map(|done| format!("{} {}", done.author.who, done.author.what)).collect()
    }

    /// Changes who may do what, past the web port.
    pub(crate) fn change_access_now(&self, change: AccessChange, author: Author) {
        self.apply(Command::Access { change, author }).unwrap();
    }

    /// Starts a run that the master with this name and web port hosts.
    pub(crate) fn start_run_hosted_by(&self, name: &str, port: u16) {
        let plan = akrida_model::plan::Plan::new(1, akrida_model::plan::rate::SpawnRate::ONE_PER_SECOND, None);
        let (run, mut spec) = (RunId(1), Box::new(RunSpec::of_one_class("test", "A", plan)));
        spec.distribution.master_side = Some(HostKind::Master);
        self.apply(Command::StartRun { run, spec }).unwrap();
        let host = HostId { kind: HostKind::Master, name: name.into(), incarnation: akrida_model::ids::Incarnation(1) };
        self.apply(Command::ClaimHost { run, host, after_epoch: 0, at_us: 0 }).unwrap();
        self.behind().host = Some(WebAddress { name: name.into(), host: "127.0.0.1".into(), port });
    }

    /// Ends the active run.
    pub(crate) fn end_run(&self) {
        let run = self.behind().state.run().unwrap().id();
        self.apply(Command::EndRun { run, missing: Vec::new() }).unwrap();
    }
}

impl MasterControl for FakeMaster {
    fn leadership(&self) -> Leadership {
        self.behind().leadership.clone()
    }

    fn health(&self) -> Health {
        self.behind().health
    }

    fn web_address_of(&self, master: &str) -> Option<WebAddress> {
        self.behind().host.clone().filter(|host| *host.name == *master)
    }

    fn has_clock_jumped(&self) -> bool {
        self.behind().has_clock_jumped
    }

    fn views(&self) -> ViewReceiver {
        self.views.subscribe()
    }

    fn placed_views(&self) -> PlacedViewReceiver {
        self.placed_views.subscribe()
    }

    fn current_runs(&self) -> CurrentRuns {
        CurrentRuns {
            active: self.behind().state.active_runs().map(|run| run.id()).collect(),
            ..CurrentRuns::default()
        }
    }

    fn queue_status(&self, run: RunId) -> Answering<'_, Option<QueueStatus>> {
        Box::pin(async move { Ok(QueueStatus::find(&self.behind().state, run)) })
    }

    fn renew_queued(&self, _: RunId) -> Answering<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn status(&self) -> Answering<'_, ClusterStatus> {
        let status = ClusterStatus { name: self.name.to_owned(), ..ClusterStatus::default() };
        Box::pin(async move { Ok(status) })
    }

    fn order(&self, order: OperatorCommand, key: Option<RequestKey>) -> Answering<'_, Reply> {
        Box::pin(async move { self.ordered(order, key) })
    }

    fn outcome_of(&self, key: Option<RequestKey>) -> Answering<'_, Option<Reply>> {
        let known = key.and_then(|key| Some((self.behind().remembered.get(&*key.key).cloned()?, key.fingerprint)));
        Box::pin(async move {
            match known {
                Some(((fingerprint, _), asked)) if fingerprint != asked => Err(Refusal::KeyReused.into()),
                known => Ok(known.map(|((_, reply), _)| reply)),
            }
        })
    }

    fn read_barrier(&self) -> Answering<'_, ()> {
        Box::pin(async move {
            let leads = matches!(self.leadership().role, Role::Leading { is_ready: true });
            if leads { self.catch_up().await } else { Err(ControlError::NotLeader) }
        })
    }

    fn catch_up(&self) -> Answering<'_, ()> {
        let behind = self.behind();
        if behind.has_late_views {
            self.publish(&behind.state);
        }
        Box::pin(async { Ok(()) })
    }

    fn runs(&self) -> Answering<'_, Vec<TrendRun>> {
        let point = |line| TrendPoint { line, elapsed_s: 0.0, percentiles_us: [None; 3] };
        let runs =
            self.views.borrow().iter().map(|view| TrendRun::from_point(&point(RunLine::from(&**view)))).collect();
        Box::pin(async move { Ok(runs) })
    }

    fn run_view(&self, run: RunId) -> Answering<'_, Option<Arc<RunView>>> {
        let view = self.views.borrow().clone().filter(|view| view.run.id == run);
        Box::pin(async move { Ok(view) })
    }

    fn scenario(&self) -> Answering<'_, Option<Arc<Bundle>>> {
        let kept = self.behind().state.scenario().cloned();
        Box::pin(async move { Ok(Some(kept.unwrap_or_else(|| Arc::new(bundle())))) })
    }

    fn scenario_of(&self, run: RunId) -> Answering<'_, Option<Arc<Bundle>>> {
        let of_run = self.behind().state.find_run(run).and_then(|run| run.spec().bundle.clone());
        Box::pin(async move { Ok(of_run) })
    }

    fn lacking_chunks(&self, chunks: Vec<ChunkHash>) -> Answering<'_, Vec<ChunkHash>> {
        Box::pin(async move { Ok(chunks) })
    }

    fn keep_chunk(&self, chunk: ChunkHash, content: Bytes) -> Answering<'_, ()> {
        Box::pin(
            async move { if ChunkHash::compute(&content) == chunk { Ok(()) } else { Err(ControlError::OtherContent) } },
        )
    }

    fn gather_files(&self, bundle: Arc<Bundle>) -> Answering<'_, ()> {
        Box::pin(async move { if bundle.large_files.is_empty() { Ok(()) } else { Err(ControlError::FilesLacking) } })
    }

    fn worker_logs(&self) -> Answering<'_, BTreeMap<String, Arc<[Arc<str>]>>> {
        let lines: [Arc<str>; 2] = ["another line".into(), "WARN it is hot".into()];
        Box::pin(async move { Ok(BTreeMap::from([("w".to_owned(), lines.into())])) })
    }

    fn access(&self) -> Arc<Access> {
        Arc::clone(self.behind().state.access())
    }

    fn change_access(&self, change: AccessChange, author: Author, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            self.read_barrier().await?;
            self.apply_request(&mut self.behind(), Command::Access { change, author }, key)?;
            Ok(())
        })
    }

    fn audit(&self) -> Answering<'_, Vec<Audited>> {
        let audit = self.behind().state.audit().newest().into_iter().cloned().collect();
        Box::pin(async move { Ok(audit) })
    }

    fn change_members(&self, change: MemberChange, _: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            if change == MemberChange::Remove("unknown".to_owned()) {
                return Err(ControlError::Impossible("there is no master unknown".to_owned()));
            }
            self.behind().changes.push(change);
            Ok(())
        })
    }

    fn snapshot(&self) -> Answering<'_, Bytes> {
        Box::pin(async move { Ok(Bytes::from_static(b"snapshot")) })
    }

    fn digest(&self) -> Answering<'_, StateDigest> {
        Box::pin(async move { Ok(StateDigest { applied: 7, digest: "d1".to_owned() }) })
    }
}
