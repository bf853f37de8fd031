//! Joining a cluster with a token, over HTTP.

use std::fmt;

use akrida_state::enrollment::NodeRole;
use akrida_state::member::Address;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A text that is not printed by mistake.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct SecretText(pub String);

impl fmt::Debug for SecretText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

/// Where a master is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MasterLocation {
    pub name: String,
    /// As the other masters and the workers reach it.
    pub host: String,
    /// Its port for masters and workers.
    pub port: u16,
    pub web_port: u16,
}

impl MasterLocation {
    #[must_use]
    pub fn new(name: &str, address: &Address) -> Self {
        Self { name: name.to_owned(), host: address.host.to_string(), port: address.port, web_port: address.web_port }
    }

    #[must_use]
    pub fn to_address(&self) -> Address {
        Address { host: self.host.as_str().into(), port: self.port, web_port: self.web_port }
    }

    /// Its host with a port, as in a URL.
    #[must_use]
    pub fn with_port(&self, port: u16) -> String {
        if self.host.contains(':') { format!("[{}]:{port}", self.host) } else { format!("{}:{port}", self.host) }
    }
}

/// A machine asks to join.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Join {
    /// The secret part of its token.
    pub secret: SecretText,
    #[schema(value_type = String, pattern = "^(master|worker|balancer)$")]
    pub role: NodeRole,
    pub name: String,
    /// A certificate signing request (PEM). Only its key counts.
    pub request: String,
    /// Where a master will listen. The leader connects to both ports, and expects the SHA-256 of that key.
    #[serde(default)]
    pub location: Option<MasterLocation>,
    /// The highest cluster version that its program knows.
    pub cluster_version: u32,
    /// Whether it takes the name of a worker that is not connected, or of a balancer.
    #[serde(default)]
    pub replaces: bool,
    /// Whether it is only asked if the machine could join.
    #[serde(default)]
    pub is_dry_run: bool,
}

/// A node asks for a new certificate for the key with which it joined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Renew {
    pub name: String,
    #[schema(value_type = String, pattern = "^(master|worker|balancer)$")]
    pub role: NodeRole,
    /// A certificate signing request (PEM).
    pub request: String,
    /// Whether a load balancer has been configured with the present masters.
    #[serde(default)]
    pub is_configured: bool,
}

/// What a node needs to take part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Joined {
    /// Its certificate (PEM); null in a dry run.
    pub certificate: Option<String>,
    /// The certificate of the cluster's CA (PEM).
    pub ca: String,
    pub masters: Vec<MasterLocation>,
    /// The names of those that answer the master that was asked.
    pub reachable: Vec<String>,
    /// Whether a node of this name and key had joined before.
    pub was_enrolled: bool,
    /// Whether a worker of this name is connected to the master that was asked.
    pub is_connected: bool,
    /// That master's clock, in milliseconds since the Unix epoch.
    pub clock_unix_ms: u64,
    /// The host by which people reach the load balancer.
    pub balancer: Option<String>,
    /// A priority that no other master has.
    pub priority: i64,
    /// Only for a master that joins.
    pub encryption_key: Option<SecretText>,
}

/// An operator asks for a join token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CreateJoinToken {
    #[schema(value_type = String, pattern = "^(master|worker|balancer)$")]
    pub role: NodeRole,
    /// For how long it is valid.
    #[schema(minimum = 1)]
    pub lifetime_s: u64,
    /// The host by which people reach the load balancer from now on.
    #[serde(default)]
    pub balancer: Option<String>,
}

/// A new join token, which is returned only once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinTokenCreated {
    pub id: String,
    pub token: SecretText,
    /// The master that has created it, at which a machine can join.
    pub master: MasterLocation,
}

/// A join token, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinTokenListed {
    pub id: String,
    pub role: String,
    pub expires_unix_ms: u64,
    /// `valid`, `expired`, `used`, `revoked` or `void`.
    pub state: String,
    /// The master that has used it.
    pub used_by: Option<String>,
}

/// A node that has joined with a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeListed {
    pub name: String,
    pub role: String,
    pub joined_unix_ms: u64,
}
