//! Embeds the commit hash in the program.

use std::path::Path;
use std::process::Command;
use std::{env, fs};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let commit = commit();
    println!("cargo::rustc-env=AKRIDA_VERSION={}", version(commit.as_deref()));
    println!("cargo::rustc-env=AKRIDA_BUILT_FROM={}", commit.as_deref().unwrap_or("unknown"));
}

/// The version and, in brackets, the commit if it is known.
fn version(commit: Option<&str>) -> String {
    let version = env!("CARGO_PKG_VERSION");
    commit.map_or(version.to_owned(), |commit| format!("{version} ({commit})"))
}

/// The commit from `AKRIDA_COMMIT` (as in a container without the repository), from the published crate's metadata, or
/// from Git. Only release builds query Git: others would have to be rebuilt after every commit.
fn commit() -> Option<String> {
    println!("cargo::rerun-if-env-changed=AKRIDA_COMMIT");
    if let Some(commit) = env::var("AKRIDA_COMMIT").ok().filter(|commit| !commit.is_empty()) {
        return Some(commit);
    }
    if let Ok(published) = fs::read_to_string(".cargo_vcs_info.json") {
        let hash = published.split_once("\"sha1\": \"")?.1;
        return hash.get(..12).map(str::to_owned);
    }
    if env::var("PROFILE").as_deref() != Ok("release") {
        return None;
    }
    // Git writes a line into this file whenever another commit is checked out.
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    if Path::new(&log).exists() {
        println!("cargo::rerun-if-changed={log}");
    }
    git(&["describe", "--always", "--dirty", "--abbrev=12", "--exclude=*"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    let text = String::from_utf8(output.stdout).ok()?;
    Some(text.trim().to_owned())
}
