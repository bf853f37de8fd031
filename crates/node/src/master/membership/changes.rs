//! Performs the steps of membership changes (`akrida_cluster::membership`), as operators request them.

use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use akrida_api::AddMember;
use akrida_cluster::membership::roster::NOT_JOINED;
use akrida_cluster::membership::{
    CHANGE_WAIT, Change, ChangeError, Completion, Goal, Group, Request, StateExcerpt, Step,
};
use akrida_config::NodeConfig;
use akrida_coordinator::CoordinatorActor;
use akrida_coordinator::messages::{Inspect, Propose, ProveLeadership};
use akrida_state::member::Member;
use akrida_state::request::RequestKey;
use akrida_storage::{RaftHandle, ReplaceRefused, Unanswered};
use akrida_transport::peers::Peers;
use akrida_web::{ControlError, MemberChange};
use tokio::sync::watch::error::RecvError;
use tokio::time::{sleep, timeout};

use crate::master::coordinator_client::answered;

const LINK_POLL: Duration = Duration::from_millis(50);

/// Changes the members of a group.
pub(crate) struct Changes {
    configured: Vec<Arc<str>>,
    raft: RaftHandle,
    coordinator: Addr<CoordinatorActor>,
    peers: Peers,
}

impl Changes {
    pub(crate) fn new(
        nodes: &[NodeConfig],
        raft: RaftHandle,
        coordinator: Addr<CoordinatorActor>,
        peers: Peers,
    ) -> Self {
        let configured = nodes.iter().map(|node| node.name.as_str().into()).collect();
        Self { configured, raft, coordinator, peers }
    }

    /// Makes a change, and waits until it is done.
    pub(crate) async fn make(&self, change: MemberChange, key: Option<RequestKey>) -> Result<(), ControlError> {
        let (mut change, mut step) = self.decide(|group| Change::begin(request(change), key, group))?;
        while step != Step::Finish {
            let completion = self.perform(step).await?;
            step = self.decide(|group| change.advance(completion, group))?;
        }
        Ok(())
    }

    fn decide<T>(&self, decide: impl FnOnce(&Group<'_>) -> Result<T, ChangeError>) -> Result<T, ControlError> {
        let (raft, peers) = (self.raft.status().borrow().clone(), self.peers.present());
        let group =
            Group { status: raft.group.as_ref(), joiners: &raft.joiners, peers: &peers, configured: &self.configured };
        decide(&group).map_err(|error| match error {
            ChangeError::Refused(refusal) => ControlError::Refused(refusal),
            ChangeError::Impossible(reason) => ControlError::Impossible(reason),
            ChangeError::NotLeader => ControlError::NotLeader,
            ChangeError::Unavailable => ControlError::Unavailable,
            ChangeError::TimedOut => ControlError::TimedOut,
        })
    }

    /// Fails if the coordinator or the raft thread does not answer, which ends the change.
    async fn perform(&self, step: Step) -> Result<Completion, ControlError> {
        Ok(match step {
            Step::ConfirmLeadership => answered(self.coordinator.send(ProveLeadership)).await?.into(),
            Step::ReadState(key) => {
                let read = Inspect(Box::new(move |snapshot| StateExcerpt::new(snapshot.state, key.as_ref())));
                Completion::State(answered(self.coordinator.send(read)).await?)
            }
            Step::Propose(command, request) => {
                answered(self.coordinator.send(Propose { command: *command, request })).await?.into()
            }
            Step::Transfer(to) => self.raft.transfer(to).map(|()| Completion::Done).map_err(unanswered)?,
            Step::ChangeGroup(change) => self.raft.change_members(change).await.map_err(unanswered)?.into(),
            Step::Replace(name) => match self.raft.replace(&name).await.map_err(unanswered)? {
                Ok(()) => Completion::Done,
                Err(ReplaceRefused::Change(refused)) => Completion::Failed(refused.into()),
                Err(refused @ ReplaceRefused::NobodyWaits(_)) => Completion::NoJoiner(refused.to_string()),
            },
            Step::Await(goal) => self.await_goal(&goal).await,
            Step::Finish => Completion::Done,
        })
    }

    async fn await_goal(&self, goal: &Goal) -> Completion {
        let mut status = self.raft.status();
        let reached = async {
            status.wait_for(|status| goal.is_reached(status.group.as_ref(), &status.joiners)).await?;
            // A joiner that only calls this master would become a member that never learns so.
            while matches!(goal, Goal::Joiner(name) if !self.peers.is_up(name)) {
                sleep(LINK_POLL).await;
            }
            Ok::<_, RecvError>(())
        };
        match timeout(CHANGE_WAIT, reached).await {
            Ok(Ok(())) => Completion::Done,
            Ok(Err(_)) => Completion::Failed(ChangeError::Unavailable),
            Err(_) => Completion::Failed(ChangeError::TimedOut),
        }
    }
}

fn request(change: MemberChange) -> Request {
    match change {
        MemberChange::Transfer(name) => Request::Transfer(name.into()),
        MemberChange::Add(AddMember { name, host, port, web_port, priority }) => {
            Request::Add(Member { id: NOT_JOINED, name: name.into(), host: host.into(), port, web_port, priority })
        }
        MemberChange::Remove(name) => Request::Remove(name.into()),
        MemberChange::Replace(name) => Request::Replace(name.into()),
    }
}

fn unanswered(_: Unanswered) -> ControlError {
    ControlError::Unavailable
}
