//! The shipped files that deploy masters and workers: units, packages, containers, Kubernetes.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

mod container;
mod crates;
mod deploy_script;
mod kubernetes;
mod machine;
mod systemd;

/// The directory of the sources.
pub(crate) fn sources() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The program under test.
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_akrida");

fn text_of(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

/// Runs a command that must succeed, and tells what it printed.
pub(crate) fn succeed(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}\n{}", text_of(&output));
    text_of(&output)
}

/// A crate of the workspace.
struct Member {
    name: String,
    directory: PathBuf,
    is_published: bool,
}

fn members() -> Vec<Member> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--offline", "--format-version", "1"]).current_dir(sources());
    let output = cargo.output().unwrap();
    assert!(output.status.success(), "{}", text_of(&output));
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let member = |package: &Value| Member {
        name: package["name"].as_str().unwrap().to_owned(),
        directory: Path::new(package["manifest_path"].as_str().unwrap()).parent().unwrap().to_owned(),
        is_published: package["publish"].is_null(),
    };
    metadata["packages"].as_array().unwrap().iter().map(member).collect()
}
