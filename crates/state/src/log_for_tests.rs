//! A log in memory: commands in, replies and effects out. Every entry is applied twice, on two replicas that must stay
//! equal to the byte. The tests of `akrida-results` use it too.

use akrida_model::ids::{Incarnation, LogIndex, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;

use crate::command::{DeltaBatch, DeltaPart, LossPolicy, Refusal, RunSpec, WorkerPolicy};
use crate::worker::{LossReason, WorkerProfile};
use crate::*;

pub const RUN: RunId = RunId(7);

pub struct Log {
    pub state: ClusterState,
    pub next: u64,
    pub time_ms: u64,
    /// Whether every entry is applied by a restored replica too.
    pub has_twin: bool,
}

impl Log {
    #[allow(clippy::new_without_default, reason = "tests")]
    pub fn new() -> Self {
        Self { state: ClusterState::default(), next: 1, time_ms: 1_000, has_twin: true }
    }

    pub fn with_workers(names: &[&str]) -> Self {
        let mut log = Self::new();
        names.iter().for_each(|name| log.register(name, 1));
        log
    }

    /// A run that is launched.
    pub fn running(names: &[&str], spec: RunSpec) -> Self {
        let mut log = Self::with_workers(names);
        log.start(spec).expect("starts");
        log.apply(Command::LaunchRun { run: RUN }).expect("launches");
        log
    }

    pub fn register(&mut self, name: &str, incarnation: u64) {
        self.register_as(name, incarnation, WorkerProfile::default());
    }

    pub fn register_as(&mut self, name: &str, incarnation: u64, profile: WorkerProfile) {
        let incarnation = Incarnation(incarnation);
        self.apply(Command::RegisterWorker { worker: worker(name), incarnation, profile }).expect("registers");
    }

    pub fn start(&mut self, spec: RunSpec) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::StartRun { run: RUN, spec: Box::new(spec) })
    }

    pub fn lose(&mut self, name: &str, reason: LossReason) -> Vec<Effect> {
        let (worker, incarnation) = (worker(name), Incarnation(1));
        self.apply(Command::LoseWorker { worker, incarnation, reason }).expect("is present")
    }

    pub fn admit(&mut self, name: &str, incarnation: u64) -> Vec<Effect> {
        let (worker, incarnation) = (worker(name), Incarnation(incarnation));
        self.apply(Command::AdmitWorker { run: RUN, worker, incarnation }).expect("joins")
    }

    pub fn release(&mut self, name: &str, epoch: u64) -> Vec<Effect> {
        let (worker, incarnation) = (worker(name), Incarnation(1));
        self.apply(Command::ReleaseSlots { run: RUN, worker, incarnation, epoch }).expect("takes part")
    }

    pub fn apply(&mut self, command: Command) -> Result<Vec<Effect>, Refusal> {
        let applied = self.apply_as(command, None);
        applied.reply.map(|_| applied.effects)
    }

    pub fn apply_as(&mut self, command: Command, request: Option<RequestKey>) -> Applied {
        let entry = Entry { index: LogIndex(self.next), time_ms: self.time_ms, request, command };
        self.next += 1;
        self.time_ms += 1;
        if !self.has_twin {
            return self.state.apply(&entry);
        }
        let mut replica = ClusterState::from_bytes(&self.state.to_bytes()).expect("its own snapshot");
        let applied = self.state.apply(&entry);
        assert_eq!(replica.apply(&entry), applied, "a restored replica does the same");
        assert_eq!(replica.to_bytes(), self.state.to_bytes(), "and has the same bytes");
        applied
    }

    pub fn run(&self) -> &run::Run {
        self.state.run().expect("a run")
    }

    pub fn requests(&self) -> u64 {
        self.run().stats().total.total().requests()
    }

    /// How many slots each participant may run, by position.
    pub fn kept(&self) -> Vec<u64> {
        (0..self.run().participants().len()).map(|position| self.run().slots().kept_by(position).len()).collect()
    }
}

pub fn worker(name: &str) -> WorkerId {
    WorkerId(name.into())
}

pub fn spec(on_loss: LossPolicy) -> RunSpec {
    let plan = Plan::new(1_000, SpawnRate::per_second(100.0).expect("valid"), None);
    let distribution = WorkerPolicy { on_loss, ..WorkerPolicy::default() };
    RunSpec { distribution, ..RunSpec::of_one_class("test", "A", plan) }
}

pub fn part(name: &str, first: u64, last: u64) -> DeltaPart {
    let (first, last) = (Seq(first), Seq(last));
    DeltaPart { worker: worker(name), incarnation: Incarnation(1), first, last, finished: false, exchanges_so_far: 0 }
}

pub fn last_part(name: &str, seq: u64) -> DeltaPart {
    DeltaPart { finished: true, ..part(name, seq, seq) }
}

/// A batch in which every delta counts one request.
pub fn batch(parts: Vec<DeltaPart>) -> Command {
    batch_with_cpu(parts, 0)
}

pub fn batch_with_cpu(parts: Vec<DeltaPart>, cpu_permille: u16) -> Command {
    batch_with_load(parts, 1, cpu_permille)
}

/// A batch of workers with so many users each.
pub fn batch_with_load(parts: Vec<DeltaPart>, users: u64, cpu_permille: u16) -> Command {
    let mut intervals = MergedIntervals::default();
    for part in &parts {
        for seq in part.first.0..=part.last.0 {
            let mut measurements = Measurements::default();
            let endpoint = measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default();
            endpoint.ok_latency.record(seq);
            let (from_us, to_us) = ((seq - 1) * 1_000_000, seq * 1_000_000);
            let interval =
                Interval { from_us, to_us, users: vec![users], cpu_permille, measurements, ..Interval::default() };
            intervals.add(&part.worker, &interval);
        }
    }
    Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts, intervals }))
}

/// The same batch, of workers that have no memory for all of their users.
pub fn held_back(batch: Command) -> Command {
    let Command::MergeDeltas(mut batch) = batch else { panic!("no statistics: {batch:?}") };
    let figures = batch.intervals.seconds.values_mut().flat_map(|merged| merged.workers.values_mut());
    figures.for_each(|figures| figures.is_held_back = true);
    Command::MergeDeltas(batch)
}
