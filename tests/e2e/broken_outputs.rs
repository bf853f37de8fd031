//! Outputs that cannot be written: it is reported and fails the program, but a reader that is gone or has stopped does not.

use std::fs::OpenOptions;
use std::io::{BufRead, BufReader, PipeReader, PipeWriter, Read, Write, pipe};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::support::akrida::{Akrida, program};
use crate::support::cluster::free_ports;
use crate::support::raw_http::send;
use crate::support::target::Target;
use crate::support::unread::fill;
use crate::support::waiting::{eventually, gets_to};

/// Nothing listens there: what a run measures does not matter here.
pub(crate) const SCENARIO: &str =
    "host: http://127.0.0.1:1\nusers: { Visitor: { wait_time: 20ms, tasks: { home: GET / } } }";

pub(crate) const BRIEF: [&str; 6] = ["-t", "300ms", "--exit-code-on-error", "0", "-r", "10"];

fn full() -> Stdio {
    OpenOptions::new().write(true).open("/dev/full").expect("Linux has it").into()
}

fn code(command: &mut Command) -> Option<i32> {
    command.status().expect("the program starts").code()
}

#[test]
fn a_full_disk_behind_standard_output_is_an_error() {
    let directory = TempDir::new().expect("a folder");
    for arguments in [&["schema"][..], &["--help"], &["completions", "bash"]] {
        let output = program().current_dir(directory.path()).args(arguments).stdout(full()).output().expect("starts");
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("standard output"), "{arguments:?}");
    }
}

#[test]
fn standard_error_that_takes_nothing_changes_no_exit_code() {
    let directory = TempDir::new().expect("a folder");
    for arguments in [&["--unknown"][..], &["check", "missing.yml"], &["-f", "missing.yml"], &["init", "a.json"]] {
        let mut command = program();
        command.current_dir(directory.path()).args(arguments).stdout(Stdio::null()).stderr(full());
        assert_eq!(code(&mut command), Some(2), "{arguments:?}");
    }
}

#[test]
fn an_output_that_cannot_be_written_is_told_before_the_run() {
    let akrida = Akrida::with_scenario(SCENARIO);
    for option in ["--html", "--summary-json", "--junit", "--json-file", "--csv"] {
        for file in ["/proc/none", "."] {
            let (is_prefix, is_name) = (option == "--csv", option == "--json-file");
            if file == "." && (is_prefix || is_name) {
                continue;
            }
            let ended = akrida.run(&[&BRIEF[..], &[option, file]].concat());
            assert_eq!(ended.code, Some(2), "{option} {file}: {}", ended.stderr);
            assert!(ended.stderr.contains("cannot write"), "{option} {file}: {}", ended.stderr);
            assert!(!ended.stderr.contains("Aggregated"), "{option} {file} ran first: {}", ended.stderr);
        }
    }
}

#[test]
fn every_output_that_fails_at_the_end_is_named() {
    let akrida = Akrida::with_scenario(SCENARIO);
    let mut arguments = BRIEF.to_vec();
    arguments.extend(["--html", "/dev/full", "--json-file", "full"]);
    std::os::unix::fs::symlink("/dev/full", akrida.directory().join("full.json")).expect("a link");
    let ended = akrida.run(&arguments);
    assert_eq!(ended.code, Some(2), "{}", ended.stderr);
    for name in ["/dev/full", "full.json"] {
        assert!(ended.stderr.contains(&format!("cannot write {name}: No space")), "{name}: {}", ended.stderr);
    }
    assert_eq!(ended.summary["run"]["status"], "stopped", "what can be written is");
}

#[test]
fn a_device_is_no_endless_scenario() {
    let akrida = Akrida::with_scenario(SCENARIO);
    std::os::unix::fs::symlink("/dev/zero", akrida.directory().join("zero.yml")).expect("a link");
    let ended = akrida.run(&["-f", "zero.yml"]);
    assert_eq!(ended.code, Some(2), "{}", ended.stderr);
    assert!(ended.stderr.contains("zero.yml: too large"), "{}", ended.stderr);
}

#[test]
fn a_target_tells_that_its_access_log_is_incomplete() {
    let mut command = program();
    command.args(["target", "--port", "0", "--access-log", "/dev/full"]);
    let mut target = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let mut line = String::new();
    let mut stdout = BufReader::new(target.stdout.take().expect("piped"));
    stdout.read_line(&mut line).expect("the first line");
    let address = line.trim().rsplit('/').next().expect("an address");
    let mut stream = TcpStream::connect(address).expect("listens");
    stream.write_all(b"GET / HTTP/1.1\r\nhost: target\r\nconnection: close\r\n\r\n").expect("sent");
    stream.read_to_end(&mut Vec::new()).expect("answered");
    kill(Pid::from_raw(target.id().cast_signed()), Signal::SIGTERM).expect("it runs");
    let stderr = target.wait_with_output().expect("ends").stderr;
    assert!(String::from_utf8_lossy(&stderr).contains("access log is incomplete"), "{stderr:?}");
}

/// A pipe that takes nothing more until somebody reads it.
fn full_pipe() -> (PipeReader, PipeWriter) {
    let (reader, writer) = pipe().expect("a pipe");
    fill(&writer);
    (reader, writer)
}

#[test]
fn a_master_whose_log_nobody_reads_serves_and_ends() {
    let directory = TempDir::new().expect("a folder");
    let [link_port, web_port] = [0, 1].map(|_| free_ports(1)[0].to_string());
    let (_reader, log) = full_pipe();
    let mut command = program();
    command.current_dir(directory.path()).args(["--master", "--master-bind-host=127.0.0.1", "--web-host=127.0.0.1"]);
    command.args(["--master-bind-port", &link_port, "--web-port", &web_port, "--data-dir=data"]);
    let mut master = command.stdout(Stdio::null()).stderr(log).spawn().expect("the program starts");
    let url = format!("http://127.0.0.1:{web_port}");
    let leads = || send(&url, "GET", "/leader", &[], b"").is_ok_and(|reply| reply.status == 200);
    let has_led = gets_to(&mut master, leads);
    kill(Pid::from_raw(master.id().cast_signed()), Signal::SIGTERM).expect("it runs");
    let has_ended = eventually(|| master.try_wait().expect("a child").is_some());
    master.kill().expect("a child");
    let code = master.wait().expect("a child").code();
    assert_eq!((has_led, has_ended, code), (true, true, Some(0)));
}

#[test]
fn a_run_whose_tables_nobody_reads_hears_that_it_is_to_end() {
    let (target, directory) = (Target::start(&[]), TempDir::new().expect("a folder"));
    let scenario = "users: { Visitor: { wait_time: 100ms, tasks: { home: GET / } } }";
    std::fs::write(directory.path().join("scenario.yml"), scenario).expect("a file");
    let (mut reader, tables) = full_pipe();
    let mut command = program();
    command.current_dir(directory.path()).args(["-f", "scenario.yml", "-H", target.url(), "--headless"]);
    command.args(["--logfile", "run.log"]).stdout(Stdio::null()).stderr(tables);
    let mut run = command.spawn().expect("the program starts");
    // It has the end of the pipe that only the run is to have.
    drop(command);
    // One user needs longer for them than it takes until the next table.
    let has_begun = gets_to(&mut run, || target.received() >= 30);
    kill(Pid::from_raw(run.id().cast_signed()), Signal::SIGTERM).expect("it runs");
    let log = || std::fs::read_to_string(directory.path().join("run.log")).unwrap_or_default();
    let has_heard = gets_to(&mut run, || log().contains("stopping the run"));
    let mut printed = Vec::new();
    reader.read_to_end(&mut printed).expect("a pipe");
    let code = run.wait().expect("a child").code();
    assert_eq!((has_begun, has_heard, code), (true, true, Some(0)), "{}", log());
    assert!(String::from_utf8_lossy(&printed).contains("Response time percentiles"), "the result is printed");
}
