use akrida_model::settings::{Capabilities, RunSettings, SEED};
use akrida_state::limits::LAUNCH_AHEAD;
use akrida_wire::Greeting;

use super::*;
use crate::limits::{READY_WAIT, REMIND_EVERY, SEND_SCENARIO_AGAIN};

fn begins(messages: &[ToWorker]) -> Vec<(usize, usize, u64)> {
    let begin = |message: &ToWorker| match message {
        ToWorker::Begin(assignment) => Some((assignment.position, assignment.workers, assignment.slots.len())),
        _ => None,
    };
    messages.iter().filter_map(begin).collect()
}

fn launch(messages: &[ToWorker]) -> Option<i64> {
    messages.iter().find_map(|message| match message {
        ToWorker::Launch { run: RUN, plan_us } => Some(*plan_us),
        _ => None,
    })
}

#[test]
fn every_participant_is_given_its_place_and_its_slots() {
    let mut leader = Leader::preparing(&["b", "a"], Settings::default(), spec(endless()));
    assert_eq!(begins(&leader.told("a")), [(0, 2, SLOTS_U64 / 2)]);
    assert_eq!(begins(&leader.told("b")), [(1, 2, SLOTS_U64 / 2)]);
}

#[test]
fn a_run_is_launched_a_little_ahead_when_all_are_ready_and_they_know_their_slots_by_then() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    leader.say("a", FromWorker::Ready { run: RUN });
    leader.advance(SECOND);
    assert!(leader.proposals.is_empty(), "b is not ready");
    leader.say("b", FromWorker::Ready { run: RUN });
    leader.say("b", FromWorker::Ready { run: RUN });
    assert_eq!(leader.proposals.len(), 1, "once");
    leader.told("a");
    leader.commit_all();
    assert_eq!(leader.run().phase(), RunPhase::Active);
    let told = leader.told("a");
    assert_eq!(launch(&told), Some(-(LAUNCH_AHEAD.as_micros() as i64)));
    assert!(matches!(told[0], ToWorker::Slots { .. }), "{told:?}");
}

#[test]
fn who_never_gets_ready_is_left_out_by_name_and_the_others_begin() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    leader.say("a", FromWorker::Ready { run: RUN });
    for _ in 0..READY_WAIT.as_secs() {
        leader.heartbeat("a", Some(Running { run: RUN, plan_us: None }));
        leader.heartbeat("b", None);
        leader.advance(SECOND);
        leader.commit_all();
    }
    assert_eq!(leader.run().phase(), RunPhase::Active);
    let excluded: Vec<_> =
        leader.run().excluded().map(|(worker, reason)| (worker.clone(), reason.to_string())).collect();
    assert_eq!(excluded, [(worker("b"), "not ready within 60 s".to_string())]);
    assert_eq!(leader.run().slots().kept_by(0).len(), SLOTS_U64);
    assert!(leader.told("b").contains(&ToWorker::Leave { run: RUN }));
}

#[test]
fn when_no_worker_can_run_it_the_run_ends_and_says_so() {
    let mut leader = Leader::preparing(&["a"], Settings::default(), spec(endless()));
    leader.say("a", FromWorker::CannotRun { run: RUN, reason: "unknown class".into() });
    leader.commit_all();
    assert!(leader.has_ended());
    assert_eq!(leader.run().stop_reason(), Some(StopReason::NoWorkerReady));
}

#[test]
fn the_scenario_is_sent_again_to_who_does_not_have_it_and_the_order_to_who_has() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    leader.heartbeat("a", Some(Running { run: RUN, plan_us: None }));
    leader.sent.clear();
    leader.advance(REMIND_EVERY);
    assert_eq!((begins(&leader.told("a")).len(), begins(&leader.told("b")).len()), (1, 0));
    leader.advance(SEND_SCENARIO_AGAIN);
    assert_eq!(begins(&leader.told("b")).len(), 1);
}

#[test]
fn a_stop_before_the_launch_ends_the_run() {
    let mut leader = Leader::preparing(&["a"], Settings::default(), spec(endless()));
    leader.order(OperatorCommand::Stop).expect("goes on");
    leader.commit_all();
    assert!(leader.has_ended());
    assert!(leader.told("a").contains(&ToWorker::Leave { run: RUN }));
}

#[test]
fn a_participant_whose_link_broke_is_launched_when_it_is_back() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.advance(SECOND);
    leader.step(Input::Unlinked { worker: worker("a"), incarnation: Incarnation(1), died: false });
    leader.hello("a", 1, Some(Running { run: RUN, plan_us: None }));
    assert!(leader.proposals.is_empty(), "it is known");
    assert_eq!(begins(&leader.told("a")).len(), 1);
    leader.say("a", FromWorker::Ready { run: RUN });
    assert_eq!(launch(&leader.told("a")), Some(1_000_000));
}

#[test]
fn a_worker_that_would_ignore_a_setting_is_excluded_by_its_name() {
    let settings = RunSettings::default().with(SEED, Some(7));
    let mut leader = Leader::new(Settings::default());
    for (name, capabilities) in [("new", Capabilities::own()), ("old", Capabilities::default())] {
        leader.say(
            name,
            FromWorker::Hello(Greeting {
                profile: WorkerProfile::default(),
                running: None,
                greeted_us: 0,
                capabilities,
            }),
        );
    }
    leader.commit_all();
    leader.order(OperatorCommand::Start(RUN, Box::new(RunSpec { settings, ..*spec(endless()) }))).expect("starts");
    leader.commit_all();
    let excluded: Vec<_> = leader.run().excluded().map(|(worker, reason)| format!("{worker}: {reason}")).collect();
    assert_eq!(excluded, ["old: its version does not support `seed`: upgrade it"]);
    assert_eq!(["new", "old"].map(|name| begins(&leader.told(name)).len()), [1, 0]);
}

#[test]
fn a_restarted_worker_does_not_get_the_position_of_its_previous_incarnation() {
    let mut leader = Leader::new(Settings::default());
    ["a", "b"].iter().for_each(|name| leader.hello(name, 1, None));
    leader.commit_all();
    leader.order(OperatorCommand::Start(RUN, spec(endless()))).expect("starts");
    leader.hello("b", 2, None);
    leader.commit_all();

    let is_restarted = |position: usize| leader.run().participants()[position].incarnation == Incarnation(2);
    let begins = leader.sent.iter().filter_map(|(to, message)| match message {
        ToWorker::Begin(assignment) => Some((to.0.as_ref(), is_restarted(assignment.position))),
        _ => None,
    });
    let begins: Vec<_> = begins.collect();
    assert!(begins.contains(&("a", false)) && !begins.contains(&("b", false)), "{begins:?}");
}
