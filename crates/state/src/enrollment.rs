//! The nodes that have joined with a token, those tokens, and the CA that signs their certificates.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use akrida_model::ids::WorkerId;
use akrida_model::limits::MASTERS_MAX;
use serde::{Deserialize, Serialize};

use crate::access::SecretHash;
use crate::cluster_version::RELEASE_0_5;
use crate::command::Refusal;
use crate::member::{Address, Member};
use crate::{ClusterState, limits};

/// What a token or a certificate lets a machine be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeRole {
    Master,
    Worker,
    Balancer,
}

impl NodeRole {
    pub const ALL: [Self; 3] = [Self::Master, Self::Worker, Self::Balancer];

    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Master => "master",
            Self::Worker => "worker",
            Self::Balancer => "balancer",
        }
    }

    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.as_str() == text)
    }
}

impl fmt::Display for NodeRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The cluster's own CA.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authority {
    /// PEM.
    pub certificate: Arc<str>,
    /// Its private key, under a key that only masters have.
    pub encrypted_key: Arc<str>,
    /// How long the certificates of masters and workers are valid.
    pub lifetime_s: u64,
    /// The host by which people reach the load balancer.
    pub balancer: Option<Arc<str>>,
}

/// A token to join with. One that has ended is kept for a while, so that its user learns why it is refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinToken {
    pub role: NodeRole,
    pub hash: SecretHash,
    pub expires_unix_ms: u64,
    pub state: TokenState,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenState {
    Valid,
    /// A master's token works once.
    UsedBy(Arc<str>),
    Revoked,
    /// The cluster was restored from a backup, which knows of no later use or revocation.
    Voided,
}

impl JoinToken {
    /// # Errors
    /// Why it admits nobody at this time.
    pub fn check(&self, now_unix_ms: u64) -> Result<(), EnrollmentRefusal> {
        match &self.state {
            TokenState::UsedBy(name) => Err(EnrollmentRefusal::TokenUsed { name: name.to_string() }),
            TokenState::Revoked => Err(EnrollmentRefusal::TokenRevoked),
            TokenState::Voided => Err(EnrollmentRefusal::TokenVoided),
            TokenState::Valid if now_unix_ms >= self.expires_unix_ms => Err(EnrollmentRefusal::TokenExpired),
            TokenState::Valid => Ok(()),
        }
    }
}

/// A machine that asks to join.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applicant {
    pub name: Arc<str>,
    pub role: NodeRole,
    /// SHA-256 of its public key.
    pub key: [u8; 32],
    /// The hash of its token's secret.
    pub token: SecretHash,
    /// Of a master.
    pub address: Option<Address>,
    /// Whether it takes the name of a worker that is not connected, or of a balancer.
    pub replaces: bool,
}

/// A machine that has joined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnrolledNode {
    pub role: NodeRole,
    /// In its certificates. It is the time of the join, or else higher than all before.
    pub serial: u64,
    /// SHA-256 of its public key.
    pub key: [u8; 32],
    /// The token that it joined with, which lets it repeat an interrupted join.
    pub token: SecretHash,
    /// Of a master.
    pub address: Option<Address>,
    pub balancer: Option<BalancerSetup>,
}

/// What a load balancer was last given. No process of ours runs there to report it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BalancerSetup {
    pub masters: Vec<Address>,
    pub certificate_expires_unix_s: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Enrollment {
    authority: Option<Authority>,
    /// By their public ids.
    tokens: BTreeMap<Arc<str>, JoinToken>,
    nodes: BTreeMap<Arc<str>, EnrolledNode>,
    last_serial: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EnrollmentChange {
    SetAuthority(Authority),
    CreateToken { id: Arc<str>, role: NodeRole, hash: SecretHash, lives_ms: u64 },
    RevokeToken { id: Arc<str> },
    Enroll(Applicant),
    NoteBalancer { name: Arc<str>, setup: BalancerSetup },
    Remove { name: Arc<str> },
}

/// Why a machine may not join, or a token cannot be changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum EnrollmentRefusal {
    #[error("this cluster was not created by 'akrida cluster init', so it has no join tokens")]
    NoAuthority,
    #[error("the cluster does not know this token; copy it again, or get a new one with 'akrida cluster token create'")]
    TokenUnknown,
    #[error("the token has expired; get a new one with 'akrida cluster token create'")]
    TokenExpired,
    #[error("the token was revoked; get a new one with 'akrida cluster token create'")]
    TokenRevoked,
    #[error("the token is void, because the cluster was restored; get a new one with 'akrida cluster token create'")]
    TokenVoided,
    #[error("{name} has used this token, and a master's works once; get a new one with 'akrida cluster token create'")]
    TokenUsed { name: String },
    #[error("the token is for a {0}")]
    TokenOfOtherRole(NodeRole),
    #[error("there is no join token {id}")]
    NoSuchToken { id: String },
    #[error("a cluster has at most {} valid join tokens; revoke one first", limits::JOIN_TOKENS_MAX)]
    TooManyTokens,
    #[error("the name {name} is taken by a {role}; choose another with --name, or run 'akrida cluster remove {name}'")]
    NameTaken { name: String, role: NodeRole },
    #[error("the master {name} has this address; if it is gone, run 'akrida cluster remove {name}'")]
    AddressTaken { name: String },
    #[error("{name} has joined at another address; to move it, run 'akrida cluster remove {name}' and join again")]
    AddressDiffers { name: String },
    #[error("the cluster has as many nodes with the role {0} as it can have; remove one first")]
    TooManyNodes(NodeRole),
}

impl Enrollment {
    /// `None` unless `akrida cluster init` has created the cluster.
    #[must_use]
    pub fn authority(&self) -> Option<&Authority> {
        self.authority.as_ref()
    }

    #[must_use]
    pub fn tokens(&self) -> &BTreeMap<Arc<str>, JoinToken> {
        &self.tokens
    }

    #[must_use]
    pub fn nodes(&self) -> &BTreeMap<Arc<str>, EnrolledNode> {
        &self.nodes
    }

    /// The masters that have joined, or are about to.
    pub fn masters(&self) -> impl Iterator<Item = (&Arc<str>, &Address)> {
        self.nodes.iter().filter_map(|(name, node)| Some((name, node.address.as_ref()?)))
    }

    /// Whether a node has joined after all that this replica knows.
    #[must_use]
    pub fn is_newer(&self, serial: u64) -> bool {
        serial > self.last_serial
    }

    /// Whether the holder of a certificate of the CA may connect. A replica that is behind must admit the masters from
    /// which it will learn that they have joined.
    #[must_use]
    pub fn admits(&self, name: &str, serial: u64) -> bool {
        self.is_newer(serial) || self.nodes.get(name).is_some_and(|node| node.serial == serial)
    }

    fn create_token(&mut self, id: &Arc<str>, token: JoinToken, now_ms: u64) -> Result<(), EnrollmentRefusal> {
        if self.tokens.len() >= limits::JOIN_TOKENS_MAX {
            let ended = self.tokens.iter().filter(|(_, token)| token.check(now_ms).is_err());
            let oldest = ended.min_by_key(|(_, token)| token.expires_unix_ms).map(|(id, _)| Arc::clone(id));
            self.tokens.remove(&oldest.ok_or(EnrollmentRefusal::TooManyTokens)?);
        }
        self.tokens.entry(Arc::clone(id)).or_insert(token);
        Ok(())
    }

    fn enroll(&mut self, applicant: &Applicant, evicted: Option<Arc<str>>, now_ms: u64) {
        let Applicant { name, role, key, token, address, .. } = applicant.clone();
        if let Some(evicted) = evicted {
            self.nodes.remove(&evicted);
        }
        if let Some(used) = self.tokens.values_mut().find(|known| known.hash == token && role == NodeRole::Master) {
            used.state = TokenState::UsedBy(Arc::clone(&name));
        }
        if let Some(known) = self.nodes.get_mut(&name).filter(|known| known.key == key) {
            known.token = token;
            return;
        }
        self.last_serial = now_ms.max(self.last_serial + 1);
        self.nodes.insert(name, EnrolledNode { role, serial: self.last_serial, key, token, address, balancer: None });
    }

    /// Voids the tokens, and locks out the other masters and whoever joined after the backup.
    pub(super) fn restart(&mut self, founder: &Member, now_unix_ms: u64) {
        if self.authority.is_none() {
            return;
        }
        self.tokens.values_mut().for_each(|token| token.state = TokenState::Voided);
        self.nodes.retain(|name, node| node.role != NodeRole::Master || *name == founder.name);
        self.last_serial = self.last_serial.max(now_unix_ms);
    }
}

impl ClusterState {
    #[must_use]
    pub fn enrollment(&self) -> &Arc<Enrollment> {
        &self.enrollment
    }

    /// Checks whether a machine may join. Returns the node that has to make room for it, if any.
    ///
    /// # Errors
    /// Why it may not. Nothing is told about the cluster before the token is found valid.
    pub fn check_applicant(&self, applicant: &Applicant, now_ms: u64) -> Result<Option<Arc<str>>, EnrollmentRefusal> {
        let Enrollment { authority, tokens, nodes, .. } = &*self.enrollment;
        authority.as_ref().ok_or(EnrollmentRefusal::NoAuthority)?;
        let namesake = nodes.get(&applicant.name);
        let own = namesake.filter(|node| node.key == applicant.key && node.role == applicant.role);
        if own.is_none_or(|node| node.token != applicant.token) {
            let token = tokens.values().find(|token| token.hash == applicant.token);
            let token = token.ok_or(EnrollmentRefusal::TokenUnknown)?;
            token.check(now_ms)?;
            if token.role != applicant.role {
                return Err(EnrollmentRefusal::TokenOfOtherRole(token.role));
            }
        }
        let name = applicant.name.to_string();
        let is_present = |name: &str| self.workers.get(&WorkerId(name.into())).is_some_and(|worker| worker.is_present);
        let is_replaceable = |node: &EnrolledNode| {
            applicant.replaces && node.role == applicant.role && node.role != NodeRole::Master && !is_present(&name)
        };
        match (own, namesake) {
            (Some(node), _) if node.address != applicant.address => Err(EnrollmentRefusal::AddressDiffers { name }),
            (Some(_), _) => Ok(None),
            (None, Some(node)) if is_replaceable(node) => Ok(None),
            (None, Some(node)) => Err(EnrollmentRefusal::NameTaken { name, role: node.role }),
            (None, None) => {
                let overlaps = |address: &Address| applicant.address.as_ref().is_some_and(|own| own.overlaps(address));
                if let Some((name, _)) = self.enrollment.masters().find(|(_, address)| overlaps(address)) {
                    return Err(EnrollmentRefusal::AddressTaken { name: name.to_string() });
                }
                let peers = || nodes.iter().filter(|(_, node)| node.role == applicant.role);
                let most = if applicant.role == NodeRole::Worker { limits::JOINED_WORKERS_MAX } else { MASTERS_MAX };
                if peers().count() < most {
                    return Ok(None);
                }
                // Autoscaled machines never come back.
                let gone = peers().filter(|(name, node)| node.role == NodeRole::Worker && !is_present(name));
                let oldest = gone.min_by_key(|(_, node)| node.serial).map(|(name, _)| Some(Arc::clone(name)));
                oldest.ok_or(EnrollmentRefusal::TooManyNodes(applicant.role))
            }
        }
    }

    pub(super) fn change_enrollment(&mut self, change: &EnrollmentChange) -> Result<(), Refusal> {
        let now_ms = self.clock_ms;
        let evicted = match change {
            EnrollmentChange::SetAuthority(_) => None,
            EnrollmentChange::Enroll(applicant) => self.check_applicant(applicant, now_ms)?,
            _ => self.enrollment.authority.as_ref().map(|_| None).ok_or(EnrollmentRefusal::NoAuthority)?,
        };
        let enrollment = Arc::make_mut(&mut self.enrollment);
        match change {
            EnrollmentChange::SetAuthority(authority) => enrollment.authority = Some(authority.clone()),
            EnrollmentChange::CreateToken { id, role, hash, lives_ms } => {
                let (expires_unix_ms, state) = (now_ms.saturating_add(*lives_ms), TokenState::Valid);
                enrollment.create_token(id, JoinToken { role: *role, hash: *hash, expires_unix_ms, state }, now_ms)?;
            }
            EnrollmentChange::RevokeToken { id } => {
                let unknown = || EnrollmentRefusal::NoSuchToken { id: id.to_string() };
                enrollment.tokens.get_mut(id).ok_or_else(unknown)?.state = TokenState::Revoked;
            }
            EnrollmentChange::Enroll(applicant) => enrollment.enroll(applicant, evicted, now_ms),
            EnrollmentChange::NoteBalancer { name, setup } => {
                enrollment.nodes.get_mut(name).into_iter().for_each(|node| node.balancer = Some(setup.clone()));
            }
            EnrollmentChange::Remove { name } => drop(enrollment.nodes.remove(name)),
        }
        Ok(())
    }

    /// A master that leaves the group loses its access and its address in the same entry, whoever leads by then.
    pub(super) fn set_members(&mut self, wanted: &[Member]) {
        let has_left = |member: &&Member| member.has_joined() && wanted.iter().all(|other| other.name != member.name);
        for member in Vec::from_iter(self.members.iter().filter(has_left).cloned()) {
            if self.cluster_version >= RELEASE_0_5 {
                self.supersede_address(&member);
            }
            if self.enrollment.nodes.get(&member.name).is_some_and(|node| node.role == NodeRole::Master) {
                Arc::make_mut(&mut self.enrollment).nodes.remove(&member.name);
            }
        }
        self.members = wanted.to_vec();
    }
}

impl From<EnrollmentRefusal> for Refusal {
    fn from(refusal: EnrollmentRefusal) -> Self {
        Self::Enrollment(refusal)
    }
}
