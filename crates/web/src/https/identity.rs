//! The certificate of a web port, which can be replaced while it runs.

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use akrida_config::credentials::WebTlsFiles;
use akrida_tls::client::TlsError;
use akrida_tls::expiry::read_validity;
use akrida_tls::master_client::KnownCertificates;
use akrida_tls::node_certificate::read_identity;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

/// A certificate with its key, and the files that they are in.
pub(super) struct Identity {
    files: WebTlsFiles,
    shown: RwLock<CurrentIdentity>,
}

struct CurrentIdentity {
    key: Arc<CertifiedKey>,
    /// What it was before, which other masters may still show.
    before: Option<CertificateDer<'static>>,
    names: Vec<ServerName<'static>>,
    expires_unix_s: Option<i64>,
}

impl Identity {
    pub(super) fn load(files: WebTlsFiles) -> Result<Self, TlsError> {
        let shown = RwLock::new(CurrentIdentity::read(&files)?);
        Ok(Self { files, shown })
    }

    pub(super) fn renew(&self) -> Result<(), TlsError> {
        let mut new = CurrentIdentity::read(&self.files)?;
        let mut shown = self.shown.write().unwrap_or_else(PoisonError::into_inner);
        let is_same = new.certificate() == shown.certificate();
        new.before = if is_same { shown.before.take() } else { shown.certificate().cloned() };
        *shown = new;
        Ok(())
    }

    /// When the certificate that it shows expires, whatever is in the file by now.
    pub(super) fn expires_unix_s(&self) -> Option<i64> {
        self.shown().expires_unix_s
    }

    fn shown(&self) -> RwLockReadGuard<'_, CurrentIdentity> {
        self.shown.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CurrentIdentity {
    fn read(files: &WebTlsFiles) -> Result<Self, TlsError> {
        let key = read_identity(&files.certificate, &files.key)?;
        let (names, expires_unix_s) = (names_of(&key.cert[0]), read_validity(&key.cert[0]).map(|valid| *valid.end()));
        Ok(Self { key: Arc::new(key), before: None, names, expires_unix_s })
    }

    fn certificate(&self) -> Option<&CertificateDer<'static>> {
        self.key.cert.first()
    }
}

/// The names that a certificate is for; one that stands for many by one of them.
fn names_of(certificate: &CertificateDer<'_>) -> Vec<ServerName<'static>> {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else { return Vec::new() };
    let Ok(Some(names)) = certificate.subject_alternative_name() else { return Vec::new() };
    let name = |name: &GeneralName<'_>| match name {
        GeneralName::DNSName(name) => ServerName::try_from(name.replacen('*', "any", 1)).ok(),
        _ => None,
    };
    names.value.general_names.iter().filter_map(name).collect()
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Identity").field("files", &self.files).finish_non_exhaustive()
    }
}

impl ResolvesServerCert for Identity {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.shown().key))
    }
}

impl KnownCertificates for Identity {
    fn knows(&self, certificate: &CertificateDer<'_>) -> bool {
        let shown = self.shown();
        shown.certificate() == Some(certificate) || shown.before.as_ref() == Some(certificate)
    }

    fn names(&self) -> Vec<ServerName<'static>> {
        self.shown().names.clone()
    }
}
