//! The files of a locustfile, which may be one, several with commas between them, or those in a directory.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use akrida_locust::message::to_worker::File;
use anyhow::Context;

/// Reads the files that are named so.
pub(super) fn read(named: &Path) -> anyhow::Result<Vec<File>> {
    let mut files = Vec::new();
    for path in paths(&names(named))? {
        let contents = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
        let filename = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        files.push(File { filename, contents });
    }
    Ok(files)
}

/// The files and directories in a value of `-f`.
pub(super) fn names(named: &Path) -> Vec<PathBuf> {
    named.to_string_lossy().split(',').map(|name| name.trim().into()).collect()
}

/// The files that these stand for. As in Locust, those of a directory are all Python files below it, except those whose
/// name begins with `_`.
pub(super) fn paths(names: &[PathBuf]) -> anyhow::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for name in names {
        let found = if name.is_dir() { in_directory(name) } else { Ok(vec![name.clone()]) };
        paths.extend(found.with_context(|| name.display().to_string())?);
    }
    Ok(paths)
}

/// Whether no two of them have the same name: others get them without their directories.
pub(super) fn are_distinct(files: &[File]) -> bool {
    files.iter().map(|file| &file.filename).collect::<BTreeSet<_>>().len() == files.len()
}

fn in_directory(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let (mut files, mut directories) = (Vec::new(), vec![directory.to_owned()]);
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(directory)? {
            let entry = entry?;
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if entry.file_type()?.is_dir() {
                directories.push(path);
            } else if name.ends_with(".py") && !name.starts_with('_') && path.is_file() {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_folder_stands_for_the_files_that_locust_finds_in_it() {
        let directory = tempfile::tempdir().expect("a folder");
        let file = |name: &str| directory.path().join(name);
        fs::create_dir_all(file("shop/deep")).expect("a folder");
        for name in ["shop/a.py", "shop/_common.py", "shop/notes.txt", "shop/deep/b.py", "c.py"] {
            fs::write(file(name), name).expect("a file");
        }
        let names = |named: String| -> Vec<_> {
            read(Path::new(&named)).expect("files").into_iter().map(|file| file.filename).collect()
        };
        assert_eq!(names(file("shop").display().to_string()), ["a.py", "b.py"]);
        let several = format!("{}, {}", file("c.py").display(), file("shop").display());
        assert_eq!(names(several), ["c.py", "a.py", "b.py"]);
        assert!(read(&file("no.py")).is_err());
    }
}
