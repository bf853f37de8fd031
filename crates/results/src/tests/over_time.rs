//! What becomes of users and responses in the course of a run of 10 s.

use akrida_model::stats::response_history::{Response, Responses};
use akrida_model::stats::unanswered::RequestState;
use akrida_model::stats::user_time::ClassTime;
use akrida_notice::Code;
use akrida_state::cluster_version::{RELEASE_0_4, RELEASE_0_5};

use super::evidence::{add, finish, launch, strict};
use super::*;
use crate::check::Status;
use crate::verdict::Verdict;

const SECOND_US: u64 = 1_000_000;

fn judge_in(version: u32, worker: &str, thresholds: &[&str], change: impl Fn(u64, &mut Measurements)) -> Verdict {
    let view = finish(launch(version, worker, strict(thresholds)), |second, interval| {
        change(second, &mut interval.measurements);
        interval.measurements.user_time.stamp(interval.from_us, interval.to_us);
        interval.measurements.response_history.stamp(interval.from_us, interval.to_us);
    });
    view.verdict
}

fn judge(change: impl Fn(u64, &mut Measurements)) -> Verdict {
    judge_in(RELEASE_0_5, "0.5.0", &["fail_ratio < 90%"], change)
}

fn findings(verdict: &Verdict) -> Vec<(Code, Status)> {
    let found = verdict.checks.iter().filter(|check| check.status != Status::Passed);
    found.map(|check| (check.code, check.status)).collect()
}

/// One second of so many users that are live, finished and gone.
fn users(counts: [u64; 3]) -> ClassTime {
    let [live_us, finished_us, gone_us] = counts.map(|count| count * SECOND_US);
    ClassTime { live_us, finished_us, gone_us, ..ClassTime::default() }
}

#[test]
fn gone_users_are_a_gap_beyond_a_tenth_of_all_or_half_of_their_class() {
    for (small, large, status) in [
        ([9, 0, 1], [0; 3], Status::Note),
        ([8, 0, 2], [0; 3], Status::Gap),
        ([3, 0, 2], [95, 0, 0], Status::Note),
        ([2, 0, 3], [95, 0, 0], Status::Gap),
    ] {
        let verdict = judge(|_, measured| {
            measured.user_time.add("A", &users(small));
            measured.user_time.add("B", &users(large));
        });
        assert_eq!(findings(&verdict), [(Code::UsersGone, status)], "{small:?}");
    }
}

#[test]
fn finished_users_and_a_missed_pacing_are_shown_and_fail_nothing() {
    let time = ClassTime { paced_us: 1, overrun_us: 3, ..users([6, 4, 0]) };
    let verdict = judge(|_, measured| measured.user_time.add("A", &time));
    assert_eq!(
        verdict.evidence[0].summary,
        "1 of 1 users, 60.0 % delivered, 40 % finished, pacing at 25 % of its rate"
    );
    assert_eq!(findings(&verdict), [(Code::PacingMissed, Status::Note)]);
}

#[test]
fn a_ramp_that_is_cut_off_does_not_read_as_all_users_delivered() {
    let plan = Plan::new(90, SpawnRate::ONE_PER_SECOND, Some(10 * SECOND_US));
    let view = finish(launch(RELEASE_0_5, "0.5.0", RunSpec { plan, ..strict(&[]) }), |second, interval| {
        interval.measurements.user_time.add("A", &users([second + 1, 0, 0]));
        interval.measurements.user_time.stamp(interval.from_us, interval.to_us);
    });
    let summary = &view.verdict.evidence[0].summary;
    assert_eq!(summary, "10 of 90 users, 100.0 % delivered of the part of the ramp-up that ran");
}

#[test]
fn a_user_is_stuck_in_a_silence_far_longer_than_any_that_has_ended() {
    let judge = |longest_s: u64| {
        judge(|second, measured| {
            let mut time = ClassTime { longest_silence_us: longest_s * SECOND_US, ..users([1, 0, 0]) };
            if second == 9 {
                time.add_open_silence(7 * SECOND_US, "file.py:3");
            }
            measured.user_time.add("A", &time);
        })
    };
    let stuck = judge(3);
    assert_eq!(findings(&stuck), [(Code::UsersStuck, Status::Gap)]);
    assert_eq!(stuck.evidence[0].summary, "1 of 1 users, 30.0 % delivered, 1 user stuck since 3 s in file.py:3");
    assert_eq!(findings(&judge(4)), []);
}

#[test]
fn a_worker_of_an_earlier_release_leaves_the_time_unknown() {
    let verdict = judge_in(RELEASE_0_5, "0.4.0", &[], |_, _| {});
    assert_eq!(findings(&verdict), [(Code::OlderWorker, Status::Note)]);
    assert!(verdict.has_passed() && verdict.evidence[0].summary.ends_with("unknown"));
}

fn data(bytes: u64) -> Response<'static> {
    Response { status: 200, is_html: false, landing: None, bytes: Some(bytes) }
}

fn page(bytes: u64) -> Response<'static> {
    Response { is_html: true, ..data(bytes) }
}

const LOGIN: Response<'_> = Response { status: 200, is_html: true, landing: Some("/login"), bytes: Some(900) };

/// Each of so many endpoints gives twenty responses a second, by second, endpoint and number.
fn judge_responses(endpoints: u64, respond: impl Fn(u64, u64, u64) -> Response<'static>) -> Vec<(Code, Status)> {
    let mut found = findings(&judge(|second, measured| {
        for (endpoint, name) in (0..endpoints).zip(["/a", "/b", "/c", "/d", "/e"]) {
            let mut responses = Responses::default();
            (0..20).for_each(|number| responses.add(respond(second, endpoint, number), 1));
            measured.response_history.add(&EndpointKey::request("GET", name), &responses);
        }
    }));
    found.dedup();
    found
}

#[test]
fn a_test_that_has_lost_its_way_has_a_gap() {
    let own = |endpoint: u64| page(3_000_u64 << endpoint);
    for found in [
        judge_responses(2, |second, _, number| if second >= 4 && number < 8 { LOGIN } else { page(5_000) }),
        judge_responses(5, |second, at, _| if (3..6).contains(&second) && at < 2 { page(900 + at) } else { own(at) }),
        judge_responses(3, |second, at, _| if second > 5 { data(2) } else { data(300 << at) }),
        judge_responses(1, |second, _, _| if second > 5 { page(300) } else { data(300) }),
        judge_responses(1, |second, _, _| if second > 5 { page(300) } else { page(9_000) }),
        judge_responses(1, |second, _, _| Response { status: if second > 5 { 302 } else { 200 }, ..data(0) }),
    ] {
        assert_eq!(found, [(Code::ResponsesDiverted, Status::Gap)]);
    }
}

#[test]
fn untidy_responses_are_at_most_a_note() {
    let diverted = [(Code::ResponsesDiverted, Status::Note)];
    assert_eq!(
        judge_responses(1, |second, _, number| if second == 5 && number < 10 { LOGIN } else { page(1) }),
        diverted
    );
    let cached =
        judge_responses(3, |second, at, _| if second > 2 { Response { status: 304, ..data(0) } } else { page(at) });
    assert_eq!(cached, [(Code::ResponsesChanged, Status::Note)]);
    let emptied = judge_responses(5, |second, at, _| if second > 5 && at < 2 { data(2) } else { data(300 << at) });
    let exported =
        judge_responses(1, |second, _, _| if second > 5 { LOGIN } else { Response { status: 202, ..data(9) } });
    assert_eq!([emptied, exported], [cached.clone(), cached]);
    for quiet in [
        judge_responses(2, |_, _, number| if number < 8 { LOGIN } else { page(5_000) }),
        judge_responses(3, |_, _, _| page(900)),
        judge_responses(2, |second, at, number| page((1 + at) * 100 * (second * 20 + number))),
    ] {
        assert_eq!(quiet, []);
    }
}

#[test]
fn a_login_form_that_was_there_from_the_start_is_a_gap_if_its_share_grows() {
    // So many of twenty are the login form, by second.
    let judge = |forms: [u64; 10]| {
        judge_responses(1, |second, _, number| if number < forms[second as usize] { LOGIN } else { page(5_000) })
    };
    for lost in [
        [5, 0, 0, 0, 20, 20, 20, 20, 20, 20],
        [5, 0, 0, 0, 8, 8, 8, 8, 8, 8],
        [5, 0, 0, 0, 20, 20, 0, 0, 0, 0],
        [12, 0, 0, 0, 0, 7, 7, 7, 7, 7],
        [3, 3, 3, 3, 3, 20, 20, 20, 20, 20],
    ] {
        assert_eq!(judge(lost), [(Code::ResponsesDiverted, Status::Gap)], "{lost:?}");
    }
    for by_design in [
        [20, 0, 0, 0, 20, 0, 0, 0, 0, 0],
        [20, 0, 0, 20, 0, 0, 20, 0, 0, 20],
        [20, 0, 0, 0, 10, 8, 4, 4, 6, 5],
        [2, 6, 3, 5, 1, 7, 4, 6, 8, 3],
    ] {
        // That the first responses differ from the later ones is true, and only a note.
        let found = judge(by_design);
        assert!(found.iter().all(|found| *found == (Code::ResponsesChanged, Status::Note)), "{by_design:?}: {found:?}");
    }
}

#[test]
fn responses_that_come_with_a_class_are_its_own() {
    // The guests and the login forms of each second, beside ten members.
    let judge = |guests: fn(u64) -> u64, forms: fn(u64) -> u64| {
        findings(&judge(|second, measured| {
            measured.user_time.add("Member", &users([10, 0, 0]));
            measured.user_time.add("Guest", &users([guests(second), 0, 0]));
            let mut responses = Responses::default();
            responses.add(page(5_000), 20);
            (0..forms(second)).for_each(|_| responses.add(LOGIN, 1));
            measured.response_history.add(&EndpointKey::request("GET", "/a"), &responses);
        }))
    };
    fn from<const SECOND: u64>(second: u64) -> u64 {
        if second >= SECOND { 10 } else { 0 }
    }
    let [note, gap] = [Status::Note, Status::Gap].map(|status| [(Code::ResponsesDiverted, status)]);
    assert_eq!(judge(from::<5>, from::<5>), note);
    assert_eq!(judge(|second| 1 + from::<5>(second), |second| 2 + 2 * from::<5>(second)), note);
    assert_eq!([judge(from::<2>, from::<5>), judge(from::<8>, from::<5>), judge(|_| 1, from::<5>)], [gap; 3]);
}

#[test]
fn names_that_differ_in_an_id_are_one_endpoint() {
    let judge = |version, works: fn(u64, u64) -> bool| {
        let verdict = judge_in(version, "0.5.0", &["fail_ratio < 90%"], |second, measured| {
            for number in 0..20 {
                let works = u64::from(works(second, number));
                add(measured, &format!("/orders/{}", second * 20 + number), works, 1 - works);
            }
        });
        Vec::from_iter(
            verdict.checks.into_iter().filter(|check| check.status == Status::Gap).map(|check| check.message),
        )
    };
    assert_eq!(judge(RELEASE_0_4, |_, _| false), [""; 0]);
    assert_eq!(judge(RELEASE_0_5, |_, _| false), ["no request succeeded of GET /orders/[id] (200 failed)"]);
    let stopped = "no request succeeded any more of GET /orders/[id] (120 failed since 4 s)";
    assert_eq!(judge(RELEASE_0_5, |second, _| second < 4), [stopped]);
    assert_eq!(judge(RELEASE_0_5, |_, number| number > 0), [""; 0]);
}

#[test]
fn a_dead_name_does_not_hide_behind_one_with_another_number() {
    let verdict = judge(|_, measured| {
        add(measured, "/status/200", 5, 0);
        add(measured, "/status/500", 0, 5);
    });
    assert_eq!(findings(&verdict), [(Code::NameNeverSucceeded, Status::Gap)]);
}

#[test]
fn open_requests_satisfy_a_limit_only_if_they_are_meant_to_wait() {
    let has_passed = |version, state, thresholds: &[&str]| {
        let verdict = judge_in(version, "0.5.0", thresholds, |second, measured| {
            if second == 9 {
                measured.unanswered.row_mut(&EndpointKey::request("GET", "/poll")).ages_mut(state).record(SECOND_US);
            }
        });
        verdict.has_passed()
    };
    let (pending, streaming) = (RequestState::Pending, RequestState::Streaming);
    assert!(has_passed(RELEASE_0_5, pending, &["max(/poll) < 40s", "fail_ratio(/poll) < 1%"]));
    assert!(has_passed(RELEASE_0_5, streaming, &["fail_ratio(/poll) < 1%"]));
    assert!(!has_passed(RELEASE_0_4, pending, &["max(/poll) < 40s"]));
    for wrong in ["fail_ratio(/poll) < 1%", "max(/poll) < 500ms", "max(/pol) < 40s", "rps(/poll) > 1"] {
        assert!(!has_passed(RELEASE_0_5, pending, &[wrong]), "{wrong}");
    }
}

#[test]
fn the_states_of_users_have_their_times() {
    let view = finish(launch(RELEASE_0_5, "0.5.0", strict(&[])), |second, interval| {
        let mut time = users(if second < 2 { [3, 0, 0] } else { [1, 0, 2] });
        if second == 9 {
            time.add_open_silence(6 * SECOND_US, "file.py:3");
        }
        interval.measurements.user_time.add("A", &time);
        interval.measurements.user_time.stamp(interval.from_us, interval.to_us);
    });
    let spans = view.incidents.inactive_users.iter().map(|span| (span.from_s as u64, span.to_s as u64, span.counts()));
    assert_eq!(Vec::from_iter(spans), [(2, 4, [0, 2, 0]), (4, 10, [0, 2, 1])]);
}

/// Each pair of a method and a name gives one response a second.
fn judge_rare(names: &[(&str, &str)], respond: impl Fn(u64) -> Response<'static>) -> usize {
    let verdict = judge(|second, measured| {
        let mut responses = Responses::default();
        responses.add(respond(second), 1);
        names
            .iter()
            .for_each(|(method, name)| measured.response_history.add(&EndpointKey::request(method, name), &responses));
    });
    verdict.checks.iter().filter(|check| check.status == Status::Gap).count()
}

#[test]
fn what_may_be_chance_on_one_endpoint_is_none_on_several() {
    let lost = |second| if second >= 5 { LOGIN } else { page(5_000) };
    assert_eq!(judge_rare(&[("GET", "/a")], lost), 0);
    assert_eq!(judge_rare(&[("GET", "/a"), ("GET", "/b"), ("GET", "/c"), ("GET", "/d")], lost), 4);
}

#[test]
fn a_form_that_no_longer_leads_on_is_a_gap_and_a_page_that_no_longer_redirects_is_none() {
    let stays = |second| if second >= 5 { page(5_000) } else { LOGIN };
    let count = |method| judge_rare(&["/a", "/b", "/c", "/d"].map(|name| (method, name)), stays);
    assert_eq!(["POST", "GET"].map(count), [4, 0]);
}
