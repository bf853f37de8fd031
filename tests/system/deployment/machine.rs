//! Installation by `scripts/install.sh`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use super::{PROGRAM, sources, succeed};

#[test]
fn the_script_installs_and_keeps_what_was_configured() {
    let root = tempfile::tempdir().unwrap();
    let install = |arguments: &[&str]| {
        let mut command = Command::new(sources().join("scripts/install.sh"));
        command.current_dir(Path::new(PROGRAM).parent().unwrap());
        succeed(command.arg("--root").arg(root.path()).args(arguments))
    };
    install(&["--binary", "akrida"]);
    let mode = |path: &str| fs::metadata(root.path().join(path)).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode("usr/bin/akrida"), 0o755);
    assert_eq!(mode("etc/akrida/master.yml"), 0o640, "it may hold secrets");
    for path in [
        "usr/lib/systemd/system/akrida-master.service",
        "usr/lib/systemd/system/akrida-worker.service",
        "usr/share/man/man1/akrida.1.gz",
        "usr/share/bash-completion/completions/akrida",
    ] {
        assert!(root.path().join(path).metadata().unwrap().len() > 0, "{path}");
    }
    let own = root.path().join("etc/akrida/worker.yml");
    fs::write(&own, "worker: {}\n").unwrap();
    assert!(install(&["--binary", PROGRAM]).contains("kept"));
    assert_eq!(fs::read_to_string(&own).unwrap(), "worker: {}\n");
    install(&["--remove"]);
    assert!(!root.path().join("usr/bin/akrida").exists() && own.exists());
}
