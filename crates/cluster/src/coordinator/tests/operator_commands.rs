use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_state::command::LossPolicy;
use akrida_state::worker_view::WorkerState;

use super::*;
use crate::limits::{EDIT_AHEAD, OTHERS_END_WAIT};

#[test]
fn a_run_needs_one_worker_and_no_other_run() {
    let mut leader = Leader::new(Settings::default());
    assert_eq!(leader.order(OperatorCommand::Start(RUN, spec(endless()))), Err(Refusal::NoWorkers));
    leader.hello("a", 1, None);
    leader.commit_all();
    leader.order(OperatorCommand::Start(RUN, spec(endless()))).expect("starts");
    leader.commit_all();
    assert_eq!(leader.order(OperatorCommand::Start(RunId(2), spec(endless()))), Err(Refusal::RunIsActive));
}

#[test]
fn a_run_for_tags_that_no_worker_has_is_refused_for_that_reason() {
    let mut leader = Leader::new(Settings::default());
    let mut wanted = spec(endless());
    wanted.distribution.select_tags = vec!["nix".into(), "eu".into()];
    assert_eq!(leader.order(OperatorCommand::Start(RUN, wanted.clone())), Err(Refusal::NoWorkers));
    leader.hello("a", 1, None);
    leader.commit_all();
    let refused = Refusal::NoWorkerHasTags { tags: "nix, eu".to_owned(), connected: 1 };
    assert_eq!(leader.order(OperatorCommand::Start(RUN, wanted)), Err(refused));
}

#[test]
fn an_edit_takes_effect_a_little_later_so_that_all_have_heard_of_it() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.advance(3 * SECOND);
    leader.order(OperatorCommand::Edit { users: 50, rate: SpawnRate::ONE_PER_SECOND }).expect("active");
    let at_us = 3_000_000 + EDIT_AHEAD.as_micros() as u64;
    assert!(matches!(leader.proposals[0], Command::EditRun { at_us: at, .. } if at == at_us), "{:?}", leader.proposals);
    leader.sent.clear();
    leader.commit_all();
    let updates = leader.sent.iter().filter(|(_, message)| matches!(message, ToWorker::Update { .. })).count();
    assert_eq!(updates, 2);
}

#[test]
fn an_edit_of_an_open_run_is_one_of_its_arrivals() {
    let rate = ArrivalRate::per_second(100.0).expect("valid");
    let stage = RateStage { from: rate, to: rate, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let mut leader = Leader::running(&["a"], Plan::open(arrivals, None));
    leader.advance(3 * SECOND);
    leader
        .order(OperatorCommand::Edit { users: 5, rate: SpawnRate::per_second(20.0).expect("valid") })
        .expect("active");
    leader.commit_all();
    let at_us = 3_000_000 + EDIT_AHEAD.as_micros() as u64;
    let arrivals = leader.run().plan().arrivals().expect("an open model");
    assert_eq!((arrivals.edited_at_us(), arrivals.due_before(at_us + 1_000_001)), (at_us, 331 + 20));
    let head = RunView::from_run(leader.run()).run;
    assert_eq!((head.target_users, head.spawn_rate_per_s), (5, 20.0));
}

#[test]
fn a_view_has_the_load_of_its_moment_and_an_edit_at_once() {
    let rate = |per_s| ArrivalRate::per_second(per_s).expect("valid");
    let stage =
        |from, to, seconds: u64| RateStage { from: rate(from), to: rate(to), length_us: Some(seconds * 1_000_000) };
    let stages = vec![stage(50.0, 50.0, 20), stage(50.0, 0.0, 5)];
    let arrivals = ArrivalPlan::new(stages, Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let spawned = |per_s| SpawnRate::per_second(per_s).expect("valid");
    let users = Plan::new(40, spawned(100.0), None).edited(20_000_000, 0, spawned(10.0));
    for (plan, before, after) in
        [(Plan::open(arrivals, None), (10, 50.0), (10, 51.0)), (users, (40, 100.0), (41, 100.0))]
    {
        let mut leader = Leader::running(&["a"], plan);
        leader.advance_with(&["a"], 10);
        (1..=9).for_each(|seq| leader.say("a", delta("a", seq, false)));
        leader.commit_all();
        let load = |leader: &Leader| {
            let run = RunView::from_run(leader.run()).run;
            (run.target_users, run.spawn_rate_per_s)
        };
        assert_eq!(load(&leader), before);
        leader.order(OperatorCommand::Edit { users: after.0, rate: spawned(after.1) }).expect("active");
        leader.commit_all();
        assert_eq!(load(&leader), after);
    }
}

#[test]
fn orders_find_no_run_a_run_being_prepared_or_one_that_stops() {
    let mut leader = Leader::new(Settings::default());
    let edit = || OperatorCommand::Edit { users: 2, rate: SpawnRate::ONE_PER_SECOND };
    for order in [edit(), OperatorCommand::Reset, OperatorCommand::Stop] {
        assert_eq!(leader.order(order), Err(Refusal::NoSuchRun));
    }
    let mut leader = Leader::preparing(&["a"], Settings::default(), spec(endless()));
    assert_eq!(leader.order(OperatorCommand::Reset), Err(Refusal::RunIsPreparing));
    leader.order(edit()).expect("a plan can be changed before it begins");
    leader.commit_all();
    assert_eq!(leader.run().plan().last_target(), 2);
    let mut leader = Leader::running(&["a"], endless());
    leader.order(OperatorCommand::Stop).expect("active");
    leader.commit_all();
    for order in [edit(), OperatorCommand::Reset, OperatorCommand::Stop] {
        assert_eq!(leader.order(order), Err(Refusal::RunIsStopping));
    }
}

#[test]
fn an_order_for_one_run_reaches_no_other() {
    let to = |run| OperatorCommand::To(run, Box::new(OperatorCommand::Stop));
    let mut leader = Leader::new(Settings::default());
    assert_eq!(leader.order(to(RUN)), Err(Refusal::NoSuchRun));
    let mut leader = Leader::running(&["a"], endless());
    assert_eq!(leader.order(to(RunId(9))), Err(Refusal::NoSuchRun));
    leader.order(to(RUN)).expect("active");
}

#[test]
fn a_run_that_a_worker_asks_to_stop_stops_for_that_reason_once() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let exhausted = |run, at_us| FromWorker::StopRun { run, at_us, reason: StopReason::DataExhausted };
    leader.say("a", exhausted(RunId(9), 1_000_000));
    leader.say("c", exhausted(RUN, 1_000_000));
    assert!(leader.proposals.is_empty(), "another run, and a stranger");
    leader.say("a", exhausted(RUN, 3_000_000));
    leader.say("b", exhausted(RUN, 4_000_000));
    leader.commit_all();
    leader.say("a", exhausted(RUN, 5_000_000));
    assert!(leader.proposals.is_empty(), "it stops already");
    assert_eq!((leader.run().phase(), leader.run().plan().ends_at_us()), (RunPhase::Stopping, Some(3_000_000)));
    let view = RunView::from_run(leader.run());
    assert_eq!(view.run.stop_reason, Some(StopReason::DataExhausted));
}

#[test]
fn a_run_whose_users_end_by_themselves_stops_when_those_of_the_last_worker_have() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let idle = |at_us| FromWorker::StopRun { run: RUN, at_us, reason: StopReason::Quit };
    leader.say("a", idle(3_000_000));
    leader.say("a", idle(3_000_000));
    assert!(leader.proposals.is_empty(), "the other one goes on");
    leader.fail_over();
    leader.say("b", idle(5_000_000));
    assert!(leader.proposals.is_empty(), "a new leader has heard of one only");
    leader.say("a", idle(3_000_000));
    leader.commit_all();
    assert_eq!((leader.run().phase(), leader.run().plan().ends_at_us()), (RunPhase::Stopping, Some(5_000_000)));
    assert_eq!(leader.run().stop_reason(), Some(StopReason::Quit), "nobody else has asked for it");
}

#[test]
fn others_have_the_load_of_a_worker_whose_users_have_ended_once_its_figures_are_safe() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let idle = FromWorker::StopRun { run: RUN, at_us: 1_500_000, reason: StopReason::Quit };
    (1..=2).for_each(|seq| leader.say("a", delta("a", seq, false)));
    leader.commit_all();
    leader.say("a", idle.clone());
    assert!(leader.proposals.is_empty(), "more may come of the second in which they ended");
    leader.say("a", delta("a", 3, false));
    leader.commit_all();
    // One is under way, one waits, and one comes later.
    (4..=5).for_each(|seq| leader.say("a", delta("a", seq, false)));
    leader.say("a", idle);
    leader.say("a", delta("a", 6, false));
    leader.commit_all();
    assert_eq!(leader.run().slots().kept_by(1).users_below(SLOTS_U64), SLOTS_U64);
    assert_eq!((leader.run().phase(), leader.requests()), (RunPhase::Active, 4));
    assert_eq!(leader.refused, 0, "no statistics come after it has left the run");
    leader.say("b", FromWorker::StopRun { run: RUN, at_us: 9_000_000, reason: StopReason::Quit });
    leader.commit_all();
    assert_eq!(leader.run().phase(), RunPhase::Stopping, "the last one ends the run");
}

#[test]
fn a_run_that_needs_all_of_its_workers_fails_when_the_users_of_one_alone_have_ended() {
    let mut needs_all = spec(endless());
    needs_all.distribution.on_loss = LossPolicy::Fail;
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), needs_all);
    ["a", "b"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
    leader.commit_all();
    let idle = FromWorker::StopRun { run: RUN, at_us: 1_500_000, reason: StopReason::Quit };
    let waits_until = 2 + OTHERS_END_WAIT.as_secs();
    (1..=waits_until).for_each(|seq| leader.say("a", delta("a", seq, false)));
    leader.commit_all();
    leader.say("a", idle.clone());
    assert!(leader.proposals.is_empty(), "the other one may be about to end, too");
    leader.say("a", delta("a", waits_until + 1, false));
    leader.commit_all();
    leader.say("a", idle);
    leader.commit_all();
    assert_eq!((leader.run().stop_reason(), leader.verdict().0), (Some(StopReason::WorkerLost), Verdict::Degraded));
}

#[test]
fn the_workers_are_shown_as_they_are() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.hello("c", 1, None);
    leader.commit_all();
    leader.step(Input::Unlinked { worker: worker("b"), incarnation: Incarnation(1), died: true });
    leader.commit_all();
    let vitals = WorkerHealth { users: 9, ..WorkerHealth::default() };
    leader.say("a", FromWorker::Heartbeat { sent_us: 5, running: in_run(None), vitals });
    let told = leader.told("a");
    let plan = told.iter().find_map(|message| match message {
        ToWorker::HeartbeatHeard { sent_us: 5, plan } => *plan,
        _ => None,
    });
    assert_eq!(plan.map(|plan| plan.run), Some(RUN), "{told:?}");
    leader.advance(2 * SECOND);
    let view = leader.coordinator.workers_view(leader.now, &leader.state);
    let states: Vec<_> = view.iter().map(|worker| (worker.state, worker.losses)).collect();
    let expected = [(WorkerState::Running, 0), (WorkerState::Gone, 1), (WorkerState::Idle, 0)];
    assert_eq!(states, expected);
    assert_eq!((view[0].heard_ms_ago, view[0].vitals), (Some(2_000), Some(vitals)));
    let json = serde_json::to_string(&view).expect("serializes");
    assert!(json.contains(r#""state":"running""#), "{json}");
}

#[test]
fn a_view_travels_as_messagepack_and_json() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.say("a", delta("a", 1, false));
    leader.step(Input::Unlinked { worker: worker("b"), incarnation: Incarnation(1), died: true });
    leader.commit_all();
    let view = RunView::from_run(leader.run());
    let packed = rmp_serde::to_vec_named(&view).expect("serializes");
    let unpacked: RunView = rmp_serde::from_slice(&packed).expect("its own bytes");
    assert_eq!(unpacked.total, view.total);
    assert_eq!(unpacked.incidents, view.incidents);
    let json = serde_json::to_string(&view).expect("serializes");
    let read: RunView = serde_json::from_str(&json).expect("its own text");
    assert_eq!(read.total.latency, view.total.latency);
}
