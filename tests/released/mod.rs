//! What releases promise: their data is read, and nothing of their interface goes away. Additions pass.
//!
//! Each has a directory with what its build wrote; some also have an inventory for each kind of name. None of it ever
//! changes.

mod command_line;
mod data;
mod exit_codes;
mod inventory;
mod json_keys;
mod live_run;
mod metrics;
mod prelude;
mod reports;
mod routes;
mod verdicts;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A file of the first release.
fn released_file(name: &str) -> PathBuf {
    file_of("0.1.0", name)
}

fn file_of(version: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(version).join(name)
}

/// Runs a command that must succeed, and returns its standard output.
fn run(command: &mut Command) -> String {
    let Output { status, stdout, stderr } = command.output().expect("the program starts");
    assert!(status.success(), "{command:?}: {}", String::from_utf8_lossy(&stderr));
    String::from_utf8(stdout).expect("UTF-8")
}
