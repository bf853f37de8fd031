//! Tests of a master, in which the test stands in for the log.

mod leases;

use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_state::command::RunSpec;
use akrida_state::drill::{DrillLimits, DrillNote};
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use akrida_wire::{Greeting, Running};

use super::*;
use crate::coordinator::OperatorCommand;
use crate::limits::{COMMAND_HOLD, PROPOSAL_WAIT, READY_WAIT};

const SECOND_US: u64 = 1_000_000;

struct Group {
    master: Master<&'static str>,
    now: Now,
    entries: u64,
}

impl Group {
    /// A master that leads workers with leases.
    fn led() -> Self {
        let settings = Settings { lease: Some(std::time::Duration::from_secs(10)), ..Settings::default() };
        let now = Now { mono_us: SECOND_US, unix_ms: 1_000 };
        let mut group = Self { master: Master::new(settings, 7), now, entries: 0 };
        group.master.lead(1, now);
        assert!(matches!(group.settle()[..], [Action::Announce]));
        group
    }

    /// Commits what is proposed. Gives what else is to be done.
    fn settle(&mut self) -> Vec<Action<&'static str>> {
        let mut others = Vec::new();
        loop {
            let actions = self.master.take();
            if actions.is_empty() {
                return others;
            }
            for action in actions {
                match action {
                    Action::Propose(_, record) => self.commit(record),
                    other => others.push(other),
                }
            }
        }
    }

    fn commit(&mut self, record: Bytes) {
        self.entries += 1;
        let done = self.master.apply(&Committed { index: LogIndex(self.entries), record }).expect("its own record");
        self.master.follow_up(done, self.now);
    }

    /// Commits what is proposed when it has counted as lost for a moment. Gives what else is to be done.
    fn settle_late(&mut self) -> Vec<Action<&'static str>> {
        let record_of = |action| match action {
            Action::Propose(_, record) => Some(record),
            _ => None,
        };
        let records: Vec<Bytes> = self.master.take().into_iter().filter_map(record_of).collect();
        self.now.mono_us += PROPOSAL_WAIT.as_micros() as u64 + 1;
        self.master.tick(self.now);
        records.into_iter().for_each(|record| self.commit(record));
        self.settle()
    }

    fn say(&mut self, message: FromWorker) {
        self.master.receive(WorkerId("w".into()), Incarnation(1), message, self.now);
    }

    fn greet(&mut self) {
        self.say(FromWorker::Hello(Greeting {
            profile: WorkerProfile::default(),
            running: None,
            greeted_us: 0,
            capabilities: Default::default(),
        }));
    }

    fn beat(&mut self, sent_us: u64) {
        self.say(FromWorker::Heartbeat { sent_us, running: None, vitals: WorkerHealth::default() });
    }

    fn start(&mut self, asker: &'static str) {
        let spec = RunSpec::of_one_class("test", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
        self.master.order(OperatorCommand::Start(RunId(9), Box::new(spec)), None, asker, self.now);
    }
}

/// What is told to workers, and for what proofs are wanted.
fn told<'a>(actions: &'a [Action<&'static str>]) -> (Vec<&'a ToWorker>, Vec<u64>) {
    let messages = actions.iter().filter_map(|action| match action {
        Action::Tell(_, _, message) => Some(message),
        _ => None,
    });
    let reads = actions.iter().filter_map(|action| match action {
        Action::Read(read) => Some(*read),
        _ => None,
    });
    (messages.collect(), reads.collect())
}

#[test]
fn a_proof_is_for_what_came_before_the_question() {
    let mut group = Group::led();
    group.greet();
    let actions = group.settle();
    let (said, reads) = told(&actions);
    assert!(said.is_empty() && reads.len() == 1, "{actions:?}");
    group.greet();
    assert!(group.settle().is_empty(), "the next question waits for the answer to this one");

    group.master.readable(reads[0], LogIndex(0), group.now);
    let actions = group.settle();
    let (said, next) = told(&actions);
    assert!(matches!(said[..], [ToWorker::Welcome { .. }]) && next.len() == 1, "{actions:?}");

    group.beat(5);
    group.master.follow(2, None);
    group.master.lead(3, group.now);
    group.master.readable(next[0], LogIndex(0), group.now);
    assert_eq!(told(&group.settle()), (vec![], vec![]), "what came before it was deposed is said to others");
}

#[test]
fn the_answer_to_a_heartbeat_waits_for_the_proof_and_for_what_was_committed_before_it() {
    let mut group = Group::led();
    group.greet();
    let reads = told(&group.settle()).1;
    group.master.readable(reads[0], LogIndex(0), group.now);
    group.settle();
    group.beat(5);
    let reads = told(&group.settle()).1;
    group.master.readable(reads[0], LogIndex(group.entries + 1), group.now);
    assert!(group.settle().is_empty());
    group.commit(Bytes::new());
    let actions = group.settle();
    assert!(matches!(told(&actions).0[..], [ToWorker::HeartbeatHeard { sent_us: 5, .. }]), "{actions:?}");
}

#[test]
fn whoever_asks_is_answered_once_whatever_becomes_of_it() {
    let mut group = Group::led();
    group.start("without workers");
    assert!(matches!(group.settle()[..], [Action::Answer("without workers", Err(CommandError::Refused(_)))]));
    group.master.command(Command::NoteRequest, None, "applied", group.now);
    assert!(matches!(group.settle()[..], [Action::Answer("applied", Ok(Reply::Done))]));

    group.master.command(Command::NoteRequest, None, "dropped", group.now);
    let [Action::Propose(proposal, _)] = group.master.take()[..] else { panic!("a proposal") };
    assert_eq!(group.master.asker_of(proposal), Some(&"dropped"));
    group.master.dropped(proposal, group.now);
    assert!(matches!(group.settle()[..], [Action::Answer("dropped", Err(CommandError::NotLeading))]));

    group.master.command(Command::NoteRequest, None, "never heard of", group.now);
    drop(group.master.take());
    group.master.prove("never proved", group.now);
    drop(group.master.take());
    group.now.mono_us += PROPOSAL_WAIT.as_micros() as u64 + 1;
    group.master.tick(group.now);
    let unknown = |action: &Action<_>| matches!(action, Action::Answer(_, Err(CommandError::Unknown)));
    let actions = group.settle();
    assert!(actions.len() == 2 && actions.iter().all(unknown), "{actions:?}");
    assert_eq!(group.master.pending(), 0);
}

#[test]
fn what_some_master_may_not_know_is_not_written() {
    let mut group = Group::led();
    let before = group.entries;
    let stop = Command::StopRun { run: RunId(1), at_us: 0, reason: akrida_model::stop_reason::StopReason::Interrupted };
    group.master.command(stop.clone(), None, "too early", group.now);
    let actions = group.settle();
    let refused = CommandError::Refused(Refusal::Unsupported { capability: "interrupts".to_owned() });
    assert!(matches!(&actions[..], [Action::Answer("too early", Err(why))] if *why == refused), "{actions:?}");
    assert_eq!(group.entries, before);

    group.master.command(Command::RaiseVersion(6), None, "all know it", group.now);
    group.settle();
    group.master.command(stop, None, "known", group.now);
    group.settle();
    assert_eq!(group.entries, before + 2);
}

#[test]
fn a_drill_is_recorded_with_its_limits_only_if_all_masters_know_them() {
    for (version, keeps_limits) in [(7, false), (8, true)] {
        let mut group = Group::holding();
        group.master.command(Command::RaiseVersion(version), None, "raise", group.now);
        group.settle();
        let drill = Box::new(DrillNote { limits: Some(DrillLimits::default()), ..DrillNote::default() });
        group.master.command(Command::NoteDrill { run: RunId(9), drill }, None, "note", group.now);
        group.settle();
        assert_eq!(group.master.state().run().expect("a run").drills()[0].limits.is_some(), keeps_limits);
    }
}

#[test]
fn a_run_whose_entries_were_given_up_for_lost_and_are_applied_after_all_begins() {
    let mut group = Group::led();
    // The leader has led for long when the run is started.
    for _ in 10..READY_WAIT.as_secs() {
        group.now.mono_us += SECOND_US;
        group.master.tick(group.now);
    }
    group.greet();
    let reads = told(&group.settle()).1;
    group.master.readable(reads[0], LogIndex(0), group.now);
    group.settle();
    group.start("slow disk");
    let actions = group.settle_late();
    assert!(matches!(actions[0], Action::Answer("slow disk", Err(CommandError::Unknown))), "{actions:?}");
    assert!(told(&actions).0.iter().any(|message| matches!(message, ToWorker::Begin(_))), "{actions:?}");

    group.now.mono_us += 10 * SECOND_US;
    group.master.tick(group.now);
    group.settle();
    let run = group.master.state().run().expect("it was started");
    assert_eq!(run.live().count(), 1, "the worker has as much time to get ready as ever");

    group.say(FromWorker::Ready { run: RunId(9) });
    let actions = group.settle_late();
    assert!(told(&actions).0.iter().any(|message| matches!(message, ToWorker::Launch { .. })), "{actions:?}");
}

impl Group {
    /// A new leader in mid-run, which has received a reset and a stop before any report of a worker.
    fn holding() -> Self {
        let mut group = Self::led();
        group.greet();
        let reads = told(&group.settle()).1;
        group.master.readable(reads[0], LogIndex(0), group.now);
        group.settle();
        group.start("start");
        group.settle();
        group.say(FromWorker::Ready { run: RunId(9) });
        group.settle();
        group.master.lead(2, group.now);
        group.master.order(OperatorCommand::Reset, None, "reset", group.now);
        group.master.order(OperatorCommand::Stop, None, "stop", group.now);
        assert_eq!(group.tick_and_answer(), []);
        group
    }

    fn tick_and_answer(&mut self) -> Vec<(&'static str, CommandResult)> {
        self.master.tick(self.now);
        let answer = |action| match action {
            Action::Answer(asker, outcome) => Some((asker, outcome)),
            _ => None,
        };
        self.settle().into_iter().filter_map(answer).collect()
    }
}

#[test]
fn held_commands_take_effect_in_order_at_the_time_that_a_worker_reports() {
    let mut group = Group::holding();
    let running = Some(Running { run: RunId(9), plan_us: Some(40 * SECOND_US) });
    group.say(FromWorker::Heartbeat { sent_us: 0, running, vitals: WorkerHealth::default() });
    assert_eq!(group.tick_and_answer(), [("reset", Ok(Reply::Done)), ("stop", Ok(Reply::Done))]);
    let run = group.master.state().run().expect("a run");
    assert_eq!((run.stats().since_us, run.plan().ends_at_us()), (40 * SECOND_US, Some(40 * SECOND_US)));
}

#[test]
fn without_workers_a_held_reset_times_out_and_a_held_stop_succeeds() {
    let mut group = Group::holding();
    group.now.mono_us += COMMAND_HOLD.as_micros() as u64;
    assert_eq!(group.tick_and_answer(), [("reset", Err(CommandError::Unknown)), ("stop", Ok(Reply::Done))]);
}

#[test]
fn held_commands_do_not_outlive_the_term() {
    let mut group = Group::holding();
    group.master.follow(3, None);
    group.master.lead(4, group.now);
    assert_eq!(group.tick_and_answer(), ["reset", "stop"].map(|asker| (asker, Err(CommandError::NotLeading))));
}
