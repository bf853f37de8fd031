//! Makes the state of a cluster from commands, and writes it as a backup.

use std::error::Error;
use std::path::Path;

use akrida_model::ids::{ClusterId, Incarnation, LogIndex, WorkerId};
use akrida_replica::stored::StoredSnapshot;
use akrida_state::command::Command;
use akrida_state::library::LibraryChange;
use akrida_state::retention::Retention;
use akrida_state::worker::WorkerProfile;
use akrida_state::{ClusterState, Entry, cluster_version};
use akrida_storage::store::backup::{self, Origin};

pub(crate) const UNIX_MS: u64 = 1_700_000_000_000;
pub(crate) const WORKER: &str = "w";

pub(crate) type Outcome<T = ()> = Result<T, Box<dyn Error>>;

pub(crate) struct Backup {
    state: ClusterState,
    /// That of the next commands.
    pub(crate) time_ms: u64,
}

impl Backup {
    /// A cluster of the newest version with one worker.
    pub(crate) fn new(retention: Retention) -> Outcome<Self> {
        let mut backup = Self { state: ClusterState::default(), time_ms: UNIX_MS };
        backup.apply(Command::RaiseVersion(cluster_version::NEWEST))?;
        backup.apply(Command::Library(LibraryChange::SetRetention(retention)))?;
        let (worker, profile) = (WorkerId(WORKER.into()), WorkerProfile::default());
        backup.apply(Command::RegisterWorker { worker, incarnation: Incarnation(1), profile })?;
        Ok(backup)
    }

    pub(crate) fn apply(&mut self, command: Command) -> Outcome {
        let entry =
            Entry { index: LogIndex(self.state.applied().0 + 1), time_ms: self.time_ms, request: None, command };
        self.state.apply(&entry).reply.map_err(|refusal| refusal.to_string())?;
        Ok(())
    }

    pub(crate) fn write(&self, file: &str) -> Outcome {
        let (index, data) = (self.state.applied().0, self.state.to_bytes().into());
        let origin =
            Origin { cluster: ClusterId(1), master: "master".to_owned(), made_unix_ms: UNIX_MS, members: Vec::new() };
        let snapshot = StoredSnapshot { index, term: 1, conf_state: Default::default(), data };
        Ok(backup::write(Path::new(file), &snapshot, &origin)?)
    }
}
