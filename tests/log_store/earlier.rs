//! A data directory and a backup as an earlier build left them.

use std::path::Path;
use std::process::Command;

use akrida::raft::store::backup::{read_backup, write_backup};
use akrida::raft::store::{Identity, LogStore, Stored};
use akrida_model::ids::{ClusterId, RaftId};

use super::{entries, entry, hard_state, open, snapshot};

/// One for each format that was ever released. `UPDATE_GOLDEN=1` writes that of a new format, and never one that exists.
const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/log_store/format-1.tar.gz");

fn identity() -> Identity {
    Identity { cluster_id: Some(ClusterId(11)), raft_id: RaftId(12), name: "master-1".into() }
}

fn tar(flag: &str, directory: &Path) {
    let status = Command::new("tar").args([flag, ARCHIVE, "-C"]).arg(directory).arg(".").status().unwrap();
    assert!(status.success());
}

fn write(directory: &Path) {
    let mut store = open(&directory.join("data"));
    store.set_identity(identity()).unwrap();
    store.append(&entries(1..=4, 1), Some(hard_state(1, 12, 3))).unwrap();
    store.save_snapshot(&snapshot(3, 1)).unwrap();
    store.compact(2).unwrap();
    store.append(&[entry(5, 2)], Some(hard_state(2, 0, 4))).unwrap();
    write_backup(&directory.join("cluster.backup"), &snapshot(3, 1), b"members").unwrap();
}

#[test]
fn what_an_earlier_build_wrote_is_read() {
    let directory = tempfile::tempdir().unwrap();
    if !Path::new(ARCHIVE).exists() && std::env::var_os("UPDATE_GOLDEN").is_some() {
        let written = tempfile::tempdir().unwrap();
        write(written.path());
        tar("-czf", written.path());
    }
    tar("-xzf", directory.path());
    let mut store = open(&directory.path().join("data"));
    assert_eq!(store.identity(), Some(identity()));
    let Stored { entries: found, hard_state: state, snapshot: newest, .. } = store.load().unwrap();
    assert_eq!(found, [entries(3..=4, 1), vec![entry(5, 2)]].concat());
    assert_eq!((state, newest), (hard_state(2, 0, 4), Some(snapshot(3, 1))));
    let backup = read_backup(&directory.path().join("cluster.backup")).unwrap();
    assert_eq!((backup.0, &backup.1[..]), (snapshot(3, 1), &b"members"[..]));
}
