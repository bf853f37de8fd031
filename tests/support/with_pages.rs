//! The program with its web UI, for runs on one machine.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use tempfile::TempDir;

use super::raw_http;
use super::waiting::{eventually, gets_to};

/// What the program says last when its web UI is there.
const IS_THERE: &str = "Ctrl-C exits.";

/// The program in a directory of its own. It is killed when this is dropped.
#[derive(Debug)]
pub struct WithPages {
    directory: TempDir,
    child: Child,
    url: String,
}

impl WithPages {
    /// Starts it in a directory with this file, and waits until runs can be started.
    pub fn start(mut program: Command, (file, text): (&str, &str), arguments: &[&str]) -> Self {
        let directory = tempfile::Builder::new().prefix("akrida-pages-").tempdir().expect("a temporary folder");
        fs::write(directory.path().join(file), text).expect("a file");
        let temporary = directory.path().join("tmp");
        fs::create_dir(&temporary).expect("a folder");
        let log = File::create(log_in(directory.path())).expect("a log file");
        program.args(["--web-host", "127.0.0.1", "--web-port", "0", "--summary-json", "out.json"]).args(arguments);
        program.current_dir(directory.path()).env("TMPDIR", temporary).stdout(Stdio::null()).stderr(log);
        let child = program.spawn().expect("the program starts");
        let mut started = Self { directory, child, url: String::new() };
        let log = log_in(started.directory.path());
        let is_there = gets_to(&mut started.child, || fs::read_to_string(&log).is_ok_and(|log| log.contains(IS_THERE)));
        let url = started.log().split_whitespace().find(|word| word.starts_with("http://")).map(str::to_owned);
        assert!(is_there, "no web UI: {}", started.log());
        started.url = url.expect("an address").trim_end_matches('/').to_owned();
        started
    }

    /// Its base address.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// What a path answers.
    pub fn get(&self, path: &str) -> Value {
        raw_http::get(&self.url, path).json()
    }

    /// Starts a run as a script for Locust does.
    pub fn swarm(&self, form: &str) {
        let form_type = [("content-type", "application/x-www-form-urlencoded")];
        let reply = raw_http::send(&self.url, "POST", "/swarm", &form_type, form.as_bytes()).expect("an answer");
        assert_eq!(reply.json()["success"], true, "{}\n{}", reply.text(), self.log());
    }

    /// Stops the run, and waits for its end.
    pub fn stop_run(&self) {
        raw_http::send(&self.url, "POST", "/stop", &[], b"").expect("an answer");
        assert!(eventually(|| self.get("/stats/requests")["state"] == "stopped"), "{}", self.log());
    }

    /// Sends it a signal, and waits until it has ended.
    pub fn end(&mut self, signal: Signal) -> Option<i32> {
        kill(Pid::from_raw(self.child.id().cast_signed()), signal).expect("a process of ours");
        self.ended()
    }

    /// Waits until it has ended, and says how.
    pub fn ended(&mut self) -> Option<i32> {
        let mut status = None;
        let has_ended = eventually(|| {
            status = self.child.try_wait().expect("a child of ours");
            status.is_some()
        });
        assert!(has_ended, "it does not end: {}", self.log());
        status.and_then(|status| status.code())
    }

    /// What it wrote of its last run.
    pub fn summary(&self) -> Value {
        serde_json::from_str(&self.file("out.json")).expect("JSON")
    }

    /// The text of a file in its directory.
    pub fn file(&self, name: &str) -> String {
        fs::read_to_string(self.directory.path().join(name)).unwrap_or_else(|_| panic!("no {name}: {}", self.log()))
    }

    /// What it has left in the directory for temporary files.
    pub fn left_behind(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.directory.path().join("tmp")).expect("a folder");
        entries.map(|entry| entry.expect("an entry").path()).collect()
    }

    /// What it printed for people.
    pub fn log(&self) -> String {
        fs::read_to_string(log_in(self.directory.path())).unwrap_or_default()
    }
}

fn log_in(directory: &Path) -> PathBuf {
    directory.join("log")
}

impl Drop for WithPages {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
