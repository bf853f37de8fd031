use akrida_model::limits::LATENCY_DIGITS;
use akrida_model::stats::client_paths::ClientPath;
use akrida_model::stats::histogram::{Exact, Histogram};
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, INTERRUPTED};
use akrida_results::view::line::RunLine;
use akrida_results::view::{Audit, RunView};
use akrida_state::limits::LAST_DELTAS_WAIT;
use proptest::prelude::*;

use super::*;
use crate::limits::{DELAY_BEYOND_S, DELTAS_OVERDUE, REMIND_EVERY};

#[test]
fn nothing_is_acknowledged_before_it_is_applied() {
    let mut leader = Leader::running(&["a"], endless());
    leader.say("a", delta("a", 1, false));
    let acknowledged = |leader: &Leader| {
        leader.sent.iter().any(|(_, message)| matches!(message, ToWorker::Acknowledge { seq: Seq(1), .. }))
    };
    assert!(!acknowledged(&leader));
    leader.commit_all();
    assert!(acknowledged(&leader));
}

#[test]
fn untimed_requests_count_and_have_no_latency() {
    let mut leader = Leader::running(&["a"], endless());
    leader.proposals.push_back(Command::RaiseVersion(5));
    leader.commit_all();
    let mut delta = delta_of(&worker("a"), Incarnation(1), 1, "/", false);
    delta.interval.measurements.endpoints.values_mut().for_each(|measured| measured.untimed.ok = 3);
    leader.say("a", FromWorker::Delta(Box::new(delta)));
    assert!(leader.proposals.iter().all(|command| command.find_unsupported(5).is_none()));
    leader.commit_all();
    let view = RunView::from_run(leader.run());
    assert_eq!((view.total.requests, view.total.latency.count()), (4, 1));
    assert_eq!((view.history[0].requests, view.history[0].mean_us), (4, Some(1.0)));
}

#[test]
fn client_paths_count_once() {
    let mut leader = Leader::running(&["a"], endless());
    leader.proposals.push_back(Command::RaiseVersion(5));
    leader.commit_all();
    let mut delta = delta_of(&worker("a"), Incarnation(1), 1, "/", false);
    delta.interval.measurements.client_paths.add(ClientPath::Stock, "stream=True", 5);
    for _ in 0..2 {
        leader.say("a", FromWorker::Delta(Box::new(delta.clone())));
        assert!(leader.proposals.iter().all(|command| command.find_unsupported(5).is_none()));
        leader.commit_all();
    }
    assert_eq!(RunView::from_run(leader.run()).client_paths.requests(ClientPath::Stock), 5);
}

#[test]
fn samples_count_once() {
    let mut leader = Leader::running(&["a"], endless());
    leader.proposals.push_back(Command::RaiseVersion(5));
    leader.commit_all();
    let mut delta = delta_of(&worker("a"), Incarnation(1), 1, "/", false);
    delta.interval.measurements.samples.dropped_log_lines = 3;
    for _ in 0..2 {
        leader.say("a", FromWorker::Delta(Box::new(delta.clone())));
        assert!(leader.proposals.iter().all(|command| command.find_unsupported(5).is_none()));
        leader.commit_all();
    }
    assert_eq!(RunView::from_run(leader.run()).samples.kept.dropped_log_lines, 3);
}

#[test]
fn deltas_that_come_while_a_batch_is_under_way_go_into_the_next() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.say("a", delta("a", 1, false));
    leader.say("a", delta("a", 2, false));
    leader.say("b", delta("b", 1, false));
    assert_eq!(leader.proposals.len(), 1);
    leader.commit_all();
    assert_eq!(leader.requests(), 3);
}

#[test]
fn a_delta_that_is_safe_is_acknowledged_again_and_one_under_way_is_not() {
    let mut leader = Leader::running(&["a"], endless());
    leader.say("a", delta("a", 1, false));
    leader.commit_all();
    leader.told("a");
    leader.say("a", delta("a", 1, false));
    assert_eq!(leader.told("a"), [ToWorker::Acknowledge { run: RUN, seq: Seq(1) }]);
    leader.say("a", delta("a", 2, false));
    leader.say("a", delta("a", 2, false));
    assert_eq!(leader.told("a"), []);
    leader.commit_all();
    assert_eq!(leader.requests(), 2);
    assert_eq!(leader.work().repeated_deltas, 2);
}

#[test]
fn statistics_are_as_late_as_those_of_the_slowest_worker() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let lag_s = |leader: &Leader| leader.work().merge_lag_us / 1_000_000;
    leader.advance_with(&["a", "b"], 5);
    assert_eq!(lag_s(&leader), 5, "none has told anything");
    (1..=5).for_each(|seq| leader.say("a", delta("a", seq, false)));
    (1..=2).for_each(|seq| leader.say("b", delta("b", seq, false)));
    leader.commit_all();
    assert_eq!(lag_s(&leader), 3);
    leader.order(OperatorCommand::Stop).expect("it goes on");
    leader.commit_all();
    assert_eq!(lag_s(&leader), 0);
}

#[test]
fn a_gap_is_answered_with_what_is_safe_once() {
    let mut leader = Leader::running(&["a"], endless());
    leader.advance(REMIND_EVERY);
    leader.say("a", delta("a", 3, false));
    leader.say("a", delta("a", 4, false));
    assert_eq!((leader.last_welcome("a"), leader.proposals.len()), (Some(Seq(0)), 0));
    let asked = leader.told("a").into_iter().filter(|message| matches!(message, ToWorker::Welcome { .. })).count();
    assert_eq!(asked, 1);
}

#[test]
fn who_was_turned_away_is_asked_for_more_when_there_is_room_and_not_before() {
    let settings = Settings { buffered_bytes_max: 100_000, ..Settings::default() };
    let name = "x".repeat(settings.buffered_bytes_max);
    let mut leader = Leader::running_with(&["a", "b"], settings, endless());
    leader.say("a", delta("a", 1, false));
    // It waits for the batch before it, and leaves no room.
    leader.say("a", FromWorker::Delta(Box::new(delta_of(&worker("a"), Incarnation(1), 2, &name, false))));
    for seq in 1..=10 {
        leader.heartbeat("a", in_run(None));
        leader.say("b", delta("b", seq, false));
        leader.advance(SECOND);
        assert_eq!(leader.last_welcome("b"), None, "after {seq} s");
    }
    leader.commit_all();
    assert_eq!(leader.last_welcome("b"), Some(Seq(0)));
    (1..=10).for_each(|seq| leader.say("b", delta("b", seq, false)));
    leader.advance_with(&["a", "b"], 15);
    assert_eq!(leader.requests(), 12);
}

#[test]
fn a_worker_whose_deltas_still_arrive_a_second_time_is_not_asked_for_them_again() {
    let mut leader = Leader::running(&["a"], endless());
    leader.say("a", delta("a", 1, false));
    leader.commit_all();
    leader.last_welcome("a");
    for _ in 0..2 * DELTAS_OVERDUE.as_secs() {
        leader.say("a", delta("a", 1, false));
        leader.advance_with(&["a"], 1);
        assert_eq!(leader.last_welcome("a"), None);
    }
}

#[test]
fn a_lost_batch_is_sent_again_by_the_workers() {
    let mut leader = Leader::running(&["a"], endless());
    leader.say("a", delta("a", 1, false));
    leader.say("a", delta("a", 2, false));
    leader.drop_all();
    assert_eq!(leader.last_welcome("a"), Some(Seq(0)));
    leader.say("a", delta("a", 1, false));
    leader.say("a", delta("a", 2, false));
    leader.commit_all();
    assert_eq!(leader.requests(), 2);
}

#[test]
fn many_and_large_deltas_are_split_over_entries_in_order() {
    let settings = Settings { statistics_bytes_per_s: 250_000, ..Settings::default() };
    let mut leader = Leader::running_with(&["a", "b"], settings, endless());
    leader.say("a", delta("a", 1, false));
    for seq in 1..=40 {
        for name in ["a", "b"] {
            let mut large = delta_of(&worker(name), Incarnation(1), seq, "/", false);
            // An error text for each of many endpoints.
            for at in 0..200 {
                let key = EndpointKey::request("GET", &format!("/{at}/{}", "x".repeat(300)));
                large.interval.measurements.endpoints.entry(key).or_default().ok_latency.record(at);
            }
            leader.say(name, FromWorker::Delta(Box::new(large)));
        }
    }
    let mut entries = 0;
    while let Some(command) = leader.proposals.front() {
        entries += 1;
        let Command::MergeDeltas(batch) = command else { panic!("{command:?}") };
        let bytes = rmp_serde::to_vec(batch).expect("serializes").len();
        assert!(bytes as u64 <= 250_000 * DELAY_BEYOND_S, "{bytes}");
        assert_eq!(leader.proposals.len(), 1, "one at a time");
        leader.commit_all_but_follow_ups();
        leader.advance(4 * SECOND);
    }
    assert!(entries > 2, "{entries}");
    let last = |name| leader.state.worker(&worker(name)).map(|known| known.last_seq);
    assert_eq!((last("a"), last("b")), (Some(Seq(40)), Some(Seq(40))));
}

/// A delta of many endpoints, each with a latency of its own.
fn large(name: &str, seq: u64, endpoints: u64) -> Delta {
    let mut large = delta_of(&worker(name), Incarnation(1), seq, "/", false);
    for at in 0..endpoints {
        let key = EndpointKey::request("GET", &format!("/{at}/{}", "x".repeat(900)));
        large.interval.measurements.endpoints.entry(key).or_default().ok_latency.record(at);
    }
    large
}

impl Leader {
    /// Has the statistics of some seconds of two workers come, 50 ms after each other, and commits each entry at once.
    /// Gives back how many entries there were, how many bytes, and the longest time between two of them.
    fn merges(&mut self, seconds: u64, endpoints: u64) -> (usize, usize, u64) {
        let (mut entries, mut bytes, mut longest_us, mut last_us) = (0, 0, 0, self.now.mono_us);
        for seq in 1..=seconds {
            for name in ["a", "b"] {
                self.say(name, FromWorker::Delta(Box::new(large(name, seq, endpoints))));
            }
            for _ in 0..20 {
                while let Some(Command::MergeDeltas(batch)) = self.proposals.front() {
                    (entries, bytes) = (entries + 1, bytes + rmp_serde::to_vec(batch).expect("serializes").len());
                    longest_us = longest_us.max(self.now.mono_us - last_us);
                    last_us = self.now.mono_us;
                    self.commit_all_but_follow_ups();
                }
                self.advance(Duration::from_millis(50));
            }
        }
        (entries, bytes, longest_us)
    }
}

#[test]
fn statistics_below_the_limit_are_proposed_as_they_come() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let (entries, ..) = leader.merges(10, 10);
    assert!(entries >= 20, "{entries}");
}

#[test]
fn statistics_above_the_limit_are_gathered_for_longer_but_not_longer_than_the_interval() {
    // Of each worker about 0.5 MB a second.
    let settings = Settings { sync_interval: 3 * SECOND, statistics_bytes_per_s: 250_000, ..Settings::default() };
    let mut leader = Leader::running_with(&["a", "b"], settings, endless());
    let (_, bytes, longest_us) = leader.merges(8, 490);
    assert!(longest_us > 1_000_000, "{longest_us}");
    // The interval counts from the next delta, which comes within a second.
    assert!(longest_us <= 4_000_000, "{longest_us}");
    // What both say of the same second is merged, as soon as there is reason to wait for it.
    let alone: usize =
        (1..=8).map(|seq| rmp_serde::to_vec(&large("a", seq, 490).interval).expect("serializes").len()).sum();
    assert!(bytes < alone * 2, "{bytes} of {alone} each");
    let last = |name| leader.state.worker(&worker(name)).map(|known| known.last_seq.0);
    assert!(last("a") >= Some(4) && last("b") >= Some(4), "{:?}", last("a"));
}

#[test]
fn the_end_of_a_worker_waits_for_no_pace() {
    let settings = Settings { statistics_bytes_per_s: 250_000, ..Settings::default() };
    let mut leader = Leader::running_with(&["a", "b"], settings, endless());
    leader.merges(5, 490);
    while !leader.proposals.is_empty() {
        leader.commit_all_but_follow_ups();
    }
    leader.say("a", FromWorker::Delta(Box::new(Delta { last: true, ..large("a", 6, 1) })));
    assert!(matches!(leader.proposals.back(), Some(Command::MergeDeltas(_))));
}

impl Leader {
    /// Commits what is proposed now, not what follows from it.
    fn commit_all_but_follow_ups(&mut self) {
        let now = std::mem::take(&mut self.proposals);
        for command in now {
            let entry = Entry { index: LogIndex(self.next), time_ms: 0, request: None, command: command.clone() };
            self.next += 1;
            let applied = self.state.apply(&entry);
            applied.reply.as_ref().expect("continues");
            self.step(Input::Applied { command, applied });
        }
    }
}

#[test]
fn deltas_of_another_run_are_not_taken() {
    let mut leader = Leader::running(&["a"], endless());
    let old = Delta { run: RunId(9), ..delta_of(&worker("a"), Incarnation(1), 4, "/", true) };
    leader.say("a", FromWorker::Delta(Box::new(old)));
    assert_eq!(leader.told("a"), [ToWorker::Leave { run: RunId(9) }]);
    assert!(leader.proposals.is_empty());
}

#[test]
fn a_worker_whose_deltas_do_not_come_is_told_what_is_safe() {
    let mut leader = Leader::running(&["a"], endless());
    leader.say("a", delta("a", 1, false));
    leader.commit_all();
    leader.told("a");
    leader.heartbeat("a", in_run(None));
    leader.advance(DELTAS_OVERDUE);
    assert_eq!(leader.last_welcome("a"), Some(Seq(1)));
}

#[test]
fn a_run_whose_time_is_over_is_stopped_once_and_ends_with_its_last_delta() {
    let mut leader = Leader::running(&["a"], ends_after(5));
    leader.advance(Duration::from_millis(4_999));
    assert!(leader.proposals.is_empty());
    leader.advance(Duration::from_millis(1));
    leader.advance(Duration::from_millis(100));
    assert_eq!(leader.proposals.len(), 1);
    leader.commit_all();
    leader.say("a", delta("a", 1, true));
    leader.commit_all();
    assert!(leader.has_ended());
    leader.heartbeat("a", in_run(None));
    assert!(leader.told("a").contains(&ToWorker::Leave { run: RUN }), "it has not heard that all is safe");
}

#[test]
fn a_worker_that_never_reports_its_end_is_named() {
    let mut leader = Leader::running(&["a", "b"], ends_after(1));
    leader.advance(SECOND);
    leader.commit_all();
    leader.say("a", delta("a", 1, true));
    leader.commit_all();
    assert!(!leader.has_ended());
    leader.advance(LAST_DELTAS_WAIT + Duration::from_millis(1));
    leader.commit_all();
    assert!(leader.has_ended());
    assert_eq!(leader.run().missing(), [worker("b")]);
    let (verdict, reasons) = leader.verdict();
    assert_eq!(verdict, Verdict::Invalid);
    assert!(reasons.contains("worker b"), "{reasons}");
}

#[test]
fn a_worker_that_is_behind_the_plan_is_waited_for_while_its_deltas_come() {
    let mut leader = Leader::running(&["a"], ends_after(1));
    leader.advance(SECOND);
    leader.commit_all();
    for seq in 1..=3 {
        leader.advance(LAST_DELTAS_WAIT - Duration::from_secs(1));
        leader.say("a", delta("a", seq, seq == 3));
        leader.commit_all();
        assert_eq!(leader.has_ended(), seq == 3, "delta {seq}");
    }
    assert_eq!(leader.run().missing(), []);
}

#[test]
fn figures_that_nobody_can_have_measured_overflow_no_sum() {
    let mut leader = Leader::running(&["a", "b"], endless());
    let exact = Exact { sum_us: u64::MAX, min_us: 5, max_us: 5 };
    for (name, seq, last) in [("a", 1, false), ("a", 2, true), ("b", 1, true)] {
        let mut delta = delta_of(&worker(name), Incarnation(1), seq, "/", last);
        (delta.exchanges_so_far, delta.interval.users) = (u64::MAX, vec![u64::MAX; 2]);
        let measured = &mut delta.interval.measurements;
        [HTTP_EXCHANGES, INTERRUPTED].iter().for_each(|counter| measured.add(counter, u64::MAX));
        measured.generator_errors =
            ["no ports", "no descriptors"].map(|kind| (Arc::<str>::from(kind), u64::MAX)).into();
        for name in ["/", "/cart"] {
            let endpoint = measured.endpoints.entry(EndpointKey::request("GET", name)).or_default();
            endpoint.failed_latency = Histogram::from_counts(LATENCY_DIGITS, [(5, u64::MAX)], exact);
        }
        leader.say(name, FromWorker::Delta(Box::new(delta)));
    }
    leader.commit_all();
    assert!(leader.has_ended());
    let (view, line) = (RunView::from_run(leader.run()), RunLine::from_run(leader.run()));
    assert_eq!((view.user_count, view.total.requests, view.total.failures), (u64::MAX, u64::MAX, u64::MAX));
    assert_eq!((line.user_count, line.requests, line.failures), (u64::MAX, u64::MAX, u64::MAX));
    assert_eq!(view.incidents.audit, Audit { by_workers: u64::MAX, merged: u64::MAX });
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn whatever_is_lost_on_the_way_every_delta_counts_once(
        fates in prop::collection::vec((0_u8..4, 0_usize..2), 1..80),
    ) {
        let names = ["a", "b"];
        let mut leader = Leader::running(&names, endless());
        let mut sealed = [0_u64; 2];
        for (fate, at) in fates {
            match fate {
                0 => {
                    sealed[at] += 1;
                    leader.say(names[at], delta(names[at], sealed[at], false));
                }
                1 => sealed[at] += 1,
                2 => leader.commit_all(),
                _ => leader.drop_all(),
            }
        }
        leader.commit_all();
        for (at, name) in names.iter().enumerate() {
            let safe = leader.state.worker(&worker(name)).expect("registered").last_seq.0;
            (safe + 1..=sealed[at]).for_each(|seq| leader.say(name, delta(name, seq, false)));
            leader.commit_all();
        }
        prop_assert_eq!(leader.requests(), sealed.iter().sum::<u64>());
    }
}
