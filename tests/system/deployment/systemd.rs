//! The units of masters and workers, as systemd's own checks see them.

use std::fs;
use std::process::Command;

use super::{PROGRAM, sources, succeed};

/// In tenths, from 0 for nothing that could be abused to 100.
const MOST_EXPOSURE: &str = "--threshold=20";

#[test]
fn units_are_understood_and_confine_their_process() {
    let directory = tempfile::tempdir().unwrap();
    for unit in ["akrida-master.service", "akrida-worker.service"] {
        let text = fs::read_to_string(sources().join("systemd").join(unit)).unwrap();
        let installed = directory.path().join(unit);
        fs::write(&installed, text.replace("/usr/bin/akrida", PROGRAM)).unwrap();
        let said = succeed(Command::new("systemd-analyze").args(["verify", "--man=no"]).arg(&installed));
        assert!(!said.contains(unit), "{said}");
        succeed(Command::new("systemd-analyze").args(["security", "--offline=yes", MOST_EXPOSURE]).arg(&installed));
    }
}
