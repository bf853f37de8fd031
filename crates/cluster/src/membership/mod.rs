//! Changes of the members of the group and of its leader, as operators request them.
//!
//! A [`Change`] returns one [`Step`] at a time. Its caller performs the step and reports the [`Completion`].
//!
//! - `group`: what a master knows of its group; [`roster`]: the masters that the replicated state lists

mod group;
pub mod roster;
mod step;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use akrida_model::ids::RaftId;
use akrida_replica::change::MemberChange;
use akrida_replica::stored::NamedMember;
use akrida_state::command::{Command, Refusal};
use akrida_state::member::Member;
use akrida_state::request::RequestKey;

pub use group::{Goal, Group, plan_replacement};
pub use step::{CHANGE_WAIT, ChangeError, Completion, StateExcerpt, Step};

/// What an operator asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Transfer the leadership to this master.
    Transfer(Arc<str>),
    /// Add this master, whose id is [`roster::NOT_JOINED`].
    Add(Member),
    /// Remove this master.
    Remove(Arc<str>),
    /// Put the master of this name that has an empty data directory in place of the member that it was.
    Replace(Arc<str>),
}

impl Request {
    fn name(&self) -> &Arc<str> {
        match self {
            Self::Transfer(name) | Self::Remove(name) | Self::Replace(name) | Self::Add(Member { name, .. }) => name,
        }
    }
}

/// A request in progress.
#[derive(Debug)]
pub struct Change {
    request: Request,
    key: Option<RequestKey>,
    /// Whether the state knows the key. What a retry asks for may hold already, which is no reason to reject it.
    is_retry: bool,
    phase: Phase,
}

/// What the last step was for.
#[derive(Debug)]
enum Phase {
    ConfirmingLeadership,
    LookingUpKey,
    RecordingKey,
    ReadingRoster(RosterEdit),
    EditingRoster(RosterEdit),
    AwaitingJoiner(Member),
    CheckingVersion(Admission),
    /// The group is asked for the change, and then has to reach this goal.
    Submitting(Goal),
    Finishing,
}

/// A change of the masters that the state lists.
#[derive(Debug)]
enum RosterEdit {
    /// List a master that is to join, so that all masters connect to it and admit it.
    List(Member),
    /// Unlist one that did not ask to join in time.
    Abandon(Member),
    /// Unlist one that is no member. If it is not listed either, a first attempt fails with this error.
    Withdraw(ChangeError),
}

/// How a master is to get its vote.
#[derive(Debug)]
enum Admission {
    Add(NamedMember),
    Replace { old: Option<RaftId> },
}

type Next = Result<Step, ChangeError>;

impl Change {
    /// Begins a change, and returns it with its first step. With a `key`, a retry on any leader is safe.
    ///
    /// # Errors
    /// When this master does not lead, or the request is rejected at once.
    pub fn begin(request: Request, key: Option<RequestKey>, group: &Group<'_>) -> Result<(Self, Step), ChangeError> {
        if !group.status.is_some_and(|status| status.leads) {
            return Err(ChangeError::NotLeader);
        }
        let mut change = Self { request, key, is_retry: false, phase: Phase::ConfirmingLeadership };
        let step = if change.key.is_some() { Step::ConfirmLeadership } else { change.dispatch(group)? };
        Ok((change, step))
    }

    /// Returns the next step, given how the last one ended.
    ///
    /// # Errors
    /// When the change has failed. It is over then.
    ///
    /// # Panics
    /// When `completion` does not fit the last step.
    pub fn advance(&mut self, completion: Completion, group: &Group<'_>) -> Result<Step, ChangeError> {
        let step = self.next_step(completion, group)?;
        // Without this record, a retry could not tell a change that was cut short from one that was undone since.
        let unrecorded = self.key.take_if(|_| step == Step::Finish);
        Ok(unrecorded
            .map_or(step, |key| Step::Propose(Box::new(Command::NoteRequest), Some(step::completion_key(&key)))))
    }

    fn next_step(&mut self, completion: Completion, group: &Group<'_>) -> Next {
        match (std::mem::replace(&mut self.phase, Phase::Finishing), completion) {
            (Phase::AwaitingJoiner(member), completion) => {
                match group.joiner(&member.name).filter(|_| matches!(completion, Completion::Done)) {
                    Some(joiner) => self.admit(Admission::Add(joiner.clone())),
                    None => self.edit_roster(RosterEdit::Abandon(member)),
                }
            }
            // The edit that came first has made progress, so this loop ends.
            (Phase::EditingRoster(edit), Completion::Failed(ChangeError::Refused(Refusal::MembersHaveChanged))) => {
                self.edit_roster(edit)
            }
            (_, Completion::Failed(error)) => Err(error),
            (Phase::ConfirmingLeadership, Completion::Done) => {
                self.enter(Phase::LookingUpKey, Step::ReadState(self.key.clone()))
            }
            (Phase::LookingUpKey, Completion::State(state)) => self.record_key(state, group),
            (Phase::RecordingKey, Completion::Done) => self.dispatch(group),
            (Phase::ReadingRoster(edit), Completion::State(state)) => self.propose_edit(edit, state.members),
            (Phase::EditingRoster(edit), Completion::Done) => self.finish_edit(edit, true),
            (Phase::CheckingVersion(admission), Completion::State(state)) => {
                self.submit_admission(admission, state.cluster_version, group)
            }
            (Phase::Submitting(goal), Completion::Done) => Ok(Step::Await(goal)),
            // A master that has yet to be replaced does not answer.
            (Phase::Submitting(_), Completion::NoJoiner(_))
                if self.is_retry && group.has_healthy_voter(self.request.name()) =>
            {
                Ok(Step::Finish)
            }
            (Phase::Submitting(_), Completion::NoJoiner(reason)) => Err(ChangeError::Impossible(reason)),
            (Phase::Finishing, Completion::Done) => Ok(Step::Finish),
            (phase, completion) => panic!("{completion:?} does not complete a step of {phase:?}"),
        }
    }

    fn enter(&mut self, phase: Phase, step: Step) -> Next {
        self.phase = phase;
        Ok(step)
    }

    /// Records the key before anything changes, so that any later leader recognises a retry.
    fn record_key(&mut self, state: StateExcerpt, group: &Group<'_>) -> Next {
        if let Some(outcome) = state.outcome {
            outcome.map_err(ChangeError::Refused)?;
            if state.is_complete {
                self.key = None;
                return Ok(Step::Finish);
            }
            self.is_retry = true;
            return self.dispatch(group);
        }
        self.validate(&state.members, group)?;
        self.enter(Phase::RecordingKey, Step::Propose(Box::new(Command::NoteRequest), self.key.clone()))
    }

    fn validate(&self, listed: &[Member], group: &Group<'_>) -> Result<(), ChangeError> {
        let name = self.request.name();
        match &self.request {
            Request::Add(_) if group.member(name).is_ok_and(|member| member.is_voter) => Err(already_a_master(name)),
            Request::Add(_) => Ok(()),
            Request::Remove(_) if listed.iter().any(|member| roster::is_awaited(member, name)) => Ok(()),
            Request::Replace(_) if group.configured.contains(name) => Ok(()),
            Request::Remove(_) | Request::Replace(_) | Request::Transfer(_) => group.member(name).map(drop),
        }
    }

    fn dispatch(&mut self, group: &Group<'_>) -> Next {
        let name = Arc::clone(self.request.name());
        let own = group.status.map(|status| status.id);
        match (&self.request, group.member(&name)) {
            (Request::Transfer(_), Ok(to)) if Some(to.id) == own => Ok(Step::Finish),
            (Request::Transfer(_), Ok(to)) => self.enter(Phase::Submitting(Goal::Leader(to.id)), Step::Transfer(to.id)),
            // A change of leader has left it half-way.
            (Request::Add(_), Ok(learner)) if !learner.is_voter => {
                self.admit(Admission::Add(NamedMember { id: learner.id, name }))
            }
            (Request::Add(_), Ok(_)) if self.is_retry => Ok(Step::Finish),
            (Request::Add(_), Ok(_)) => Err(already_a_master(&name)),
            (Request::Add(member), Err(_)) => self.edit_roster(RosterEdit::List(member.clone())),
            (Request::Remove(_), Ok(member)) => {
                let change = MemberChange { add: Vec::new(), remove: vec![member.id] };
                self.enter(Phase::Submitting(Goal::Removed(member.id)), Step::ChangeGroup(change))
            }
            (Request::Remove(_), Err(unknown)) => self.edit_roster(RosterEdit::Withdraw(unknown)),
            (Request::Replace(_), Ok(old)) => self.admit(Admission::Replace { old: Some(old.id) }),
            // After a restore from a backup, none of the other configured masters is a member.
            (Request::Replace(_), Err(_)) if group.configured.contains(&name) => {
                self.admit(Admission::Replace { old: None })
            }
            (Request::Transfer(_) | Request::Replace(_), Err(unknown)) => Err(unknown),
        }
    }

    fn edit_roster(&mut self, edit: RosterEdit) -> Next {
        self.enter(Phase::ReadingRoster(edit), Step::ReadState(None))
    }

    fn propose_edit(&mut self, edit: RosterEdit, seen: Vec<Member>) -> Next {
        let name = self.request.name();
        let wanted: Vec<Member> = match &edit {
            RosterEdit::List(added) => {
                seen.iter().filter(|other| other.name != *name).chain([added]).cloned().collect()
            }
            RosterEdit::Abandon(_) | RosterEdit::Withdraw(_) => {
                seen.iter().filter(|member| !roster::is_awaited(member, name)).cloned().collect()
            }
        };
        if wanted == seen {
            return self.finish_edit(edit, false);
        }
        self.enter(Phase::EditingRoster(edit), Step::Propose(Box::new(Command::ChangeMembers { seen, wanted }), None))
    }

    fn finish_edit(&mut self, edit: RosterEdit, has_changed: bool) -> Next {
        match edit {
            RosterEdit::List(member) => {
                let goal = Goal::Joiner(Arc::clone(&member.name));
                self.enter(Phase::AwaitingJoiner(member), Step::Await(goal))
            }
            RosterEdit::Abandon(Member { name, host, port, .. }) => Err(ChangeError::Impossible(format!(
                "{name} is not waiting to join at {host}:{port}; start it with an empty data directory and a \
                 configuration that lists all masters and itself, and try again"
            ))),
            RosterEdit::Withdraw(_) if has_changed || self.is_retry => Ok(Step::Finish),
            RosterEdit::Withdraw(unknown) => Err(unknown),
        }
    }

    fn admit(&mut self, admission: Admission) -> Next {
        self.enter(Phase::CheckingVersion(admission), Step::ReadState(None))
    }

    /// Rejects a build that is older than the cluster's state: it would get a vote, and exit.
    fn submit_admission(&mut self, admission: Admission, used: u32, group: &Group<'_>) -> Next {
        let name = Arc::clone(self.request.name());
        // A master whose version is unknown is not connected, and gets no vote before it is.
        let known = group.peers.iter().find(|peer| peer.name == name).map(|peer| peer.newest_version);
        if let Some(known) = known.filter(|known| *known < used) {
            return Err(ChangeError::Impossible(format!(
                "{name} supports cluster version {known}, and this cluster uses version {used}: start it \
                 with the build of the other masters"
            )));
        }
        match admission {
            Admission::Add(joiner) => {
                let phase = Phase::Submitting(Goal::Voter(joiner.id));
                self.enter(phase, Step::ChangeGroup(MemberChange { add: vec![joiner], remove: Vec::new() }))
            }
            Admission::Replace { old } => {
                let new = group.joiner(&name).map(|joiner| joiner.id);
                self.enter(Phase::Submitting(Goal::Replaced { old, new }), Step::Replace(name))
            }
        }
    }
}

fn already_a_master(name: &str) -> ChangeError {
    ChangeError::Impossible(format!("{name} is a master already"))
}
