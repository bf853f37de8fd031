//! The web port over TLS.
//!
//! - `identity`: the server certificate, which can be replaced at run time
//! - `port`: serves TLS, and directs plain HTTP clients to HTTPS
//!
//! Masters ask each other over it, too. They believe what browsers do, the authority of the cluster, the certificate that
//! they have themselves, and others for a name that is on it.

mod identity;
mod port;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_config::credentials::WebTlsFiles;
use akrida_tls::client::TlsError;
use akrida_tls::master_client::MasterTrust;
use rustls::ClientConfig;

use identity::Identity;
pub(super) use port::listen;

/// What a web port speaks HTTPS with.
#[derive(Clone)]
pub struct Https {
    identity: Arc<Identity>,
    /// For requests to other masters.
    trust: MasterTrust,
    trusted_files: Vec<PathBuf>,
}

impl Https {
    /// Reads certificate and key. `authority` is a file (PEM) with what the cluster believes beside the system.
    ///
    /// # Errors
    /// When a file cannot be read, or certificate and key do not belong together.
    pub fn load(files: &WebTlsFiles, authority: Option<&Path>) -> Result<Self, TlsError> {
        let identity = Arc::new(Identity::load(files.clone())?);
        let believed: Vec<&Path> = authority.into_iter().chain([files.certificate.as_path()]).collect();
        let trust = MasterTrust::new(&believed, Arc::clone(&identity) as _)?;
        Ok(Self { trust, trusted_files: believed.into_iter().map(Path::to_owned).collect(), identity })
    }

    /// For requests to other masters.
    #[must_use]
    pub fn to_masters(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.trust.config)
    }

    /// Reads the files again. New connections get the new certificate; after an error they get the old one.
    ///
    /// # Errors
    /// As [`Https::load`].
    pub fn renew(&self) -> Result<(), TlsError> {
        self.identity.renew()?;
        self.trust.reload(&Vec::from_iter(self.trusted_files.iter().map(PathBuf::as_path)))
    }

    /// When the certificate expires that new connections get, in seconds since the Unix epoch.
    #[must_use]
    pub fn expires_unix_s(&self) -> Option<i64> {
        self.identity.expires_unix_s()
    }
}

impl fmt::Debug for Https {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.identity.fmt(f)
    }
}
