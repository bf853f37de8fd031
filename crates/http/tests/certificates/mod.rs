//! Servers over TLS.

#![allow(unreachable_pub, dead_code, reason = "the tests of two crates each use a part")]

use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// What a server needs to show the certificate of the tests.
pub fn server_config() -> ServerConfig {
    showing(include_bytes!("certificate.pem"))
}

/// The same with a certificate that calls itself an authority, as those do that `openssl req -x509` makes.
pub fn own_authority() -> ServerConfig {
    showing(include_bytes!("authority.pem"))
}

fn showing(certificate: &[u8]) -> ServerConfig {
    let certificate = CertificateDer::from_pem_slice(certificate).unwrap();
    let key = PrivateKeyDer::from_pem_slice(include_bytes!("key.pem")).unwrap();
    ServerConfig::builder_with_provider(akrida_tls::crypto_provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key)
        .unwrap()
}
