//! Detects that the data of a running master was deleted, moved or hidden by something else. The master can continue
//! with its open files, so the loss would otherwise go unnoticed until it restarts with an empty directory.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use akrida_config::MasterConfig;
use akrida_storage::store::LOG;
use akrida_wire::readiness::Problem;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// How often the log file is checked.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Which file it is, whatever it is called: its device and its number there.
type Identity = (u64, u64);

/// A master's log file, and whether it is still at the path that the next start will open.
#[derive(Debug)]
pub(crate) struct DataInPlace {
    master: String,
    log: PathBuf,
    /// The file that the master has open; `None` if it keeps its log in memory.
    open: Option<Identity>,
    warning: Mutex<Option<String>>,
}

impl DataInPlace {
    /// That of a master which has just opened its log.
    pub(crate) fn from_config(config: &MasterConfig) -> Self {
        Self::new(&config.node.name, &config.data_dir)
    }

    fn new(master: &str, directory: &Path) -> Self {
        let log = directory.join(LOG);
        let open = found(&log).flatten();
        Self { master: master.to_owned(), log, open, warning: Mutex::default() }
    }

    /// What an operator should do, if the log is not in its place.
    pub(crate) fn warning(&self) -> Option<String> {
        self.warning.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn find_problem(&self) -> Option<Problem> {
        let warning = self.warning()?;
        warning
            .rsplit_once(" exits: ")
            .map(|(cause, remedy)| Problem::blocking("cannot_restart", format!("{cause} exits"), remedy))
    }

    /// Checks the file periodically. An unresponsive disk blocks only one thread of the blocking pool.
    pub(crate) async fn watch(&self) {
        while self.open.is_some() {
            let log = self.log.clone();
            let Ok(found) = spawn_blocking(move || found(&log)).await else { return };
            self.note(found);
            sleep(POLL_INTERVAL).await;
        }
    }

    fn note(&self, found: Option<Option<Identity>>) {
        let Some(found) = found else { return };
        let is_lost = self.open.is_some() && found != self.open;
        let master = &self.master;
        let mut warning = self.warning.lock().unwrap_or_else(PoisonError::into_inner);
        if is_lost == warning.is_some() {
            return;
        }
        *warning = is_lost.then(|| {
            format!(
                "{} was deleted or replaced while {master} uses it, and the state of {master} is lost when it exits: \
                 if the other masters are healthy, restart it with an empty data directory and run 'akrida cluster \
                 replace {master}'; otherwise save the state first, with 'akrida cluster snapshot FILE'",
                self.log.display()
            )
        });
        if let Some(warning) = &*warning {
            tracing::error!("{warning}");
        }
    }
}

/// The identity of the file at this path; `Some(None)` if there is no such file, and `None` if the check fails.
fn found(log: &Path) -> Option<Option<Identity>> {
    match fs::metadata(log) {
        Ok(data) => Some(Some((data.dev(), data.ino()))),
        Err(error) if error.kind() == ErrorKind::NotFound => Some(None),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_that_is_deleted_moved_or_replaced_under_a_master_is_told_until_it_is_back() {
        let outer = tempfile::tempdir().expect("a folder");
        let (directory, aside) = (outer.path().join("a"), outer.path().join("aside"));
        fs::create_dir(&directory).expect("a folder");
        fs::write(directory.join(LOG), "x").expect("a file");
        let data = DataInPlace::new("a", &directory);
        let told = || {
            data.note(found(&data.log));
            data.warning().is_some_and(|warning| warning.contains("'akrida cluster replace a'"))
        };
        assert!(!told());
        fs::rename(&directory, &aside).expect("a folder");
        assert!(told(), "moved");
        fs::create_dir(&directory).expect("a folder");
        fs::write(directory.join(LOG), "x").expect("a file");
        assert!(told(), "another one is there");
        fs::remove_dir_all(&directory).expect("a folder");
        fs::rename(&aside, &directory).expect("a folder");
        assert!(!told(), "back");
    }

    #[test]
    fn a_master_with_its_log_in_memory_misses_no_file() {
        let directory = tempfile::tempdir().expect("a folder");
        let data = DataInPlace::new("a", directory.path());
        data.note(found(&data.log));
        assert_eq!(data.warning(), None);
    }
}
