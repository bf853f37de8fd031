//! The errors of a store.

use std::io;
use std::path::{Path, PathBuf};

use thiserror::Error;

/// Why a store operation failed. Every message states what the operator can do about it.
#[derive(Debug, Error)]
pub enum StoreError {
    /// The operating system refused something.
    #[error("cannot {action} {}: {reason}", path.display())]
    Io {
        /// What was tried, as in `cannot … PATH`.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The cause. It is not the error's source, since code that prints the error chain would repeat it.
        reason: io::Error,
    },
    /// Another process uses the data directory.
    #[error("data directory {} is in use by {holder}: every master needs its own directory", path.display())]
    InUse {
        /// The directory.
        path: PathBuf,
        /// Who uses it.
        holder: String,
    },
    /// A newer version wrote it.
    #[error("{} has format {found}, but this version reads formats up to {supported}: start the version that wrote it, \
             or a newer one", path.display())]
    Newer {
        /// The file.
        path: PathBuf,
        /// Its format.
        found: u32,
        /// The newest format that can be read.
        supported: u32,
    },
    /// The directory has other content.
    #[error("{} is not a data directory: {reason}; choose an empty or a new directory", path.display())]
    NotADataDirectory {
        /// The directory.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// What is on disk is not what was written. The log could lack something that this master has promised to keep, so
    /// it must not vote with it.
    #[error("{} is damaged: {what}; this master cannot continue with it: move its data directory away, start it with an \
             empty one, and run `akrida cluster replace NAME` (with the master's name) while most masters run; if most \
             masters are lost, run `akrida cluster restore` with a backup", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What was found.
        what: String,
    },
    /// What is on disk is intact, and no replica could have written it.
    #[error(
        "the log cannot be used: {0}; this master cannot continue with it: move its data directory away, start it \
         with an empty one, and run `akrida cluster replace NAME` (with the master's name) while most masters run"
    )]
    Contradictory(String),
    /// A backup file is not what was written.
    #[error("backup {} cannot be used: {what}; use another one", path.display())]
    BadBackup {
        /// The file.
        path: PathBuf,
        /// What was found.
        what: String,
    },
    /// The caller asked for something that would break the log. Nothing was changed.
    #[error("the log refuses {what}")]
    OutOfPlace {
        /// What was asked.
        what: String,
    },
    /// An earlier call has failed, so what is on disk is not known.
    #[error("the log cannot be used after an earlier failure; restart the process")]
    Failed,
}

impl StoreError {
    /// Whether a retry may succeed without the operator repairing the directory.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        matches!(self, Self::Io { .. } | Self::InUse { .. })
    }

    /// For `map_err`: the operating system refused something.
    pub(super) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |reason| Self::Io { action, path: path.to_owned(), reason }
    }

    /// A damaged file.
    pub(super) fn damaged(path: &Path, what: impl Into<String>) -> Self {
        Self::Damaged { path: path.to_owned(), what: what.into() }
    }

    /// A request that would break the log.
    pub(super) fn out_of_place(what: impl Into<String>) -> Self {
        Self::OutOfPlace { what: what.into() }
    }
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    #[test]
    fn who_shows_an_error_with_its_sources_says_the_reason_of_the_system_once() {
        let error = StoreError::io("open", Path::new("/data/LOCK"))(io::Error::from_raw_os_error(30));
        assert!(error.to_string().ends_with("(os error 30)"), "{error}");
        assert!(error.source().is_none());
    }
}
