//! A worker: `WorkerCore` wired as in the program's worker actor, links to all masters, and an engine.
//!
//! - [`masters`]: its links, and which master leads
//! - [`engine`]: its users; [`open_model`]: those that exist for arrivals; [`rows`]: the rows that they draw
//! - `users` and `arrivals`: what the core's orders do to them

mod arrivals;
pub(crate) mod engine;
mod hooks;
mod iterations;
pub(crate) mod masters;
mod open_model;
mod rows;
mod users;

use akrida_cluster::worker::{Input, Output, WorkerCore};
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use akrida_wire::hooks::JobId;
use akrida_wire::{FromWorker, ToWorker};
use engine::Load;
use masters::Masters;

use crate::bugs::Bug;
use crate::clock::{Clock, MS, Monotonic, SECOND};
use crate::event::{Event, Node, WorkerEvent};
use crate::invariants::ledger::SealedBy;
use crate::message::{ConnectionId, Up};
use crate::world::World;

/// A worker by its place.
#[derive(Debug)]
pub(crate) struct Worker {
    pub(crate) id: WorkerId,
    pub(crate) clock: Clock,
    pub(crate) profile: WorkerProfile,
    /// The number of its last process.
    pub(crate) life: u64,
    pub(crate) process: Option<Process>,
}

/// The process of a worker.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) life: u64,
    pub(crate) incarnation: Incarnation,
    mono: Monotonic,
    core: WorkerCore,
    pub(crate) masters: Masters,
    /// The load of the current run, and what is left of others.
    pub(crate) loads: Vec<Load>,
    preparations: u64,
    /// The job of the hook that it runs.
    hook: Option<JobId>,
    /// Until when users may send requests, by its own clock; as all users see it.
    permit_until_us: u64,
    /// The number of the timer that counts, and when it goes off.
    timer: u64,
    timer_due_us: u64,
    pub(crate) frozen: Option<Vec<WorkerEvent>>,
    /// Whether it was asked to shut down gracefully.
    pub(crate) retires: bool,
}

impl Worker {
    pub(crate) fn new(at: usize, clock: Clock, profile: WorkerProfile) -> Self {
        let id = WorkerId(format!("worker-{at}").into());
        Self { id, clock, profile, life: 0, process: None }
    }

    /// Whether a particular incarnation of it goes on and is not paused.
    pub(crate) fn is_awake_in(&self, life: u64) -> bool {
        self.process.as_ref().is_some_and(|process| process.life == life && process.frozen.is_none())
    }
}

impl Process {
    /// The load that is on, or is being prepared.
    pub(crate) fn load(&mut self) -> Option<&mut Load> {
        self.loads.iter_mut().find(|load| !load.is_abandoned)
    }

    /// Whether its users may send requests.
    pub(crate) fn may_send(&self, now_us: u64) -> bool {
        self.frozen.is_none() && self.mono.at(now_us) < self.permit_until_us
    }
}

impl World {
    pub(crate) fn worker_id(&self, at: usize) -> WorkerId {
        self.workers[at].id.clone()
    }

    pub(crate) fn start_worker(&mut self, at: usize) {
        let now_us = self.schedule.now_us();
        let worker = &mut self.workers[at];
        if worker.process.is_some() {
            return;
        }
        worker.life += 1;
        let incarnation = Incarnation(self.random.u64(1..));
        worker.process = Some(Process {
            life: worker.life,
            incarnation,
            mono: Monotonic::started(worker.clock, now_us),
            core: WorkerCore::new(worker.id.clone(), incarnation, worker.profile.clone()),
            masters: Masters::default(),
            loads: Vec::new(),
            preparations: 0,
            hook: None,
            permit_until_us: u64::MAX,
            timer: 0,
            timer_due_us: u64::MAX,
            frozen: None,
            retires: false,
        });
        self.note(format_args!("worker {at} starts"));
        for master in 0..self.masters.len() {
            let wait_us = self.random.u64(MS..300 * MS);
            self.plan_at_worker(at, wait_us, WorkerEvent::Connect(master));
        }
    }

    /// A worker's process is gone, and its users with it.
    pub(crate) fn end_worker(&mut self, at: usize, says_so: bool) {
        let Some(process) = self.workers[at].process.take() else { return };
        for load in &process.loads {
            load.users().for_each(|(_, user)| self.oracle.slots.ended(load.run, user, at));
        }
        self.note(format_args!("worker {at} is gone"));
        self.close_all_of(Node::Worker(at), process.life, says_so);
    }

    pub(crate) fn plan_at_worker(&mut self, at: usize, wait_us: u64, what: WorkerEvent) {
        let life = self.workers[at].life;
        self.schedule.after(wait_us, Event::Worker { at, life, what });
    }

    /// Something happens to a worker: now, after its pause, or never.
    pub(crate) fn happen_at_worker(&mut self, at: usize, life: u64, what: WorkerEvent) {
        let worker = &mut self.workers[at];
        let Some(process) = worker.process.as_mut().filter(|_| worker.life == life) else { return };
        if let Some(frozen) = &mut process.frozen {
            return frozen.push(what);
        }
        let is_timer = matches!(what, WorkerEvent::Tick(timer) if timer == process.timer);
        if is_timer {
            process.timer_due_us = u64::MAX;
        }
        self.record_load(at);
        match what {
            WorkerEvent::Tick(_) if is_timer => self.step_worker(at, Input::Tick),
            WorkerEvent::Tick(_) => {}
            WorkerEvent::Connect(master) => self.worker_connects(at, master),
            WorkerEvent::Arrived(link) => self.worker_reads(at, link),
            WorkerEvent::Prepared(preparation) => self.prepared(at, preparation),
            WorkerEvent::OfRun(run, event) => self.step_worker(at, Input::OfRun { run, event }),
            WorkerEvent::HookEnded(job, completed) => self.end_hook(at, job, completed),
            WorkerEvent::Collect(preparation) => self.collect(at, preparation),
            WorkerEvent::Sample(token) => self.sample(at, token),
            WorkerEvent::Arrivals { preparation, timer } => self.arrivals_are_due(at, preparation, timer),
            WorkerEvent::Serve(token) => self.serve(at, token),
            WorkerEvent::UserEnded(token) => self.user_ended(at, token),
        }
    }

    fn worker_connects(&mut self, at: usize, master: usize) {
        let has = self.workers[at].process.as_ref().is_some_and(|process| process.masters.has(master));
        if !has
            && let Some(link) = self.connect(at, master)
            && let Some(process) = &mut self.workers[at].process
        {
            process.masters.connected(master, link);
        }
        let wait_us = self.random.u64(300 * MS..900 * MS);
        self.plan_at_worker(at, wait_us, WorkerEvent::Connect(master));
    }

    fn worker_reads(&mut self, at: usize, link: ConnectionId) {
        let Some(master) = self.links.connections.get(&link).map(|connection| connection.master) else { return };
        let Some(what) = self.take_down(link) else { return };
        self.note(format_args!("worker {at} < {link} {master}: {what:?}"));
        if matches!(what, crate::message::Down::Closed) {
            return self.close_at_worker(link, false);
        }
        let Some(process) = &mut self.workers[at].process else { return };
        let inputs = process.masters.receive(master, link, what);
        inputs.into_iter().for_each(|input| self.step_worker(at, input));
    }

    /// The worker's side of a link is closed.
    pub(crate) fn worker_lost_link(&mut self, link: ConnectionId) {
        let is_of = |process: &Process| process.masters.is_any(link);
        let at = self.workers.iter().position(|worker| worker.process.as_ref().is_some_and(is_of));
        let Some(at) = at else { return };
        let Some(process) = &mut self.workers[at].process else { return };
        let inputs = process.masters.lost(link);
        inputs.into_iter().for_each(|input| self.step_worker(at, input));
    }

    /// Passes an input to the core and executes its outputs.
    pub(crate) fn step_worker(&mut self, at: usize, input: Input) {
        let now_us = self.schedule.now_us();
        self.check_confirmed(at, &input);
        self.plant_repeated_hook(at, &input);
        if let Input::Message(ToWorker::Begin(assignment)) = &input {
            self.check_leaves_no_run(at, assignment.run);
        }
        self.record_load(at);
        let Some(process) = &mut self.workers[at].process else { return };
        let outputs = process.core.step(input, process.mono.at(now_us));
        process.permit_until_us = process.core.may_send_until_us();
        outputs.into_iter().for_each(|output| self.execute_worker_output(at, output));
        self.arm_timer(at);
    }

    pub(crate) fn report_lack_of_leader(&mut self, at: usize) {
        let Some(process) = self.workers[at].process.as_ref().filter(|process| process.frozen.is_none()) else {
            return;
        };
        if process.core.lacks_leader(process.mono.at(self.schedule.now_us())) {
            process
                .masters
                .connections()
                .into_iter()
                .for_each(|link| self.send_up(link, Up::Message(FromWorker::NoLeader)));
        }
    }

    fn execute_worker_output(&mut self, at: usize, output: Output) {
        match output {
            Output::Send(message) => self.send_from_worker(at, message),
            Output::Heartbeat { sent_us, running } => {
                let users =
                    self.workers[at].process.iter().flat_map(|process| &process.loads).map(Load::len).sum::<usize>();
                let vitals =
                    WorkerHealth { users: users as u64, cpu_permille: 100, memory_bytes: 1, ..WorkerHealth::default() };
                self.send_from_worker(at, FromWorker::Heartbeat { sent_us, running, vitals });
            }
            Output::Retired { .. } => self.worker_leaves(at),
            Output::Rejected { reason } => {
                self.note(format_args!("worker {at} is rejected: {reason}"));
                self.worker_leaves(at);
            }
            of_users => self.execute_on_users(at, of_users),
        }
    }

    fn send_from_worker(&mut self, at: usize, mut message: FromWorker) {
        if let FromWorker::Delta(delta) = &mut message {
            if let (Some(Bug::HideOutage), Some(report)) = (self.bug, &mut delta.interval.load) {
                report.time.delivered_us += std::mem::take(&mut report.time.suspended_us);
            }
            self.oracle.sent(delta);
        }
        let Some(process) = &self.workers[at].process else { return };
        let Some(link) = process.masters.to_leader() else { return };
        self.note(format_args!("worker {at} > {link}: {message:?}"));
        self.send_up(link, Up::Message(message));
    }

    /// A worker that is done ends once its last messages are on their way, and comes back later.
    fn worker_leaves(&mut self, at: usize) {
        let wait_us = self.random.u64(SECOND..5 * SECOND);
        self.schedule.after(wait_us, Event::Start(Node::Worker(at)));
        self.end_worker(at, true);
    }

    fn arm_timer(&mut self, at: usize) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let Some(next_us) = process.core.next_tick_us() else { return };
        let due_us = process.mono.when(next_us).max(now_us);
        if due_us == process.timer_due_us {
            return;
        }
        process.timer += 1;
        process.timer_due_us = due_us;
        let (life, timer) = (process.life, process.timer);
        self.schedule.at(due_us, Event::Worker { at, life, what: WorkerEvent::Tick(timer) });
    }
}

impl World {
    /// Deltas that a worker is about to drop because they are acknowledged must have been accepted.
    fn check_confirmed(&mut self, at: usize, input: &Input) {
        let Input::Message(message) = input else { return };
        let (of, seq) = match message {
            ToWorker::Acknowledge { run, seq } | ToWorker::Flush { run, last_seq: seq, .. } => (Some(*run), *seq),
            ToWorker::Welcome { last_seq, .. } => (None, *last_seq),
            _ => return,
        };
        let worker = self.worker_id(at);
        let Some(process) = &mut self.workers[at].process else { return };
        let incarnation = process.incarnation;
        let Some(load) = process.load().filter(|load| of.is_none_or(|run| run == load.run)) else { return };
        let (run, position, preparation) = (load.run, load.position, load.preparation);
        let by = SealedBy { run, worker, incarnation, position, preparation };
        let confirmed = self.oracle.ledger.confirmed(&by, seq);
        self.oracle.check(confirmed);
    }
}
