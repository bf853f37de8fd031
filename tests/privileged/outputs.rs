//! Outputs that are mount points.

use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::e2e::broken_outputs::{BRIEF, SCENARIO};

#[test]
fn a_file_that_is_mounted_by_itself_gets_the_report() {
    let directory = TempDir::new().expect("a folder");
    for (name, text) in [("scenario.yml", SCENARIO), ("host.json", ""), ("out.json", "")] {
        std::fs::write(directory.path().join(name), text).expect("a file");
    }
    // As `docker run -v host.json:out.json` does it.
    let mounted = "mount --bind host.json out.json && exec \"$0\" \"$@\"";
    let mut command = Command::new("unshare");
    command.current_dir(directory.path()).args(["--mount", "sh", "-c", mounted, env!("CARGO_BIN_EXE_akrida")]);
    command.args(["-f", "scenario.yml", "--headless", "--only-summary", "--summary-json", "out.json"]).args(BRIEF);
    let output = command.stdin(Stdio::null()).output().expect("unshare (util-linux) is part of every Debian");
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let summary = std::fs::read_to_string(directory.path().join("host.json")).expect("a file");
    assert!(summary.contains("schema_version"), "{summary}");
}
