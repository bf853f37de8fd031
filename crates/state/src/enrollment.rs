//! The nodes that have joined with a token, those tokens, and the CA that signs their certificates.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::member::{Address, Member};
use crate::secret_hash::SecretHash;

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
    pub(super) authority: Option<Authority>,
    /// By their public ids.
    pub(super) tokens: BTreeMap<Arc<str>, JoinToken>,
    pub(super) nodes: BTreeMap<Arc<str>, EnrolledNode>,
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
    #[error(
        "the name {name} is taken by a {role}; choose another with --name, or run 'akrida cluster remove {name}'{}",
        if *.role == NodeRole::Master { "" } else { ", or add --replace once the cluster has lost it" }
    )]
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

    pub(super) fn create_token(
        &mut self,
        id: &Arc<str>,
        token: JoinToken,
        now_ms: u64,
    ) -> Result<(), EnrollmentRefusal> {
        if self.tokens.len() >= limits::JOIN_TOKENS_MAX {
            let ended = self.tokens.iter().filter(|(_, token)| token.check(now_ms).is_err());
            let oldest = ended.min_by_key(|(_, token)| token.expires_unix_ms).map(|(id, _)| Arc::clone(id));
            self.tokens.remove(&oldest.ok_or(EnrollmentRefusal::TooManyTokens)?);
        }
        self.tokens.entry(Arc::clone(id)).or_insert(token);
        Ok(())
    }

    pub(super) fn enroll(&mut self, applicant: &Applicant, evicted: Option<Arc<str>>, now_ms: u64) {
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
