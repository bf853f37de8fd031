//! Founds a group, and lets a master without data join one.
//!
//! A group is bootstrapped once, and only if every configured master reports that it has no data: the first in the
//! configured order generates the cluster id and sends it to the others. A master without data in an existing cluster
//! has lost its disk. It must not return under its old id, whose acknowledgements the others remember, and it must not
//! bootstrap a second cluster. It waits until an operator replaces its old membership with it.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::ids::{ClusterId, RaftId};
use akrida_model::limits;
use serde::{Deserialize, Serialize};

use crate::stored::NamedMember;

/// Steps after which the last word of another master is no longer believed.
const FRESH_STEPS: u64 = 10;

/// Messages that masters exchange before, and alongside, Raft's own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BootstrapMessage {
    /// I have no data.
    Empty {
        /// My id, drawn for this data directory.
        id: RaftId,
        /// The masters that I am configured with, in order.
        masters: Vec<Arc<str>>,
    },
    /// I belong to a cluster. You do not, as far as I know.
    Member {
        cluster: ClusterId,
        /// My id.
        id: RaftId,
    },
    /// The cluster is founded, and you are a part of it.
    Found {
        cluster: ClusterId,
        /// All voters, in order.
        voters: Vec<NamedMember>,
    },
    /// You are a member of this cluster: start with an empty log.
    Join {
        cluster: ClusterId,
        /// The id that is a member.
        id: RaftId,
    },
}

/// Bytes that are no message of formation.
#[derive(Debug, thiserror::Error)]
#[error("invalid bootstrap message")]
pub struct FormationMalformed(#[from] rmp_serde::decode::Error);

impl BootstrapMessage {
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        rmp_serde::to_vec(self).expect("writing to memory does not fail")
    }

    /// The message from bytes.
    ///
    /// # Errors
    /// When they are none.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, FormationMalformed> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}

/// The startup configuration of a master without data.
#[derive(Clone, Debug)]
pub struct BootstrapConfig {
    /// Its configured name.
    pub name: Arc<str>,
    /// Its id, drawn for this data directory and written to it.
    pub id: RaftId,
    /// All configured masters in order, this one among them.
    pub masters: Vec<Arc<str>>,
    /// The id of the cluster, should it be the one that founds it. Random.
    pub cluster: ClusterId,
}

/// What must be executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BootstrapOutput {
    /// To be sent; it may be lost.
    Send {
        /// To whom, by name.
        to: Arc<str>,
        message: BootstrapMessage,
    },
    /// This master founds the cluster, or is part of its founding: write it, then start with the founding log.
    Founded {
        cluster: ClusterId,
        /// All voters, in order.
        voters: Vec<NamedMember>,
    },
    /// This master joins a cluster: write it, then start with an empty log.
    Joined { cluster: ClusterId },
}

/// Why a master without data waits.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WaitReason {
    /// Some masters have not responded.
    #[error(
        "waiting for {} to answer: a cluster is bootstrapped only when every configured master does; if there is a \
         cluster already and this master is new to it, run `akrida cluster add {name} HOST`; if it has moved, the \
         configuration of the others must have its new address", .masters.join(", ")
    )]
    Unanswered {
        /// Who is awaited.
        masters: Vec<Arc<str>>,
        /// This master.
        name: Arc<str>,
    },
    /// All masters are present; the first one bootstraps the cluster.
    #[error("waiting for {0} to bootstrap the cluster")]
    Founder(Arc<str>),
    #[error(
        "cluster {cluster} exists ({master} belongs to it) but this data directory is empty: if this master lost its \
         disk, run `akrida cluster replace {name}`; if it is new, run `akrida cluster add {name} HOST`; if most \
         masters have lost theirs, begin a new cluster with `akrida cluster restore`"
    )]
    ClusterExists {
        cluster: ClusterId,
        /// The master that reported it.
        master: Arc<str>,
        /// This master.
        name: Arc<str>,
    },
    /// The configurations differ.
    #[error("{0} is configured with other masters, or in another order; they must be the same everywhere")]
    OtherMasters(Arc<str>),
}

/// A master without data.
#[derive(Debug)]
pub struct Bootstrap {
    config: BootstrapConfig,
    step: u64,
    said: BTreeMap<Arc<str>, (u64, PeerState)>,
    is_done: bool,
}

/// The state that another master last reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PeerState {
    Empty(RaftId),
    Member(ClusterId),
    OtherMasters,
}

impl Bootstrap {
    #[must_use]
    pub fn new(config: BootstrapConfig) -> Self {
        Self { config, step: 0, said: BTreeMap::new(), is_done: false }
    }

    /// Called now and then, several times a second: asks the others again.
    pub fn step(&mut self) -> Vec<BootstrapOutput> {
        if self.is_done {
            return Vec::new();
        }
        self.step += 1;
        let message = BootstrapMessage::Empty { id: self.config.id, masters: self.config.masters.clone() };
        let ask = |to: &Arc<str>| BootstrapOutput::Send { to: to.clone(), message: message.clone() };
        let mut due: Vec<BootstrapOutput> = self.others().map(ask).collect();
        due.extend(self.found());
        due
    }

    /// Handles a message from another master. Links are authenticated, so `from` can be trusted.
    pub fn receive(&mut self, from: &str, message: BootstrapMessage) -> Vec<BootstrapOutput> {
        let Some(from) = self.others().find(|name| ***name == *from).cloned() else { return Vec::new() };
        if self.is_done {
            return Vec::new();
        }
        match message {
            BootstrapMessage::Empty { id, masters } => {
                let said = if masters == self.config.masters { PeerState::Empty(id) } else { PeerState::OtherMasters };
                self.said.insert(from, (self.step, said));
                self.found()
            }
            BootstrapMessage::Member { cluster, .. } => {
                self.said.insert(from, (self.step, PeerState::Member(cluster)));
                Vec::new()
            }
            BootstrapMessage::Found { cluster, voters } if self.is_founding(&from, &voters) => {
                self.is_done = true;
                vec![BootstrapOutput::Founded { cluster, voters }]
            }
            BootstrapMessage::Join { cluster, id } if id == self.config.id => {
                self.is_done = true;
                vec![BootstrapOutput::Joined { cluster }]
            }
            BootstrapMessage::Found { .. } | BootstrapMessage::Join { .. } => Vec::new(),
        }
    }

    /// Why there is no cluster yet.
    #[must_use]
    pub fn waiting(&self) -> WaitReason {
        let mut unanswered = Vec::new();
        for name in self.others() {
            match self.fresh(name) {
                Some(PeerState::Member(cluster)) => {
                    return WaitReason::ClusterExists { cluster, master: name.clone(), name: self.config.name.clone() };
                }
                Some(PeerState::OtherMasters) => return WaitReason::OtherMasters(name.clone()),
                Some(PeerState::Empty(_)) => {}
                None => unanswered.push(name.clone()),
            }
        }
        match self.config.masters.first() {
            Some(first) if unanswered.is_empty() => WaitReason::Founder(first.clone()),
            _ => WaitReason::Unanswered { masters: unanswered, name: self.config.name.clone() },
        }
    }

    fn found(&mut self) -> Vec<BootstrapOutput> {
        if self.config.masters.first() != Some(&self.config.name) {
            return Vec::new();
        }
        let mut voters = Vec::new();
        for name in &self.config.masters {
            let id = match self.fresh(name) {
                _ if *name == self.config.name => self.config.id,
                Some(PeerState::Empty(id)) => id,
                _ => return Vec::new(),
            };
            voters.push(NamedMember { id, name: name.clone() });
        }
        self.is_done = true;
        let cluster = self.config.cluster;
        let message = BootstrapMessage::Found { cluster, voters: voters.clone() };
        let mut due = vec![BootstrapOutput::Founded { cluster, voters }];
        due.extend(self.others().map(|to| BootstrapOutput::Send { to: to.clone(), message: message.clone() }));
        due
    }

    /// Whether this is the founding that this master waits for: by the first one, of exactly the configured masters.
    fn is_founding(&self, from: &Arc<str>, voters: &[NamedMember]) -> bool {
        let is_own = |voter: &NamedMember| voter.id == self.config.id && voter.name == self.config.name;
        self.config.masters.first() == Some(from)
            && voters.len() <= limits::MASTERS_MAX
            && voters.iter().map(|voter| &voter.name).eq(&self.config.masters)
            && voters.iter().any(is_own)
    }

    fn fresh(&self, name: &Arc<str>) -> Option<PeerState> {
        let (step, said) = self.said.get(name)?;
        (self.step - step <= FRESH_STEPS).then_some(*said)
    }

    fn others(&self) -> impl Iterator<Item = &Arc<str>> {
        self.config.masters.iter().filter(|name| **name != self.config.name)
    }
}

/// A cluster member's response to a master without data.
#[must_use]
pub fn answer(cluster: ClusterId, own: RaftId, asks: RaftId, is_member: bool) -> BootstrapMessage {
    if is_member { BootstrapMessage::Join { cluster, id: asks } } else { BootstrapMessage::Member { cluster, id: own } }
}
