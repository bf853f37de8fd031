//! TLS for clients of the web port of masters.
//!
//! Certificates are verified as in browsers. In addition, a pinned certificate is trusted: a self-signed one, or the
//! one that this master also presents. Its names need not match the host: masters often share their load balancer's
//! name.

use std::path::Path;
use std::sync::Arc;

use rustls::ClientConfig;

use crate::client::{TlsError, certificates, roots, usual_check};
pub use crate::known_certificates::KnownCertificates;
use crate::known_certificates::{InFile, Verifier};

/// TLS for a client outside the cluster, who may have files with certificates (PEM) to believe beside the system's.
///
/// # Errors
/// When a file cannot be read or used, or nothing at all would be believed.
pub fn of_client(files: &[&Path]) -> Result<Arc<ClientConfig>, TlsError> {
    let known = files.iter().copied().map(certificates).collect::<Result<Vec<_>, _>>()?;
    build(files, Arc::new(InFile(known.concat())))
}

/// A TLS configuration that trusts the system's certificates, those in `files`, and those that `known` accepts.
///
/// # Errors
/// As [`of_client`].
pub fn build(files: &[&Path], known: Arc<dyn KnownCertificates>) -> Result<Arc<ClientConfig>, TlsError> {
    let provider = Arc::new(crate::crypto_provider());
    let usual = usual_check(roots(files.iter().copied())?, &provider)?;
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(TlsError::Unavailable)?;
    let verifier = Arc::new(Verifier { usual, known });
    let mut config = config.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config))
}
