//! What a locustfile does on a master: its code judges a run that is over, in a process of its own.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use serde_json::Value;
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::limits;
use crate::python::process::Process;

/// Locust's master without workers and sockets.
const MASTER: &str =
    concat!(include_str!("python/as_command.py"), include_str!("python/child.py"), include_str!("python/master.py"));

/// A locustfile that has something to do on a master.
#[derive(Clone, Debug)]
pub struct MasterHalf {
    /// The Python that has Locust.
    pub python: PathBuf,
    /// The locustfile, as Locust's `-f` takes it.
    pub file: PathBuf,
    /// Further arguments of Locust, and options that the file adds.
    pub arguments: Vec<OsString>,
}

/// Why a locustfile has not judged a run.
#[derive(Debug, thiserror::Error)]
pub enum MasterHalfError {
    /// Python cannot be started, or gets no figures.
    #[error("it cannot be started: {0}")]
    NotStarted(#[from] io::Error),
    /// Its code does not come to an end.
    #[error("it has not ended within {} s", limits::MASTER_HALF_WAIT.as_secs())]
    Late,
    /// Something has ended it.
    #[error("it was ended ({0})")]
    Killed(String),
}

impl MasterHalf {
    /// The exit code that the code of the locustfile gives a run with these figures; `None` if it gives none. The process
    /// ends when this is dropped.
    ///
    /// `run` has a `report` in the form of a Locust worker, `exceptions` in that of Locust's page, and the `run_time` in
    /// seconds, or null.
    ///
    /// # Errors
    /// If the process cannot be started, or does not end by itself.
    pub async fn judge(&self, run: &Value) -> Result<Option<u8>, MasterHalfError> {
        let folder = tempfile::Builder::new().prefix("akrida-run-").tempdir()?;
        std::fs::write(folder.path().join("run.json"), run.to_string())?;
        let mut command = Command::new(&self.python);
        command.args(["-c", MASTER]).arg(folder.path()).args(&self.arguments);
        command.args(["--master", "--headless", "--only-summary", "--expect-workers", "1", "-f"]).arg(&self.file);
        let (sender, ended) = oneshot::channel();
        let process = Process::start(&mut command, "master", move |status, _, _| {
            // Nobody may wait for it any more.
            let _ = sender.send(status);
        })?;
        let ended = timeout(limits::MASTER_HALF_WAIT, ended).await;
        drop(process);
        match (answer(folder.path()), ended) {
            (Some(exit_code), _) => Ok(exit_code),
            (None, Ok(Ok(status))) => exit_code_of(status?).map(Some),
            (None, _) => Err(MasterHalfError::Late),
        }
    }
}

/// What the process has written down; `None` if it did not get there.
fn answer(folder: &Path) -> Option<Option<u8>> {
    serde_json::from_slice(&std::fs::read(folder.join("exit_code.json")).ok()?).ok()
}

/// Code may also end the process by itself. Whoever does that names the exit code, too.
fn exit_code_of(status: ExitStatus) -> Result<u8, MasterHalfError> {
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    code.ok_or_else(|| MasterHalfError::Killed(status.to_string()))
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::*;

    #[test]
    fn no_exit_code_is_another_answer_than_none() {
        let folder = tempfile::tempdir().expect("a folder");
        assert_eq!(answer(folder.path()), None);
        for (text, expected) in [("null", Some(None)), ("7", Some(Some(7))), ("", None)] {
            std::fs::write(folder.path().join("exit_code.json"), text).expect("a file");
            assert_eq!(answer(folder.path()), expected, "{text:?}");
        }
    }

    #[test]
    fn a_process_that_ends_by_itself_names_the_exit_code_and_a_killed_one_does_not() {
        assert_eq!(exit_code_of(ExitStatus::from_raw(3 << 8)).ok(), Some(3));
        assert!(exit_code_of(ExitStatus::from_raw(9)).is_err());
    }
}
