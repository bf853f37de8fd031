//! What masters derive from their encryption key, which no worker has.

use akrida_encryption::Keyring;

use crate::to_hex;

/// The keys of the CA's private key and of the shared settings.
#[must_use]
pub fn derive_setup_keys(keys: &Keyring) -> Keyring {
    keys.for_purpose("cluster setup")
}

/// The API token of an operator. Whoever can read the key on a master's machine owns the cluster already, and so always
/// has a way in.
#[must_use]
pub fn derive_local_token(keys: &Keyring) -> Option<String> {
    keys.prove("local operator").map(|proof| format!("akrida_local_{}", to_hex(&proof)))
}
