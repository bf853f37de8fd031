//! Files that are there as a whole or not at all, even after a power failure.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use super::error::StoreError;

/// What the names of unfinished files end with.
pub(super) const UNFINISHED: &str = ".tmp";

/// Writes a file under a temporary name, then gives it its own, replacing what had it. On disk when it returns.
pub(super) fn write(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> Result<(), StoreError> {
    prepare(path, fill)?;
    publish(&unfinished(path), path)
}

/// Writes a file under a temporary name, for [`publish`]. Its content is on disk when it returns.
pub(super) fn prepare(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> Result<(), StoreError> {
    let unfinished = unfinished(path);
    let written = create(&unfinished).and_then(|mut file| {
        fill(&mut file)?;
        file.sync_all()
    });
    if let Err(error) = written {
        // The reason that counts is the first one; what is left is removed at the next start.
        let _ = fs::remove_file(&unfinished);
        return Err(StoreError::io("write", path)(error));
    }
    Ok(())
}

/// Gives a finished file its name, and makes that durable.
pub(super) fn publish(unfinished: &Path, path: &Path) -> Result<(), StoreError> {
    fs::rename(unfinished, path).map_err(StoreError::io("rename", unfinished))?;
    sync_directory(directory_of(path))
}

/// A new file that only the owner may read, in place of what had the name. In a directory like `/tmp` that may be a
/// link to another file, or a file that another user can read.
pub(super) fn create(path: &Path) -> io::Result<File> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        removed => removed?,
    }
    OpenOptions::new().read(true).write(true).create_new(true).mode(0o600).open(path)
}

/// Makes the names in a directory durable.
pub(super) fn sync_directory(directory: &Path) -> Result<(), StoreError> {
    File::open(directory)
        .and_then(|directory| directory.sync_all())
        .map_err(StoreError::io("sync directory", directory))
}

/// Where a file is until it is finished.
pub(super) fn unfinished(path: &Path) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(UNFINISHED);
    name.into()
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|directory| !directory.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
