//! Internal to Akrida: its interface may change in any release.
//!
//! How a machine gets its place in a cluster that `akrida cluster init` has created. `rcgen` makes keys and certificates.
//!
//! - [`token`]: the text of a join token
//! - [`authority`]: the CA, and the requests that it signs; [`claims`]: what its certificates say about a node
//! - [`identity`]: a node's key and certificates on its disk
//! - [`client`]: asks a master to join, or to renew
//! - [`keys`]: what masters derive from their encryption key

pub mod authority;
pub mod claims;
pub mod client;
pub mod identity;
pub mod keys;
pub mod token;

use sha2::{Digest, Sha256};

/// A name in the certificate of every master, and of nobody else: clients and balancers check it in place of an address.
pub const MASTERS_NAME: &str = "masters.akrida.internal";

fn hash(bytes: impl AsRef<[u8]>) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

/// In lower case.
#[must_use]
pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// So many cryptographically secure random bytes, in hexadecimal.
#[must_use]
pub fn draw_hex(count: usize) -> String {
    let mut bytes = vec![0; count];
    akrida_tls::crypto_provider().secure_random.fill(&mut bytes).expect("a system that runs gives random numbers");
    to_hex(&bytes)
}
