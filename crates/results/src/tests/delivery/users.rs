//! The users that workers reported against the plan.

use akrida_model::plan::loads::{ClassLoad, Start};

use super::*;
use crate::check::Status;

impl Log {
    /// Each worker has so many users, and delivers `delivered` of them.
    fn report_users(&mut self, seconds: Range<u64>, users: u64, delivered: u64) {
        for name in ["a", "b"] {
            self.report_with_users(name, seconds.clone(), &load(delivered, 0), users);
        }
    }

    /// The users in the evidence of the load.
    fn final_users(&mut self) -> String {
        self.final_reasons();
        let checks = RunView::from_run(self.run()).evidence.expect("collected").checks;
        let mut evidence = checks.iter().filter(|check| check.message.contains("% delivered"));
        evidence.find_map(|check| Some(check.message.split_once(" users")?.0.to_owned())).expect("has evidence")
    }

    /// The checks of an ended run that have this code.
    fn find_checks(&self, code: Code) -> Vec<(Status, String)> {
        let checks = RunView::from_run(self.run()).evidence.expect("collected").checks.into_iter();
        checks.filter(|check| check.code == code).map(|check| (check.status, check.message.to_string())).collect()
    }
}

#[test]
fn users_that_an_edit_has_withdrawn_are_not_expected() {
    let plan = Plan::new(90, SpawnRate::ONE_PER_SECOND, Some(20 * SECOND));
    let mut log = with_evidence(RunSpec::of_one_class("test", "A", plan));
    log.edit(3, 20);
    log.report_both(0..20, &load(10, 0));
    assert_eq!(log.final_users(), "20 of 20");
}

#[test]
fn planned_users_count_as_started_unless_load_is_missing_at_their_peak() {
    let count = |behind: Range<u64>| {
        let mut log = with_evidence(closed(20));
        log.edit(10, 2);
        log.report_both(0..behind.start, &load(10, 0));
        log.report_both(behind.clone(), &load(9, 0));
        log.report_both(behind.end..20, &load(10, 0));
        log.final_users()
    };
    assert_eq!(count(7..10), "0 of 20", "too little is missing for a shortfall");
    assert_eq!(count(1..7), "20 of 20");
}

#[test]
fn late_users_are_a_gap_although_too_little_load_is_missing_for_a_shortfall() {
    let judge = |users| {
        let mut log = with_evidence(closed(4));
        log.report_users(0..4, users, users);
        assert_eq!(log.final_users(), format!("{} of 20", 2 * users));
        assert_eq!(log.find_checks(Code::LoadShortfall), []);
        log.find_checks(Code::UsersNotReached)
    };
    assert_eq!(judge(8), [(Status::Gap, "only 16 of 20 users had started at 4 s: the others were late".to_owned())]);
    assert_eq!(judge(9), []);
}

#[test]
fn each_peak_must_be_reached() {
    let judge = |users| {
        let mut log = with_evidence(closed(40));
        log.report_users(0..30, 10, 10);
        log.edit(30, 2);
        log.report_users(30..34, 1, 1);
        log.edit(34, 20);
        log.report_users(34..38, users, users);
        log.edit(38, 2);
        log.report_users(38..40, 1, 1);
        assert_eq!(log.final_users(), "20 of 20");
        log.find_checks(Code::UsersNotReached)
    };
    assert_eq!(judge(2), [(Status::Gap, "only 4 of 20 users had started at 38 s: the others were late".to_owned())]);
    assert_eq!(judge(9), []);
}

#[test]
fn the_users_before_a_reset_are_not_in_the_evidence() {
    for keep_series in [false, true] {
        let mut log = with_evidence(closed(20));
        log.report_users(0..5, 1, 1);
        log.edit(5, 4);
        log.report_users(5..6, 2, 2);
        log.apply(Command::ResetStatistics { run: RUN, at_us: 6 * SECOND, keep_series }).expect("resets");
        log.report_users(6..20, 2, 2);
        assert_eq!(log.final_users(), "4 of 4");
    }
}

fn with_two_loads_in_turn(run_time_s: u64) -> Log {
    let of_class = |class, start| ClassLoad::new(vec![class], closed(10).plan, start, None);
    let plan = Plan::of_loads(vec![of_class(0, Start::At(0)), of_class(1, Start::After(0))], Some(run_time_s * SECOND));
    let shares = vec![ClassShare { fixed_count: 0, weight_milli: 1_000 }; 2];
    with_evidence(RunSpec { plan, shares, classes: vec!["A".into(), "B".into()], ..closed(20) })
}

#[test]
fn the_ended_users_of_each_load_are_a_note() {
    for (users, notes) in [([10, 10], 0), ([0, 10], 1), ([10, 0], 1)] {
        let mut log = with_two_loads_in_turn(20);
        log.report_users(0..10, users[0], 10);
        log.report_users(10..20, users[1], 10);
        log.final_reasons();
        assert_eq!(log.find_checks(Code::UsersEnded).len(), notes);
    }
}

#[test]
fn the_users_of_a_load_that_never_began_were_asked_for() {
    let mut log = with_two_loads_in_turn(8);
    log.report_users(0..8, 10, 10);
    assert_eq!(log.final_users(), "20 of 40");
}

#[test]
fn loads_that_follow_each_other_need_not_have_their_users_at_once() {
    let mut log = with_two_loads_in_turn(20);
    log.report_users(0..19, 10, 10);
    log.report_users(19..20, 10, 9);
    assert_eq!(log.final_users(), "40 of 40");
}

#[test]
fn users_count_as_ended_only_if_they_were_gone_before_a_ramp_down() {
    let judge = |users_before| {
        let mut log = with_evidence(closed(14));
        log.apply(Command::EditRun { run: RUN, at_us: 10 * SECOND, users: 2, rate: SpawnRate::ONE_PER_SECOND })
            .expect("is active");
        log.report_users(0..10, users_before, 10);
        log.report_users(10..14, 1, 10);
        log.final_reasons();
        log.find_checks(Code::UsersEnded).len()
    };
    assert_eq!([10, 1].map(judge), [0, 1]);
}
