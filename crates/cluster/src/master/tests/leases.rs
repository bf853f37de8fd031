//! A real worker under changing settings and leaders. At every step, the log must cover the lease that it holds.

use std::time::Duration;

use akrida_state::cluster_version::{RELEASE_0_4, RELEASE_0_5};

use super::*;
use crate::limits::WELCOME_HELD_MAX;
use crate::worker::{self, WorkerCore};

const STEP_US: u64 = 100_000;

fn settings(lease_s: u64, heartbeat_s: u64) -> Settings {
    let [lease, heartbeat, lost_after] = [lease_s, heartbeat_s, lease_s + 6].map(Duration::from_secs);
    Settings { lease: Some(lease), heartbeat, lost_after, ..Settings::default() }
}

struct Cluster {
    group: Group,
    worker: WorkerCore,
    is_cut_off: bool,
    /// Whether proposals are committed; they wait in `stalled` otherwise.
    commits: bool,
    stalled: Vec<Bytes>,
    /// Whether leadership is confirmed; the requests wait in `reads` otherwise.
    confirms: bool,
    reads: Vec<u64>,
    /// The lease and the heartbeat of each `Welcome`, in seconds.
    welcomes: Vec<(u64, u64)>,
}

impl Cluster {
    /// A worker in a run that is launched.
    fn start(version: u32, settings: Settings) -> Self {
        let now = Now { mono_us: SECOND_US, unix_ms: 1_000 };
        let mut group = Group { master: Master::new(settings, 7), now, entries: 0 };
        group.master.lead(1, now);
        group.master.command(Command::RaiseVersion(version), None, "raise", now);
        group.settle();
        let worker = WorkerCore::new(WorkerId("w".into()), Incarnation(1), WorkerProfile::default());
        let (stalled, reads, welcomes) = Default::default();
        let mut cluster =
            Self { group, worker, is_cut_off: false, commits: true, stalled, confirms: true, reads, welcomes };
        cluster.pass(1);
        cluster.step_worker(worker::Input::LeaderFound);
        cluster.pass(1);
        cluster.group.start("start");
        cluster.pass(1);
        cluster.group.say(FromWorker::Ready { run: RunId(9) });
        cluster.pass(1);
        cluster
    }

    fn step_worker(&mut self, input: worker::Input) {
        for output in self.worker.step(input, self.group.now.mono_us) {
            match output {
                _ if self.is_cut_off => {}
                worker::Output::Send(message) => self.group.say(message),
                worker::Output::Heartbeat { sent_us, .. } => self.group.beat(sent_us),
                _ => {}
            }
        }
    }

    fn exchange(&mut self) {
        loop {
            if self.commits {
                std::mem::take(&mut self.stalled).into_iter().for_each(|record| self.group.commit(record));
            }
            for read in self.reads.extract_if(.., |_| self.confirms) {
                self.group.master.readable(read, LogIndex(0), self.group.now);
            }
            let actions = self.group.master.take();
            if actions.is_empty() {
                return;
            }
            actions.into_iter().for_each(|action| self.execute(action));
        }
    }

    /// The worker gets only what concerns its lease.
    fn execute(&mut self, action: Action<&'static str>) {
        match action {
            Action::Propose(_, record) => self.stalled.push(record),
            Action::Read(read) => self.reads.push(read),
            Action::Tell(_, _, message @ (ToWorker::Welcome { .. } | ToWorker::HeartbeatHeard { .. }))
                if !self.is_cut_off =>
            {
                if let ToWorker::Welcome { lease_ms: Some(lease_ms), heartbeat_ms, .. } = message {
                    self.welcomes.push((lease_ms / 1_000, heartbeat_ms / 1_000));
                }
                self.step_worker(worker::Input::Message(message));
            }
            _ => {}
        }
    }

    fn step(&mut self) {
        self.group.now.mono_us += STEP_US;
        self.group.master.tick(self.group.now);
        self.step_worker(worker::Input::Tick);
        self.exchange();
        if let Some(recorded_s) = self.recorded_s().filter(|_| !self.welcomes.is_empty()) {
            assert!(self.lease_left_us() <= recorded_s * SECOND_US, "the log has only {recorded_s} s");
            assert!(self.is_present() || self.lease_left_us() == 0, "it was given up with a lease");
        }
    }

    fn pass(&mut self, seconds: u64) {
        (0..seconds * SECOND_US / STEP_US).for_each(|_| self.step());
    }

    fn pass_in_health(&mut self, seconds: u64) {
        for _ in 0..seconds * SECOND_US / STEP_US {
            self.step();
            assert!(self.lease_left_us() > STEP_US, "its lease runs out");
            assert!(self.known().is_present && self.known().unavailability.is_none(), "{:?}", self.known());
        }
    }

    fn change(&mut self, settings: Settings) {
        self.group.master.change_settings(settings, self.group.now);
    }

    fn fail_over(&mut self, settings: Settings) {
        let state = self.group.master.state().to_bytes();
        self.group.master = Master::new(settings, 8);
        self.group.master.restore(&state).expect("its own snapshot");
        self.group.master.lead(2, self.group.now);
        self.step_worker(worker::Input::LeaderFound);
    }

    fn known(&self) -> &akrida_state::worker::Worker {
        self.group.master.state().worker(&WorkerId("w".into())).expect("registered")
    }

    fn is_present(&self) -> bool {
        self.known().is_present
    }

    fn lease_left_us(&self) -> u64 {
        self.worker.may_send_until_us().saturating_sub(self.group.now.mono_us)
    }

    fn recorded_s(&self) -> Option<u64> {
        self.group.master.state().leases().longest.map(|terms| terms.lease_ms / 1_000)
    }

    fn granted(&self) -> (u64, u64) {
        *self.welcomes.last().expect("welcomed")
    }
}

#[test]
fn a_new_leader_waits_for_the_lease_of_the_one_before() {
    let mut cluster = Cluster::start(RELEASE_0_5, settings(60, 1));
    cluster.is_cut_off = true;
    cluster.fail_over(settings(3, 1));
    cluster.pass(65);
    assert!(cluster.is_present());
    cluster.pass(2);
    assert!(!cluster.is_present());
}

#[test]
fn a_shorter_lease_is_granted_at_once_and_recorded_when_the_longer_one_has_expired() {
    let mut cluster = Cluster::start(RELEASE_0_5, settings(60, 1));
    cluster.change(settings(3, 1));
    cluster.pass_in_health(2);
    assert_eq!((cluster.granted(), cluster.recorded_s()), ((3, 1), Some(60)));
    cluster.pass_in_health(66 + WELCOME_HELD_MAX.as_secs());
    assert_eq!(cluster.recorded_s(), Some(3));
    cluster.is_cut_off = true;
    cluster.pass(10);
    assert!(!cluster.is_present(), "the shorter timeout applies");
}

#[test]
fn a_longer_lease_is_granted_only_once_it_is_in_the_log() {
    for is_new_leader in [false, true] {
        let mut cluster = Cluster::start(RELEASE_0_5, settings(3, 1));
        cluster.commits = false;
        if is_new_leader {
            cluster.fail_over(settings(60, 20))
        } else {
            cluster.change(settings(60, 20))
        }
        cluster.pass_in_health(8);
        assert_eq!(cluster.granted(), (3, 1));
        cluster.commits = true;
        cluster.pass_in_health(2);
        assert_eq!((cluster.granted(), cluster.recorded_s()), ((60, 20), Some(60)));
    }
}

#[test]
fn a_pending_entry_with_a_shorter_lease_keeps_a_longer_one_from_being_granted() {
    let mut cluster = Cluster::start(RELEASE_0_5, settings(20, 1));
    cluster.change(settings(3, 1));
    cluster.commits = false;
    cluster.pass(50);
    assert!(!cluster.stalled.is_empty());
    cluster.change(settings(20, 1));
    cluster.pass(10);
    assert_eq!((cluster.granted(), cluster.recorded_s()), ((3, 1), Some(20)));
    cluster.commits = true;
    cluster.pass(10);
    assert_eq!((cluster.granted(), cluster.recorded_s()), ((20, 1), Some(20)));
}

#[test]
fn a_healthy_worker_keeps_its_lease_whenever_its_terms_change() {
    for (from, to) in [((40, 19), (3, 1)), ((3, 1), (40, 19)), ((40, 1), (20, 9))] {
        for phase_s in [0, 7, 18] {
            let mut cluster = Cluster::start(RELEASE_0_5, settings(from.0, from.1));
            cluster.pass_in_health(phase_s);
            cluster.change(settings(to.0, to.1));
            cluster.pass_in_health(80);
            assert_eq!((cluster.granted(), cluster.recorded_s()), (to, Some(to.0)));
        }
    }
}

#[test]
fn a_welcome_that_was_dropped_is_sent_again() {
    let mut cluster = Cluster::start(RELEASE_0_5, settings(60, 1));
    // Without a run, nothing else makes the leader send one.
    cluster.group.master.order(OperatorCommand::Stop, None, "stop", cluster.group.now);
    cluster.pass(60);
    assert!(!cluster.group.master.state().has_active_run());
    cluster.change(settings(3, 1));
    cluster.confirms = false;
    cluster.pass(7);
    assert_eq!(cluster.granted(), (60, 1));
    cluster.confirms = true;
    cluster.pass(2);
    assert_eq!(cluster.granted(), (3, 1));
}

#[test]
fn a_held_welcome_with_earlier_terms_is_not_sent() {
    let mut cluster = Cluster::start(RELEASE_0_5, settings(60, 1));
    cluster.change(settings(30, 1));
    cluster.confirms = false;
    cluster.pass(2);
    cluster.change(settings(3, 1));
    cluster.confirms = true;
    cluster.pass(2);
    assert!(cluster.granted() == (3, 1) && !cluster.welcomes.contains(&(30, 1)), "{:?}", cluster.welcomes);
}

#[test]
fn an_earlier_cluster_grants_unrecorded_leases_until_its_version_is_raised() {
    let mut cluster = Cluster::start(RELEASE_0_4, settings(60, 1));
    cluster.pass_in_health(5);
    assert_eq!((cluster.granted(), cluster.recorded_s()), ((60, 1), None));
    cluster.change(settings(3, 1));
    cluster.pass_in_health(5);
    cluster.group.master.command(Command::RaiseVersion(RELEASE_0_5), None, "raise", cluster.group.now);
    cluster.pass_in_health(1);
    assert_eq!((cluster.granted(), cluster.recorded_s()), ((3, 1), Some(60)));
}
