//! Faults: what goes wrong, and for how long. Which kinds of faults there are differs from seed to seed.

use fastrand::Rng;

use crate::bugs::Bug;
use crate::clock::{MS, SECOND};
use crate::disk::GOOD_WRITE_US;
use crate::event::{Event, Fault, MasterEvent, Node};
use crate::settings::{draw_settings, draw_shortest};
use crate::world::World;

/// Kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Split,
    /// Masters do not reach each other, and workers reach all of them.
    SplitMasters,
    /// A worker reaches only some of the masters.
    CutWorker,
    OneWay,
    Isolate,
    Bridge,
    Loss,
    SlowNetwork,
    SlowDisk,
    /// The storage that all masters share is stalled.
    StallDisks,
    Lag,
    /// A master dies as soon as it has voted, and is back at once, while the others elect a leader.
    CrashVoter,
    PauseMaster,
    CrashMaster,
    CrashAllMasters,
    PauseWorker,
    CrashWorker,
    RetireWorker,
    ClockJump,
    Members,
    Nothing,
    /// One direction between all workers and one master is cut.
    CutAllWorkers,
    /// A healthy master is to be removed while two others are down.
    RemoveInOutage,
}

const KINDS: [Kind; 23] = [
    Kind::CutAllWorkers,
    Kind::RemoveInOutage,
    Kind::Split,
    Kind::SplitMasters,
    Kind::CutWorker,
    Kind::OneWay,
    Kind::Isolate,
    Kind::Bridge,
    Kind::Loss,
    Kind::SlowNetwork,
    Kind::SlowDisk,
    Kind::StallDisks,
    Kind::Lag,
    Kind::CrashVoter,
    Kind::PauseMaster,
    Kind::CrashMaster,
    Kind::CrashAllMasters,
    Kind::PauseWorker,
    Kind::CrashWorker,
    Kind::RetireWorker,
    Kind::ClockJump,
    Kind::Members,
    Kind::Nothing,
];

/// The faults of a seed.
#[derive(Debug)]
pub(crate) struct Faults {
    kinds: Vec<Kind>,
    every_us: u64,
    /// Whether the workers go down together with all masters.
    has_power_cuts: bool,
    /// Whether a worker that is cut off reaches no master, for longer than its timeout.
    has_timeouts: bool,
    pub(crate) are_over: bool,
}

impl Faults {
    /// Some kinds of faults, more or less often.
    pub(crate) fn some(random: &mut Rng) -> Self {
        let share = random.u32(20..100);
        let mut kinds: Vec<Kind> = KINDS.into_iter().filter(|_| random.u32(..100) < share).collect();
        if kinds.is_empty() {
            kinds.push(Kind::Nothing);
        }
        let every_us = random.u64(SECOND..4 * SECOND);
        // Not drawn by itself, so that the other seeds keep their course.
        Self {
            kinds,
            every_us,
            has_power_cuts: every_us.is_multiple_of(3),
            has_timeouts: every_us % 2 == 1,
            are_over: false,
        }
    }
}

impl World {
    pub(crate) fn next_fault(&mut self) {
        if self.faults.are_over {
            return;
        }
        let wait_us = self.random.u64(100 * MS..2 * self.faults.every_us);
        self.schedule.after(wait_us, Event::Fault);
        let kind = self.faults.kinds[self.random.usize(..self.faults.kinds.len())];
        self.oracle.counts.faults += u64::from(kind != Kind::Nothing);
        self.note(format_args!("fault: {kind:?}"));
        self.begin_fault(kind);
    }

    fn begin_fault(&mut self, kind: Kind) {
        let (master, worker) = (self.master_to_fail(), self.random.usize(..self.workers.len()));
        match kind {
            Kind::Nothing => {}
            Kind::Split | Kind::SplitMasters | Kind::OneWay | Kind::Isolate | Kind::Bridge => self.begin_cut(kind),
            Kind::CutWorker => self.cut_worker(worker),
            Kind::Loss => {
                (self.network.loss_permille, self.network.double_permille) = (150, 50);
                self.end_fault_later(Fault::Loss, 10 * SECOND);
            }
            Kind::SlowNetwork => {
                self.network.delay_us = self.random.u64(20 * MS..200 * MS);
                self.end_fault_later(Fault::SlowNetwork, 10 * SECOND);
            }
            Kind::SlowDisk => {
                self.masters[master].disk.write_us = self.random.u64(50 * MS..2 * SECOND);
                self.end_fault_later(Fault::SlowDisk(master), 10 * SECOND);
            }
            Kind::StallDisks => {
                let until_us = self.schedule.now_us() + self.random.u64(SECOND..9 * SECOND);
                self.masters.iter_mut().for_each(|master| master.disk.stall(until_us));
            }
            Kind::CrashVoter => {
                self.masters.iter_mut().for_each(|master| master.dies_after_vote = true);
                self.crash(Node::Master(master));
            }
            Kind::Lag => {
                self.masters[master].lag_us = self.random.u64(50 * MS..SECOND);
                self.end_fault_later(Fault::Lag(master), 8 * SECOND);
            }
            Kind::PauseMaster => self.pause(Node::Master(master), 14 * SECOND),
            Kind::PauseWorker => self.pause(Node::Worker(worker), 20 * SECOND),
            Kind::CrashMaster => self.crash(Node::Master(master)),
            Kind::CrashAllMasters if self.faults.has_power_cuts => self.cut_power(),
            Kind::CrashAllMasters => (0..self.masters.len()).for_each(|at| self.crash(Node::Master(at))),
            Kind::CrashWorker => self.crash(Node::Worker(worker)),
            Kind::RetireWorker => {
                if let Some(process) = self.workers[worker].process.as_mut().filter(|known| known.frozen.is_none()) {
                    process.retires = true;
                    self.step_worker(worker, akrida_cluster::worker::Input::Retire);
                }
            }
            Kind::ClockJump => {
                let hours = self.random.bool();
                let jump_ms = self.random.i64(-1_000..=1_000) * if hours { 3_600 } else { 10 };
                self.masters[master].clock.wall_ahead_ms += jump_ms;
                self.oracle.outages.has_clock_jumped = true;
            }
            Kind::Members => self.change_members(),
            Kind::CutAllWorkers => {
                let (master, is_outgoing) = (Node::Master(master), self.random.bool());
                let direction = |worker| if is_outgoing { (master, worker) } else { (worker, master) };
                let cut: Vec<_> = (0..self.workers.len()).map(Node::Worker).map(direction).collect();
                self.network.cut(&cut);
                self.end_fault_later(Fault::Cut(cut), 20 * SECOND);
            }
            Kind::RemoveInOutage => {
                let awake: Vec<_> = (0..self.masters.len()).filter(|at| self.masters[*at].is_awake()).collect();
                if let [first, second, healthy, _, _] = awake[..] {
                    self.crash(Node::Master(first));
                    self.crash(Node::Master(second));
                    self.schedule.after(3 * SECOND, Event::FaultOver(Fault::Removal(healthy)));
                }
            }
        }
    }

    /// A master that is in use.
    pub(crate) fn some_master(&mut self) -> usize {
        let masters: Vec<usize> = (0..self.masters.len()).filter(|at| self.masters[*at].is_in_use).collect();
        masters[self.random.usize(..masters.len())]
    }

    /// A master that is in use; every other time the one that leads.
    fn master_to_fail(&mut self) -> usize {
        let leader = self.find_leading().filter(|_| self.random.bool());
        leader.unwrap_or_else(|| self.some_master())
    }

    fn find_leading(&self) -> Option<usize> {
        self.masters.iter().position(|master| master.process.as_ref().is_some_and(|process| process.replica.leads()))
    }

    fn all_nodes(&self) -> Vec<Node> {
        let masters = (0..self.masters.len()).map(Node::Master);
        masters.chain((0..self.workers.len()).map(Node::Worker)).collect()
    }

    fn begin_cut(&mut self, kind: Kind) {
        let nodes = self.all_nodes();
        let one = Node::Master(self.master_to_fail());
        let one = if self.random.u32(..3) == 0 { nodes[self.random.usize(..nodes.len())] } else { one };
        let sides: Vec<bool> = nodes.iter().map(|_| self.random.bool()).collect();
        let outgoing = self.random.bool();
        let mut cut = Vec::new();
        for (from_at, from) in nodes.iter().enumerate() {
            for (to_at, to) in nodes.iter().enumerate() {
                let is_cut = match kind {
                    Kind::Isolate => *from == one || *to == one,
                    Kind::OneWay => (if outgoing { *from } else { *to }) == one,
                    Kind::SplitMasters => sides[from_at] != sides[to_at] && from.is_master() && to.is_master(),
                    Kind::Bridge => sides[from_at] != sides[to_at] && *from != one && *to != one,
                    _ => sides[from_at] != sides[to_at],
                };
                if is_cut && from_at != to_at {
                    cut.push((*from, *to));
                }
            }
        }
        self.network.cut(&cut);
        self.end_fault_later(Fault::Cut(cut), 15 * SECOND);
    }

    fn cut_worker(&mut self, worker: usize) {
        let worker = Node::Worker(worker);
        let mut cut = Vec::new();
        for master in (0..self.masters.len()).map(Node::Master) {
            if self.random.bool() || self.faults.has_timeouts {
                cut.extend([(worker, master), (master, worker)]);
            }
        }
        self.network.cut(&cut);
        let least_us = if self.faults.has_timeouts { 9 * SECOND } else { 200 * MS };
        self.schedule.after(self.random.u64(least_us..20 * SECOND), Event::FaultOver(Fault::Cut(cut)));
    }

    /// Gives all masters the same new settings, or each its own.
    pub(crate) fn change_settings(&mut self) {
        if self.faults.are_over {
            return;
        }
        // Until the cluster version lets a leader record its lease, all masters must have the same.
        let mut processes = self.masters.iter().filter_map(|master| master.process.as_ref());
        if !processes.any(|process| process.wiring.master().state().leases().longest.is_some()) {
            return self.schedule.after(SECOND, Event::ChangeSettings);
        }
        // Sometimes the settings then stay for so long that a timeout passes, or a leader lowers the recorded lease.
        let strands = self.random.u32(..3) == 0;
        let wait_us = if strands { 12 * SECOND..45 * SECOND } else { 10 * MS..8 * SECOND };
        self.schedule.after(self.random.u64(wait_us), Event::ChangeSettings);
        if strands {
            self.strand_worker();
        }
        let draw = if strands { draw_shortest } else { draw_settings };
        let shared = (strands || self.random.bool()).then(|| draw(self.settings, &mut self.random));
        for at in 0..self.masters.len() {
            let settings = shared.unwrap_or_else(|| draw_settings(self.settings, &mut self.random));
            self.note(format_args!("master {at} gets lease {:?}, heartbeat {:?}", settings.lease, settings.heartbeat));
            self.masters[at].settings = Some(settings);
            // The next leader must have them before its election.
            let wait_us = if strands { 0 } else { self.random.u64(..200 * MS) };
            self.plan_at_master(at, wait_us, MasterEvent::ReloadSettings);
        }
        self.oracle.counts.settings_changes += 1;
    }

    /// A worker reaches no master for longer than the shortest timeout, and the leader dies meanwhile.
    fn strand_worker(&mut self) {
        let worker = Node::Worker(self.random.usize(..self.workers.len()));
        self.note(format_args!("{worker:?} is stranded"));
        let masters = (0..self.masters.len()).map(Node::Master);
        let cut: Vec<_> = masters.flat_map(|master| [(worker, master), (master, worker)]).collect();
        self.network.cut(&cut);
        self.schedule.after(self.random.u64(12 * SECOND..20 * SECOND), Event::FaultOver(Fault::Cut(cut)));
        self.find_leading().into_iter().for_each(|at| self.crash(Node::Master(at)));
    }

    fn end_fault_later(&mut self, fault: Fault, most_us: u64) {
        let wait_us = self.random.u64(200 * MS..most_us);
        self.schedule.after(wait_us, Event::FaultOver(fault));
    }

    pub(crate) fn end_fault(&mut self, fault: Fault) {
        if self.faults.are_over {
            return;
        }
        self.note(format_args!("over: {}", fault.name()));
        match fault {
            Fault::Cut(cut) => self.network.reconnect(&cut),
            Fault::Removal(at) => self.remove(at),
            Fault::SlowDisk(at) => self.masters[at].disk.write_us = GOOD_WRITE_US,
            Fault::Lag(at) => self.masters[at].lag_us = MS,
            Fault::Loss => (self.network.loss_permille, self.network.double_permille) = (0, 0),
            Fault::SlowNetwork => self.network.delay_us = 2 * MS,
        }
    }

    fn pause(&mut self, node: Node, most_us: u64) {
        let wait_us = self.random.u64(200 * MS..most_us);
        let life = match node {
            Node::Master(at) => {
                let life = self.masters[at].life;
                let process = self.masters[at].process.as_mut().filter(|process| process.frozen.is_none());
                process.map(|process| process.frozen = Some(Vec::new())).map(|()| life)
            }
            Node::Worker(at) => {
                let process = self.workers[at].process.as_mut().filter(|process| process.frozen.is_none());
                process.map(|process| {
                    process.frozen = Some(Vec::new());
                    process.life
                })
            }
        };
        if let Some(life) = life {
            self.note(format_args!("{node:?} is paused"));
            self.schedule.after(wait_us, Event::Wake(node, life));
        }
    }

    /// A paused process goes on: with what came meanwhile, and with its timers.
    pub(crate) fn wake(&mut self, node: Node, life: u64) {
        match node {
            Node::Master(at) if self.masters[at].life == life => {
                let frozen = self.masters[at].process.as_mut().and_then(|process| process.frozen.take());
                let Some(frozen) = frozen else { return };
                self.masters[at].changed_us = self.schedule.now_us();
                self.note(format_args!("{node:?} goes on"));
                let (timers, others): (Vec<_>, Vec<_>) = frozen.into_iter().partition(|what| what.is_timer());
                others.into_iter().chain(timers).for_each(|what| self.happen_at_master(at, life, what));
            }
            Node::Worker(at) if self.workers[at].life == life => {
                let frozen = self.workers[at].process.as_mut().and_then(|process| process.frozen.take());
                self.note(format_args!("{node:?} goes on"));
                frozen.into_iter().flatten().for_each(|what| self.happen_at_worker(at, life, what));
            }
            Node::Master(_) | Node::Worker(_) => {}
        }
    }

    fn crash(&mut self, node: Node) {
        // The system of a process that dies closes its connections; one that loses power does not.
        let says_so = self.random.u32(..4) > 0;
        match node {
            Node::Master(at) => self.crash_master(at, says_so),
            Node::Worker(at) => self.end_worker(at, says_so),
        }
        // A supervisor starts it again at once, a machine takes its time.
        let wait_us = if self.random.u32(..4) == 0 { 1..100 * MS } else { 200 * MS..12 * SECOND };
        let wait_us = self.random.u64(wait_us);
        self.schedule.after(wait_us, Event::Start(node));
    }

    /// All processes die at once, and start again together.
    fn cut_power(&mut self) {
        let outage_us = self.random.u64(SECOND..30 * SECOND);
        for node in self.all_nodes() {
            match node {
                Node::Master(at) => self.crash_master(at, false),
                Node::Worker(at) => self.end_worker(at, false),
            }
            let wait_us = outage_us + self.random.u64(..SECOND);
            self.schedule.after(wait_us, Event::Start(node));
        }
        self.oracle.outages.note_power_cut();
        if self.bug == Some(Bug::EraseOutage) {
            self.masters.iter_mut().for_each(|master| master.clock.wall_ahead_ms -= (outage_us / MS) as i64);
        }
    }

    /// A master has written a vote.
    pub(crate) fn has_voted(&mut self, at: usize) {
        if std::mem::take(&mut self.masters[at].dies_after_vote) && !self.faults.are_over {
            self.note(format_args!("master {at} has voted"));
            self.crash_master(at, true);
            let wait_us = self.random.u64(1..10 * MS);
            self.schedule.after(wait_us, Event::Start(Node::Master(at)));
        }
    }
}

impl Fault {
    fn name(&self) -> &'static str {
        match self {
            Self::Cut(_) => "cut",
            Self::SlowDisk(_) => "slow disk",
            Self::Lag(_) => "lag",
            Self::Loss => "loss",
            Self::Removal(_) => "wait before a removal",
            Self::SlowNetwork => "slow network",
        }
    }
}
