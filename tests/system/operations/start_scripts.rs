//! The start scripts, as an operator or a service manager runs them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::support::akrida::program;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::cluster::{Cluster, free_ports};
use crate::support::raw_http;
use crate::support::target::Target;
use crate::support::waiting::eventually;

/// A script that runs; it is killed with all that it started when this is dropped.
struct Script {
    child: Child,
    pid_file: PathBuf,
    log: PathBuf,
}

impl Script {
    fn start(name: &str, directory: &Path, variables: &[(&str, &str)]) -> Self {
        let (pid_file, log) = (directory.join(format!("run/{name}.pid")), directory.join(format!("{name}.out")));
        let mut command = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts").join(name));
        command.current_dir(directory).env("PROGRAM", program().get_program()).env("PID_FILE", &pid_file);
        command.env("LOG_FILE", "").envs(variables.iter().copied());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(fs::File::create(&log).expect("a file"));
        Self { child: command.spawn().expect("the script starts"), pid_file, log }
    }

    fn said(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// The process that it has started, once it is healthy.
    fn process(&self) -> Pid {
        let read = || fs::read_to_string(&self.pid_file).ok()?.trim().parse().ok();
        let mut pid = None;
        assert!(
            eventually(|| {
                pid = pid.or_else(read);
                pid.is_some()
            }),
            "{}",
            self.said()
        );
        Pid::from_raw(pid.expect("it is there"))
    }

    /// Tells the script, and nobody else, to end; its exit code.
    fn end(&mut self) -> Option<i32> {
        let process = self.process();
        kill(Pid::from_raw(self.child.id().cast_signed()), Signal::SIGTERM).expect("it runs");
        let code = self.child.wait().expect("a child of ours").code();
        assert!(kill(process, None).is_err(), "what it started is still there\n{}", self.said());
        assert!(!self.pid_file.exists(), "{}", self.said());
        code
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        if let Ok(None) = self.child.try_wait() {
            if let Ok(Ok(process)) = fs::read_to_string(&self.pid_file).map(|pid| pid.trim().parse()) {
                let _ = kill(Pid::from_raw(process), Signal::SIGKILL);
            }
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}

#[test]
fn the_variables_of_the_reference_start_a_master_and_a_worker() {
    let directory = tempfile::tempdir().expect("a folder");
    let ports: Vec<String> = free_ports(3).iter().map(ToString::to_string).collect();
    let [port, web_port, health_port] = &ports[..] else { unreachable!("there are three") };
    let variables = [
        ("MASTER_HOST", "127.0.0.1"),
        ("MASTER_PORT", port),
        ("WEB_HOST", "127.0.0.2"),
        ("WEB_PORT", web_port),
        ("EXPECT_WORKERS", "1"),
        ("LOG_LEVEL", "DEBUG"),
        ("LOG_FILE", "logs/master.log"),
        ("AKRIDA_DATA_DIR", "data"),
    ];
    let mut master = Script::start("start-master.sh", directory.path(), &variables);
    master.process();
    assert!(directory.path().join("logs/master.log").exists());
    let variables = [
        ("MASTER_HOST", "127.0.0.1"),
        ("MASTER_PORT", port),
        ("WORKER_NODE_ID", "w-7"),
        ("HEALTH_PORT", health_port),
        ("LOCUSTFILE", "-"),
    ];
    let mut worker = Script::start("start-worker.sh", directory.path(), &variables);
    let arguments = fs::read_to_string(format!("/proc/{}/cmdline", worker.process())).expect("it runs");
    assert!(arguments.contains("\0--locustfile\0-\0"), "{arguments:?}");
    let url = format!("http://127.0.0.2:{web_port}");
    assert!(eventually(|| raw_http::get(&url, "/stats/requests").json()["workers"][0]["id"] == "w-7"));
    assert_eq!((worker.end(), master.end()), (Some(0), Some(0)), "{}{}", worker.said(), master.said());
}

#[test]
fn a_container_needs_nothing_but_variables() {
    let directory = tempfile::tempdir().expect("a folder");
    let ports: Vec<String> = free_ports(4).iter().map(ToString::to_string).collect();
    let [port, web_port, health_port, metrics_port] = &ports[..] else { unreachable!("there are four") };
    let log = directory.path().join("container.log");
    let start = |variables: &[(&str, &str)]| {
        let mut command = program();
        let log = fs::File::options().create(true).append(true).open(&log).expect("a file");
        command.current_dir(directory.path()).envs(variables.iter().copied()).stderr(log);
        Ended(command.spawn().expect("the program starts"))
    };
    let _master = start(&[
        ("LOCUST_MODE", "master"),
        ("LOCUST_MASTER_BIND_HOST", "127.0.0.1"),
        ("LOCUST_MASTER_BIND_PORT", port),
        ("LOCUST_WEB_HOST", "127.0.0.1"),
        ("LOCUST_WEB_PORT", web_port),
        ("AKRIDA_DATA_DIR", "data"),
        ("AKRIDA_LOG_FORMAT", "json"),
    ]);
    let _theirs = start(&[
        ("LOCUST_MODE", "worker"),
        ("LOCUST_MASTER_HOST", "127.0.0.1"),
        ("LOCUST_MASTER_PORT", port),
        ("WORKER_NODE_ID", "pod-1"),
        ("AKRIDA_HEALTH_CHECK_PORT", health_port),
        ("AKRIDA_METRICS_PORT", metrics_port),
    ]);
    let _locusts = start(&[
        ("LOCUST_MODE_WORKER", "true"),
        ("LOCUST_MASTER_NODE_HOST", "127.0.0.1"),
        ("LOCUST_MASTER_NODE_PORT", port),
        ("AKRIDA_NODE_ID", "pod-2"),
    ]);
    let (master, health) = (format!("http://127.0.0.1:{web_port}"), format!("http://127.0.0.1:{health_port}"));
    let workers = || {
        let stats = raw_http::send(&master, "GET", "/stats/requests", &[], b"").ok()?.json();
        let names = stats["workers"].as_array()?.iter().filter_map(|worker| worker["id"].as_str().map(str::to_owned));
        Some(names.collect::<Vec<_>>())
    };
    assert!(eventually(|| workers().is_some_and(|names| names == ["pod-1", "pod-2"])));
    let status = |path| raw_http::send(&health, "GET", path, &[], b"").map_or(0, |reply| reply.status);
    assert!(eventually(|| [status("/health"), status("/ready")] == [200, 200]));
    let metrics = raw_http::get(&format!("http://127.0.0.1:{metrics_port}"), "/metrics");
    assert!(metrics.text().contains("\nlocust_users_per_worker 0\n"));
    let text = fs::read_to_string(&log).expect("the log");
    let mut lines = text.lines().filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok());
    assert!(lines.any(|line| line["log.level"] == "info"), "{text}");
}

/// A process that ends when this is dropped.
struct Ended(Child);

impl Drop for Ended {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

mod extended {
    use super::*;

    #[test]
    fn a_master_and_a_worker_that_are_told_to_end_in_mid_run_lose_nothing() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let directory = cluster.directory().to_owned();
        let first = cluster.leader();
        let name = format!("master-{}", first + 1);
        assert_eq!((cluster.end_worker(0), cluster.end_master(first)), (Some(0), Some(0)));
        let mut master = Script::start("start-master.sh", &directory, &[("CONFIG", "masters.yml"), ("NODE", &name)]);
        let health_port = free_ports(1)[0].to_string();
        let mut worker =
            Script::start("start-worker.sh", &directory, &[("CONFIG", "worker-1.yml"), ("HEALTH_PORT", &health_port)]);
        master.process();
        worker.process();
        let masters = cluster.addresses();
        let transfer = || cluster.command(&["cluster", "transfer", &name, "--masters", &masters]).output();
        assert!(eventually(|| transfer().is_ok_and(|output| output.status.success())), "{}", master.said());
        cluster.await_workers(2);

        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
        await_requests(&target, 300);
        assert_eq!(master.end(), Some(0), "{}", master.said());
        cluster.leader_other_than(Some(first));
        await_requests(&target, 300);
        assert_eq!(worker.end(), Some(0), "{}", worker.said());
        let ended = run.stop(&cluster);
        assert_exact(&ended, &cluster, &target);
    }
}
