use akrida_model::stats::load_report::LoadReport;
use akrida_results::view::RunView;
use akrida_state::limits::LAUNCH_AHEAD;

use super::*;

/// The leader of a run that has just launched, with a warm-up of 2 s.
fn warming_up() -> Leader {
    launched(RunSpec { warm_up_ms: 2_000, ..*spec(endless()) })
}

fn launched(spec: RunSpec) -> Leader {
    let mut leader = Leader::preparing(&["a"], Settings::default(), Box::new(spec));
    leader.say("a", FromWorker::Ready { run: RUN });
    leader.commit_all();
    leader
}

#[test]
fn statistics_start_afresh_after_the_warm_up_once() {
    let mut leader = warming_up();
    leader.advance(LAUNCH_AHEAD + 2 * SECOND);
    leader.advance(Duration::from_millis(50));
    assert!(leader.proposals.is_empty(), "the clock of a worker may be a little behind");
    leader.advance(Duration::from_millis(250));
    assert_eq!(leader.proposals.len(), 1);
    leader.commit_all();
    leader.advance(SECOND);
    assert!(leader.proposals.is_empty());
    assert_eq!((leader.run().stats().segment, leader.run().stats().since_us), (1, 2_000_000));
}

#[test]
fn a_worker_that_has_missed_a_reset_counts_from_the_reset_on() {
    for (reset_ms, counted) in [(2_000, 3), (2_400, 3), (2_600, 2), (2_990, 2)] {
        let mut leader = Leader::running(&["a"], endless());
        let reset = Command::ResetStatistics { run: RUN, at_us: reset_ms * 1_000, keep_series: false };
        leader.proposals.push_back(reset);
        leader.commit_all();
        for seq in 1..=5 {
            leader.say("a", delta("a", seq, false));
        }
        leader.advance(SECOND);
        leader.commit_all();
        assert_eq!(leader.run().stats().total.requests(), counted, "reset at {reset_ms} ms");
    }
}

#[test]
fn an_automatic_reset_keeps_its_time_although_there_is_no_leader_then() {
    let ramp = |users, end_us| Plan::new(users, SpawnRate::ONE_PER_SECOND, end_us);
    let spawning = |plan| launched(RunSpec { reset_when_spawned: true, ..*spec(plan) });
    let cases = [
        ("warm-up", warming_up()),
        ("ramp", spawning(ramp(3, None))),
        ("ramp that is cut short", spawning(ramp(60, None).edited(2_000_000, 3, SpawnRate::ONE_PER_SECOND))),
        ("ramp before the next", spawning(ramp(3, None).edited(4_000_000, 60, SpawnRate::ONE_PER_SECOND))),
        ("ramp of a plan that is over", spawning(ramp(3, Some(5_000_000)))),
    ];
    for (name, mut leader) in cases {
        leader.fail_over();
        leader.hello("a", 1, in_run(Some(5_000_000)));
        // The worker resends what is not acknowledged.
        for _ in 0..2 {
            (1..=5).for_each(|seq| leader.say("a", delta("a", seq, false)));
            leader.advance(SECOND);
            leader.commit_all();
        }
        let stats = leader.run().stats();
        assert_eq!((stats.segment, stats.since_us, stats.total.requests()), (1, 2_000_000, 3), "{name}");
    }
}

#[test]
fn a_reset_in_the_warm_up_does_not_end_it() {
    let mut leader = warming_up();
    let stands = |leader: &Leader| (leader.run().stats().segment, RunView::from_run(leader.run()).run.is_warming_up);
    leader.advance(LAUNCH_AHEAD + SECOND);
    leader.order(OperatorCommand::Reset).expect("active");
    leader.commit_all();
    assert_eq!(stands(&leader), (1, true));
    leader.advance(SECOND + Duration::from_millis(300));
    leader.commit_all();
    assert_eq!(stands(&leader), (2, false), "what came after the reset does not count either");
    leader.order(OperatorCommand::Reset).expect("active");
    leader.commit_all();
    leader.advance(SECOND);
    leader.commit_all();
    assert_eq!(stands(&leader), (3, false), "a later reset is followed by no other");
}

fn report(leader: &mut Leader, name: &str, seq: u64, segment: u32, [from_ms, to_ms]: [u64; 2]) {
    let mut delta = delta_of(&worker(name), Incarnation(1), seq, "/", false);
    let (from_us, to_us, load) = (from_ms * 1_000, to_ms * 1_000, Some(LoadReport::default()));
    delta.interval = Interval { from_us, to_us, segment, load, ..delta.interval };
    leader.say(name, FromWorker::Delta(Box::new(delta)));
    leader.advance(SECOND);
    leader.commit_all();
}

/// The leader of the workers `a` and `b`, after the first report of `a` and a reset at 1 s.
fn after_reset() -> Leader {
    let mut leader = Leader::running(&["a", "b"], endless());
    report(&mut leader, "a", 1, 0, [0, 1_000]);
    leader.proposals.push_back(Command::ResetStatistics { run: RUN, at_us: 1_000_000, keep_series: false });
    leader.commit_all();
    leader
}

#[test]
fn a_pause_across_a_reset_moves_the_start_back_only_if_no_other_worker_has_reported() {
    for (has_other, expected) in [(true, (1_000_000, 2)), (false, (0, 1))] {
        let mut leader = after_reset();
        if has_other {
            report(&mut leader, "a", 2, 1, [1_000, 2_000]);
        }
        report(&mut leader, "b", 1, 0, [0, 3_000]);
        let stats = leader.run().stats();
        assert_eq!((stats.since_us, stats.total.requests()), expected);
    }
}

#[test]
fn a_pause_of_all_workers_after_a_reset_counts_as_measured_time() {
    for (heard_ms, since_ms) in [(1_100, 1_100), (1_900, 1_900), (2_300, 1_000), (5_600, 1_000)] {
        let mut leader = after_reset();
        report(&mut leader, "b", 1, 0, [0, heard_ms]);
        report(&mut leader, "b", 2, 1, [heard_ms, heard_ms.next_multiple_of(1_000)]);
        assert_eq!(leader.run().stats().since_us, since_ms * 1_000, "heard at {heard_ms} ms");
    }
}

#[test]
fn workers_that_hear_of_a_reset_late_cause_one_warning() {
    for (span_ms, expected) in [([0, 1_100], 0), ([0, 1_400], 1), ([0, 3_000], 1), ([2_500, 2_501], 0)] {
        let mut leader = after_reset();
        report(&mut leader, "b", 1, 0, span_ms);
        report(&mut leader, "a", 2, 0, [span_ms[0].max(1_000), span_ms[1]]);
        let warnings = leader.run().warnings();
        assert_eq!(warnings.len(), expected, "{span_ms:?}");
        assert!(warnings.iter().all(|warning| warning.text.starts_with("the reset at 1.0 s reached it late")));
    }
}

#[test]
fn a_worker_that_ends_the_warm_up_by_itself_has_missed_no_reset() {
    let mut leader = warming_up();
    leader.advance(LAUNCH_AHEAD + 3 * SECOND);
    leader.commit_all();
    report(&mut leader, "a", 1, 0, [0, 2_000]);
    report(&mut leader, "a", 2, 0, [2_000, 3_000]);
    assert_eq!((leader.run().stats().total.requests(), leader.run().warnings()), (1, &[][..]));
}
