//! The Debian package under a real systemd.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::system::deployment::{PROGRAM, sources, succeed};

/// The profile that the program under test was built with.
fn profile() -> &'static str {
    Path::new(PROGRAM).parent().and_then(Path::file_name).and_then(|name| name.to_str()).unwrap()
}

/// See `check.sh` for what is held there.
#[test]
fn a_package_is_installed_used_upgraded_and_removed() {
    let directory = tempfile::tempdir().unwrap();
    let package = directory.path().join("akrida.deb");
    let mut make = Command::new(sources().join("scripts/package-deb.sh"));
    succeed(make.args(["--profile", profile()]).arg(&package).args(["--fast", "--compress-type=gz"]));
    fs::copy(sources().join("tests/privileged/package/check.sh"), directory.path().join("check.sh")).unwrap();
    let said = succeed(Command::new(sources().join("tests/privileged/package/boot.sh")).arg(directory.path()));
    assert!(said.ends_with("all is well\n"), "{said}");
}
