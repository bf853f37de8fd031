//! What needs well-known ports, or one port on several hosts.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::fs::{self, File};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Stdio};
use std::rc::Rc;

use crate::support::akrida::program;
use crate::support::balancer::{Balancer, Kind, text_of};
use crate::support::certificates::make_certificates;
use crate::support::cluster::{Cluster, Options};
use crate::support::network::Network;
use crate::support::prometheus::{Prometheus, Scraped};
use crate::support::raw_http;
use crate::support::waiting::eventually;

const REFERENCE: &str = include_str!("../config/reference/master-ha.yml");

/// A process that is killed when this is dropped.
struct Process(Child);

impl Process {
    /// Starts the program on a host; its log is `NAME.log`.
    fn start(network: &Network, host: usize, directory: &Path, name: &str, arguments: &[&str]) -> Self {
        let log = File::create(directory.join(format!("{name}.log"))).unwrap();
        let mut command = program();
        command.current_dir(directory).args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        Self(network.within(host, || command.spawn()).unwrap())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn start_master(network: &Network, host: usize, directory: &Path) -> Process {
    let name = format!("master-{}", host + 1);
    Process::start(network, host, directory, &name, &["--config", "masters.yml", "--node", &name, "--data-dir", "data"])
}

fn await_log(directory: &Path, name: &str, text: &str) {
    let log = || fs::read_to_string(directory.join(format!("{name}.log"))).unwrap();
    assert!(eventually(|| log().contains(text)), "{text} is not in\n{}", log());
}

#[test]
fn prometheus_scrapes_the_masters_of_the_reference_and_the_best_one_leads() {
    let (network, directory) = (Network::enter(3), tempfile::tempdir().unwrap());
    fs::write(directory.path().join("masters.yml"), REFERENCE).unwrap();
    let _masters = [2, 1, 0].map(|host| start_master(&network, host, directory.path()));
    let masters = (0..3).map(|host| format!("{}:9090", network.host(host))).collect();
    let prometheus = Prometheus::start(&Scraped { masters, ..Scraped::default() });
    prometheus.await_value(r#"sum(up{job="locust-master"})"#, |up| up > 2.5);
    prometheus.await_value(r#"locust_raft_is_leader{instance="10.0.1.10:9090"}"#, |leads| leads > 0.5);

    fs::write(directory.path().join("worker.yml"), "worker: { monitoring: { metrics_enabled: true } }").unwrap();
    let _worker = Process::start(&network, 0, directory.path(), "worker", &["--config", "worker.yml"]);
    await_log(directory.path(), "worker", "Metrics port 9090: Address already in use");
    prometheus.await_value("max(locust_workers_connected)", |workers| workers > 0.5);
}

#[test]
fn a_master_starts_without_its_default_metrics_port_if_that_is_busy_or_disabled() {
    let (network, directory) = (Network::enter(2), tempfile::tempdir().unwrap());
    let _other = network.within(0, || TcpListener::bind("0.0.0.0:9090")).unwrap();
    fs::write(directory.path().join("masters.yml"), REFERENCE).unwrap();
    let _busy = start_master(&network, 0, directory.path());
    await_log(directory.path(), "master-1", "Metrics port 9090: Address already in use");
    await_log(directory.path(), "master-1", "the master is up");

    let disabled = format!("{REFERENCE}\n  monitoring: {{ metrics_enabled: false }}\n");
    fs::write(directory.path().join("masters.yml"), disabled).unwrap();
    let _disabled = start_master(&network, 1, directory.path());
    await_log(directory.path(), "master-2", "the master is up");
    assert!(TcpStream::connect("10.0.1.11:9090").is_err());
}

#[test]
fn a_rolling_restart_finds_the_masters_under_other_addresses_than_the_configured_ones() {
    let (network, directory) = (Network::enter(3), tempfile::tempdir().unwrap());
    let drills = format!("{REFERENCE}\n  drills: {{ enabled: true, supervised: true }}\n");
    fs::write(directory.path().join("masters.yml"), drills).unwrap();
    let mut masters = [0, 1, 2].map(|host| start_master(&network, host, directory.path()));
    await_log(directory.path(), "master-1", "this master is the leader");
    let addresses = [1, 2, 0].map(|host| format!("[::ffff:{}]", network.host(host))).join(",");
    let mut drill = program();
    drill.args(["drill", "rolling-restart", "--masters", &addresses]);
    drill.env("AKRIDA_WEB_AUTH", "admin:secure_password").stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut drill = drill.spawn().unwrap();
    let mut restarted = Vec::new();
    while drill.try_wait().unwrap().is_none() {
        eventually(|| {
            let ended = masters.iter_mut().position(|master| master.0.try_wait().unwrap().is_some());
            if let Some(host) = ended {
                masters[host] = start_master(&network, host, directory.path());
                restarted.push(host);
            }
            drill.try_wait().unwrap().is_some()
        });
    }
    let output = drill.wait_with_output().unwrap();
    assert_eq!(restarted, [2, 1, 0], "{}", text_of(&output));
    // The verdict depends on times.
    assert!(text_of(&output).contains(" of 1 drills"), "{}", text_of(&output));
}

#[test]
fn a_url_without_a_port_reaches_the_shipped_balancers() {
    let network = Some(Rc::new(Network::enter(3)));
    let cluster = Cluster::start(&Options { network, login: Some("ann:secret".to_owned()), ..Options::default() }, &[]);
    let masters = [0, 1, 2].map(|master| cluster.url(master).replace("http://", ""));
    for kind in [Kind::Nginx, Kind::Haproxy] {
        let balancer = Balancer::start_on(kind, &masters, || [80, 443, 8_404]);
        let ask = |arguments: &[&str], url: &str| {
            let mut command = cluster.command(arguments);
            command.args(["--masters", url, "--masters-ca"]).arg(balancer.authority()).output().unwrap()
        };
        for url in ["https://localhost", "http://localhost"] {
            let status = ask(&["cluster", "status"], url);
            assert!(status.status.success() && text_of(&status).contains("master-3"), "{}", text_of(&status));
            let drill = ask(&["drill", "transfer"], url);
            assert!(text_of(&drill).contains("localhost:443 does not serve /leader"), "{}", text_of(&drill));
        }
        assert_eq!(raw_http::get(&balancer.plain_url(), "/").status, 308);
    }
}

#[test]
fn a_url_without_a_port_reaches_a_master_with_tls_on_the_web_port() {
    let (network, directory) = (Network::enter(1), tempfile::tempdir().unwrap());
    make_certificates(directory.path());
    let arguments =
        ["--master", "--data-dir=data", "--web-auth=ann:secret", "--tls-cert=server.pem", "--tls-key=server.key"];
    let _master = Process::start(&network, 0, directory.path(), "master", &arguments);
    await_log(directory.path(), "master", "the master is up");
    let status = |arguments: &[&str]| {
        let mut command = program();
        command.current_dir(directory.path()).args(["cluster", "status", "--masters"]).args(arguments);
        network.within(0, || command.output()).unwrap()
    };
    let trusted = status(&["https://ann:secret@localhost", "--masters-ca", "ca.pem"]);
    assert!(trusted.status.success(), "{}", text_of(&trusted));
    for (url, advice) in [("https://localhost", "--masters-ca"), ("http://localhost", "put https:// before")] {
        let refused = status(&[url]);
        assert!(!refused.status.success() && text_of(&refused).contains(advice), "{}", text_of(&refused));
    }
}
