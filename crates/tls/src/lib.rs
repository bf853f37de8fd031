//! Internal to Akrida: its interface may change in any release.
//!
//! TLS on rustls, as the load client, the links of a cluster and the web port share it.
//!
//! - [`client`]: PEM files, and the settings of the load client
//! - [`delegated`]: the settings of a client for which another library judges certificates
//! - [`master_client`]: the settings of clients of a master's web port
//! - [`node_certificate`]: whether other nodes would accept the certificate of this one
//! - [`expiry`]: when a certificate expires
//! - [`fault`]: what a TLS error means

pub mod client;
pub mod delegated;
pub mod expiry;
pub mod fault;
mod known_certificates;
pub mod master_client;
pub mod node_certificate;

use rustls::crypto::CryptoProvider;

/// The cryptography of every TLS connection.
#[must_use]
#[allow(deprecated, reason = "ring has no post-quantum key exchange; deny.toml says why it is the only provider")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}
