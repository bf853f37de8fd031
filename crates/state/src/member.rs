//! The masters in the replicated state.

use std::sync::Arc;

use akrida_model::ids::RaftId;
use serde::{Deserialize, Serialize};

/// A master: a voter of the group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its id in the Raft group; a new one for each data directory.
    pub id: RaftId,
    /// Its configured name.
    pub name: Arc<str>,
    /// Where other masters and workers reach it: a host name or address.
    pub host: Arc<str>,
    /// Its port for masters and workers.
    pub port: u16,
    pub web_port: u16,
    /// Of two masters that could lead, the one with the higher priority does.
    pub priority: i64,
}

/// Where a master is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Address {
    pub host: Arc<str>,
    pub port: u16,
    pub web_port: u16,
}

impl Address {
    /// Whether two masters would listen on the same port.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        let shares_port = [self.port, self.web_port].iter().any(|port| [other.port, other.web_port].contains(port));
        self.host.eq_ignore_ascii_case(&other.host) && shares_port
    }
}

impl Member {
    /// Whether it is in the group, and not only listed so that it can join.
    #[must_use]
    pub fn has_joined(&self) -> bool {
        self.id != RaftId(0)
    }

    #[must_use]
    pub fn to_address(&self) -> Address {
        Address { host: Arc::clone(&self.host), port: self.port, web_port: self.web_port }
    }

    /// Whether both have the same name and address.
    #[must_use]
    pub fn is_at(&self, other: &Self) -> bool {
        self.name == other.name && self.to_address() == other.to_address()
    }
}
