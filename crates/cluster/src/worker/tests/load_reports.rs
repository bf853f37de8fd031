//! Each delta reports the load that was delivered in its interval.

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::slots::SLOTS_U64;

use super::*;

/// Delivered and suspended load in milliseconds, by the end of each delta.
fn reports(rig: &mut Rig) -> Vec<(u64, u64, u64)> {
    let report = |delta: Delta| {
        let time = delta.interval.load.expect("a report").time;
        (delta.interval.to_us / SECOND, time.delivered_us / 1_000, time.suspended_us / 1_000)
    };
    let reports: BTreeSet<_> = rig.take_deltas().into_iter().map(report).collect();
    reports.into_iter().collect()
}

#[test]
fn a_ramp_is_integrated_and_a_late_seal_still_ends_at_its_second() {
    let mut rig = Rig::running(Plan::new(4, rate(2.0), None), None);
    rig.pass(2 * SECOND - 1, true);
    rig.pause(300_000);
    rig.pass(SECOND, true);
    assert_eq!(reports(&mut rig), [(1, 1_500, 0), (2, 3_500, 0), (3, 4_000, 0)]);
}

#[test]
fn users_are_suspended_from_the_end_of_the_lease_until_they_have_restarted() {
    let mut rig = Rig::running(Plan::new(2, rate(2.0), None), Some(2_500));
    rig.pass(4 * SECOND, false);
    rig.hear(ToWorker::HeartbeatHeard { sent_us: rig.now_us, plan: None });
    rig.pass(2 * SECOND, true);
    assert_eq!(reports(&mut rig)[2..], [(3, 1_000, 1_000), (4, 0, 2_000), (5, 1_500, 500), (6, 2_000, 0)]);
}

#[test]
fn a_paused_process_delivers_nothing_after_its_first_second() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.pass(SECOND, true);
    rig.pause(9 * SECOND);
    rig.give(Input::Tick);
    assert_eq!(reports(&mut rig), [(1, 1_000, 0), (10, 1_000, 8_000)]);
}

#[test]
fn an_open_model_reports_the_slots_whose_arrivals_were_served() {
    let per_s = ArrivalRate::per_second(10.0).expect("valid");
    let stage = RateStage { from: per_s, to: per_s, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Poisson, 10, LatePolicy::Queue).expect("valid");
    let mut rig = Rig::running(Plan::open(arrivals, None), Some(1_500));
    rig.pass(2 * SECOND, false);
    assert_eq!(reports(&mut rig), [(1, SLOTS_U64 * 1_000, 0), (2, SLOTS_U64 * 500, SLOTS_U64 * 500)]);
}
