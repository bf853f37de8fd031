//! TLS between nodes: certificates of one private authority, checked on both sides when that is wanted.

use std::fmt;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::{Arc, PoisonError, RwLock};

use akrida_tls::client::{TlsError, certificates, private_key};
use akrida_tls::node_certificate::read_roots;
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::RoleKind;
use rustls::client::{Resumption, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, ServerConfig};
use tokio::sync::watch;

use crate::peers::PeerAddress;

/// The files of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkTlsOptions {
    /// The certificates (PEM) that others are checked against, and nothing else.
    pub ca_file: PathBuf,
    /// The node's own certificate and its chain (PEM). A master needs one.
    pub certificate: Option<PathBuf>,
    /// Its private key (PEM).
    pub key: Option<PathBuf>,
    /// Whether a master asks its callers for a certificate.
    pub mutual: bool,
}

/// Ends when a node that was admitted loses its access.
pub type Revocation = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Decides who may connect among those whose certificates the CA has signed.
pub trait CertificateGate: fmt::Debug + Send + Sync {
    /// Sees a caller's certificate before its hello. Returns its address if it is, or was, that of a master.
    fn observe(&self, certificate: &CertificateDer<'_>) -> Option<PeerAddress>;

    /// # Errors
    /// Why the certificate is not, or no longer, that of this node.
    fn admit(&self, certificate: &CertificateDer<'_>, role: RoleKind, name: &str) -> Result<Revocation, Refusal>;
}

/// What the links of a node encrypt with. Clones share it.
#[derive(Clone)]
pub struct LinkTls {
    options: Arc<LinkTlsOptions>,
    loaded: Arc<RwLock<Loaded>>,
    generation: watch::Sender<u64>,
    gate: Option<Arc<dyn CertificateGate>>,
}

#[derive(Clone)]
pub(super) struct Loaded {
    pub(super) client: Arc<ClientConfig>,
    /// `None` without a certificate of its own.
    pub(super) server: Option<Arc<ServerConfig>>,
}

impl LinkTls {
    /// Reads the files.
    ///
    /// # Errors
    /// When a file cannot be read or used; the error names it.
    pub fn load(options: &LinkTlsOptions) -> Result<Self, TlsError> {
        let loaded = Arc::new(RwLock::new(Loaded::read(options)?));
        Ok(Self { options: Arc::new(options.clone()), loaded, generation: watch::Sender::new(0), gate: None })
    }

    /// Reads them again, for new connections.
    ///
    /// # Errors
    /// As [`Self::load`]. The old ones stay then.
    pub fn reload(&self) -> Result<(), TlsError> {
        *self.loaded.write().unwrap_or_else(PoisonError::into_inner) = Loaded::read(&self.options)?;
        self.generation.send_modify(|generation| *generation += 1);
        Ok(())
    }

    #[must_use]
    pub fn with_gate(self, gate: Arc<dyn CertificateGate>) -> Self {
        Self { gate: Some(gate), ..self }
    }

    /// Counts the reloads.
    #[must_use]
    pub fn generations(&self) -> watch::Receiver<u64> {
        self.generation.subscribe()
    }

    pub(super) fn current(&self) -> Loaded {
        self.loaded.read().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Lets the gate see a caller's chain, if there is one.
pub(super) fn observe(tls: Option<&LinkTls>, chain: &[CertificateDer<'_>]) -> Option<PeerAddress> {
    tls?.gate.as_ref()?.observe(chain.first()?)
}

/// Asks the gate, if there is one, about the node that has shown this chain.
pub(super) fn admit(
    tls: Option<&LinkTls>,
    chain: &[CertificateDer<'_>],
    role: RoleKind,
    name: &str,
) -> Result<Revocation, Refusal> {
    match (tls.and_then(|tls| tls.gate.as_ref()), chain.first()) {
        (Some(gate), Some(leaf)) => gate.admit(leaf, role, name),
        _ => Ok(Box::pin(std::future::pending())),
    }
}

impl Loaded {
    /// Sessions are not resumed: that would skip the check of certificates.
    fn read(options: &LinkTlsOptions) -> Result<Self, TlsError> {
        let provider = Arc::new(akrida_tls::crypto_provider());
        let roots = Arc::new(read_roots(&options.ca_file)?);
        let client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(TlsError::Unavailable)?
            .with_root_certificates(Arc::clone(&roots));
        let (Some(certificate), Some(key)) = (&options.certificate, &options.key) else {
            if options.certificate.is_some() || options.key.is_some() {
                return Err(TlsError::HalfIdentity);
            }
            let client = Arc::new(client.with_no_client_auth());
            return Ok(Self { client, server: None });
        };
        let unfit = |reason| TlsError::BadIdentity { certificate: certificate.clone(), key: key.clone(), reason };
        let mut client = client.with_client_auth_cert(certificates(certificate)?, private_key(key)?).map_err(unfit)?;
        client.resumption = Resumption::disabled();
        let server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(TlsError::Unavailable)?;
        let server = if options.mutual {
            let verifier = WebPkiClientVerifier::builder_with_provider(roots, provider).build();
            server.with_client_cert_verifier(verifier.expect("there is a root"))
        } else {
            server.with_no_client_auth()
        };
        let mut server = server.with_single_cert(certificates(certificate)?, private_key(key)?).map_err(unfit)?;
        server.send_tls13_tickets = 0;
        Ok(Self { client: Arc::new(client), server: Some(Arc::new(server)) })
    }
}

impl fmt::Debug for LinkTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LinkTls").field("mutual", &self.options.mutual).finish_non_exhaustive()
    }
}

pub(super) fn is_for(certificate: &CertificateDer<'_>, host: &str) -> bool {
    let Ok(name) = ServerName::try_from(host) else { return false };
    ParsedCertificate::try_from(certificate).is_ok_and(|parsed| verify_server_name(&parsed, &name).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_cannot_be_used_is_named() {
        let load = |options| LinkTls::load(&options).expect_err("cannot be used").to_string();
        let missing = LinkTlsOptions { ca_file: "no/ca.pem".into(), ..LinkTlsOptions::default() };
        assert!(load(missing).starts_with("no/ca.pem: cannot read certificates"));
        let ca_file = PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../http/tests/certificates/certificate.pem"));
        let key = Some("no/key.pem".into());
        let missing =
            LinkTlsOptions { ca_file: ca_file.clone(), certificate: Some(ca_file.clone()), key, mutual: true };
        assert!(load(missing).starts_with("no/key.pem: cannot read a private key"));
        let half = LinkTlsOptions { certificate: Some(ca_file.clone()), ca_file, ..LinkTlsOptions::default() };
        assert!(load(half).contains("needs both files"));
    }
}
