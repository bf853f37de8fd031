//! The process of a master or of a worker.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::support::akrida::{earlier_program, program};

/// A process that may be dead.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) host: String,
    pub(super) web_port: u16,
    /// What the variables METRICS_PORT and HEALTH_PORT of the process are: all masters read one file.
    pub(super) metrics_port: u16,
    pub(super) health_port: u16,
    /// More variables of the process.
    pub(super) variables: Vec<(String, String)>,
    pub(super) child: Option<Child>,
}

impl Node {
    pub(super) fn new(name: &str, host: String, web_port: u16, watch_ports: &[u16]) -> Self {
        let (metrics_port, health_port) = (watch_ports[0], watch_ports[1]);
        let (name, variables) = (name.to_owned(), Vec::new());
        Self { name, host, web_port, metrics_port, health_port, variables, child: None }
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}:{}", self.host, self.web_port)
    }

    pub(super) fn watched(&self) -> [String; 2] {
        [self.metrics_port, self.health_port].map(|port| format!("http://127.0.0.1:{port}"))
    }

    pub(super) fn log_file(&self, directory: &Path) -> PathBuf {
        directory.join(format!("{}.log", self.name))
    }

    pub(super) fn start(&mut self, directory: &Path, arguments: &[&str]) {
        assert!(self.child.is_none(), "{} runs already", self.name);
        // Whoever is started again is upgraded.
        let mut command = if self.log_file(directory).exists() { program() } else { earlier_program() };
        let log = File::options().create(true).append(true).open(self.log_file(directory)).expect("a log file");
        // As a service: whoever runs the tests may have a terminal.
        command.current_dir(directory).args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        let ports = [("METRICS_PORT", self.metrics_port), ("HEALTH_PORT", self.health_port)];
        command.envs(ports.map(|(name, port)| (name, port.to_string())));
        command.envs(self.variables.iter().cloned());
        self.child = Some(command.spawn().expect("the program starts"));
    }

    pub(super) fn signal(&self, signal: Signal) {
        let child = self.child.as_ref().expect("a process that runs");
        kill(Pid::from_raw(child.id().cast_signed()), signal).expect("a process of ours");
    }

    pub(super) fn kill(&mut self) {
        self.signal(Signal::SIGKILL);
        self.wait();
    }

    pub(super) fn end(&mut self) -> Option<i32> {
        self.signal(Signal::SIGTERM);
        self.wait()
    }

    pub(super) fn wait(&mut self) -> Option<i32> {
        self.child.take().expect("a process that runs").wait().expect("a child of ours").code()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
