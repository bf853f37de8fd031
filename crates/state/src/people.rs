//! Roles, and the people of the identity provider with the one that each has now.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::secret_hash::SecretHash;

/// What a user may do. The greater may do all that the lesser may.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Read-only access.
    Viewer,
    /// Start runs, and change and stop their own. From cluster version 5 on.
    Tester,
    /// Start, change and stop runs, and change the cluster.
    Operator,
}

impl std::fmt::Display for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Viewer => "viewer",
            Self::Tester => "tester",
            Self::Operator => "operator",
        })
    }
}

/// What the identity provider has last said of a person. All their sessions and tokens follow it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// `None` if their last sign-in was refused for lack of one.
    pub role: Option<GrantedRole>,
    /// In milliseconds since the Unix epoch. `None` if an operator has named them before any sign-in was recorded.
    pub signed_in_ms: Option<u64>,
    pub is_suspended: bool,
    /// Stands for their account at the provider, which outlasts a name. Names that share it share a role and a suspension.
    pub subject: Option<SecretHash>,
}

/// A role, and why a person has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantedRole {
    pub role: Role,
    /// The entry of the configuration's `roles` that has fitted, such as the name of a group.
    pub source: Arc<str>,
}
