//! The steps of a membership change, and how they end.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::ids::RaftId;
use akrida_replica::change::{ChangeRefused, MemberChange};
use akrida_state::ClusterState;
use akrida_state::command::{Command, Refusal};
use akrida_state::member::Member;
use akrida_state::request::{Reply, RequestKey};

use super::Goal;
use crate::master::CommandError;

/// The timeout of [`Step::Await`]. A change that takes longer continues by itself.
pub const CHANGE_WAIT: Duration = Duration::from_secs(20);

/// What the caller does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Confirm that this master leads, and has applied all that is committed.
    ConfirmLeadership,
    /// Read a [`StateExcerpt`] for this key.
    ReadState(Option<RequestKey>),
    /// Propose a command, and wait until it is applied.
    Propose(Box<Command>, Option<RequestKey>),
    /// Ask the replica to transfer the leadership.
    Transfer(RaftId),
    /// Ask the replica to change the members.
    ChangeGroup(MemberChange),
    /// Ask the replica for the change that [`plan_replacement`](super::plan_replacement) returns for this name.
    Replace(Arc<str>),
    /// Wait for the group, at most [`CHANGE_WAIT`]. This master may lose the leadership meanwhile.
    Await(Goal),
    /// Report success.
    Finish,
}

/// How a step ended.
#[derive(Clone, Debug)]
pub enum Completion {
    /// It succeeded.
    Done,
    /// [`Step::ReadState`] succeeded.
    State(StateExcerpt),
    /// [`Step::Replace`] found no master that asks to join; with the message for the operator.
    NoJoiner(String),
    Failed(ChangeError),
}

impl<T, E: Into<ChangeError>> From<Result<T, E>> for Completion {
    fn from(result: Result<T, E>) -> Self {
        result.map_or_else(|error| Self::Failed(error.into()), |_| Self::Done)
    }
}

/// What a change needs of the replicated state.
#[derive(Clone, Debug, Default)]
pub struct StateExcerpt {
    pub(super) members: Vec<Member>,
    pub(super) cluster_version: u32,
    /// The result of an earlier request with the same key.
    pub(super) outcome: Option<Result<Reply, Refusal>>,
    /// Whether the change of that key was executed to its end.
    pub(super) is_complete: bool,
}

impl StateExcerpt {
    /// Reads it.
    #[must_use]
    pub fn new(state: &ClusterState, key: Option<&RequestKey>) -> Self {
        let outcome = key.and_then(|key| state.outcome_of(key));
        let is_complete = key.is_some_and(|key| matches!(state.outcome_of(&completion_key(key)), Some(Ok(_))));
        Self { members: state.members().to_vec(), cluster_version: state.cluster_version(), outcome, is_complete }
    }
}

/// Why a change, or one of its steps, failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeError {
    /// The replicated state rejected it.
    Refused(Refusal),
    /// It cannot be done, for a reason that a retry does not fix.
    Impossible(String),
    /// This master does not lead.
    NotLeader,
    /// This master cannot act now.
    Unavailable,
    /// It took too long, and may still complete.
    TimedOut,
}

impl From<ChangeRefused> for ChangeError {
    fn from(refused: ChangeRefused) -> Self {
        match refused {
            ChangeRefused::NotLeader | ChangeRefused::RemovesLeader => Self::NotLeader,
            ChangeRefused::UnderWay => Self::Unavailable,
            ChangeRefused::Senseless(_) | ChangeRefused::LosesQuorum { .. } => Self::Impossible(refused.to_string()),
        }
    }
}

impl From<CommandError> for ChangeError {
    fn from(error: CommandError) -> Self {
        match error {
            CommandError::Refused(refusal) => Self::Refused(refusal),
            CommandError::NotLeading => Self::NotLeader,
            CommandError::Unknown => Self::Unavailable,
        }
    }
}

/// The key under which the end of a change is recorded. No client's key has a space.
pub(super) fn completion_key(key: &RequestKey) -> RequestKey {
    RequestKey { key: format!("{} done", key.key).into(), fingerprint: key.fingerprint, author: None }
}
