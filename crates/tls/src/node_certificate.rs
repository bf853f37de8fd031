//! The certificate chain of a master or worker, judged as the other nodes would judge it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::RootCertStore;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;

use crate::client::{TlsError, certificates, private_key, usual_check};
use crate::{expiry, fault};

/// A chain whose key is at hand, with the CAs that its node trusts.
#[derive(Clone, Debug)]
pub struct NodeCertificate {
    chain: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
}

/// Reads a chain, and checks that the key belongs to it.
///
/// # Errors
/// When a file cannot be read or used.
pub fn read_identity(certificate: &Path, key: &Path) -> Result<CertifiedKey, TlsError> {
    CertifiedKey::from_der(certificates(certificate)?, private_key(key)?, &crate::crypto_provider())
        .map_err(|reason| TlsError::BadIdentity { certificate: certificate.to_owned(), key: key.to_owned(), reason })
}

/// The CAs of a file, and no others.
///
/// # Errors
/// When the file cannot be read or used.
pub fn read_roots(file: &Path) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(file)? {
        roots.add(certificate).map_err(|reason| TlsError::BadRoot { file: file.to_owned(), reason })?;
    }
    Ok(roots)
}

impl NodeCertificate {
    /// # Errors
    /// When a node could not start with these files.
    pub fn read(ca: &Path, certificate: &Path, key: &Path) -> Result<Self, TlsError> {
        Ok(Self { roots: read_roots(ca)?, chain: read_identity(certificate, key)?.cert })
    }

    #[must_use]
    pub fn leaf(&self) -> &CertificateDer<'static> {
        &self.chain[0]
    }

    /// Checks it as a node with the same CAs would: as a caller's, and with a `host` also as that master's.
    ///
    /// # Errors
    /// Why such a node would refuse it.
    pub fn verify(&self, host: Option<&str>, unix_s: i64) -> Result<(), String> {
        let provider = Arc::new(crate::crypto_provider());
        let now = UnixTime::since_unix_epoch(Duration::from_secs(unix_s.max(0).unsigned_abs()));
        let of_callers =
            WebPkiClientVerifier::builder_with_provider(Arc::new(self.roots.clone()), Arc::clone(&provider));
        let of_callers = of_callers.build().map_err(|error| error.to_string())?;
        of_callers.verify_client_cert(self.leaf(), &self.chain[1..], now).map_err(|error| fault::text(&error))?;
        let Some(host) = host else { return Ok(()) };
        let name = ServerName::try_from(host).map_err(|error| error.to_string())?;
        let of_masters = usual_check(self.roots.clone(), &provider).map_err(|error| error.to_string())?;
        let verified = of_masters.verify_server_cert(self.leaf(), &self.chain[1..], &name, &[], now);
        verified.map(drop).map_err(|error| fault::text(&error))
    }

    /// When the chain expires, in seconds since the Unix epoch. A certificate in it that no check needs does not count.
    #[must_use]
    pub fn expires_unix_s(&self) -> Option<i64> {
        let ends = self.chain.iter().filter_map(|certificate| Some(*expiry::read_validity(certificate)?.end()));
        ends.filter(|end| self.verify(None, end + 1).is_err()).min()
    }
}
