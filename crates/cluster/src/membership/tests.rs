//! Tests of membership changes, step by step.

use akrida_replica::status::ReplicaStatus;
use akrida_state::request::Reply;

use super::roster::NOT_JOINED;
use super::*;
use crate::fixtures::{hello, leader_of, leader_of_three, learner, voter};

fn group(status: &ReplicaStatus) -> Group<'_> {
    Group { status: Some(status), joiners: &[], peers: &[], configured: &[] }
}

fn member(name: &str, id: RaftId) -> Member {
    Member { id, name: name.into(), host: "h".into(), port: 1, web_port: 2, priority: 0 }
}

fn named(name: &str, id: u64) -> NamedMember {
    NamedMember { id: RaftId(id), name: name.into() }
}

fn add(name: &str) -> Request {
    Request::Add(member(name, NOT_JOINED))
}

fn key() -> Option<RequestKey> {
    Some(RequestKey { key: "key".into(), fingerprint: 1, author: None })
}

fn listing(members: &[Member]) -> Completion {
    Completion::State(StateExcerpt { members: members.to_vec(), ..StateExcerpt::default() })
}

fn edit(seen: &[Member], wanted: &[Member]) -> Next {
    Ok(Step::Propose(Box::new(Command::ChangeMembers { seen: seen.to_vec(), wanted: wanted.to_vec() }), None))
}

/// Takes a request with a key through the lookup of that key.
fn look_up(request: Request, is_retry: bool, group: &Group<'_>) -> (Change, Next) {
    let (mut change, step) = Change::begin(request, key(), group).unwrap();
    assert_eq!(step, Step::ConfirmLeadership);
    assert_eq!(change.advance(Completion::Done, group), Ok(Step::ReadState(key())));
    let state = StateExcerpt { outcome: is_retry.then_some(Ok(Reply::Done)), ..StateExcerpt::default() };
    let next = change.advance(Completion::State(state), group);
    (change, next)
}

fn record_end() -> Next {
    Ok(Step::Propose(Box::new(Command::NoteRequest), key().as_ref().map(step::completion_key)))
}

fn reason(next: Next) -> String {
    match next {
        Err(ChangeError::Impossible(reason)) => reason,
        other => panic!("{other:?} is no rejection"),
    }
}

#[test]
fn only_the_leader_changes_members() {
    let follower = ReplicaStatus { leads: false, ..leader_of_three() };
    assert_eq!(Change::begin(add("d"), key(), &group(&follower)).unwrap_err(), ChangeError::NotLeader);
}

#[test]
fn a_master_is_listed_then_awaited_then_given_a_vote() {
    let (status, joiners) = (leader_of_three(), [named("d", 4)]);
    let group = Group { joiners: &joiners, ..group(&status) };
    let (mut change, next) = look_up(add("d"), false, &group);
    assert_eq!(next, Ok(Step::Propose(Box::new(Command::NoteRequest), key())));
    let mut advance = |completion| change.advance(completion, &group);
    let (a, d) = (member("a", RaftId(1)), member("d", NOT_JOINED));
    assert_eq!(advance(Completion::Done), Ok(Step::ReadState(None)));
    assert_eq!(advance(listing(&[])), edit(&[], std::slice::from_ref(&d)));
    let conflict = Completion::Failed(ChangeError::Refused(Refusal::MembersHaveChanged));
    assert_eq!(advance(conflict), Ok(Step::ReadState(None)), "another edit came first");
    let both = [a, d];
    assert_eq!(advance(listing(&both[..1])), edit(&both[..1], &both));
    assert_eq!(advance(Completion::Done), Ok(Step::Await(Goal::Joiner("d".into()))));
    assert_eq!(advance(Completion::Done), Ok(Step::ReadState(None)));
    assert_eq!(advance(listing(&both)), Ok(Step::ChangeGroup(MemberChange { add: joiners.to_vec(), remove: vec![] })));
    assert_eq!(advance(Completion::Done), Ok(Step::Await(Goal::Voter(RaftId(4)))));
    assert_eq!(advance(Completion::Done), record_end());
    assert_eq!(advance(Completion::Done), Ok(Step::Finish));
}

#[test]
fn a_master_that_does_not_ask_to_join_is_unlisted() {
    let (status, listed) = (leader_of_three(), [member("d", NOT_JOINED)]);
    let (mut change, _) = Change::begin(add("d"), None, &group(&status)).unwrap();
    let mut advance = |completion| change.advance(completion, &group(&status));
    assert_eq!(advance(listing(&listed)), Ok(Step::Await(Goal::Joiner("d".into()))));
    assert_eq!(advance(Completion::Failed(ChangeError::TimedOut)), Ok(Step::ReadState(None)));
    assert_eq!(advance(listing(&listed)), edit(&listed, &[]));
    assert!(reason(advance(Completion::Done)).starts_with("d is not waiting to join at h:1; start it"));
}

#[test]
fn an_older_build_gets_no_vote_and_is_told_both_versions() {
    let (status, peers) = (leader_of(vec![voter("a", 1), learner("d", 4)]), [hello("d", 1, None)]);
    let group = Group { peers: &peers, ..group(&status) };
    let admit = |cluster_version| {
        let (mut change, _) = Change::begin(add("d"), None, &group).unwrap();
        change.advance(Completion::State(StateExcerpt { cluster_version, ..StateExcerpt::default() }), &group)
    };
    assert!(matches!([admit(0), admit(1)], [Ok(Step::ChangeGroup(_)), Ok(Step::ChangeGroup(_))]));
    let reason = reason(admit(2));
    assert!(reason.contains("supports cluster version 1") && reason.contains("uses version 2"), "{reason}");
}

#[test]
fn what_holds_already_rejects_a_first_attempt_and_completes_a_retry() {
    let status = leader_of_three();
    let group = group(&status);
    assert_eq!(reason(look_up(add("b"), false, &group).1), "b is a master already");
    assert_eq!(look_up(add("b"), true, &group).1, record_end());
    let remove = || Request::Remove("d".into());
    assert_eq!(reason(look_up(remove(), false, &group).1), "unknown master d; there are a, b, c");
    assert_eq!(look_up(remove(), true, &group).0.advance(listing(&[]), &group), record_end());
}

#[test]
fn a_replacement_without_a_joiner_succeeds_only_as_a_retry_whose_master_answers() {
    let replace = |is_retry, is_healthy| {
        let mut status = leader_of_three();
        status.members[2].is_healthy = is_healthy;
        let group = group(&status);
        let (mut change, _) = look_up(Request::Replace("c".into()), is_retry, &group);
        if !is_retry {
            change.advance(Completion::Done, &group).unwrap();
        }
        assert_eq!(change.advance(listing(&[]), &group), Ok(Step::Replace("c".into())));
        change.advance(Completion::NoJoiner("nobody".to_owned()), &group)
    };
    assert_eq!(replace(true, true), record_end());
    assert_eq!([reason(replace(true, false)), reason(replace(false, true))], ["nobody"; 2]);
}

#[test]
fn a_configured_master_may_replace_a_member_that_never_was() {
    let (status, configured) = (leader_of(vec![voter("a", 1)]), ["b".into()]);
    let group = Group { configured: &configured, ..group(&status) };
    let begin = |name: &str| Change::begin(Request::Replace(name.into()), None, &group).map(|(_, step)| step);
    assert_eq!(begin("b"), Ok(Step::ReadState(None)));
    assert_eq!(reason(begin("x")), "unknown master x; there are a");
}

#[test]
fn a_transfer_to_the_leader_itself_has_no_steps() {
    let status = leader_of_three();
    let begin = |name: &str| Change::begin(Request::Transfer(name.into()), None, &group(&status)).unwrap().1;
    assert_eq!([begin("a"), begin("b")], [Step::Finish, Step::Transfer(RaftId(2))]);
}

#[test]
fn a_replacement_removes_every_other_member_of_the_name() {
    let members = [voter("a", 1), voter("c", 3), learner("c", 4)];
    let plan = |joiner: Option<u64>, members| plan_replacement(&"c".into(), joiner.map(RaftId), members);
    let half_way = MemberChange { add: vec![named("c", 4)], remove: vec![RaftId(3)] };
    assert_eq!(plan(None, &members), Some(half_way));
    let again = MemberChange { add: vec![named("c", 5)], remove: vec![RaftId(3), RaftId(4)] };
    assert_eq!(plan(Some(5), &members), Some(again));
    assert_eq!(plan(None, &members[..2]), None);
}

#[test]
fn a_learner_has_reached_no_goal() {
    let status = leader_of(vec![voter("a", 1), voter("c", 3), learner("c", 4)]);
    let is_reached = |goal: Goal| goal.is_reached(Some(&status), &[]);
    let replaced = |old| Goal::Replaced { old: Some(RaftId(old)), new: Some(RaftId(4)) };
    assert_eq!([Goal::Voter(RaftId(4)), Goal::Removed(RaftId(4)), replaced(3)].map(is_reached), [false; 3]);
    assert_eq!([Goal::Voter(RaftId(3)), Goal::Removed(RaftId(2)), replaced(2)].map(is_reached), [true; 3]);
}

#[test]
fn the_state_names_those_of_the_group_and_those_that_are_awaited() {
    let configured = ["a", "b", "c"].map(|name| member(name, NOT_JOINED));
    let first = roster::reconcile(&[voter("a", 11), voter("b", 12)], &configured, &[member("d", NOT_JOINED)]);
    assert_eq!(first, [member("a", RaftId(11)), member("b", RaftId(12)), member("d", NOT_JOINED)]);
    let group = [voter("a", 11), voter("b", 99), voter("d", 14)];
    let second = roster::reconcile(&group, &configured, &first);
    assert_eq!(second, [member("a", RaftId(11)), member("b", RaftId(99)), member("d", RaftId(14))]);
    assert_eq!(roster::reconcile(&group, &configured, &second), second, "nothing is left to change");
}

#[test]
fn a_retry_of_a_completed_change_does_nothing_even_if_it_could() {
    let (status, joiners) = (leader_of_three(), [named("c", 9)]);
    let group = Group { joiners: &joiners, ..group(&status) };
    for request in [Request::Replace("c".into()), Request::Remove("c".into()), Request::Transfer("c".into()), add("d")]
    {
        let (mut change, _) = Change::begin(request, key(), &group).unwrap();
        change.advance(Completion::Done, &group).unwrap();
        let state = StateExcerpt { outcome: Some(Ok(Reply::Done)), is_complete: true, ..StateExcerpt::default() };
        assert_eq!(change.advance(Completion::State(state), &group), Ok(Step::Finish));
    }
}
