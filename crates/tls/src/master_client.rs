//! TLS for clients of the web port of masters.
//!
//! Certificates are verified as in browsers. In addition, a pinned certificate is trusted: a self-signed one, or the
//! one that this master also presents. Its names need not match the host: masters often share their load balancer's
//! name.

use std::path::Path;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::client::danger::ServerCertVerifier;

use crate::client::{TlsError, certificates, roots, usual_check};
pub use crate::known_certificates::KnownCertificates;
use crate::known_certificates::{InFile, Verifier};

/// TLS for a client outside the cluster, who may have files with certificates (PEM) to believe beside the system's.
///
/// # Errors
/// When a file cannot be read or used, or nothing at all would be believed.
pub fn of_client(files: &[&Path]) -> Result<Arc<ClientConfig>, TlsError> {
    let known = files.iter().copied().map(certificates).collect::<Result<Vec<_>, _>>()?;
    Ok(MasterTrust::new(files, Arc::new(InFile(known.concat())))?.config)
}

/// Trusts the system's certificates, those in some files, and known ones.
#[derive(Clone, Debug)]
pub struct MasterTrust {
    pub config: Arc<ClientConfig>,
    verifier: Arc<Verifier>,
}

impl MasterTrust {
    /// # Errors
    /// As [`of_client`].
    pub fn new(files: &[&Path], known: Arc<dyn KnownCertificates>) -> Result<Self, TlsError> {
        let provider = Arc::new(crate::crypto_provider());
        let verifier = Arc::new(Verifier::new(usual_check(roots(files.iter().copied())?, &provider)?, known));
        Ok(Self { config: with_verifier(Arc::clone(&verifier) as _)?, verifier })
    }

    /// Trusts these files from the next connection on.
    ///
    /// # Errors
    /// As [`of_client`]. The old ones stay then.
    pub fn reload(&self, files: &[&Path]) -> Result<(), TlsError> {
        self.verifier.replace_usual(usual_check(roots(files.iter().copied())?, self.config.crypto_provider())?);
        Ok(())
    }
}

/// TLS for HTTP/1.1, without a certificate of the client. No session is resumed, so that every connection is verified.
///
/// # Errors
/// When TLS is not available.
pub fn with_verifier(verifier: Arc<dyn ServerCertVerifier>) -> Result<Arc<ClientConfig>, TlsError> {
    let config = ClientConfig::builder_with_provider(Arc::new(crate::crypto_provider()))
        .with_safe_default_protocol_versions()
        .map_err(TlsError::Unavailable)?;
    let mut config = config.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}
