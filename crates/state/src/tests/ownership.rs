//! Who may change a run, and what the audit records of it.

use akrida_model::stop_reason::StopReason;

use super::library::{finish, owned, owner, save, start};
use super::*;
use crate::audit::Author;
use crate::command::{QueuePolicy, RunDescription};
use crate::library::LibraryChange;
use crate::owner::Owner;
use crate::provenance::Source;
use crate::queue::DequeueReason;

fn author(who: &str, is_restricted: bool) -> Author {
    Author { who: who.into(), from: "10.0.0.1".into(), what: "POST".into(), is_restricted }
}

fn request(log: &mut Log, author: Author, command: Command) -> Result<Reply, Refusal> {
    let key = RequestKey { key: log.next.to_string().into(), fingerprint: 1, author: Some(Box::new(author)) };
    log.apply_as(command, Some(key)).reply
}

fn stop(run: u64) -> Command {
    Command::StopRun { run: RunId(run), at_us: 0, reason: StopReason::Requested }
}

fn last_detail(log: &Log) -> String {
    log.state.audit().newest()[0].detail.to_string()
}

#[test]
fn a_tester_changes_only_their_own_run() {
    let rate = SpawnRate::per_second(1.0).expect("valid");
    let changes = [
        Command::EditRun { run: RUN, at_us: 0, users: 1, rate },
        Command::ResetStatistics { run: RUN, at_us: 0, keep_series: false },
        Command::DescribeRun { run: RUN, words: RunDescription { label: Some("x".into()), notes: None } },
        stop(RUN.0),
    ];
    let mut log = Log::running(&["a"], owned("ann", "shop", "v1"));
    for change in changes {
        let before = log.run().clone();
        let refusal = Refusal::NotOwner { subject: format!("run {RUN}"), owner: "ann".to_owned() };
        assert_eq!(request(&mut log, author("bob", true), change.clone()), Err(refusal));
        assert_eq!(*log.run(), before);
        assert!(last_detail(&log).ends_with("owned by ann"), "{}", last_detail(&log));
        assert_eq!(request(&mut log, author("ann", true), change), Ok(Reply::Done));
        assert!(!last_detail(&log).contains("owned"), "{}", last_detail(&log));
    }
}

#[test]
fn an_operator_may_stop_any_run_and_the_audit_names_its_owner() {
    let mut log = Log::running(&["a"], owned("ann", "shop", "v1"));
    assert_eq!(request(&mut log, author("root", false), stop(RUN.0)), Ok(Reply::Done));
    assert_eq!(last_detail(&log), format!("{RUN}, owned by ann"));
}

#[test]
fn a_stop_that_is_overtaken_by_another_start_leaves_that_run_alone() {
    let mut log = Log::with_workers(&["a"]);
    finish(&mut log, 1, owned("bob", "shop", "v1"));
    start(&mut log, 2, owned("ann", "shop", "v1"));
    assert_eq!(request(&mut log, author("bob", true), stop(1)), Err(Refusal::NoSuchRun));
    assert!(matches!(request(&mut log, author("bob", true), stop(2)), Err(Refusal::NotOwner { .. })));
    assert!(log.state.has_active_run());
}

#[test]
fn a_run_without_an_owner_is_for_operators_and_is_audited_as_before() {
    let mut log = Log::running(&["a"], spec(LossPolicy::Replace));
    assert!(matches!(request(&mut log, author("bob", true), stop(RUN.0)), Err(Refusal::NotOwner { .. })));
    assert_eq!(request(&mut log, author("root", false), stop(RUN.0)), Ok(Reply::Done));
    assert_eq!(last_detail(&log), RUN.to_string());
}

#[test]
fn a_claimed_name_gives_an_account_of_that_name_no_rights() {
    let claimed = Owner { name: "ann".into(), address: Some("10.0.0.1".into()) };
    assert_eq!(claimed.to_string(), "ann@10.0.0.1");
    assert!(claimed.is(&author("anonymous", false)) && !claimed.is(&author("ann", true)));
    assert!(!claimed.is(&Author { from: "10.0.0.2".into(), ..author("anonymous", false) }));
}

#[test]
fn a_named_scenario_and_its_baseline_belong_to_its_creator() {
    let mut log = Log::with_workers(&["a"]);
    log.apply(save("shop", "ann", "v1")).expect("saved");
    finish(&mut log, 1, owned("bob", "shop", "v1"));
    let pin = Command::Library(LibraryChange::SetBaseline { run: RunId(1), is_baseline: true });
    let delete = Command::Library(LibraryChange::Delete { name: "shop".into() });
    assert_eq!(request(&mut log, author("root", false), save("shop", "root", "v2")), Ok(Reply::Done));
    assert_eq!(log.state.library().scenario("shop").expect("it exists").owner, owner("ann"));
    for change in [save("shop", "bob", "v3"), pin, delete] {
        let refused = request(&mut log, author("bob", true), change.clone());
        assert_eq!(refused, Err(Refusal::NotOwner { subject: "scenario shop".to_owned(), owner: "ann".to_owned() }));
        assert_eq!(request(&mut log, author("ann", true), change), Ok(Reply::Done));
    }
}

#[test]
fn a_tester_does_not_replace_the_baseline_of_another() {
    let mut log = Log::with_workers(&["a"]);
    finish(&mut log, 1, owned("ann", "shop.yml", "v1"));
    finish(&mut log, 2, owned("bob", "shop.yml", "v1"));
    let pin = |run| Command::Library(LibraryChange::SetBaseline { run: RunId(run), is_baseline: true });
    assert!(request(&mut log, author("bob", true), pin(1)).is_err());
    assert_eq!(request(&mut log, author("ann", true), pin(1)), Ok(Reply::Done));
    assert!(request(&mut log, author("bob", true), pin(2)).is_err());
    assert_eq!(log.state.baseline_of("shop.yml"), Some(RunId(1)));
}

#[test]
fn a_queued_run_is_its_owners_and_keeps_its_scenario_from_being_deleted() {
    let mut log = Log::running(&["a"], owned("bob", "other", "v1"));
    log.apply(Command::RaiseVersion(cluster_version::RELEASE_0_2)).expect("raised");
    log.apply(save("shop", "ann", "v1")).expect("saved");
    let mut queued = owned("ann", "shop", "v1");
    queued.provenance.iter_mut().for_each(|provenance| provenance.source = Source::Named("shop".into()));
    queued.distribution.queue = Some(QueuePolicy { max_wait_ms: 1_000, is_detached: true });
    start(&mut log, 1, queued);
    let delete = || Command::Library(LibraryChange::Delete { name: "shop".into() });
    assert_eq!(log.apply(delete()), Err(Refusal::ScenarioIsQueued { name: "shop".to_owned(), run: RunId(1) }));
    let cancel = Command::Dequeue { run: RunId(1), reason: DequeueReason::Cancelled };
    for change in [cancel.clone(), stop(1)] {
        assert!(matches!(request(&mut log, author("bob", true), change), Err(Refusal::NotOwner { .. })));
    }
    assert_eq!(request(&mut log, author("root", false), cancel), Ok(Reply::Done));
    assert_eq!(last_detail(&log), format!("{}, owned by ann", RunId(1)));
    log.apply(delete()).expect("deleted");
}
