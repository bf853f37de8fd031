//! The data directory: whose it is, which format it has, and what a first start leaves when it is interrupted.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use akrida::raft::store::{LogStore, RedbStore, StoreError, Stored};

use super::{copy_directory, entries, open, reload};

fn refusal(directory: &Path) -> StoreError {
    RedbStore::open(directory).err().expect("a refusal")
}

#[test]
fn only_one_store_has_the_folder() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let error = refusal(directory.path());
    assert!(matches!(error, StoreError::InUse { .. }), "{error}");
    assert!(error.to_string().contains(&format!("in use by process {}", std::process::id())), "{error}");
    drop(store);
    open(directory.path());
}

#[test]
fn a_folder_of_a_newer_version_is_refused_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    drop(open(directory.path()));
    fs::write(directory.path().join("FORMAT"), "akrida data folder, format 2\n").unwrap();
    let before = fs::read(directory.path().join("log.redb")).unwrap();
    let error = refusal(directory.path());
    assert!(matches!(error, StoreError::Newer { found: 2, supported: 1, .. }), "{error}");
    assert!(error.to_string().contains("has format 2, but this version reads formats up to 1"), "{error}");
    assert_eq!(fs::read(directory.path().join("log.redb")).unwrap(), before);
}

#[test]
fn a_folder_with_other_content_is_refused_untouched() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("thesis.txt"), "two years of work").unwrap();
    fs::set_permissions(directory.path(), Permissions::from_mode(0o755)).unwrap();
    let error = refusal(directory.path());
    assert!(matches!(error, StoreError::NotADataDirectory { .. }), "{error}");
    assert!(error.to_string().contains("thesis.txt"), "{error}");
    assert_eq!(fs::metadata(directory.path()).unwrap().permissions().mode() & 0o777, 0o755);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
}

#[test]
fn a_log_without_a_format_is_refused_unless_it_is_empty() {
    let directory = tempfile::tempdir().unwrap();
    open(directory.path()).append(&entries(1..=1, 1), None).unwrap();
    fs::remove_file(directory.path().join("FORMAT")).unwrap();
    let error = refusal(directory.path());
    assert!(matches!(error, StoreError::NotADataDirectory { .. }), "{error}");
}

#[test]
fn the_root_of_a_new_file_system_will_do() {
    let directory = tempfile::tempdir().unwrap();
    fs::create_dir(directory.path().join("lost+found")).unwrap();
    open(directory.path()).append(&entries(1..=1, 1), None).unwrap();
    assert_eq!(reload(directory.path()).entries, entries(1..=1, 1));
}

#[test]
fn an_interrupted_first_start_is_started_again() {
    let whole = tempfile::tempdir().unwrap();
    drop(open(whole.path()));
    for left in [
        &["LOCK"][..],
        &["LOCK", "ACKNOWLEDGED"],
        &["LOCK", "ACKNOWLEDGED", "log.redb.tmp"],
        &["LOCK", "ACKNOWLEDGED", "log.redb"],
        &["LOCK", "ACKNOWLEDGED", "log.redb", "FORMAT.tmp"],
    ] {
        let directory = tempfile::tempdir().unwrap();
        copy_directory(whole.path(), directory.path());
        fs::copy(whole.path().join("log.redb"), directory.path().join("log.redb.tmp")).unwrap();
        fs::copy(whole.path().join("FORMAT"), directory.path().join("FORMAT.tmp")).unwrap();
        for file in fs::read_dir(directory.path()).unwrap() {
            let file = file.unwrap();
            if !left.iter().any(|name| file.file_name() == *name) {
                fs::remove_file(file.path()).unwrap();
            }
        }
        let mut store = open(directory.path());
        assert_eq!(store.load().unwrap(), Stored::default(), "{left:?}");
        store.append(&entries(1..=1, 1), None).unwrap();
        drop(store);
        assert_eq!(reload(directory.path()).entries, entries(1..=1, 1), "{left:?}");
    }
}

#[test]
fn an_unfinished_snapshot_is_removed() {
    let directory = tempfile::tempdir().unwrap();
    drop(open(directory.path()));
    let unfinished = directory.path().join("snapshot-3-1.akrida.tmp");
    fs::write(&unfinished, "half").unwrap();
    assert_eq!(reload(directory.path()), Stored::default());
    assert!(!unfinished.exists());
}

#[test]
fn nobody_else_can_read_it() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    fs::create_dir(&data).unwrap();
    fs::set_permissions(&data, Permissions::from_mode(0o755)).unwrap();
    let mut store = open(&data);
    store.append(&entries(1..=1, 1), None).unwrap();
    store.save_snapshot(&super::snapshot(1, 1)).unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&data), 0o700);
    for file in fs::read_dir(&data).unwrap() {
        let path = file.unwrap().path();
        assert_eq!(mode(&path) & 0o077, 0, "{}", path.display());
    }
}

#[test]
fn a_place_where_nothing_can_be_written_is_an_error_that_names_it() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, "").unwrap();
    for place in [Path::new("/proc/akrida"), &file, &file.join("below")] {
        let error = refusal(place);
        assert!(matches!(error, StoreError::Io { .. }), "{error}");
        assert!(error.to_string().contains(place.to_str().unwrap()), "{error}");
    }
}
