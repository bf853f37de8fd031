//! Schedules, and what cannot be deleted.

use super::library::{owner, save};
use super::placement::{cluster, plain, requiring};
use super::sharing::waiting;
use super::*;
use crate::library::LibraryChange;
use crate::schedules::{DueSpan, ScheduleChange, ScheduleSpec};
use crate::webhooks::{Subscription, WebhookChange, WebhookEvent};

fn change(change: ScheduleChange) -> Command {
    Command::Schedule { name: "nightly".into(), change }
}

fn scheduled(workers: usize) -> Log {
    let mut log = cluster(vec![plain(); workers]);
    let spec = ScheduleSpec {
        scenario: "shop".into(),
        cron: "@daily".into(),
        timezone: "UTC".into(),
        load: "{}".into(),
        owner: owner("ci"),
    };
    let subscription = Subscription { webhook: "ci".into(), event: WebhookEvent::ScheduleMissed };
    for command in [
        save("shop", "ci", "text"),
        change(ScheduleChange::Add(spec)),
        Command::Webhook(WebhookChange::Subscribe([subscription].into())),
    ] {
        log.apply(command).unwrap();
    }
    log
}

fn next(log: &Log, run: u64) -> Command {
    let after_unix_ms = log.state.schedules["nightly"].settled_unix_ms;
    let span = DueSpan { after_unix_ms, due_unix_ms: after_unix_ms + 1, count: 1 };
    change(ScheduleChange::Settle { span, run: RunId(run), start: Ok(Box::new(waiting(requiring("yaml", 1)))) })
}

fn reported(log: &Log) -> Vec<u64> {
    log.state.pending_deliveries("ci").iter().map(|delivery| delivery.run.0).collect()
}

#[test]
fn an_occurrence_starts_once_and_not_beside_its_predecessor() {
    let mut log = scheduled(2);
    let of_other_leader = next(&log, 2);
    log.apply(next(&log, 1)).unwrap();
    assert_eq!(log.apply(of_other_leader), Err(Refusal::OccurrenceIsSettled));
    log.apply(next(&log, 3)).unwrap();
    log.end(1);
    log.apply(next(&log, 4)).unwrap();
    assert_eq!((log.state.runs().map(|run| run.id().0).collect(), reported(&log)), (vec![4, 1], vec![3]));
}

#[test]
fn an_occurrence_that_expires_in_the_queue_is_missed_and_a_paused_one_is_not() {
    let mut log = scheduled(0);
    log.apply(next(&log, 1)).unwrap();
    log.apply(Command::Dequeue { run: RunId(1), reason: DequeueReason::TimedOut }).unwrap();
    log.apply(change(ScheduleChange::SetPaused(true))).unwrap();
    assert_eq!(log.apply(next(&log, 2)), Err(Refusal::OccurrenceIsSettled));
    log.time_ms = 9_000;
    log.apply(change(ScheduleChange::SetPaused(false))).unwrap();
    let schedule = &log.state.schedules["nightly"];
    assert_eq!((schedule.missed, schedule.settled_unix_ms, reported(&log)), (1, 9_000, vec![1]));
    assert!(schedule.occurrences[0].outcome.as_ref().unwrap_err().contains("0 of 1 found"));
}

#[test]
fn only_what_nothing_needs_is_deleted() {
    let mut log = scheduled(4);
    let delete = |run| Command::Library(LibraryChange::DeleteRun { run: RunId(run) });
    (1..=4).for_each(|run| log.launch(run, requiring("yaml", 1)));
    (2..=4).for_each(|run| log.end(run));
    log.apply(Command::Library(LibraryChange::SetBaseline { run: RunId(2), is_baseline: true })).unwrap();
    let refusals = [1, 2, 3, 4, 4].map(|run| log.apply(delete(run)).err());
    assert_eq!(
        refusals,
        [Some(Refusal::RunIsNotOver), Some(Refusal::RunIsBaseline), None, None, Some(Refusal::NoSuchRun)]
    );
    log.launch(5, requiring("yaml", 1));
    assert_eq!(log.state.open_runs().map(|run| run.id().0).collect::<Vec<_>>(), [5, 1]);
    let refused = log.apply(Command::Library(LibraryChange::Delete { name: "shop".into() }));
    assert_eq!(refused, Err(Refusal::ScenarioIsScheduled { schedule: "nightly".into() }));
}

#[test]
fn a_restore_does_not_repeat_what_the_lost_cluster_may_have_run() {
    let mut log = scheduled(0);
    let founder = member::Member {
        id: akrida_model::ids::RaftId(1),
        name: "m".into(),
        host: "h".into(),
        port: 1,
        web_port: 2,
        priority: 0,
    };
    log.state.restart_with_founder(founder, log.state.schedules["nightly"].settled_unix_ms + 1);
    (1..=2).for_each(|run| _ = log.apply(next(&log, run)).unwrap());
    assert_eq!((reported(&log), log.state.queued(RunId(2)).is_some()), (vec![1], true));
}

#[test]
fn deleting_a_run_does_not_bring_back_the_counters_of_an_older_one() {
    let mut log = scheduled(1);
    for run in 1..=2 {
        log.launch(run, requiring("yaml", 1));
        log.end(run);
    }
    log.apply(Command::Library(LibraryChange::DeleteRun { run: RunId(2) })).unwrap();
    assert_eq!(log.state.last_alone(), None);
    log.launch(3, requiring("yaml", 1));
    assert_eq!(log.state.last_alone(), Some(RunId(3)));
}
