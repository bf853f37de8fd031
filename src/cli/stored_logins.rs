//! The file in which `akrida login` keeps a credential for each cluster.

use std::fs::DirBuilder;
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use akrida_api::MasterUrl;
use akrida_api::masters::Authorization;
use akrida_enrollment::identity::write_atomically;
use anyhow::Context as _;
use serde::{Deserialize, Serialize};

use super::environment::Environment;

/// A credential, and where it may be sent.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredLogin {
    /// A master must show it to get the credential.
    pub cluster_id: String,
    /// The addresses that were named at the login. No address is in two logins.
    pub masters: Vec<String>,
    /// The secret of the session.
    pub token: String,
}

/// Where logins are kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginFile(pub PathBuf);

impl LoginFile {
    pub(super) fn find(environment: &Environment) -> Option<Self> {
        let named = environment.variable("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
        let directory = named.or_else(|| Some(environment.home.as_ref()?.join(".config")))?;
        Some(Self(directory.join("akrida/logins.json")))
    }

    /// # Errors
    /// When it is damaged. One that cannot be reached, as in another user's home, has no logins.
    pub fn read(&self) -> Result<Vec<StoredLogin>, String> {
        let damaged = |why: String| format!("{}: {why}; delete it, and run 'akrida login' again", self.0.display());
        match std::fs::read(&self.0) {
            Ok(bytes) => {
                serde_json::from_slice(&bytes).map_err(|error| damaged(format!("line {} is damaged", error.line())))
            }
            Err(error)
                if [ErrorKind::NotFound, ErrorKind::NotADirectory, ErrorKind::PermissionDenied]
                    .contains(&error.kind()) =>
            {
                Ok(Vec::new())
            }
            Err(error) => Err(damaged(error.to_string())),
        }
    }

    /// Changes the logins, whole or not at all, in a file of mode 600.
    ///
    /// # Errors
    /// When it cannot be read or written.
    pub fn update(&self, change: impl FnOnce(&mut Vec<StoredLogin>)) -> anyhow::Result<()> {
        let directory = self.0.parent().unwrap_or(Path::new("."));
        let created = DirBuilder::new().recursive(true).mode(0o700).create(directory);
        // Logins to several clusters may end at once.
        let lock = created.and_then(|()| std::fs::File::open(directory)).and_then(|lock| lock.lock().map(|()| lock));
        let _lock = lock.with_context(|| format!("cannot write to {}", directory.display()))?;
        let mut logins = self.read().map_err(anyhow::Error::msg)?;
        change(&mut logins);
        logins.retain(|login| !login.masters.is_empty());
        write_atomically(&self.0, &format!("{}\n", serde_json::to_string_pretty(&logins)?))
    }
}

impl StoredLogin {
    /// Whether this address was named at the login.
    #[must_use]
    pub fn is_for(&self, master: &MasterUrl) -> bool {
        self.masters.iter().any(|address| address.eq_ignore_ascii_case(&master.to_address()))
    }

    /// Gives the credential to a master that it is for, unless that has another.
    #[must_use]
    pub fn apply(&self, master: MasterUrl) -> MasterUrl {
        match Authorization::of_token(&self.token) {
            Ok(authorization) if self.is_for(&master) => master.or_with_stored(authorization, &self.cluster_id),
            _ => master,
        }
    }
}
