//! What masters and workers say of their certificates.

use std::fs;

use super::{metrics, status, value, watched};
use crate::support::certificates::make_certificates;
use crate::support::cluster::{Cluster, Options, free_ports};

const EXPIRY: &str = "locust_cert_expiry_timestamp_seconds";

/// Renewed by a program that restarts nothing, a file says nothing of the certificate that a process still shows.
#[test]
fn a_certificate_counts_while_it_is_in_use_whatever_is_in_its_file() {
    let directory = tempfile::tempdir().expect("a folder");
    make_certificates(directory.path());
    let options = Options { https: Some(directory.path().to_owned()), ..watched(1) };
    let cluster = Cluster::start(&options, &[]);
    let [of_master, _] = cluster.watched_master(0);

    let port = free_ports(1)[0];
    let config = directory.path().join("worker.yml");
    let tls = "{ ca: ca.pem, certificate: server.pem, key: server.key }";
    let monitoring = format!("{{ metrics_enabled: true, metrics_port: {port} }}");
    let text = format!("worker:\n  cluster: {{ tls: {tls} }}\n  monitoring: {monitoring}\n");
    fs::write(&config, text).expect("a file");
    let _worker = cluster.start_stranger("worker", &["--config", config.to_str().expect("text")]);
    let of_worker = format!("http://127.0.0.1:{port}");
    cluster.await_that("a worker", || (status(&of_worker, "/metrics") == Some(200)).then_some(()));

    let expiries = || [&of_master, &of_worker].map(|url| value(&metrics(url), EXPIRY));
    let before = expiries();
    assert!(before.iter().all(Option::is_some), "{before:?}");
    fs::remove_file(directory.path().join("server.pem")).expect("it was there");
    assert_eq!(expiries(), before);
}
