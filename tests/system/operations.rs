//! Metrics, health checks, logs and limits of real masters and workers.

use std::fs;
use std::io::Write as _;
use std::net::TcpListener;
use std::process::{Command, Output, Stdio};

use serde_json::Value;

use crate::support::akrida::program;
use crate::support::cluster::run::stop_run;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::support::target::Target;

mod certificates;
mod counted;
mod doctor;
mod logs;
mod memory;
mod prometheus;
mod start_scripts;

pub(crate) const MONITORING: &str = "  monitoring: { metrics_enabled: true, metrics_port: \"${METRICS_PORT}\", health_check_port: \"${HEALTH_PORT}\" }\n";

const SCENARIO: &str = "users:
  Visitor:
    wait_time: 20ms
    tasks:
      home: [ { get: / } ]
      missing: [ { get: /nothing-here } ]
";

pub(crate) fn watched(masters: usize) -> Options {
    Options { masters, master: MONITORING.to_owned(), worker: MONITORING.to_owned(), ..Options::default() }
}

pub(crate) fn run(cluster: &Cluster, target: &Target, arguments: &[&str]) -> Command {
    fs::write(cluster.directory().join("scenario.yml"), SCENARIO).expect("a file");
    let masters = cluster.addresses();
    let mut command = cluster.command(&["run", "--masters", &masters, "-f", "scenario.yml", "-H", target.url()]);
    command.args(["--only-summary"]).args(arguments).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

pub(crate) fn text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

fn status(url: &str, path: &str) -> Option<u16> {
    raw_http::send(url, "GET", path, &[], b"").ok().map(|reply| reply.status)
}

pub(crate) fn metrics(url: &str) -> String {
    let reply = raw_http::get(url, "/metrics");
    assert_eq!((reply.status, reply.header("content-type")), (200, Some("text/plain; version=0.0.4")));
    reply.text().to_owned()
}

/// The value of a metric without labels.
pub(crate) fn value(metrics: &str, name: &str) -> Option<f64> {
    let value = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    value.map(|value| value.parse().expect("a number"))
}

/// Prometheus' own check finds nothing to complain of.
fn check(metrics: &str) {
    let mut promtool = Command::new("promtool");
    promtool.args(["check", "metrics"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = promtool.spawn().expect("promtool is there; scripts/install-test-tools.sh installs it");
    child.stdin.take().expect("a pipe").write_all(metrics.as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("it ends");
    assert!(output.status.success() && output.stderr.is_empty(), "{}\n{metrics}", text(&output));
}

#[test]
fn prometheus_reads_what_masters_and_workers_tell() {
    let target = Target::start(&[]);
    let cluster = Cluster::start(&watched(3), &["worker-1", "worker-2"]);
    let leader = cluster.leader();
    let [leaders, _] = cluster.watched_master(leader);
    let [workers, _] = cluster.watched_worker(0);
    check(&metrics(&leaders));
    let run = run(&cluster, &target, &["-u", "10", "-r", "100", "-t", "600s"]).spawn().expect("it starts");
    let of_run = cluster.await_that("a run that the leader tells of", || {
        let metrics = metrics(&leaders);
        let requests = value(&metrics, "locust_requests_num_requests{method=\"\",name=\"Aggregated\"}")?;
        let (users, state) = (value(&metrics, "locust_users")?, value(&metrics, "locust_running")?);
        (requests > 100.0 && users == 10.0 && state == 2.0).then_some(metrics)
    });
    check(&of_run);
    let on_web_port = raw_http::get(&cluster.url(leader), "/metrics");
    check(on_web_port.text());
    assert!(on_web_port.text().contains("\nlocust_raft_is_leader 1\n"));
    for (name, expected) in [
        ("locust_workers_connected", 2.0),
        ("locust_workers_expected", 1.0),
        ("locust_raft_is_leader", 1.0),
        ("locust_raft_has_leader", 1.0),
        ("locust_running", 2.0),
        ("locust_users_target", 10.0),
        ("locust_log_lines_lost_total", 0.0),
    ] {
        assert_eq!(value(&of_run, name), Some(expected), "{name}\n{of_run}");
    }
    // Half of the requests fail.
    let rate = value(&of_run, "locust_errors_rate").expect("a rate");
    assert!((0.2..0.8).contains(&rate), "{rate}");
    assert!(value(&of_run, "process_resident_memory_bytes").is_some_and(|bytes| bytes > 1e6), "{of_run}");
    let of_worker = cluster.await_that("the users of a worker", || {
        let metrics = metrics(&workers);
        (value(&metrics, "locust_users_per_worker")? == 5.0).then_some(metrics)
    });
    check(&of_worker);
    assert_eq!(value(&of_worker, "locust_worker_connected"), Some(1.0));
    assert_eq!(value(&of_worker, "locust_worker_masters_linked"), Some(3.0));
    for follower in (0..3).filter(|master| *master != leader) {
        let metrics = metrics(&cluster.watched_master(follower)[0]);
        check(&metrics);
        assert_eq!(value(&metrics, "locust_raft_is_leader"), Some(0.0));
        for of_leader in ["locust_workers_", "locust_users", "locust_requests_"] {
            assert!(!metrics.contains(of_leader), "only the leader tells of workers and runs\n{metrics}");
        }
    }
    stop_run(&cluster);
    drop(run.wait_with_output());
    let ended = cluster.await_that("the end of the run", || {
        let metrics = metrics(&leaders);
        (value(&metrics, "locust_running")? == 0.0).then_some(metrics)
    });
    assert_eq!((value(&ended, "locust_users"), value(&ended, "locust_errors_rate")), (Some(0.0), Some(0.0)));
}

#[test]
fn health_ports_say_who_lives_and_who_can_work() {
    let mut cluster = Cluster::start(&watched(1), &["worker-1"]);
    let [metrics_url, master] = cluster.watched_master(0);
    let [_, worker] = cluster.watched_worker(0);
    for url in [&master, &worker] {
        for path in ["/health", "/health/live", "/ready", "/health/ready"] {
            assert_eq!(status(url, path), Some(200), "{url}{path}");
        }
        assert_eq!((status(url, "/metrics"), status(url, "/")), (Some(404), Some(404)));
        let head = raw_http::connect(url).and_then(|mut stream| {
            stream.write_all(&raw_http::request("HEAD", "/ready", &[], b""))?;
            std::io::read_to_string(stream)
        });
        assert!(head.as_ref().is_ok_and(|head| head.starts_with("HTTP/1.1 200")), "{head:?}");
        // Who does not hang up keeps no place from others: this reads until the port does.
        let answer = raw_http::connect(url).and_then(|mut stream| {
            stream.write_all(b"GET /health HTTP/1.1\r\nhost: localhost\r\n\r\n")?;
            std::io::read_to_string(stream)
        });
        assert!(answer.as_ref().is_ok_and(|answer| answer.starts_with("HTTP/1.1 200")), "{answer:?}");
    }
    assert_eq!(status(&metrics_url, "/health"), Some(404));
    cluster.kill_master(0);
    cluster.await_that("a worker that is not ready", || (status(&worker, "/ready")? == 503).then_some(()));
    assert_eq!(status(&worker, "/health"), Some(200), "it lives all the same");
    cluster.start_master(0);
    cluster.await_that("a worker that is ready again", || (status(&worker, "/ready")? == 200).then_some(()));
}

/// 9090 is the port of metrics and that of Prometheus itself.
#[test]
fn a_port_that_another_program_has_is_named() {
    let other = TcpListener::bind("0.0.0.0:0").expect("a port");
    let port = other.local_addr().expect("it is bound").port().to_string();
    let worker = ["--worker", "--master-host", "127.0.0.1", "--metrics-port", &port];
    let output = program().args(worker).output().expect("it starts");
    assert_eq!(output.status.code(), Some(1), "a supervisor tries again");
    assert!(text(&output).contains(&format!("Metrics port {port}: Address already in use")), "{}", text(&output));
    let address = format!("0.0.0.0:{port}");
    let bridge = ["bridge", "--master-host", "127.0.0.1", "--listen", &address];
    let output = program().args(bridge).output().expect("it starts");
    assert_eq!(output.status.code(), Some(1), "{}", text(&output));
    let refused = format!("{address} cannot be bound: Address already in use");
    assert!(text(&output).contains(&refused), "{}", text(&output));
}

#[test]
fn a_master_that_uses_too_much_memory_starts_no_runs() {
    let target = Target::start(&[]);
    let options = Options {
        masters: 1,
        master: format!("{MONITORING}  resources: {{ max_memory_usage: 1MB }}\n"),
        worker: String::new(),
        ..Options::default()
    };
    let cluster = Cluster::start(&options, &["worker-1"]);
    let output = run(&cluster, &target, &["-u", "1", "-t", "1s"]).output().expect("it ends");
    assert!(!output.status.success() && text(&output).contains("max_memory_usage (1 MB)"), "{}", text(&output));
    let status = cluster.command(&["cluster", "status", "--masters", &cluster.addresses()]).output().expect("it ends");
    assert!(text(&status).contains("Warning: this master uses "), "{}", text(&status));
    let metrics = metrics(&cluster.watched_master(0)[0]);
    assert_eq!(value(&metrics, "locust_memory_limit_bytes"), Some(1e6));
    assert_eq!(target.received(), 0);
}

#[test]
fn a_worker_that_uses_too_much_memory_joins_no_run() {
    let target = Target::start(&[]);
    let options = Options {
        masters: 1,
        master: "  workers: { expect_workers: 1 }\n".to_owned(),
        worker: "  resources: { memory_limit: 1MB }\n".to_owned(),
        ..Options::default()
    };
    let cluster = Cluster::start(&options, &["worker-1"]);
    let warned = cluster.await_that("a warning", || {
        let status = cluster.status()?;
        let warnings = status["warnings"].as_array()?.iter().filter_map(Value::as_str);
        warnings.map(str::to_owned).find(|warning| warning.contains("memory_limit"))
    });
    assert!(warned.starts_with("worker-1 uses "), "{warned}");
    let output = run(&cluster, &target, &["-u", "1", "-t", "1s"]).output().expect("it ends");
    assert!(!output.status.success() && text(&output).contains("memory_limit"), "{}", text(&output));
    assert_eq!(target.received(), 0);
}

#[test]
fn a_worker_that_reaches_no_master_gives_up_and_says_so() {
    let options = Options { masters: 1, ..Options::default() };
    let mut cluster = Cluster::start(&options, &["worker-1"]);
    let file = fs::read_to_string(cluster.directory().join("worker-1.yml")).expect("its configuration");
    let file = file.replace("reconnect_interval: 200ms", "reconnect_interval: 20ms, max_reconnect_attempts: 3");
    fs::write(cluster.directory().join("worker-1.yml"), file).expect("a file");
    cluster.end_worker(0);
    cluster.start_worker(0);
    cluster.await_that("the worker's link", || (cluster.worker_log(0).matches("connected").count() >= 2).then_some(()));
    cluster.kill_master(0);
    assert_eq!(cluster.await_worker(0), Some(1), "{}", cluster.logs());
    assert!(cluster.worker_log(0).contains("all were tried 3 times"), "{}", cluster.logs());
}

#[test]
fn a_worker_with_samples_that_are_not_safe_waits_for_its_masters() {
    let target = Target::start(&[]);
    let options = Options {
        masters: 1,
        // A short lease, so that the users have stopped long before the master is back.
        master: "  workers: { heartbeat_interval: 200ms, heartbeat_liveness: 2 }
  fault_tolerance: { worker_timeout: 1 }
"
        .to_owned(),
        worker: MONITORING.to_owned(),
        ..Options::default()
    };
    let mut cluster = Cluster::start(&options, &["worker-1"]);
    let file = fs::read_to_string(cluster.directory().join("worker-1.yml")).expect("its configuration");
    let file = file.replace("reconnect_interval: 200ms", "reconnect_interval: 20ms, max_reconnect_attempts: 1");
    fs::write(cluster.directory().join("worker-1.yml"), file).expect("a file");
    cluster.end_worker(0);
    cluster.start_worker(0);
    cluster.await_workers(1);
    let [worker, health] = cluster.watched_worker(0);
    cluster.await_that("a worker that is ready", || (status(&health, "/ready")? == 200).then_some(()));
    let run = run(&cluster, &target, &["-u", "5", "-r", "100", "-t", "12s", "--exit-code-on-error", "0"]).spawn();
    let run = run.expect("it starts");
    cluster.await_that("load", || (target.received() > 100).then_some(()));
    cluster.kill_master(0);
    // Its lease has ended, and many more attempts than one were in vain.
    cluster.await_that("a worker without users and with samples", || {
        let metrics = metrics(&worker);
        let (users, deltas) =
            (value(&metrics, "locust_users_per_worker")?, value(&metrics, "locust_worker_unacked_batches")?);
        (users == 0.0 && deltas >= 5.0).then_some(())
    });
    cluster.start_master(0);
    let output = run.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{}\n{}", text(&output), cluster.logs());
    assert_eq!(status(&health, "/ready"), Some(200), "{}", cluster.logs());
}
