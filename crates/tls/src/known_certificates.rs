//! Checks certificates of servers as browsers do. Besides, one is believed that is known itself, whichever authority
//! signed it.

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, SignatureScheme};

/// What a client believes beside the usual.
pub trait KnownCertificates: fmt::Debug + Send + Sync {
    /// Whether this very certificate is known.
    fn knows(&self, certificate: &CertificateDer<'_>) -> bool;

    /// Names that a certificate may be for, other than that of the host.
    fn names(&self) -> Vec<ServerName<'static>> {
        Vec::new()
    }
}

/// The certificates of a file (PEM), each of which is believed as it is.
#[derive(Debug)]
pub(super) struct InFile(pub(super) Vec<CertificateDer<'static>>);

impl KnownCertificates for InFile {
    fn knows(&self, certificate: &CertificateDer<'_>) -> bool {
        self.0.contains(certificate)
    }
}

/// Believes what the usual check does, and who is known.
#[derive(Debug)]
pub(super) struct Verifier {
    usual: RwLock<Arc<WebPkiServerVerifier>>,
    known: Arc<dyn KnownCertificates>,
}

impl Verifier {
    pub(super) fn new(usual: Arc<WebPkiServerVerifier>, known: Arc<dyn KnownCertificates>) -> Self {
        Self { usual: RwLock::new(usual), known }
    }

    pub(super) fn replace_usual(&self, usual: Arc<WebPkiServerVerifier>) {
        *self.usual.write().unwrap_or_else(PoisonError::into_inner) = usual;
    }

    fn usual(&self) -> Arc<WebPkiServerVerifier> {
        Arc::clone(&self.usual.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.known.knows(certificate) {
            return Ok(ServerCertVerified::assertion());
        }
        let check = |name: &ServerName<'_>| {
            self.usual().verify_server_cert(certificate, intermediates, name, ocsp_response, now)
        };
        check(host).or_else(|refused| self.known.names().iter().find_map(|name| check(name).ok()).ok_or(refused))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual().verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual().verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual().supported_verify_schemes()
    }
}
