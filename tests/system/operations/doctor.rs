//! `akrida doctor`, on this host and a real cluster.

use std::fs;
use std::net::TcpListener;

use serde_json::Value;

use super::text;
use crate::support::certificates::make_certificates;
use crate::support::cluster::{Cluster, Options};

/// What `akrida doctor` says with these arguments, and its exit code.
fn doctor(cluster: &Cluster, arguments: &[&str]) -> (Value, Option<i32>) {
    let output = cluster.command(&["doctor", "--json"]).args(arguments).output().expect("it starts");
    let said = serde_json::from_slice(&output.stdout);
    (said.unwrap_or_else(|error| panic!("{error}: {}", text(&output))), output.status.code())
}

fn verdicts<'a>(said: &'a Value, check: &str) -> Vec<&'a str> {
    let findings = said["findings"].as_array().expect("findings").iter();
    findings.filter(|one| one["check"] == check).map(|one| one["verdict"].as_str().expect("a word")).collect()
}

#[test]
fn a_cluster_is_fit_until_it_has_lost_too_many_masters() {
    let login = Some("ann:a secret of ann".to_owned());
    let mut cluster = Cluster::start(&Options { login, ..Options::default() }, &["worker-1"]);
    let of_master = ["--config", "masters.yml", "--node", "master-1"];
    let (said, code) = doctor(&cluster, &of_master);
    assert_eq!((code, &said["ok"]), (Some(0), &Value::Bool(true)), "{said:#}");
    for (check, count) in [("master", 3), ("reachable", 2), ("port", 2), ("quorum", 1), ("clocks", 1), ("versions", 1)]
    {
        assert_eq!(verdicts(&said, check), vec!["ok"; count], "{check}: {said:#}");
    }
    assert_eq!((verdicts(&said, "disk").len(), verdicts(&said, "open files").len()), (1, 1));
    let (said, code) = doctor(&cluster, &["--config", "worker-1.yml", "--masters", &cluster.addresses()]);
    assert_eq!((code, verdicts(&said, "reachable")), (Some(0), vec!["ok"; 3]), "{said:#}");

    let taken = TcpListener::bind("0.0.0.0:0").expect("a port");
    let port = taken.local_addr().expect("an address").port();
    let config = format!("worker: {{ monitoring: {{ metrics_enabled: true, metrics_port: {port} }} }}");
    fs::write(cluster.directory().join("watched.yml"), config).expect("a file");
    let (said, _) = doctor(&cluster, &["--config", "watched.yml"]);
    assert_eq!(verdicts(&said, "port"), ["warn"], "Prometheus itself may be there: {said:#}");

    let mut stranger = cluster.command(&["doctor", "--masters", &cluster.addresses()]);
    let output = stranger.env_remove("AKRIDA_WEB_AUTH").output().expect("it starts");
    assert_eq!(output.status.code(), Some(1), "{}", text(&output));
    assert_eq!(text(&output).matches("AKRIDA_WEB_AUTH").count(), 3, "{}", text(&output));

    cluster.kill_master(1);
    cluster.kill_master(2);
    cluster.await_that("a master that does not lead", || (cluster.try_get(0, "/leader")?.status != 200).then_some(()));
    let (said, code) = doctor(&cluster, &of_master);
    assert_eq!((code, verdicts(&said, "quorum")), (Some(1), vec!["fail"]), "{said:#}");
    let output = cluster.command(&["doctor", "--masters", &cluster.addresses()]).output().expect("it starts");
    assert!(text(&output).contains("fail  quorum"), "{}", text(&output));
    let output = cluster.command(&["doctor", "--config", "scenario.yml"]).output().expect("it starts");
    assert_eq!(output.status.code(), Some(2), "{}", text(&output));
}

#[test]
fn masters_with_certificates_of_the_authority_of_the_cluster_are_believed() {
    let [of_cluster, own] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    [&of_cluster, &own].into_iter().for_each(|directory| make_certificates(directory.path()));
    let https = Some(of_cluster.path().to_owned());
    let cluster = Cluster::start(&Options { masters: 1, https, ..Options::default() }, &[]);
    // The master that is checked has another certificate than the one that answers.
    let file = fs::read_to_string(cluster.directory().join("masters.yml")).expect("a file");
    let (nodes, _) = file.split_once("\nmaster:\n").expect("both objects");
    let (ca, own) = (of_cluster.path().join("ca.pem"), own.path().display());
    let own = format!("certificate: {own}/server.pem, key: {own}/server.key");
    let tls = format!("  web: {{ tls: {{ {own} }} }}\n  cluster: {{ tls: {{ ca: {}, {own} }} }}\n", ca.display());
    fs::write(cluster.directory().join("https.yml"), format!("{nodes}\nmaster:\n{tls}")).expect("a file");
    let (said, _) = doctor(&cluster, &["--config", "https.yml"]);
    assert_eq!(verdicts(&said, "master"), ["ok"], "{said:#}");
}
