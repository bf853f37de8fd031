//! Changes the members in steps: a new one first learns the log without a vote, then all votes change at once.

use std::collections::BTreeSet;

use akrida_model::ids::RaftId;
use akrida_model::limits;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState};

use crate::inputs::Replica;
use crate::leadership::TransferReason;
use crate::members::{MemberNames, ids};
use crate::stored::NamedMember;

/// Who comes and who goes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberChange {
    /// New voters.
    pub add: Vec<NamedMember>,
    /// Members that are none afterwards.
    pub remove: Vec<RaftId>,
}

/// Why the members are not changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeRefused {
    /// Only the leader changes members.
    #[error("this master is not the leader")]
    NotLeader,
    /// The leader would be removed. It is giving leadership to another master, which must be asked again.
    #[error("this master is the leader; leadership must be transferred first")]
    RemovesLeader,
    /// The one before is not finished.
    #[error("a membership change is already in progress")]
    UnderWay,
    /// It changes nothing, contradicts itself, or leaves no voter.
    #[error("invalid membership change: {0}")]
    Senseless(&'static str),
    /// The masters that would be left could not elect a leader.
    #[error("this change would lose the quorum: {} of the {voters} masters must respond, and {silent} cannot; restart or \
         remove a master that is down first", voters / 2 + 1)]
    LosesQuorum {
        /// The voters after the change.
        voters: usize,
        /// The names of those that are down.
        silent: String,
    },
}

impl Replica {
    /// Begins to change the members. It is finished when `status` shows them; a change of leader ends it half-way,
    /// and it may then be asked for again. Asked for while new members are still learning, it takes the place of the
    /// one before.
    ///
    /// # Errors
    /// When it cannot begin.
    pub fn change(&mut self, change: MemberChange) -> Result<(), ChangeRefused> {
        if !self.leads() {
            return Err(ChangeRefused::NotLeader);
        }
        let conf = self.node.raft.prs().conf().to_conf_state();
        if !conf.voters_outgoing.is_empty() || self.node.raft.has_pending_conf() {
            return Err(ChangeRefused::UnderWay);
        }
        makes_sense(&change, &conf)?;
        if let Err(refused) = self.check_quorum(&change, &conf, |id| self.is_healthy(id)) {
            // A new leader has not had responses from all members yet.
            let is_new = self.ticks - self.leadership.elected_tick <= self.config.election_ticks as u64;
            return Err(if is_new { ChangeRefused::UnderWay } else { refused });
        }
        if change.remove.contains(&self.config.id) {
            let heir = self.voters().find(|voter| !change.remove.contains(&RaftId(*voter)) && self.is_healthy(*voter));
            let heir = heir.ok_or(ChangeRefused::Senseless("no other healthy voter would be left"))?;
            self.transfer_because(RaftId(heir), TransferReason::Removal);
            self.proceed();
            return Err(ChangeRefused::RemovesLeader);
        }
        self.change = Some(change);
        self.answered.clear();
        self.node.ping();
        self.go_on_with_change();
        self.proceed();
        Ok(())
    }

    /// Takes the next step of a change, if the one before is done.
    pub(super) fn go_on_with_change(&mut self) {
        if !self.leads() || self.node.raft.has_pending_conf() {
            return;
        }
        let conf = self.node.raft.prs().conf().to_conf_state();
        if !conf.voters_outgoing.is_empty() && !conf.voters.contains(&self.config.id.0) {
            // It was elected while it was being removed.
            let heir = conf.voters.iter().find(|voter| self.is_healthy(**voter) && self.is_caught_up(**voter));
            if let Some(heir) = heir {
                self.transfer_because(RaftId(*heir), TransferReason::Removal);
            }
            return;
        }
        if !conf.voters_outgoing.is_empty() {
            // raft-rs leaves the joint configuration by itself, but forgets to if leadership changed at the wrong
            // moment.
            self.propose_members(ConfChangeV2::default());
            return;
        }
        let Some(change) = self.change.clone() else { return };
        let unknown: Vec<ConfChangeSingle> = change
            .add
            .iter()
            .filter(|member| !conf.voters.contains(&member.id.0) && !conf.learners.contains(&member.id.0))
            .map(|member| single(ConfChangeType::AddLearnerNode, member.id.0))
            .collect();
        if !unknown.is_empty() {
            self.propose_members(with_names(unknown, &change.add));
            return;
        }
        // With a short log every member is nearly caught up, even an absent one.
        let has_learned = |id| self.is_healthy(id) && self.has_answered(id) && self.is_caught_up(id);
        let learns = |member: &&NamedMember| !conf.voters.contains(&member.id.0) && !has_learned(member.id.0);
        if change.add.iter().any(|member| learns(&member)) {
            return;
        }
        let swap = swap(&change, &conf);
        if swap.is_empty() || self.check_quorum(&change, &conf, |id| self.is_healthy(id)).is_err() {
            self.change = None;
        } else if self.check_quorum(&change, &conf, |id| self.is_healthy(id) && self.answered.contains(&id)).is_ok() {
            // Health alone would count a master that died just before the request.

            self.propose_members(with_names(swap, &change.add));
        }
    }

    /// New members count as live: they get no vote before they are.
    fn check_quorum(
        &self,
        change: &MemberChange,
        conf: &ConfState,
        is_live: impl Fn(u64) -> bool,
    ) -> Result<(), ChangeRefused> {
        let staying = || conf.voters.iter().copied().filter(|id| !change.remove.contains(&RaftId(*id)));
        let voters = staying().count() + change.add.iter().filter(|new| !conf.voters.contains(&new.id.0)).count();
        let silent = staying().filter(|id| *id != self.config.id.0 && !is_live(*id)).map(RaftId);
        let silent: Vec<_> =
            silent.map(|id| self.name_of(id).map_or_else(|| id.to_string(), ToString::to_string)).collect();
        if 2 * silent.len() < voters {
            Ok(())
        } else {
            Err(ChangeRefused::LosesQuorum { voters, silent: silent.join(", ") })
        }
    }

    fn propose_members(&mut self, change: ConfChangeV2) {
        // Dropped only during a transfer, and then tried again with the next tick.
        let _ = self.node.propose_conf_change(Vec::new(), change);
    }

    /// Whether a change is under way.
    pub(super) fn is_changing(&self) -> bool {
        self.change.is_some() || !self.node.raft.prs().conf().to_conf_state().voters_outgoing.is_empty()
    }
}

/// All votes at once, and learners that an abandoned change left behind.
fn swap(change: &MemberChange, conf: &ConfState) -> Vec<ConfChangeSingle> {
    let wanted: BTreeSet<u64> = change.add.iter().map(|member| member.id.0).collect();
    let added = wanted.iter().filter(|id| !conf.voters.contains(id)).map(|id| single(ConfChangeType::AddNode, *id));
    let gone = change.remove.iter().map(|member| member.0);
    let leftover = conf.learners.iter().copied().filter(|id| !wanted.contains(id));
    let members: BTreeSet<u64> = ids(conf).collect();
    let removed: BTreeSet<u64> = gone.chain(leftover).filter(|id| members.contains(id)).collect();
    added.chain(removed.into_iter().map(|id| single(ConfChangeType::RemoveNode, id))).collect()
}

fn makes_sense(change: &MemberChange, conf: &ConfState) -> Result<(), ChangeRefused> {
    let added: BTreeSet<u64> = change.add.iter().map(|member| member.id.0).collect();
    let removed: BTreeSet<u64> = change.remove.iter().map(|member| member.0).collect();
    let left = conf.voters.iter().chain(&added).filter(|id| !removed.contains(id)).collect::<BTreeSet<_>>().len();
    let problem = if added.contains(&0) {
        "an id of 0"
    } else if added.iter().any(|id| removed.contains(id)) {
        "a member is both added and removed"
    } else if left == 0 {
        "no member would be left"
    } else if left > limits::MASTERS_MAX {
        "too many masters"
    } else if swap(change, conf).is_empty() {
        "nothing would change"
    } else {
        return Ok(());
    };
    Err(ChangeRefused::Senseless(problem))
}

fn single(kind: ConfChangeType, id: u64) -> ConfChangeSingle {
    ConfChangeSingle { change_type: kind, node_id: id, ..ConfChangeSingle::default() }
}

fn with_names(changes: Vec<ConfChangeSingle>, names: &[NamedMember]) -> ConfChangeV2 {
    ConfChangeV2 { changes: changes.into(), context: MemberNames::encode(names), ..ConfChangeV2::default() }
}
