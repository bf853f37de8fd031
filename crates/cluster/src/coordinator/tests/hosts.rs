//! A leader with hosts of master-side code.

use akrida_notice::{Code, Notice};
use akrida_results::verdict::evaluate;
use akrida_state::cluster_version;
use akrida_state::gate::Gate;
use akrida_state::master_side::{HostAction, HostKind, MasterSide};
use akrida_wire::master_side::{HostRequest, HostStatus, Segment};

use super::*;

const LAUNCH: HostAction =
    HostAction::Launch { users: 2, rate: SpawnRate::ONE_PER_SECOND, run_time_ms: None, has_fallback: false };

fn host(name: &str) -> HostId {
    HostId { kind: HostKind::Master, name: name.into(), incarnation: Incarnation(1) }
}

fn segment(first: u64) -> Segment {
    Segment { first, ..Segment::default() }
}

impl Leader {
    /// Workers `w0` and `w1` prepare a run that asks for a host.
    fn asking_for_host(version: u32) -> Self {
        let mut leader = Self::new(Settings::default());
        leader.proposals.push_back(Command::RaiseVersion(version));
        ["w0", "w1"].iter().for_each(|name| leader.hello(name, 1, None));
        leader.commit_all();
        let mut spec = spec(endless());
        spec.distribution.master_side = Some(HostKind::Master);
        leader.order(OperatorCommand::Start(RUN, spec)).expect("starts");
        leader.commit_all();
        leader
    }

    /// The workers are ready, and `a` has begun the setup.
    fn in_setup() -> Self {
        let mut leader = Self::asking_for_host(cluster_version::RELEASE_0_2);
        ["w0", "w1"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
        leader.ask("a", HostRequest::Claim { after_epoch: 0 });
        leader.commit_all();
        leader.act("a", 1, 1, HostAction::BeginSetup);
        leader.commit_all();
        leader
    }

    fn hosted() -> Self {
        let mut leader = Self::in_setup();
        leader.act("a", 1, 2, LAUNCH);
        leader.commit_all();
        leader.to_hosts.clear();
        leader
    }

    fn ask(&mut self, name: &str, request: HostRequest) {
        self.step(Input::Host(FromHost { run: RUN, host: host(name), request }));
    }

    fn act(&mut self, name: &str, epoch: u64, seq: u64, action: HostAction) {
        self.ask(name, HostRequest::Act { epoch, seq, action });
    }

    /// Time passes while the workers and these hosts send heartbeats.
    fn pass(&mut self, hosts: &[&str], seconds: u64) {
        for _ in 0..seconds {
            hosts.iter().for_each(|name| self.ask(name, HostRequest::Heartbeat));
            let running = Some(Running { run: RUN, plan_us: self.run().was_launched().then_some(0) });
            ["w0", "w1"].iter().for_each(|name| self.heartbeat(name, running));
            self.advance(SECOND);
            self.commit_all();
        }
    }

    fn side(&self) -> &MasterSide {
        self.run().master_side().expect("a hosted run")
    }

    fn statuses(&mut self) -> Vec<HostStatus> {
        let sent = self.to_hosts.drain(..);
        sent.filter_map(|(_, message)| if let ToHost::Status(status) = message { Some(*status) } else { None })
            .collect()
    }

    fn assert_failed(&self, why: &str) {
        assert!(self.has_ended() && !self.run().was_launched());
        let reason = format!("the run was not started, since {why}");
        assert_eq!(self.verdict(), (Verdict::Invalid, reason.clone()));
        let verdict =
            evaluate(&RunView::from_run(self.run()), &Gate { exit_code_on_error: 0, ..Gate::default() }, Some(0));
        assert_eq!((verdict.exit_code, verdict.message), (Some(1), reason));
    }
}

#[test]
fn the_launch_waits_for_a_live_host_however_long_its_setup_takes() {
    let mut leader = Leader::in_setup();
    assert!(leader.told("w0").iter().any(|told| matches!(told, ToWorker::Begin(run) if run.is_hosted)));
    leader.pass(&["a"], 600);
    assert_eq!((leader.run().phase(), leader.run().live().count()), (RunPhase::Preparing, 2));
    leader.act("a", 1, 2, LAUNCH);
    leader.commit_all();
    assert_eq!((leader.run().phase(), leader.refused), (RunPhase::Active, 0));
    let told = leader.told("w0");
    let [.., ToWorker::Update { plan, .. }, ToWorker::Launch { .. }] = &told[..] else { panic!("{told:?}") };
    assert_eq!(plan.last_target(), 2);
}

#[test]
fn a_run_that_nobody_claims_fails() {
    let mut leader = Leader::asking_for_host(cluster_version::RELEASE_0_2);
    leader.pass(&["onlooker"], 30);
    assert!(!leader.has_ended());
    leader.pass(&["onlooker"], 1);
    leader.assert_failed("no process ran its master-side code within 30 s");
}

#[test]
fn a_run_whose_host_is_lost_in_its_setup_fails() {
    let mut leader = Leader::in_setup();
    leader.pass(&["b"], 4);
    assert!(!leader.has_ended());
    leader.pass(&["b"], 1);
    leader.assert_failed("the host of its master-side code, master a, was lost during test_start");
}

#[test]
fn a_new_leader_and_one_that_stood_still_give_the_host_time_to_reconnect() {
    let disturbances: [fn(&mut Leader); 2] = [Leader::fail_over, |leader| leader.advance(20 * SECOND)];
    for disturb in disturbances {
        let mut leader = Leader::hosted();
        disturb(&mut leader);
        leader.pass(&[], 14);
        assert_eq!(leader.side().owner, Some(host("a")));
        leader.pass(&[], 1);
        assert_eq!(leader.side().owner, None);
    }
}

#[test]
fn actions_apply_exactly_once_over_changes_of_leader() {
    let mut leader = Leader::hosted();
    let send_all = |leader: &mut Leader| (3..=5).for_each(|seq| leader.act("a", 1, seq, HostAction::Reset));
    for committed in [0, 1, 1, 0, 3, 3] {
        send_all(&mut leader);
        send_all(&mut leader);
        leader.proposals.truncate(committed);
        leader.commit_all();
        leader.fail_over();
        ["w0", "w1"].iter().for_each(|name| leader.hello(name, 1, in_run(Some(1_000_000))));
    }
    assert_eq!((leader.side().applied, leader.run().stats().segment, leader.refused), (5, 3, 0));
    leader.act("a", 1, 7, HostAction::Reset);
    assert!(leader.proposals.is_empty(), "action 6 is missing");
}

#[test]
fn only_the_owner_acts_and_exchanges_segments() {
    let mut leader = Leader::hosted();
    leader.pass(&[], 5);
    leader.ask("b", HostRequest::Claim { after_epoch: 1 });
    leader.commit_all();
    leader.to_hosts.clear();
    for (name, epoch) in [("a", 1), ("a", 2), ("b", 1)] {
        leader.act(name, epoch, 1, HostAction::Stop(StopReason::Quit));
        leader.ask(name, HostRequest::Relay { epoch, position: 1, segment: segment(0) });
    }
    leader.say("w1", FromWorker::MasterSide { run: RUN, epoch: 1, segment: segment(0) });
    leader.say("stranger", FromWorker::MasterSide { run: RUN, epoch: 2, segment: segment(0) });
    leader.ask("b", HostRequest::Relay { epoch: 2, position: 9, segment: segment(0) });
    assert_eq!((leader.proposals.len(), leader.sent_to.len(), leader.to_hosts.len()), (0, 0, 0));

    leader.ask("b", HostRequest::Relay { epoch: 2, position: 1, segment: segment(1) });
    leader.say("w1", FromWorker::MasterSide { run: RUN, epoch: 2, segment: segment(2) });
    let down = ToWorker::MasterSide { run: RUN, epoch: 2, segment: segment(1) };
    assert_eq!(leader.sent_to, [(worker("w1"), Incarnation(1), down)]);
    assert_eq!(leader.to_hosts, [(host("b"), ToHost::Relay { run: RUN, epoch: 2, position: 1, segment: segment(2) })]);
}

#[test]
fn an_ended_run_relays_for_finished_workers_and_is_watched_until_it_is_finished() {
    for is_finished in [false, true] {
        let mut leader = Leader::hosted();
        ["w0", "w1"].iter().for_each(|name| leader.say(name, delta(name, 1, true)));
        leader.commit_all();
        assert_eq!(leader.statuses().pop().map(|status| status.phase), Some(RunPhase::Ended));
        leader.say("w0", FromWorker::MasterSide { run: RUN, epoch: 1, segment: segment(0) });
        assert_eq!(leader.to_hosts.len(), 1);
        if is_finished {
            leader.act("a", 1, 3, HostAction::Finish { exit_code: None });
        }
        leader.pass(&[], 10);
        assert_eq!(leader.side().owner.is_some(), is_finished);
    }
}

#[test]
fn the_owner_is_sent_a_status_when_the_run_advances_and_not_otherwise() {
    let mut leader = Leader::asking_for_host(cluster_version::RELEASE_0_2);
    leader.ask("a", HostRequest::Claim { after_epoch: 0 });
    leader.commit_all();
    assert_eq!(leader.statuses().pop().map(|status| (status.epoch, status.owner)), Some((1, Some(host("a")))));
    leader.pass(&[], 1);
    assert_eq!(leader.statuses(), []);
    leader.say("w1", FromWorker::Ready { run: RUN });
    leader.pass(&[], 1);
    let workers = leader.statuses().pop().expect("a status").workers;
    assert_eq!(workers.iter().map(|worker| worker.is_ready).collect::<Vec<_>>(), [false, true]);

    let mut leader = Leader::hosted();
    leader.order(OperatorCommand::Edit { users: 9, rate: SpawnRate::ONE_PER_SECOND }).expect("is active");
    leader.order(OperatorCommand::Reset).expect("is active");
    leader.commit_all();
    let seen: Vec<_> = leader.statuses().iter().map(|it| (it.operator_edits, it.users, it.segment)).collect();
    assert_eq!(seen, [(1, 9, 0), (1, 9, 1)]);
}

#[test]
fn a_warning_of_a_worker_that_prepares_is_noted_once() {
    let mut leader = Leader::asking_for_host(cluster_version::RELEASE_0_2);
    let warning = || FromWorker::Warning { run: RUN, text: "its file\ndiffers".into() };
    ["w0", "w0", "stranger"].iter().for_each(|name| leader.say(name, warning()));
    assert_eq!(leader.proposals.len(), 1);
    leader.commit_all();
    leader.fail_over();
    leader.say("w0", warning());
    assert!(leader.proposals.is_empty());
    assert_eq!(leader.verdict(), (Verdict::Valid, "worker w0: its file differs".to_owned()));
}

fn notice_of(code: Code, count: u64) -> FromWorker {
    FromWorker::Notice { run: RUN, notice: Notice::new(code, "text").with_count(count) }
}

#[test]
fn a_notice_is_proposed_as_the_version_of_its_run_can_store_it() {
    for (version, has_code) in [(cluster_version::RELEASE_0_4, false), (cluster_version::RELEASE_0_5, true)] {
        let mut leader = Leader::asking_for_host(version);
        leader.say("w0", notice_of(Code::SlowCode, 1));
        assert_eq!(leader.proposals[0].find_unsupported(version), None);
        leader.commit_all();
        leader.fail_over();
        leader.say("w0", notice_of(Code::SlowCode, 1));
        assert!(leader.proposals.is_empty());
        let codes = Vec::from_iter(leader.run().list_notices().map(|raised| raised.notice.code()));
        assert_eq!(codes, [if has_code { Code::SlowCode } else { Code::RunWarning }]);
    }
}

#[test]
fn counts_of_one_worker_do_not_hold_up_the_first_notice_of_another() {
    let mut leader = Leader::asking_for_host(cluster_version::RELEASE_0_5);
    (1..1_000).for_each(|count| leader.say("w0", notice_of(Code::NegativeTime, count)));
    assert_eq!(leader.proposals.len(), crate::limits::NOTICES_IN_FLIGHT_MAX);
    leader.say("w1", FromWorker::Notice { run: RUN, notice: Notice::new(Code::SlowCode, "other") });
    leader.commit_all();
    assert!(leader.run().list_notices().any(|raised| raised.notice.code() == Code::SlowCode));
}

#[test]
fn a_new_leader_dates_the_actions_of_a_host_by_its_workers() {
    let edit = HostAction::Edit { users: 9, rate: SpawnRate::ONE_PER_SECOND };
    for action in [edit, HostAction::Reset, HostAction::Stop(StopReason::Quit)] {
        let mut leader = Leader::hosted();
        leader.fail_over();
        leader.act("a", 1, 3, action.clone());
        assert_eq!(leader.proposals, []);
        ["w0", "w1"].iter().for_each(|name| leader.hello(name, 1, in_run(Some(40_000_000))));
        leader.act("a", 1, 3, action);
        assert!(matches!(leader.proposals[0], Command::HostAct { at_us: 40_000_000.., .. }), "{:?}", leader.proposals);
    }
}
