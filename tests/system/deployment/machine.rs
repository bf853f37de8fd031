//! Installations on a machine: by the script, and by a package that is installed, used, upgraded and removed under a
//! real systemd.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use super::{PROGRAM, sources, succeed};

/// The profile that the program under test was built with.
fn profile() -> &'static str {
    Path::new(PROGRAM).parent().and_then(Path::file_name).and_then(|name| name.to_str()).unwrap()
}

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

/// See `check.sh` for what is held there.
#[test]
fn a_package_is_installed_used_upgraded_and_removed() {
    let folder = tempfile::tempdir().unwrap();
    let package = folder.path().join("akrida.deb");
    let mut make = Command::new(sources().join("scripts/package-deb.sh"));
    succeed(make.args(["--profile", profile()]).arg(&package).args(["--fast", "--compress-type=gz"]));
    fs::copy(sources().join("tests/system/deployment/check.sh"), folder.path().join("check.sh")).unwrap();
    let said = succeed(Command::new(sources().join("tests/system/deployment/boot.sh")).arg(folder.path()));
    assert!(said.ends_with("all is well\n"), "{said}");
}
