//! A worker that has the cluster's secret and sends arbitrary messages: the leader must survive, and its state must
//! remain readable by other masters.

use std::collections::VecDeque;

use akrida_cluster::coordinator::{Coordinator, Decision, Input, Now, OperatorCommand, Output, Settings};
use akrida_model::ids::{Incarnation, LogIndex, ProposalId, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_results::view::RunView;
use akrida_state::command::{Command, RunSpec};
use akrida_state::record::Record;
use akrida_state::worker::WorkerProfile;
use akrida_state::{ClusterState, Entry};
use akrida_wire::body::unpack;
use akrida_wire::{FromWorker, Greeting};

const RUN: RunId = RunId(1);
const LIFE: Incarnation = Incarnation(1);

/// Maximum number of messages sent, so that no input takes long.
const MESSAGES_MAX: usize = 64;

/// Each message has its length before it, in two bytes. A length of zero lets a second pass.
pub fn worker_talk(mut bytes: &[u8]) {
    let mut leader = Leader::with_run();
    for _ in 0..MESSAGES_MAX {
        let Some((length, rest)) = bytes.split_first_chunk::<2>() else { break };
        let length = usize::from(u16::from_le_bytes(*length)).min(rest.len());
        let (message, rest) = rest.split_at(length);
        bytes = rest;
        match unpack::<FromWorker>(message) {
            Ok(message) => leader.receive(message),
            Err(_) if message.is_empty() => leader.pass_second(),
            Err(_) => {}
        }
        leader.commit_all();
    }
    let written = leader.state.to_bytes();
    assert_eq!(ClusterState::from_bytes(&written).expect("its own state").to_bytes(), written);
    if let Some(run) = leader.state.run() {
        let _ = RunView::from_run(run);
    }
}

struct Leader {
    state: ClusterState,
    core: Coordinator,
    now: Now,
    next: u64,
    proposals: VecDeque<Command>,
}

impl Leader {
    /// A leader with one worker in a run under load.
    fn with_run() -> Self {
        let (state, now) = (ClusterState::default(), Now { mono_us: 7_000_000, unix_ms: 1_000_000 });
        let core = Coordinator::lead(Settings::default(), now, &state);
        let mut leader = Self { state, core, now, next: 1, proposals: VecDeque::new() };
        leader.receive(FromWorker::Hello(Greeting {
            profile: WorkerProfile::default(),
            running: None,
            greeted_us: 0,
            capabilities: Default::default(),
        }));
        leader.commit_all();
        let plan = Plan::new(10, SpawnRate::ONE_PER_SECOND, None);
        let order = OperatorCommand::Start(RUN, Box::new(RunSpec::of_one_class("f", "A", plan)));
        let Ok(Decision::Propose(start)) = leader.core.order(order, leader.now, &leader.state) else {
            panic!("it starts")
        };
        leader.proposals.push_back(start);
        leader.commit_all();
        leader.receive(FromWorker::Ready { run: RUN });
        leader.commit_all();
        leader.pass_second();
        leader.commit_all();
        leader
    }

    fn receive(&mut self, message: FromWorker) {
        self.step(Input::Message { worker: WorkerId("w".into()), incarnation: LIFE, message });
    }

    fn pass_second(&mut self) {
        self.now.mono_us += 1_000_000;
        self.now.unix_ms += 1_000;
        self.step(Input::Tick);
    }

    fn step(&mut self, input: Input) {
        for output in self.core.step(input, self.now, &self.state) {
            if let Output::Propose(command) = output {
                self.proposals.push_back(command);
            }
        }
    }

    fn commit_all(&mut self) {
        // A leader has something to propose now and then, never without end.
        for _ in 0..1_000 {
            let Some(command) = self.proposals.pop_front() else { return };
            let (index, time_ms) = (LogIndex(self.next), self.now.unix_ms);
            self.next += 1;
            let command = read_from_log(command, time_ms);
            let applied = self.state.apply(&Entry { index, time_ms, request: None, command: command.clone() });
            self.step(Input::Applied { command, applied });
        }
        panic!("a leader proposes without end");
    }
}

/// The command as each master reads it. One that cannot be read would end them all.
fn read_from_log(command: Command, time_ms: u64) -> Command {
    let record = Record { proposal: ProposalId(0), time_ms, request: None, command };
    Record::from_bytes(&record.to_bytes()).expect("what a leader has proposed").command
}
