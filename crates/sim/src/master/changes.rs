//! Performs the steps of membership changes (`akrida_cluster::membership`) on a master.

use akrida_cluster::membership::{
    CHANGE_WAIT, Change, ChangeError, Completion, Goal, Group, Request, StateExcerpt, Step, plan_replacement, roster,
};
use akrida_model::ids::RaftId;
use akrida_replica::change::MemberChange;
use akrida_replica::status::ReplicaStatus;
use akrida_replica::stored::NamedMember;
use akrida_state::command::Command;
use akrida_state::request::RequestKey;

use super::Master;
use crate::bugs::Bug;
use crate::clock::SECOND;
use crate::invariants::members;
use crate::message::Asker;
use crate::world::World;

/// A request that a master is serving.
#[derive(Debug)]
pub(crate) struct Task {
    change: Change,
    /// Whether the operator waits for its result. Transfers are fire and forget.
    pub(crate) is_awaited: bool,
    /// The goal that it waits for, and its deadline in true time.
    waiting: Option<(Goal, u64)>,
}

/// What a [`Group`] borrows.
struct GroupView {
    status: ReplicaStatus,
    joiners: Vec<NamedMember>,
}

impl GroupView {
    fn group(&self) -> Group<'_> {
        // All masters run one build, and the operator replaces only members.
        Group { status: Some(&self.status), joiners: &self.joiners, peers: &[], configured: &[] }
    }
}

impl World {
    /// A request of the operator reaches a master.
    pub(crate) fn begin_change(&mut self, at: usize, request: Request, key: Option<RequestKey>) {
        let Some(view) = self.view_group(at) else { return };
        let is_awaited = key.is_some();
        self.note(format_args!("master {at} is asked for {request:?}"));
        let (change, step) = match Change::begin(request, key, &view.group()) {
            Ok(begun) => begun,
            Err(error) => return self.note(format_args!("master {at} rejects it: {error:?}")),
        };
        let number = self.next_token();
        let Some(process) = &mut self.masters[at].process else { return };
        process.changes.insert(number, Task { change, is_awaited, waiting: None });
        self.perform_step(at, number, step);
    }

    /// A step has ended.
    pub(super) fn advance_change(&mut self, at: usize, number: u64, completion: Completion) {
        let Some(view) = self.view_group(at) else { return };
        let Some(task) = self.task(at, number) else { return };
        task.waiting = None;
        match task.change.advance(completion, &view.group()) {
            Ok(step) => self.perform_step(at, number, step),
            Err(error) => self.end_change(at, number, Err(error)),
        }
    }

    fn perform_step(&mut self, at: usize, number: u64, step: Step) {
        self.note(format_args!("master {at}, change {number}: {step:?}"));
        let Some(view) = self.view_group(at) else { return };
        let Some(process) = &mut self.masters[at].process else { return };
        let asker = Asker::Change(number);
        let completion = match step {
            Step::ConfirmLeadership => return self.with_master(at, |master, now| master.prove(asker, now)),
            Step::Propose(command, key) => {
                return self.with_master(at, |master, now| master.command(*command, key, asker, now));
            }
            Step::ReadState(key) => Completion::State(StateExcerpt::new(process.wiring.master().state(), key.as_ref())),
            Step::Transfer(to) => {
                process.replica.transfer(to);
                Completion::Done
            }
            Step::ChangeGroup(change) => {
                let accepted = process.replica.change(change.clone());
                if accepted.is_ok() {
                    self.oracle.check(members::check_quorum(&view.status, &change, |id| self.is_plainly_down(id, at)));
                }
                accepted.into()
            }
            Step::Replace(name) => {
                let joiner = view.joiners.iter().find(|joiner| joiner.name == name).map(|joiner| joiner.id);
                match plan_replacement(&name, joiner, &view.status.members) {
                    Some(change) if self.bug == Some(Bug::KeepLostVoter) => {
                        process.replica.change(MemberChange { remove: Vec::new(), ..change }).into()
                    }
                    Some(change) => process.replica.change(change).into(),
                    None => Completion::NoJoiner(format!("{name} is not waiting to join")),
                }
            }
            Step::Await(goal) if goal.is_reached(Some(&view.status), &view.joiners) => Completion::Done,
            Step::Await(_) if self.bug == Some(Bug::EarlyChangeAck) => Completion::Done,
            Step::Await(goal) => {
                let deadline_us = self.schedule.now_us() + CHANGE_WAIT.as_micros() as u64;
                process.changes.entry(number).and_modify(|task| task.waiting = Some((goal, deadline_us)));
                return;
            }
            Step::Finish => return self.end_change(at, number, Ok(())),
        };
        self.execute_raft(at);
        self.advance_change(at, number, completion);
    }

    /// Advances the changes whose goal is reached or whose wait is over.
    pub(super) fn poll_changes(&mut self, at: usize) {
        let Some(process) = self.masters[at].process.as_ref().filter(|process| !process.changes.is_empty()) else {
            return;
        };
        for number in process.changes.keys().copied().collect::<Vec<_>>() {
            let (now_us, Some(view)) = (self.schedule.now_us(), self.view_group(at)) else { return };
            let Some((goal, deadline_us)) = self.task(at, number).and_then(|task| task.waiting.as_ref()) else {
                continue;
            };
            if goal.is_reached(Some(&view.status), &view.joiners) {
                self.advance_change(at, number, Completion::Done);
            } else if now_us >= *deadline_us {
                self.advance_change(at, number, Completion::Failed(ChangeError::TimedOut));
            }
        }
    }

    fn end_change(&mut self, at: usize, number: u64, result: Result<(), ChangeError>) {
        self.note(format_args!("master {at}, change {number}: {result:?}"));
        let task = self.masters[at].process.as_mut().and_then(|process| process.changes.remove(&number));
        if task.is_some_and(|task| task.is_awaited) {
            self.answer_operator(at, &result);
        }
    }

    /// A leader has the state list the members of its group.
    pub(crate) fn reconcile_roster(&mut self, at: usize, status: &ReplicaStatus) {
        let Some(process) = &self.masters[at].process else { return };
        let configured: Vec<_> = self.masters.iter().map(Master::listing).collect();
        let seen = process.wiring.master().state().members().to_vec();
        let wanted = roster::reconcile(&status.members, &configured, &seen);
        if wanted != seen {
            let command = Command::ChangeMembers { seen, wanted };
            self.with_master(at, |master, now| master.command(command, None, Asker::Nobody, now));
        }
    }

    /// Whether a master has been down for so long that the one at `observer` must know.
    fn is_plainly_down(&self, id: RaftId, observer: usize) -> bool {
        let has_lasted = |at: usize| self.schedule.now_us() - self.masters[at].changed_us > 3 * SECOND;
        has_lasted(observer) && self.place_of(id).is_some_and(|at| self.masters[at].process.is_none() && has_lasted(at))
    }

    fn task(&mut self, at: usize, number: u64) -> Option<&mut Task> {
        self.masters[at].process.as_mut()?.changes.get_mut(&number)
    }

    fn view_group(&self, at: usize) -> Option<GroupView> {
        let replica = &self.masters[at].process.as_ref()?.replica;
        let asks = |other: &usize| self.reaches(*other, at) && !replica.has_member(self.masters[*other].id);
        let joiners = self.operator.newcomer().filter(asks).map(|other| self.masters[other].named());
        Some(GroupView { status: replica.status(), joiners: joiners.into_iter().collect() })
    }
}
