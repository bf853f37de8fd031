//! G: when faults have ended the cluster heals: it ends the run that goes on, accepts a new one and serves it, and nothing
//! that is measured from then on gets lost.

use akrida_model::ids::RunId;
use akrida_state::ClusterState;
use akrida_state::command::LossPolicy;
use akrida_state::participant::ParticipantState;
use akrida_state::request::Reply;
use akrida_state::run::{Run, RunPhase};

use crate::clock::{MS, SECOND};
use crate::disk::GOOD_WRITE_US;
use crate::event::{Event, Node};
use crate::invariants::report::Invariant;
use crate::master;
use crate::message::ActionId;
use crate::stage::Stage;
use crate::worker::{Process, Worker};
use crate::workload::{OperatorRequest, spec};
use crate::world::World;

/// How often healing is checked.
const POLL_INTERVAL_US: u64 = 200 * MS;
/// How long any stage may take. Longer than a lease, a drain, a rebalance and a few timeouts together, and than loads
/// that follow each other while workers report every 10 s.
const STAGE_US_MAX: u64 = 120 * SECOND;
/// How long the new run goes on once all users are there.
const SERVED_US: u64 = 6 * SECOND;

impl World {
    pub(crate) fn start_healing_later(&mut self) {
        self.schedule.after(self.pace.chaos_us, Event::CheckHealing);
    }

    /// Ends all faults.
    fn heal(&mut self) {
        self.note(format_args!("faults end"));
        self.faults.are_over = true;
        self.clients.is_busy = false;
        self.network.heal();
        self.pace.unprepared_permille = 0;
        self.pace.answers_lost_percent = 0;
        for at in 0..self.masters.len() {
            (self.masters[at].lag_us, self.masters[at].disk.write_us) = (MS, GOOD_WRITE_US);
            self.wake(Node::Master(at), self.masters[at].life);
            self.start_master(at);
        }
        for at in 0..self.workers.len() {
            self.wake(Node::Worker(at), self.workers[at].life);
            self.start_worker(at);
        }
    }

    /// Checks whether the next stage has been reached.
    pub(crate) fn check_healing(&mut self) {
        self.schedule.after(POLL_INTERVAL_US, Event::CheckHealing);
        let now_us = self.schedule.now_us();
        if self.stage.since_us().is_some_and(|since_us| now_us - since_us > STAGE_US_MAX) {
            let what = format!("{:?} takes too long: {}", self.stage, self.describe());
            return self.oracle.fail(Invariant::G, what);
        }
        let next = self.next_stage(now_us);
        self.check_free_workers_are_used();
        if let Some(next) = next {
            self.note(format_args!("stage: {next:?}"));
            self.stage = next;
        }
    }

    fn next_stage(&mut self, now_us: u64) -> Option<Stage> {
        match self.stage {
            Stage::Chaos => {
                self.heal();
                Some(Stage::Gathering { since_us: now_us })
            }
            Stage::Gathering { .. } => self.have_gathered().then(|| self.recovering(now_us)),
            Stage::Recovering { queued, .. }
                if self.queued().is_some_and(|now| now < queued) && !self.has_recovered() =>
            {
                Some(self.recovering(now_us))
            }
            Stage::Recovering { .. } => (self.has_recovered() && self.have_all_chunks()).then(|| {
                if self.features.is_shared {
                    return Stage::Draining { since_us: now_us, left: usize::MAX };
                }
                let was_asked = self.phase() == Some(Some(RunPhase::Active));
                if was_asked {
                    self.want(OperatorRequest::Stop);
                }
                Stage::Stopping { since_us: now_us, was_asked }
            }),
            Stage::Draining { left, .. } => self.drain(left, now_us),
            Stage::Stopping { was_asked, .. } => (self.is_over() && self.clients.are_done()).then(|| {
                let ended: Vec<_> = self.state().into_iter().flat_map(ClusterState::runs).map(|run| run.id()).collect();
                for (age, run) in ended.into_iter().enumerate() {
                    self.check_ended_run(run, was_asked && age == 0);
                }
                let users = self.random.u64(2..self.pace.users_max.max(3));
                let spec = self.load_kind.shape(spec(users, 50, None));
                let action = self.want(OperatorRequest::Start(Box::new(spec)));
                Stage::Starting { since_us: now_us, action }
            }),
            Stage::Starting { action, .. } => self.started(action).map(|run| Stage::Serving { since_us: now_us, run }),
            Stage::Serving { since_us, run } => (now_us - since_us > SERVED_US && self.has_recovered()).then(|| {
                self.want(OperatorRequest::Stop);
                Stage::Ending { since_us: now_us, run }
            }),
            Stage::Ending { run, .. } => self.is_over().then(|| {
                self.check_served(run);
                self.account_for(run);
                Stage::Agreeing { since_us: now_us }
            }),
            Stage::Agreeing { .. } => self.masters_agree().then_some(Stage::Done),
            Stage::Done => None,
        }
    }

    fn queued(&self) -> Option<usize> {
        self.state().map(|state| state.queue().count())
    }

    fn recovering(&self, since_us: u64) -> Stage {
        Stage::Recovering { since_us, queued: self.queued().unwrap_or(0) }
    }

    fn drain(&mut self, left_before: usize, now_us: u64) -> Option<Stage> {
        let state = self.state().filter(|_| self.clients.are_done())?;
        let left = state.active_runs().count() + state.queue().count();
        let loaded = state.active_runs().find(|run| run.phase() == RunPhase::Active).map(|run| run.id());
        if let Some(run) = loaded {
            self.want(OperatorRequest::To(run, Box::new(OperatorRequest::Stop)));
        }
        match left {
            0 => Some(Stage::Stopping { since_us: now_us, was_asked: false }),
            _ => (left < left_before).then_some(Stage::Draining { since_us: now_us, left }),
        }
    }

    /// The master that leads in the highest term.
    fn leader(&self) -> Option<&master::Process> {
        let processes = self.masters.iter().filter_map(|master| master.process.as_ref());
        let leading = processes.filter_map(|process| Some((process.leads()?, process)));
        leading.max_by_key(|(term, _)| *term).map(|(_, process)| process)
    }

    /// The state of the leader.
    pub(crate) fn state(&self) -> Option<&ClusterState> {
        self.leader().map(|process| process.wiring.master().state())
    }

    /// The phase of the run, if there is one; the outer `None` means that there is no leader.
    fn phase(&self) -> Option<Option<RunPhase>> {
        Some(self.state()?.run().map(Run::phase))
    }

    fn is_over(&self) -> bool {
        self.state().is_some_and(|state| !state.has_active_run())
    }

    /// Whether every worker is registered as it is and speaks with the leader, every client knows what came of its action, and
    /// the members are as the operator wants them.
    fn have_gathered(&self) -> bool {
        let Some(leader) = self.leader().filter(|leader| leader.wiring.master().pending() == 0) else { return false };
        let state = leader.wiring.master().state();
        let is_there = |worker: &Worker| {
            let process = worker.process.as_ref();
            let known = state.worker(&worker.id).filter(|known| known.is_present);
            // One that is registered and has lost its link without knowing it may be about to be given up.
            let is_known = |process: &Process| {
                let link = leader.wiring.link_of(&worker.id, process.incarnation).copied();
                link.is_some()
                    && link == process.masters.to_leader()
                    && known.is_some_and(|known| known.incarnation == process.incarnation)
            };
            process.is_some_and(|process| !process.retires && is_known(process))
        };
        self.workers.iter().all(is_there)
            && self.clients.are_done()
            && self.operator.is_idle()
            && self.has_autostart_ended()
    }

    /// Whether every master configured to autostart a run knows its outcome.
    fn has_autostart_ended(&self) -> bool {
        let mut processes = self.masters.iter().filter_map(|master| master.process.as_ref());
        processes.all(|process| process.autostart.as_ref().is_none_or(|autostart| autostart.has_outcome()))
    }

    /// Whether every master has the chunks that the state names, except those that were lost with all their disks.
    fn have_all_chunks(&self) -> bool {
        let disks = || self.masters.iter().filter(|master| master.is_in_use).map(|master| &master.disk);
        self.state().map(ClusterState::chunks).unwrap_or_default().into_iter().all(|chunk| {
            let copies = disks().filter(|disk| disk.chunks().any(|held| held == chunk)).count();
            copies == 0 || copies == disks().count()
        })
    }

    /// Whether all active runs have recovered: every user that should run does so exactly once. In the open model,
    /// whether all arrivals are served.
    fn has_recovered(&self) -> bool {
        self.state().is_some_and(|state| state.active_runs().all(|run| self.has_run_recovered(run)))
    }

    fn has_run_recovered(&self, run: &Run) -> bool {
        match run.phase() {
            RunPhase::Preparing => return false,
            RunPhase::Stopping | RunPhase::Ended => return true,
            RunPhase::Active => {}
        }
        if !run.plan().loads().is_empty() {
            // All but the first end by themselves, whatever was lost.
            return run.plan().loads()[1..].iter().all(|load| load.is_over_at(run.stats().until_us));
        }
        if run.spec().distribution.on_loss != LossPolicy::Replace || run.plan().ends_at_us().is_some() {
            return true;
        }
        if run.live().all(|(_, known)| known.users_max.is_some()) && run.idle_users_max() > 0 {
            // Its workers are too small for all of its users, and the run reports that.
            return true;
        }
        if run.plan().arrivals().is_some() {
            return self.serves_arrivals(run);
        }
        (0..run.plan().last_target()).all(|user| self.oracle.slots.find_runners(run.id(), user).len() == 1)
    }

    /// Whether every slot is where it stays, and each worker that has slots has served an arrival since this stage
    /// began.
    fn serves_arrivals(&self, run: &Run) -> bool {
        let slots = run.slots();
        if slots.is_moving() || slots.users_of_nobody(run.plan().users_max()) > 0 {
            return false;
        }
        let mut has_slots = vec![false; run.participants().len()];
        slots.owned().for_each(|(_, owner)| has_slots[owner] = true);
        let mut owners = run.participants().iter().zip(has_slots).filter(|(_, has_slots)| *has_slots);
        owners.all(|(owner, _)| {
            let at = self.workers.iter().position(|worker| worker.id == owner.worker);
            at.and_then(|at| self.oracle.arrivals.last_served_us(run.id(), at)) >= self.stage.since_us()
        })
    }

    fn started(&mut self, action: ActionId) -> Option<RunId> {
        match self.clients.outcome(action)? {
            Ok(Reply::Run(run)) => {
                let run = *run;
                (self.phase() == Some(Some(RunPhase::Active))).then_some(run)
            }
            other => {
                let what = format!("a healed cluster does not start a run: {other:?}");
                self.oracle.fail(Invariant::G, what);
                None
            }
        }
    }

    /// Everything from a worker that took part to the end must be counted; if the run ended after faults had stopped,
    /// that applies to every worker.
    fn check_ended_run(&mut self, id: RunId, all_was_well: bool) {
        let Some(run) = self.state().and_then(|state| state.find_run(id)) else { return };
        if all_was_well && !run.missing().is_empty() {
            let what = format!("{:?} never sent their last deltas, although faults had ended", run.missing());
            return self.oracle.fail(Invariant::G, what);
        }
        let finished = run.participants().iter().enumerate();
        let finished = finished.filter(|(_, known)| known.state == ParticipantState::Finished);
        let places: Vec<usize> = finished.map(|(at, _)| at).collect();
        for place in places {
            let whole = self.oracle.ledger.is_whole(id, place);
            self.oracle.check(whole);
        }
    }

    /// The run that the healed cluster has served is whole.
    fn check_served(&mut self, id: RunId) {
        self.check_ended_run(id, true);
        let Some(run) = self.state().and_then(|state| state.open_run(id)) else {
            return self.oracle.fail(Invariant::G, format!("run {id} is not the last one"));
        };
        let counted = run.stats().total.total().requests();
        let all_finished = run.participants().iter().all(|known| known.state == ParticipantState::Finished);
        let measured = self.oracle.ledger.measured(id);
        if counted != measured || counted == 0 {
            let what = format!("{counted} of {measured} requests count, although nothing went wrong");
            return self.oracle.fail(Invariant::A, what);
        }
        if !all_finished || !run.missing().is_empty() || !run.losses().is_empty() {
            let what = format!("a run without faults ended with {:?}", run.participants());
            self.oracle.fail(Invariant::G, what);
        }
    }

    /// Of every arrival and every row of that run it is known what became of it.
    fn account_for(&mut self, id: RunId) {
        let Some(run) = self.state().and_then(|state| state.open_run(id)) else { return };
        let (arrivals, rows) = (self.oracle.arrivals.account(run), self.oracle.rows.account(run));
        let stranded = self
            .state()
            .into_iter()
            .flat_map(|state| state.runs())
            .try_for_each(|run| self.oracle.rows.check_exhaustion(run));
        self.oracle.check(stranded);
        self.oracle.check(arrivals);
        self.oracle.check(rows);
    }

    /// Whether all masters have applied the same, and whether that gave the same.
    fn masters_agree(&mut self) -> bool {
        let running = self.masters.iter().filter(|master| master.is_in_use);
        let states: Vec<_> =
            running.map(|master| master.process.as_ref().map(|process| process.wiring.master().state())).collect();
        let applied = self.oracle.log.applied;
        if states.iter().any(|state| state.is_none_or(|state| state.applied().0 != applied)) {
            return false;
        }
        let compared: Result<(), String> =
            states.into_iter().flatten().try_for_each(|state| self.oracle.log.compare(state));
        self.oracle.check(compared.map_err(|what| (Invariant::E, what)));
        true
    }

    /// What there is to see when something does not come about.
    fn describe(&self) -> String {
        let state = self.state();
        let runs = state.into_iter().flat_map(ClusterState::open_runs);
        let workers: Vec<_> = state.into_iter().flat_map(ClusterState::workers).collect();
        let phase: Vec<_> = runs.map(|run| (run.id(), run.phase(), run.participants())).collect();
        let leading: Vec<_> = self
            .masters
            .iter()
            .map(|master| (master.is_in_use, master.process.as_ref().map(|process| process.replica.status())))
            .collect();
        format!("run {phase:?}, workers {workers:?}, operator {:?}, masters {leading:?}", self.operator)
    }
}
