//! The handshake, which decides who may connect.
//!
//! ```text
//! caller                                             master
//!   Hello { role, protocol, nonce }            ─►
//!                                              ◄─    Challenge { nonce }        only with a secret
//!   Proof { mac of Hello and Challenge }       ─►
//!                                              ◄─    Accepted { grant, mac of all of it }
//!   Ping: the link is up                       ─►
//! ```
//!
//! Either side may send Refused, with the reason, instead. With a secret, a caller's Hello is only parsed, not
//! evaluated, until its proof is verified; and a caller trusts a master only after the master's own proof. Workers and
//! masters use different keys for their proofs ([`secret`]).
//!
//! The messages are packed by field name and fields are never removed, so that any two builds can report to each other
//! that they are incompatible.

pub mod acceptor;
pub mod initiator;
pub mod refusal;
pub mod secret;

use std::sync::Arc;

use akrida_model::ids::{Incarnation, RaftId, WorkerId};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use self::refusal::Refusal;
use self::secret::{Mac, RoleKind};
use super::body;
use super::frame::{Frame, FrameKind};

/// The version of the frames of a handshake.
const HANDSHAKE_VERSION: u8 = 1;

/// The protocol versions that this build speaks: its own, and those of releases 0.2.0 and 0.3.0.
pub const PROTOCOL: ProtocolRange = ProtocolRange { min: 5, max: 8 };

/// A random number that is used once.
pub type Nonce = [u8; 32];

/// Protocol versions from the lowest to the highest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProtocolRange {
    /// The lowest.
    pub min: u8,
    /// The highest.
    pub max: u8,
}

impl ProtocolRange {
    /// The highest version of both.
    #[must_use]
    pub fn common(self, other: Self) -> Option<u8> {
        let highest = self.max.min(other.max);
        (highest >= self.min.max(other.min)).then_some(highest)
    }

    /// Whether a version is among them.
    #[must_use]
    pub fn contains(self, version: u8) -> bool {
        (self.min..=self.max).contains(&version)
    }
}

/// The first frame of a connection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// What the caller speaks.
    pub protocol: ProtocolRange,
    pub role: Role,
    /// Its part of what the proofs are about.
    pub nonce: Nonce,
}

/// Who calls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    Worker(WorkerHello),
    /// Another master.
    Peer(PeerHello),
}

impl Role {
    /// Without whose.
    #[must_use]
    pub fn kind(&self) -> RoleKind {
        match self {
            Self::Worker(_) => RoleKind::Worker,
            Self::Peer(_) => RoleKind::Peer,
        }
    }

    /// The caller's name.
    #[must_use]
    pub fn name(&self) -> &Arc<str> {
        match self {
            Self::Worker(worker) => &worker.id.0,
            Self::Peer(peer) => &peer.name,
        }
    }

    /// The cluster that it belongs to, if it knows.
    #[must_use]
    pub fn cluster(&self) -> Option<u64> {
        match self {
            Self::Worker(worker) => worker.cluster,
            Self::Peer(peer) => peer.cluster,
        }
    }
}

/// How a worker identifies itself when it connects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerHello {
    /// Its name.
    pub id: WorkerId,
    pub incarnation: Incarnation,
    /// The cluster that took it before.
    pub cluster: Option<u64>,
}

/// How a master identifies itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerHello {
    /// Its configured name.
    pub name: Arc<str>,
    /// Its id in the Raft group.
    pub raft_id: RaftId,
    /// Where it can be reached: a host name or address.
    pub host: Arc<str>,
    /// Its port for masters and workers.
    pub port: u16,
    /// The cluster that it belongs to; none before it is part of one.
    pub cluster: Option<u64>,
    pub incarnation: Incarnation,
    /// The highest [version](akrida_state::cluster_version) of the replicated state that it knows.
    #[serde(default)]
    pub newest_version: u32,
    /// A hash of the run that it is configured to autostart; `None` if there is none.
    #[serde(default)]
    pub command: Option<u64>,
}

/// What a caller must prove that it knows the secret for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Challenge {
    nonce: Nonce,
}

/// That it knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Proof {
    mac: Mac,
}

/// The answer to a caller that is welcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Accepted {
    /// A packed [`Grant`]: as bytes, because the proof is about the bytes.
    grant: ByteBuf,
    /// The master's own proof, where there is a secret.
    mac: Option<Mac>,
}

/// What was agreed on, and with whom.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The protocol version of all that follows.
    pub protocol: u8,
    /// The master that answered.
    pub master: PeerHello,
}

/// Why a handshake ended without a link.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HandshakeError {
    /// This side rejects the connection; [`Refusal::frame`] notifies the peer.
    #[error("refused the other side: {0}")]
    Refuse(Refusal),
    /// The other side has refused.
    #[error("refused by the other side: {0}")]
    Refused(Refusal),
}

impl From<Refusal> for HandshakeError {
    fn from(refusal: Refusal) -> Self {
        Self::Refuse(refusal)
    }
}

fn frame(kind: FrameKind, body: Bytes) -> Frame {
    Frame { kind, version: HANDSHAKE_VERSION, body }
}

fn unpack<T: serde::de::DeserializeOwned>(frame: &Frame) -> Result<T, Refusal> {
    body::unpack(&frame.body).map_err(|error| Refusal::Garbled(error.0))
}

/// What to make of a frame that was not expected.
fn out_of_turn(frame: &Frame) -> HandshakeError {
    match frame.kind {
        FrameKind::Refused => HandshakeError::Refused(Refusal::from_frame(frame)),
        kind => HandshakeError::Refuse(Refusal::OutOfTurn(format!("{kind:?}"))),
    }
}
