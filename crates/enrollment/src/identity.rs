//! The directory in which a node that has joined keeps its key, its certificates and the addresses of the masters.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use akrida_api::enrollment::MasterLocation;
use akrida_tls::client::certificates;
use akrida_tls::expiry::read_validity;
use anyhow::Context;

use crate::authority::{NodeKey, compute_fingerprint};
use crate::claims::Claims;

const CERTIFICATE: &str = "node.pem";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    directory: PathBuf,
}

/// A node's certificate, as it is on the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    pub claims: Claims,
    /// In seconds since the Unix epoch.
    pub validity: RangeInclusive<i64>,
}

impl Issued {
    /// After a third of its life, which leaves time for masters that are down. One that a wrong clock has dated in the
    /// future is replaced too.
    #[must_use]
    pub fn is_renewal_due(&self, now_unix_s: i64) -> bool {
        let left_s = self.validity.end() - now_unix_s;
        now_unix_s < *self.validity.start()
            || left_s.saturating_mul(3) <= self.claims.lifetime_s.cast_signed().saturating_mul(2)
    }
}

impl Identity {
    #[must_use]
    pub fn new(directory: PathBuf) -> Self {
        Self { directory }
    }

    /// The identity that a configured certificate belongs to; `None` if an operator looks after that certificate.
    #[must_use]
    pub fn find(certificate: &Path) -> Option<Self> {
        let identity = Self::new(certificate.parent()?.to_owned());
        (certificate.ends_with(CERTIFICATE) && identity.read_issued().is_some()).then_some(identity)
    }

    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    #[must_use]
    pub fn ca_file(&self) -> PathBuf {
        self.directory.join("ca.pem")
    }

    /// Has the CA's certificate after the node's, from which a joining machine checks its token.
    #[must_use]
    pub fn certificate_file(&self) -> PathBuf {
        self.directory.join(CERTIFICATE)
    }

    /// HAProxy finds a key under this name by itself.
    #[must_use]
    pub fn key_file(&self) -> PathBuf {
        self.directory.join("node.pem.key")
    }

    fn masters_file(&self) -> PathBuf {
        self.directory.join("masters.json")
    }

    #[must_use]
    pub fn read_issued(&self) -> Option<Issued> {
        let leaf = certificates(&self.certificate_file()).ok()?.swap_remove(0);
        Some(Issued { claims: Claims::read(&leaf)?, validity: read_validity(&leaf)? })
    }

    #[must_use]
    pub fn read_ca_fingerprint(&self) -> Option<String> {
        compute_fingerprint(&fs::read_to_string(self.ca_file()).ok()?)
    }

    /// `None` if there is no such file.
    ///
    /// # Errors
    /// When the file cannot be read, or has no key.
    pub fn read_key(&self) -> anyhow::Result<Option<NodeKey>> {
        let read = match fs::read_to_string(self.key_file()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(anyhow::Error::new).and_then(|pem| NodeKey::parse(&pem)),
        };
        read.map(Some).with_context(|| format!("{} cannot be used", self.key_file().display()))
    }

    /// The masters as they were last known.
    #[must_use]
    pub fn read_masters(&self) -> Vec<MasterLocation> {
        fs::read(self.masters_file()).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
    }

    /// # Errors
    /// When the file cannot be written.
    pub fn write_key(&self, key: &NodeKey) -> anyhow::Result<()> {
        write_atomically(&self.key_file(), &key.expose())
    }

    /// # Errors
    /// When a file cannot be written.
    pub fn write_certificate(&self, certificate: &str, ca: &str) -> anyhow::Result<()> {
        write_atomically(&self.ca_file(), ca)?;
        write_atomically(&self.certificate_file(), &format!("{certificate}{ca}"))
    }

    /// An empty list, which a master has before it has caught up, changes nothing.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn write_masters(&self, masters: &[MasterLocation]) -> anyhow::Result<()> {
        if masters.is_empty() {
            return Ok(());
        }
        write_atomically(&self.masters_file(), &format!("{:#}\n", serde_json::to_value(masters)?))
    }
}

/// Gives a file this text, whole or not at all, and for its owner alone. One that has the text already is left alone.
///
/// # Errors
/// When it cannot be written.
pub fn write_atomically(file: &Path, text: &str) -> anyhow::Result<()> {
    if fs::read(file).is_ok_and(|old| old == text.as_bytes()) {
        return Ok(());
    }
    let write = || {
        let directory = file.parent().unwrap_or(Path::new("."));
        let mut temporary = tempfile::NamedTempFile::new_in(directory)?;
        temporary.write_all(text.as_bytes())?;
        temporary.as_file().sync_all()?;
        temporary.persist(file)?;
        File::open(directory)?.sync_all()
    };
    write().with_context(|| format!("cannot write {}", file.display()))
}
