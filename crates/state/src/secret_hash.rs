//! How the state knows a secret without having it.

use serde::{Deserialize, Serialize};

/// SHA-256 of a random secret that its holder keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SecretHash(pub [u8; 32]);
