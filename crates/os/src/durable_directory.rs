//! Directories that are still there after a power failure.

use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

/// Makes a directory that only its owner may read, and those above it that are missing. Their names are on disk when it
/// returns: what is written into a directory whose name is lost is lost with it.
///
/// # Errors
/// When a directory cannot be made, or the disk does not take its name.
pub fn make(path: &Path) -> io::Result<()> {
    let changed = directories_changed_by(path);
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    changed.into_iter().try_for_each(sync)
}

/// The directories that get a new name when this one is made: none if it is there.
fn directories_changed_by(path: &Path) -> Vec<&Path> {
    let missing = path.ancestors().take_while(|directory| !directory.exists());
    let above = missing.filter_map(Path::parent);
    above.map(|directory| if directory.as_os_str().is_empty() { Path::new(".") } else { directory }).collect()
}

fn sync(directory: &Path) -> io::Result<()> {
    match File::open(directory).and_then(|directory| directory.sync_all()) {
        // One may make directories in a directory that one may not read. It cannot be synced then.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Ok(()),
        synced => synced,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn each_folder_that_gets_a_new_name_is_synced() {
        let directory = tempfile::tempdir().unwrap();
        let [there, new, inside] = ["", "new", "new/inside"].map(|name| directory.path().join(name));
        assert_eq!(directories_changed_by(&inside), [&new, &there]);
        make(&inside).unwrap();
        assert!(inside.is_dir());
        assert!(directories_changed_by(&inside).is_empty());
        make(&inside).unwrap();
        assert_eq!(directories_changed_by(Path::new("neither/there")), [Path::new("neither"), Path::new(".")]);
    }
}
