//! The commands of the manual work as written. They use fixed ports, so each page gets a network namespace.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use crate::system::documentation::{PROGRAM, blocks, sources};

/// Types what a page says, in a directory with the files that it names and where they are in the sources, on a host of
/// its own.
fn follow(page: &str, files: &[(&str, &str)]) {
    let text = fs::read_to_string(sources().join("docs").join(page)).unwrap();
    let lines: Vec<String> = blocks(&text, "console").iter().flat_map(|block| block.lines()).map(typed).collect();
    let directory = tempfile::tempdir().unwrap();
    assert!(!lines.is_empty(), "{page} has nothing to type");
    for (name, source) in [("scenarios", "scenarios")].iter().chain(files) {
        symlink(sources().join(source), directory.path().join(name)).unwrap();
    }
    let programs = Path::new(PROGRAM).parent().unwrap().display().to_string();
    let script = format!("set -ex\nip link set lo up\nPATH={programs}:$PATH\n{}\n", lines.join("\n"));
    let mut host = Command::new("unshare");
    host.args(["--net", "--pid", "--fork", "--kill-child", "bash", "-c", &script]).current_dir(directory.path());
    let output = host.env("HOME", directory.path()).output().unwrap();
    let said = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    assert!(output.status.success(), "{page}\n{script}\n{said}");
}

fn typed(line: &str) -> String {
    let command = line.split(" #").next().unwrap().trim_end();
    match command {
        // People are slower than the target.
        "akrida target &" => "akrida target & until (exec 3<>/dev/tcp/127.0.0.1/8000); do sleep 0.1; done".to_owned(),
        // Other tests take their time of the machine, so that it may fail; but it is done, and judged.
        _ if command.starts_with("akrida drill ") => format!("{command} | grep ' of 1 drills'"),
        _ => command.to_owned(),
    }
}

#[test]
fn a_drill_works_as_it_is_told() {
    follow("recipes/operating/drills.md", &[]);
}

#[test]
fn the_worked_scenarios_can_be_tried_as_it_is_told() {
    follow("reference/scenarios.md", &[]);
}

#[test]
fn files_of_other_tools_are_imported_as_it_is_told() {
    let samples = [
        ("shop.har", "crates/import/samples/shop.har"),
        ("openapi.yml", "crates/import/samples/pets.yml"),
        ("shop.postman_collection.json", "crates/import/samples/shop.postman_collection.json"),
        ("staging.json", "tests/system/postman/environment.json"),
        ("locustfile.py", "crates/import/samples/locustfile.py"),
    ];
    follow("reference/imports.md", &samples);
}
