//! Decides where a master stores its data, and who may connect: for a run on a single machine, nothing needs to outlive
//! the process and no other node takes part.

use std::sync::Arc;

use akrida_config::MasterConfig;
use akrida_config::secret::Secret;
use akrida_os::transient_error::TransientError;
use akrida_storage::store::{LogStore, MemoryStore, RedbStore, StoreError};
use akrida_transport::chunks::store::ChunkStore;
use anyhow::Context;
use tempfile::TempDir;

use crate::role::MasterRole;

/// The directory of large files of scenarios in the data directory.
pub(crate) const FILES: &str = "files";

/// A configuration as this process follows it.
pub(crate) struct Placement {
    pub(crate) config: MasterConfig,
    /// The directory of data files if they go with the process; the log is in memory then.
    _temporary: Option<TempDir>,
}

impl Placement {
    /// Also opens its log.
    pub(crate) fn open(role: &MasterRole) -> anyhow::Result<(Self, Box<dyn LogStore>)> {
        let mut config = role.config.clone();
        if role.runs_users {
            config.secret = Some(Secret::new(akrida_web::new_secret()));
            config.worker_secret = None;
        }
        if role.keeps_data {
            match RedbStore::open(&config.data_dir) {
                Ok(log) => return Ok((Self { config, _temporary: None }, Box::new(log))),
                Err(error) if role.optional.data_dir && error.may_pass() => {
                    tracing::warn!("{error}; this run is not stored (see --data-dir)");
                }
                Err(error) => return Err(unusable(error)),
            }
        }
        let directory = tempfile::Builder::new().prefix("akrida-").tempdir();
        let directory =
            directory.context("cannot create a temporary directory for data files; --data-dir names another one")?;
        config.data_dir = directory.path().to_owned();
        Ok((Self { config, _temporary: Some(directory) }, Box::new(MemoryStore::default())))
    }

    /// Its large files of scenarios.
    pub(crate) fn files(&self) -> anyhow::Result<Arc<ChunkStore>> {
        let directory = self.config.data_dir.join(FILES);
        let unusable = || TransientError::new(format!("{} cannot be used", directory.display()));
        Ok(Arc::new(ChunkStore::open(&directory).with_context(unusable)?))
    }
}

/// A data directory that the system refuses, or that another process has, may be free a moment later. What is in it
/// stays as it is.
fn unusable(error: StoreError) -> anyhow::Error {
    let (may_pass, what) = (error.may_pass(), "the data directory cannot be used");
    let error = anyhow::Error::new(error);
    if may_pass { error.context(TransientError::new(what)) } else { error.context(what) }
}
