//! Writes files that are never seen half written.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

/// Why a report could not be written.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The directory that the file is to be in does not exist and cannot be made.
    #[error("cannot write {}: no directory {}: {reason}", file.display(), directory.display())]
    NoDirectory {
        file: PathBuf,
        /// Where it was to be.
        directory: PathBuf,
        /// Why it cannot be made.
        reason: io::Error,
    },
    /// The file system refused.
    #[error("cannot write {}: {reason}", file.display())]
    Io {
        file: PathBuf,
        /// The underlying I/O error.
        reason: io::Error,
    },
}

/// Fails unless [`replace`] can make `file`, so that a mistake shows before a run and not after it. Makes its directory
/// if that is missing.
///
/// # Errors
/// When the directory cannot be made or takes no file, or when there is a directory in place of the file.
pub fn check_writable(file: &Path) -> Result<(), WriteError> {
    make_directory(file)?;
    let refused = |reason| WriteError::Io { file: file.to_owned(), reason };
    match fs::metadata(file) {
        Ok(found) if found.is_dir() => Err(refused(io::ErrorKind::IsADirectory.into())),
        // A pipe or device: trying would already write to it.
        Ok(found) if !found.is_file() => Ok(()),
        Ok(_) | Err(_) => unfinished(file).map(drop).map_err(refused),
    }
}

fn make_directory(file: &Path) -> Result<(), WriteError> {
    let directory = file.parent().unwrap_or(file);
    fs::create_dir_all(directory).map_err(|reason| {
        let (file, directory) = (file.to_owned(), directory.to_owned());
        WriteError::NoDirectory { file, directory, reason }
    })
}

/// Replaces the content of `file` at once: a process that reads sees the old content or the new, never a part. A
/// missing directory is made.
///
/// What is not a plain file (a pipe, `/dev/stdout`, a symbolic link) is written to directly, since putting another file
/// in its place would not do what was asked. So is a file whose place no other can take: one that is mounted by itself, or
/// another user's in `/tmp`.
///
/// # Errors
/// When the directory cannot be made or the file system refuses.
pub fn replace(file: &Path, content: &[u8]) -> Result<(), WriteError> {
    make_directory(file)?;
    let refused = |reason| WriteError::Io { file: file.to_owned(), reason };
    if fs::symlink_metadata(file).is_ok_and(|metadata| !metadata.is_file()) {
        return fs::write(file, content).map_err(refused);
    }
    let written = unfinished(file).and_then(|mut unfinished| {
        unfinished.as_file_mut().write_all(content)?;
        unfinished.persist(file).map(drop).or_else(|error| overwrite(file, content).map_err(|_| error.error))
    });
    written.map_err(refused)
}

/// Writes to a file that is there. A user who may do that may still not be allowed to make one, so it is not asked for.
fn overwrite(file: &Path, content: &[u8]) -> io::Result<()> {
    fs::OpenOptions::new().write(true).truncate(true).open(file)?.write_all(content)
}

/// A temporary file beside `file`, removed unless it replaces `file`. Its name is unpredictable, so an attacker cannot
/// plant a link to another file there, and several processes may write the same report.
fn unfinished(file: &Path) -> io::Result<NamedTempFile> {
    // Like any other new file: the umask takes away what it does.
    let permissions = fs::Permissions::from_mode(0o666);
    let directory = file.parent().unwrap_or(file);
    tempfile::Builder::new().prefix(".akrida-").permissions(permissions).tempfile_in(directory)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    fn names_in(directory: &Path) -> Vec<String> {
        let entries = fs::read_dir(directory).unwrap();
        let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    #[test]
    fn content_is_replaced_and_nothing_is_left_beside_it() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("report.html");
        replace(&file, b"a longer first version").unwrap();
        replace(&file, b"second").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"second");
        assert_eq!(names_in(directory.path()), ["report.html"]);
    }

    #[test]
    fn a_missing_directory_is_made_unless_a_file_is_in_its_place() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("new/deep/out.json");
        replace(&file, b"content").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"content");
        let error = replace(&file.join("out.json"), b"").unwrap_err();
        assert!(matches!(error, WriteError::NoDirectory { .. }));
        assert!(error.to_string().contains("no directory"), "{error}");
    }

    #[test]
    fn a_directory_in_the_place_of_the_file_is_an_error() {
        let directory = tempfile::tempdir().unwrap();
        fs::create_dir(directory.path().join("out.json")).unwrap();
        assert!(matches!(replace(&directory.path().join("out.json"), b""), Err(WriteError::Io { .. })));
        assert_eq!(names_in(directory.path()), ["out.json"]);
    }

    #[test]
    fn what_cannot_be_written_is_known_before() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("out.json");
        check_writable(&file).unwrap();
        assert!(names_in(directory.path()).is_empty(), "nothing is left behind");
        replace(&file, b"kept").unwrap();
        check_writable(&file).unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"kept");
        assert!(matches!(check_writable(directory.path()), Err(WriteError::Io { .. })), "a directory");
        assert!(check_writable(&file.join("out.json")).is_err(), "a file in place of the directory");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_file_system_that_takes_no_files_is_known_before() {
        let error = check_writable(Path::new("/proc/out.json")).unwrap_err();
        assert_eq!(error.to_string().matches("os error").count(), 1, "{error}");
    }

    #[test]
    fn links_that_others_put_beside_the_file_are_left_alone() {
        let directory = tempfile::tempdir().unwrap();
        let [file, other, link] = ["r.html", "other", "r.html.unfinished"].map(|name| directory.path().join(name));
        fs::write(&other, "theirs").unwrap();
        std::os::unix::fs::symlink(&other, &link).unwrap();
        check_writable(&file).unwrap();
        replace(&file, b"ours").unwrap();
        assert_eq!(fs::read(&other).unwrap(), b"theirs");
        assert_eq!(names_in(directory.path()), ["other", "r.html", "r.html.unfinished"]);
        let permissions = |file: &Path| fs::metadata(file).unwrap().permissions();
        assert_eq!(permissions(&file), permissions(&other), "those of any new file");
    }

    #[test]
    fn several_may_replace_a_file_at_once() {
        let directory = tempfile::tempdir().unwrap();
        let file = &directory.path().join("r.html");
        std::thread::scope(|scope| {
            for content in [b"one", b"two"] {
                scope.spawn(move || (0..200).for_each(|_| replace(file, content).unwrap()));
            }
        });
        assert_eq!(fs::read(file).unwrap().len(), 3);
        assert_eq!(names_in(directory.path()), ["r.html"]);
    }

    #[cfg(unix)]
    #[test]
    fn a_symbolic_link_stays_one() {
        let directory = tempfile::tempdir().unwrap();
        let (target, link) = (directory.path().join("target"), directory.path().join("link"));
        fs::write(&target, "old").unwrap();
        std::os::unix::fs::symlink(&target, &link).unwrap();
        replace(&link, b"new").unwrap();
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
        assert_eq!(fs::read(&target).unwrap(), b"new");
    }
}
