use akrida_cluster::master_side::host::HEARTBEAT;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_state::master_side::{HostId, HostKind};
use akrida_wire::master_side::{HostRequest, Segment};

use super::*;

const RUN: RunId = RunId(7);
const LOAD: Load = Load { users: 3, rate_per_s: 1.0 };

/// A master-side host of a run with one worker, and the status that the leader would send it.
struct Fixture {
    run: HostedRun,
    status: HostStatus,
    now: Duration,
}

impl Fixture {
    fn new() -> Self {
        let host = HostId { kind: HostKind::Master, name: "m1".into(), incarnation: Incarnation(1) };
        let worker = HostedWorker { position: 0, name: WorkerId("w1".into()), is_ready: false, version: "9".into() };
        let status = HostStatus {
            run: RUN,
            index: 1,
            epoch: 1,
            owner: Some(host.clone()),
            applied: 0,
            has_begun_setup: false,
            keeps_notices: true,
            finished: None,
            phase: RunPhase::Preparing,
            plan_us: None,
            users: 3,
            rate: SpawnRate::ONE_PER_SECOND,
            operator_edits: 0,
            segment: 0,
            workers: vec![worker],
        };
        let setup = RunSetup {
            settings: Settings::default(),
            run_time: None,
            is_open: false,
            follows_shape: false,
            has_fallback: false,
        };
        let run = HostedRun::new(HostSession::new(RUN, host, Duration::ZERO), Role::Master, setup);
        Self { run, status, now: Duration::ZERO }
    }

    /// The commands that a change of the status causes, apart from those that every run gets.
    fn change(&mut self, change: impl FnOnce(&mut HostStatus)) -> Vec<Command> {
        change(&mut self.status);
        let steps = self.run.receive(ToHost::Status(Box::new(self.status.clone())), self.now);
        let commands = steps.into_iter().filter_map(|step| match step {
            Step::Command(Command::Begin { .. } | Command::Workers(_)) | Step::Message(..) | Step::ResetApplied(_) => {
                None
            }
            Step::Command(command) => Some(command),
        });
        commands.collect()
    }

    fn action(&mut self) -> Option<HostAction> {
        self.now += HEARTBEAT;
        self.run.session.poll(self.now).into_iter().find_map(|message| match message.request {
            HostRequest::Act { action, .. } => Some(action),
            _ => None,
        })
    }
}

#[test]
fn test_start_is_recorded_before_it_fires_and_its_messages_arrive_before_the_launch() {
    let mut fixture = Fixture::new();
    assert_eq!((fixture.change(|_| ()), fixture.action()), (vec![], None));
    assert_eq!(fixture.change(|status| status.workers[0].is_ready = true), []);
    assert_eq!(fixture.action(), Some(HostAction::BeginSetup));
    assert_eq!(fixture.change(|status| status.applied = 1), [Command::Start]);

    fixture.run.session.send(0, b"ticket".to_vec()).expect("room");
    fixture.run.launch(LOAD, None);
    assert_eq!(fixture.action(), None);
    let segment = Segment { received: 1, ..Segment::default() };
    fixture.run.receive(ToHost::Relay { run: RUN, epoch: 1, position: 0, segment }, fixture.now);
    assert!(matches!(fixture.action(), Some(HostAction::Launch { users: 3, .. })));
}

#[test]
fn a_successor_resumes_and_never_starts() {
    let mut fixture = Fixture::new();
    let commands = fixture.change(|status| {
        (status.has_begun_setup, status.phase, status.plan_us) = (true, RunPhase::Active, Some(2_500_000));
        status.workers[0].is_ready = true;
    });
    assert_eq!(commands, [Command::Resume { load: LOAD, elapsed_s: 2.5, figures: None }, Command::Launched]);
    assert_eq!(fixture.action(), None);
}

#[test]
fn neither_edits_nor_resets_echo() {
    let mut fixture = Fixture::new();
    fixture.change(|_| ());
    assert_eq!(fixture.change(|status| status.operator_edits = 1), [Command::Edit(LOAD)]);
    fixture.run.edit(LOAD);
    assert_eq!(fixture.action(), None);

    fixture.run.reset(fixture.now);
    assert_eq!(fixture.change(|status| (status.applied, status.segment) = (1, 1)), []);
    assert_eq!(fixture.change(|status| status.segment = 2), [Command::Reset]);
    assert_eq!(fixture.action(), None);
}

#[test]
fn a_reset_that_had_to_wait_for_a_leader_is_warned_of() {
    let mut fixture = Fixture::new();
    fixture.change(|_| ());
    fixture.run.reset(fixture.now);
    fixture.now += Duration::from_millis(2_500);
    fixture.change(|status| (status.applied, status.segment) = (1, 1));
    assert!(
        matches!(fixture.action(), Some(HostAction::Notice(notice)) if notice.code() == Code::ResetLate && notice.text.contains("2.5 s late"))
    );
}
