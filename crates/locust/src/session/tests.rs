//! A session with processes that do what Locust does.

use std::collections::BTreeMap;

use akrida_model::stats::metrics::builtin::{INTERVALS_WITH_UNEXPLAINED_ENDS, LAST_REPORT_DELAY, STOP_TIMEOUTS};
use proptest::prelude::*;

use super::*;
use crate::message::from_worker::{Entry, FromWorker, Report, UserCounts, Vitals};
use crate::message::to_worker::ClassChange;

const MANNERS: SessionOptions =
    SessionOptions { end_with_run: true, absence_max: Duration::ZERO, began_s: 1_000.0, files: Vec::new() };

/// Those of a bridge that others connect to.
const SERVING: SessionOptions =
    SessionOptions { end_with_run: false, absence_max: limits::ABSENCE_MAX, began_s: 1_000.0, files: Vec::new() };

/// A Locust process.
#[derive(Debug)]
struct Process {
    connection: ConnectionId,
    program: Program,
    /// Whether it was told to have users, and not to stop since: others than Locust report only then.
    is_on: bool,
    users: BTreeMap<String, u64>,
    last_timestamp: f64,
    unreported: u64,
    /// How often it heard that all users of the run exist.
    heard_of_all: u32,
}

/// A session, its processes and its clock.
#[derive(Debug)]
struct Stage {
    session: Session,
    processes: Vec<Process>,
    connections: u64,
    now: Duration,
    requests: u64,
}

impl Stage {
    fn new(processes: usize, manners: SessionOptions) -> Self {
        let session = Session::new(manners);
        let mut stage = Self { session, processes: Vec::new(), connections: 0, now: Duration::ZERO, requests: 0 };
        (0..processes).for_each(|_| stage.start());
        stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
        stage
    }

    /// Starts a process, which connects and says what it has.
    fn start(&mut self) {
        self.start_as(Program::Locust);
    }

    fn start_as(&mut self, program: Program) {
        let connection = ConnectionId::new(self.connections);
        self.connections += 1;
        self.session.join(&format!("host_{}", self.connections), connection, self.now);
        let users = ["A", "B", "C"].map(|class| (class.to_owned(), 0)).into();
        self.processes.push(Process {
            connection,
            program,
            is_on: false,
            users,
            last_timestamp: 0.0,
            unreported: 0,
            heard_of_all: 0,
        });
        self.say(connection, FromWorker::ClientReady(program));
        self.report(self.processes.len() - 1);
    }

    fn say(&mut self, connection: ConnectionId, said: FromWorker) {
        let answer = self.session.receive(connection, said, self.now, 0);
        self.obey(answer.into_iter().collect());
    }

    /// Each user sends a request, and the process reports.
    fn report(&mut self, at: usize) {
        let process = &mut self.processes[at];
        if process.program == Program::Other && !process.is_on {
            return;
        }
        let requests = std::mem::take(&mut process.unreported);
        let entry = Entry { num_requests: requests, response_times: vec![(5.0, requests)], ..Entry::default() };
        let counts = Some(process.users.clone());
        let report = Report { stats: vec![entry], user_classes_count: counts, ..Report::default() };
        self.say(self.processes[at].connection, FromWorker::Stats(Box::new(report)));
    }

    fn obey(&mut self, sends: Vec<Send>) {
        for send in sends {
            let Some(at) = self.processes.iter().position(|process| process.connection == send.to) else { continue };
            match send.message {
                ToWorker::Spawn(spawn) => self.spawn(at, &spawn),
                ToWorker::Quit => self.quit(at),
                ToWorker::SpawningComplete { .. } => {
                    assert!(self.processes[at].is_on, "its test has not started");
                    self.processes[at].heard_of_all += 1;
                }
                ToWorker::Stop => {
                    self.processes[at].is_on = false;
                    self.processes[at].users.values_mut().for_each(|count| *count = 0);
                    self.say(send.to, FromWorker::ClientStopped);
                    self.say(send.to, FromWorker::ClientReady(self.processes[at].program));
                }
                _ => {}
            }
        }
    }

    fn spawn(&mut self, at: usize, spawn: &Spawn) {
        let process = &mut self.processes[at];
        assert!(spawn.timestamp > process.last_timestamp, "Locust would not obey");
        (process.last_timestamp, process.is_on) = (spawn.timestamp, true);
        for (class, count) in &spawn.user_classes_count {
            process.users.insert(class.to_string(), *count);
        }
        let (connection, users) = (process.connection, process.users.clone());
        self.say(connection, FromWorker::Spawning);
        self.say(connection, FromWorker::SpawningComplete(UserCounts { user_classes_count: users }));
    }

    /// A second passes.
    fn pass(&mut self) {
        for _ in 0..5 {
            self.now += limits::SPAWN_EVERY;
            let due = self.session.tick(self.now);
            self.obey(due);
        }
        for at in 0..self.processes.len() {
            let process = &mut self.processes[at];
            let sent: u64 = process.users.values().sum();
            process.unreported += sent;
            self.requests += sent;
            let connection = process.connection;
            self.say(connection, FromWorker::Heartbeat(Vitals::default()));
            self.report(at);
        }
    }

    fn want(&mut self, wanted: [u64; 2]) {
        self.session.want(wanted.to_vec(), None, self.now);
    }

    fn kill(&mut self, at: usize) {
        let process = self.processes.remove(at);
        self.session.leave(process.connection, self.now);
    }

    /// The code of a process ends it, after a last report.
    fn quit(&mut self, at: usize) {
        self.report(at);
        let connection = self.processes.remove(at).connection;
        self.say(connection, FromWorker::Quit);
        self.session.leave(connection, self.now);
    }

    fn live(&self) -> Vec<u64> {
        let of = |class: &str| self.processes.iter().map(|process| process.users[class]).sum();
        vec![of("A"), of("B")]
    }
}

#[test]
fn a_process_of_ours_is_ready_only_once_it_has_told_its_classes() {
    for (manners, ready) in [(MANNERS, 0), (SERVING, 1)] {
        let mut stage = Stage::new(0, manners);
        let connection = ConnectionId::new(0);
        stage.session.join("host_1", connection, stage.now);
        stage.say(connection, FromWorker::ClientReady(Program::Locust));
        stage.now += limits::ABSENCE_MAX;
        assert_eq!(stage.session.ready(stage.now), ready);
    }
}

#[test]
fn users_of_a_lost_process_start_on_the_others_and_on_the_next_one() {
    let mut stage = Stage::new(2, MANNERS);
    assert_eq!(stage.session.ready(stage.now), 2);
    stage.want([5, 3]);
    stage.pass();
    assert_eq!(stage.live(), [5, 3]);
    stage.kill(0);
    stage.pass();
    assert_eq!((stage.live(), stage.session.users()), (vec![5, 3], vec![5, 3]));
    assert_eq!(
        stage.session.drain(stage.now).generator_errors.values().sum::<u64>(),
        4,
        "a request of each of its users"
    );
    stage.start();
    stage.pass();
    assert_eq!((stage.live(), stage.processes[1].users["A"] + stage.processes[1].users["B"]), (vec![5, 3], 4));
}

#[test]
fn what_a_process_did_not_send_while_it_stood_still_is_told() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([5, 0]);
    (0..2).for_each(|_| stage.pass());
    let mut unsent_after = |seconds| {
        let report = Report { seconds_since_report: Some(seconds), ..Report::default() };
        stage.say(stage.processes[0].connection, FromWorker::Stats(Box::new(report)));
        stage.session.drain(stage.now).generator_errors.values().sum::<u64>()
    };
    assert_eq!([7.0, 4.0, 1.5].map(&mut unsent_after), [35, 20, 0], "five requests a second");
}

#[test]
fn users_of_a_process_that_quits_start_on_the_others_until_all_have_quit() {
    let mut stage = Stage::new(2, MANNERS);
    stage.session.launched(false);
    stage.want([5, 3]);
    stage.pass();
    stage.quit(0);
    stage.pass();
    assert_eq!((stage.live(), stage.session.quits()), (vec![5, 3], 1));
    assert!(!stage.session.has_been_left_by(2));
    stage.quit(0);
    assert!(stage.session.has_been_left_by(2));
    let sends = stage.session.end(stage.now);
    assert!(sends.is_empty() && stage.session.is_over(), "nobody is left to be heard");
    let measured = stage.session.drain(stage.now);
    assert_eq!((measured.total().requests(), measured.generator_errors.len()), (stage.requests, 0));
}

#[test]
fn one_of_locusts_own_workers_that_quits_with_users_is_lost() {
    let mut stage = Stage::new(1, SERVING);
    stage.want([5, 3]);
    stage.pass();
    stage.session.take_not_started_us(stage.now);
    stage.quit(0);
    stage.pass();
    assert_eq!(stage.session.drain(stage.now).generator_errors.values().sum::<u64>(), 8);
    assert_eq!((stage.session.quits(), stage.session.take_not_started_us(stage.now)), (0, 8_000_000));
}

#[test]
fn users_are_missing_while_they_wait_for_a_worker_that_has_disconnected() {
    let mut stage = Stage::new(2, SERVING);
    stage.want([4, 2]);
    stage.pass();
    stage.session.take_not_started_us(stage.now);
    stage.kill(0);
    let missing = [(); 7].map(|()| {
        stage.pass();
        stage.session.take_not_started_us(stage.now) / 1_000_000
    });
    assert_eq!(missing, [3, 3, 3, 3, 0, 0, 0]);
}

#[test]
fn a_process_that_dies_or_was_told_to_end_has_not_quit() {
    let mut stage = Stage::new(2, MANNERS);
    stage.session.launched(false);
    stage.want([2, 0]);
    stage.pass();
    stage.kill(0);
    let sends = stage.session.end(stage.now);
    stage.obey(sends);
    assert!(stage.processes.is_empty(), "the other one was told to end");
    assert_eq!(stage.session.quits(), 0);
}

#[test]
fn a_process_without_users_is_told_of_the_run_once_it_has_begun() {
    let mut stage = Stage::new(3, MANNERS);
    stage.pass();
    assert!(!stage.processes.iter().any(|process| process.is_on), "it may never begin");
    stage.session.launched(false);
    stage.want([1, 0]);
    stage.pass();
    assert!(stage.processes.iter().all(|process| process.is_on));
    assert_eq!(stage.live(), [1, 0]);
    let told: Vec<_> = stage.processes.iter().map(|process| process.last_timestamp.to_bits()).collect();
    stage.pass();
    assert!(stage.processes.iter().map(|process| process.last_timestamp.to_bits()).eq(told), "once");
}

#[test]
fn each_process_hears_once_that_all_users_exist_also_one_that_comes_later() {
    let mut stage = Stage::new(2, MANNERS);
    let heard = |stage: &Stage| -> Vec<_> { stage.processes.iter().map(|process| process.heard_of_all).collect() };
    stage.session.launched(false);
    stage.session.all_exist_from(Duration::from_secs(2), 4);
    stage.want([4, 0]);
    stage.pass();
    assert_eq!(heard(&stage), [0, 0]);
    stage.pass();
    stage.kill(0);
    stage.start();
    stage.pass();
    assert_eq!(heard(&stage), [1, 1]);
    // Whoever stays for another run hears of its users, and no more of these.
    stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
    stage.want([4, 0]);
    stage.pass();
    assert_eq!(heard(&stage), [1, 1]);
}

#[test]
fn a_class_that_a_process_lacks_is_never_asked_of_it() {
    let mut stage = Stage::new(1, MANNERS);
    stage.session.begin(Run { classes: vec!["A".into(), "Z".into()], ..Run::default() });
    stage.want([1, 1]);
    stage.pass();
    assert_eq!(stage.session.ready(stage.now), 0);
    assert!(stage.session.missing_classes().contains("Z"));
    assert_eq!(stage.live(), [0, 0]);
}

#[test]
fn users_that_were_counted_while_they_left_are_started_again() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([2, 0]);
    stage.pass();
    stage.want([1, 0]);
    stage.now += limits::SPAWN_EVERY;
    let sends = stage.session.tick(stage.now);
    stage.obey(sends);
    stage.want([2, 0]);
    stage.now += limits::SPAWN_EVERY;
    let sends = stage.session.tick(stage.now);
    stage.obey(sends);
    // The one that had been told to leave does so only now.
    stage.processes[0].users.insert("A".to_owned(), 1);
    (0..3).for_each(|_| stage.pass());
    assert_eq!(stage.live(), [2, 0]);
}

#[test]
fn a_process_that_is_still_creating_users_gets_further_ones_after_a_second() {
    let mut stage = Stage::new(1, MANNERS);
    let mut is_told_of = |users| {
        stage.now += limits::SPAWN_EVERY;
        stage.session.want(vec![users, 0], None, stage.now);
        stage.session.tick(stage.now).iter().any(|send| matches!(send.message, ToWorker::Spawn(_)))
    };
    assert_eq!([2, 3, 4, 5, 6, 7].map(&mut is_told_of), [true, false, false, false, false, true]);
    assert!(is_told_of(1), "a stop does not wait");
}

#[test]
fn users_are_late_while_their_spawn_command_is_not_executed() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([2, 0]);
    stage.pass();
    stage.processes[0].users.insert("A".to_owned(), 0);
    stage.pass();
    stage.want([5, 0]);
    let sends = stage.session.tick(stage.now);
    let late_us = [0, 1].map(|wait_s| stage.session.take_not_started_us(stage.now + Duration::from_secs(wait_s)));
    assert_eq!(late_us, [0, 3_000_000], "the first two have ended by themselves");
    stage.obey(sends);
    assert_eq!(stage.session.take_not_started_us(stage.now + Duration::from_secs(2)), 0);
}

#[test]
fn late_users_count_although_they_are_no_longer_wanted_at_the_drain() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([4, 0]);
    assert_eq!(stage.session.tick(stage.now).len(), 1);
    stage.now += Duration::from_millis(1_500);
    stage.want([0, 0]);
    assert_eq!(stage.session.take_not_started_us(stage.now + Duration::from_millis(400)), 6_000_000);
}

#[test]
fn users_that_end_by_themselves_are_not_started_again() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([2, 0]);
    stage.pass();
    stage.processes[0].users.insert("A".to_owned(), 1);
    (0..10).for_each(|_| stage.pass());
    assert_eq!((stage.live(), stage.session.users()), (vec![1, 0], vec![1, 0]));
}

#[test]
fn processes_that_stay_are_asked_to_stop_and_heard_to_the_end() {
    let mut stage = Stage::new(2, SERVING);
    stage.want([4, 0]);
    stage.pass();
    let sends = stage.session.end(stage.now);
    stage.obey(sends);
    assert!(!stage.session.is_over(), "the last report is to come");
    stage.pass();
    assert!(stage.session.is_over());
    assert_eq!(stage.session.drain(stage.now).total().requests(), stage.requests);
    stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
    stage.want([0, 2]);
    stage.pass();
    assert_eq!(stage.live(), [0, 2], "they serve the next run");
}

#[test]
fn a_process_that_comes_after_the_end_is_not_waited_for_and_quits() {
    for (manners, left) in [(MANNERS, 0), (SERVING, 2)] {
        let mut stage = Stage::new(1, manners);
        stage.want([1, 0]);
        stage.pass();
        let sends = stage.session.end(stage.now);
        stage.start();
        assert!(!stage.session.is_over(), "the first one has users");
        stage.obey(sends);
        stage.report(0);
        assert!(stage.session.is_over());
        assert!(stage.session.drain(stage.now).generator_errors.is_empty(), "nothing is lost");
        let last = stage.processes[stage.processes.len() - 1].connection;
        stage.say(last, FromWorker::Heartbeat(Vitals::default()));
        assert_eq!(stage.processes.len(), left);
    }
}

#[test]
fn a_program_that_reports_nothing_once_it_stopped_is_heard_before() {
    let mut stage = Stage::new(0, SERVING);
    stage.start_as(Program::Other);
    assert_eq!(stage.session.ready(stage.now), 1, "whatever the classes are");
    stage.want([2, 3]);
    stage.pass();
    assert_eq!(stage.live(), [2, 3]);
    stage.processes[0].unreported = 7;
    stage.requests += 7;
    let sends = stage.session.end(stage.now);
    stage.obey(sends);
    assert!(!stage.session.is_over() && stage.processes[0].is_on, "the last report is to come");
    stage.pass();
    assert!(stage.session.is_over() && !stage.processes[0].is_on);
    let measured = stage.session.drain(stage.now);
    assert_eq!((measured.total().requests(), measured.generator_errors.len()), (stage.requests, 0));
}

#[test]
fn what_was_measured_behind_a_lost_bridge_belongs_to_the_run_that_the_next_one_joins() {
    for is_older in [true, false] {
        let mut stage = Stage::new(1, SERVING);
        stage.want([3, 0]);
        stage.pass();
        let before = stage.session.drain(stage.now).total().requests();
        stage.session = Session::new(SERVING);
        stage.session.join("host_1", stage.processes[0].connection, stage.now);
        stage.pass();
        assert_eq!(stage.live(), [0, 0], "others may have its users");
        let unknown = stage.requests - before;
        stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
        stage.session.launched(is_older);
        assert_eq!(stage.session.drain(stage.now).total().requests(), if is_older { unknown } else { 0 });
        stage.want([3, 0]);
        stage.pass();
        assert_eq!(stage.live(), [3, 0]);
    }
}

#[test]
fn a_process_whose_bridge_was_lost_is_told_to_stop_if_no_run_comes() {
    let mut stage = Stage::new(1, SERVING);
    stage.want([3, 0]);
    stage.pass();
    stage.session = Session::new(SERVING);
    stage.session.join("host_1", stage.processes[0].connection, stage.now);
    stage.pass();
    assert!(stage.processes[0].is_on);
    (0..=limits::JOIN_WAIT.as_secs()).for_each(|_| stage.pass());
    assert!(!stage.processes[0].is_on, "its next run begins anew");
}

#[test]
fn a_class_is_changed_before_its_first_user() {
    let mut stage = Stage::new(1, MANNERS);
    let host = Some("http://a".to_owned());
    let change = ClassChange { class: "A".into(), host: Some(host.clone()), ..ClassChange::default() };
    let asked = ClassSettings { class: "A".into(), host, is_host_asked_for: true, ..ClassSettings::default() };
    let settings = vec![asked, ClassSettings { class: "B".into(), ..ClassSettings::default() }];
    stage.session.begin(Run { classes: vec!["A".into(), "B".into()], settings, ..Run::default() });
    let mut told = Vec::new();
    for wanted in [[1, 0], [2, 0]] {
        stage.want(wanted);
        stage.now += limits::SPAWN_EVERY;
        let sends = stage.session.tick(stage.now);
        told.extend(sends.iter().map(|send| send.message == ToWorker::UpdateUserClass(change.clone())));
        stage.obey(sends);
    }
    assert_eq!(told, [true, false, false]);
}

#[test]
fn a_process_that_lacks_tasks_for_good_is_named_until_it_is_gone() {
    let mut stage = Stage::new(1, SERVING);
    let run = |tag: &str| {
        let settings = vec![ClassSettings { class: "A".into(), has_sets: true, ..ClassSettings::default() }];
        let options = [("tags".to_owned(), Value::from(vec![tag]))].into();
        Run { classes: vec!["A".into(), "B".into()], options, settings, ..Run::default() }
    };
    stage.session.begin(run("smoke"));
    stage.want([1, 0]);
    stage.pass();
    let sends = stage.session.end(stage.now);
    stage.obey(sends);
    stage.pass();
    stage.session.begin(run("smoke"));
    assert!(stage.session.worn_out().is_empty());
    stage.session.begin(run("other"));
    assert_eq!(stage.session.worn_out(), ["host_1"]);
    stage.kill(0);
    stage.start();
    assert!(stage.session.worn_out().is_empty());
}

#[test]
fn a_process_with_users_of_nobody_is_stopped() {
    let mut stage = Stage::new(1, MANNERS);
    stage.session = Session::new(MANNERS);
    stage.processes[0].users.insert("A".to_owned(), 3);
    stage.session.join("host_1", stage.processes[0].connection, stage.now);
    stage.pass();
    assert_eq!(stage.live(), [0, 0]);
}

#[test]
fn the_memory_of_a_process_counts_until_it_is_gone() {
    let mut stage = Stage::new(2, MANNERS);
    for (at, current_memory_usage) in [(0, 100), (1, 200)] {
        let vitals = Vitals { current_memory_usage, ..Vitals::default() };
        stage.say(stage.processes[at].connection, FromWorker::Heartbeat(vitals));
    }
    assert_eq!(stage.session.memory_bytes(), 300);
    stage.kill(0);
    assert_eq!(stage.session.memory_bytes(), 200);
}

#[test]
fn who_does_not_report_at_the_end_is_not_waited_for_without_end() {
    let mut stage = Stage::new(1, MANNERS);
    stage.want([1, 0]);
    stage.pass();
    let _unheard = stage.session.end(stage.now);
    let until = stage.session.next_tick().expect("it waits");
    stage.session.tick(until);
    assert!(stage.session.is_over());
}

proptest! {
    /// Whatever happens to processes, users become those that are wanted, and what was reported counts once.
    #[test]
    fn users_are_those_wanted_and_each_request_counts_once(
        steps in prop::collection::vec((0_u8..4, 0_u64..30, 0_u64..30), 1..15),
    ) {
        let mut stage = Stage::new(3, MANNERS);
        let (mut wanted, mut counted) = ([0, 0], 0);
        for (step, a, b) in steps {
            match step {
                0 | 1 => {
                    wanted = [a, b];
                    stage.want(wanted);
                }
                2 if stage.processes.len() > 1 => stage.kill(a as usize % stage.processes.len()),
                _ => stage.start(),
            }
            stage.pass();
            prop_assert_eq!(stage.live(), wanted.to_vec());
            counted += stage.session.drain(stage.now).total().requests();
        }
        let sends = stage.session.end(stage.now);
        stage.obey(sends);
        prop_assert!(stage.session.is_over());
        prop_assert_eq!(counted + stage.session.drain(stage.now).total().requests(), stage.requests);
    }
}

#[test]
fn a_stop_that_outlasts_its_timeout_is_counted_for_locusts_own_workers() {
    let count = |manners, is_end, took_ms| {
        let mut stage = Stage::new(1, manners);
        let (connection, timeout) = (stage.processes[0].connection, Some(Duration::from_secs(1)));
        stage.session.want(vec![2, 2], timeout, stage.now);
        stage.pass();
        stage.now += limits::SPAWN_EVERY;
        let sends = if is_end {
            stage.session.end(stage.now)
        } else {
            stage.session.want(vec![2, 0], timeout, stage.now);
            stage.session.tick(stage.now)
        };
        assert!(sends.iter().any(|send| send.to == connection));
        stage.now += Duration::from_millis(took_ms);
        stage.obey(sends);
        stage.session.drain(stage.now).count(&STOP_TIMEOUTS)
    };
    for is_end in [false, true] {
        assert_eq!(
            [count(SERVING, is_end, 900), count(SERVING, is_end, 1_010), count(MANNERS, is_end, 1_010)],
            [0, 1, 0]
        );
    }
}

#[test]
fn users_that_have_ended_on_locusts_own_workers_count_as_finished_for_an_unknown_reason() {
    let count = |manners| {
        let mut stage = Stage::new(1, manners);
        stage.want([4, 2]);
        stage.pass();
        stage.session.drain(stage.now);
        stage.processes[0].users.insert("A".to_owned(), 1);
        stage.pass();
        let measured = stage.session.drain(stage.now);
        let seconds = measured.user_time.0.values().map(|time| [time.live_us, time.finished_us, time.gone_us]);
        let seconds = Vec::from_iter(seconds.map(|all_us| all_us.map(|us| us / 1_000_000)));
        (seconds, measured.count(&INTERVALS_WITH_UNEXPLAINED_ENDS))
    };
    assert_eq!(count(SERVING), (vec![[1, 3, 0], [2, 0, 0]], 1));
    assert_eq!(count(MANNERS), (Vec::new(), 0), "our own processes report that time");
}

#[test]
fn the_wait_for_the_last_report_of_locusts_own_workers_is_measured() {
    let mut stage = Stage::new(1, SERVING);
    stage.want([2, 2]);
    stage.pass();
    let sends = stage.session.end(stage.now);
    stage.now += Duration::from_millis(300);
    stage.obey(sends);
    stage.pass();
    let measured = stage.session.drain(stage.now);
    assert_eq!(measured.times(&LAST_REPORT_DELAY).and_then(|delays| delays.max_us()), Some(1_000_000));
}

#[test]
fn a_worker_that_pauses_after_a_stop_takes_no_users_until_it_is_ready_again() {
    let mut stage = Stage::new(1, SERVING);
    let (connection, stop_timeout) = (stage.processes[0].connection, Duration::from_secs(300));
    stage.session.want(vec![2, 2], Some(stop_timeout), stage.now);
    stage.pass();
    assert_eq!(stage.session.end(stage.now).len(), 1);
    stage.processes[0].users.values_mut().for_each(|count| *count = 0);
    stage.say(connection, FromWorker::ClientStopped);
    stage.pass();
    assert!(stage.session.is_over());

    stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
    (0..100).for_each(|_| stage.pass());
    assert_eq!(stage.session.ready(stage.now), 0);
    assert!(stage.session.remaining_pause(stage.now) > Duration::from_secs(199));
    stage.say(connection, FromWorker::ClientReady(Program::Locust));
    assert_eq!((stage.session.ready(stage.now), stage.session.remaining_pause(stage.now)), (1, Duration::ZERO));
}

#[test]
fn a_worker_that_is_still_stopping_gets_no_further_run() {
    let mut stage = Stage::new(1, SERVING);
    let connection = stage.processes[0].connection;
    stage.want([2, 2]);
    stage.pass();
    assert_eq!(stage.session.end(stage.now).len(), 1);
    (0..=stage.session.end_wait().as_secs()).for_each(|_| stage.pass());
    assert!(stage.session.is_over());
    assert_eq!(stage.session.drain(stage.now).count(&STOP_TIMEOUTS), 1);

    stage.session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
    assert_eq!(stage.session.ready(stage.now), 0);
    stage.say(connection, FromWorker::ClientStopped);
    stage.say(connection, FromWorker::ClientReady(Program::Locust));
    assert_eq!(stage.session.ready(stage.now), 1);
}

#[test]
fn users_count_as_memory_until_their_process_is_measured_again() {
    let mut stage = Stage::new(1, MANNERS);
    let beat = |stage: &mut Stage, current_memory_usage| {
        let vitals = Vitals { current_memory_usage, ..Vitals::default() };
        stage.say(stage.processes[0].connection, FromWorker::Heartbeat(vitals));
        stage.session.memory_bytes()
    };
    stage.want([600, 400]);
    assert_eq!(beat(&mut stage, 7), 7 + 1_000 * limits::USER_BYTES);
    stage.pass();
    assert_eq!(beat(&mut stage, 9), 9);
}
