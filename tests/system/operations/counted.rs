//! Metrics that change when something happens to a cluster.

use super::{MONITORING, metrics, run, value};
use crate::support::cluster::run::stop_run;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::support::target::Target;

const LOGIN: &str = "ann:a secret of ann";
/// The same as a header has it.
const BASIC: &str = "Basic YW5uOmEgc2VjcmV0IG9mIGFubg==";

fn post(cluster: &Cluster, master: usize, path: &str, headers: &[(&str, &str)], body: &str) -> u16 {
    let headers = [&[("content-type", "application/json")], headers].concat();
    raw_http::send(&cluster.url(master), "POST", path, &headers, body.as_bytes()).expect("an answer").status
}

/// Waits until a figure is at least this.
fn await_figure(cluster: &Cluster, url: &str, name: &str, least: f64) {
    cluster.await_that(name, || (value(&metrics(url), name)? >= least).then_some(()));
}

/// The same for the sum over all masters. On a busy machine, workers move leadership away from one that is slow to rebalance.
fn await_total(cluster: &Cluster, name: &str, least: f64) {
    let read = |master| {
        let [url, _] = cluster.watched_master(master);
        value(&metrics(&url), name).unwrap_or_default()
    };
    cluster.await_that(name, || ((0..3).map(read).sum::<f64>() >= least).then_some(()));
}

#[test]
fn what_happens_moves_its_figures() {
    let target = Target::start(&[]);
    let workers = "  workers: { heartbeat_interval: 500ms, heartbeat_liveness: 4 }\n";
    let options = Options {
        master: format!("{MONITORING}{workers}  load_distribution: {{ rebalance_interval: 1 }}\n"),
        worker: MONITORING.to_owned(),
        login: Some(LOGIN.to_owned()),
        ..Options::default()
    };
    let mut cluster = Cluster::start(&options, &["worker-1", "worker-2"]);
    let leader = cluster.leader();
    let ([of_leader, _], [of_worker, _]) = (cluster.watched_master(leader), cluster.watched_worker(0));

    for (password, status, result) in [("wrong", 401, "wrong"), ("a secret of ann", 200, "ok")] {
        let login = format!(r#"{{"user": "ann", "password": "{password}"}}"#);
        assert_eq!(post(&cluster, leader, "/api/v1/login", &[], &login), status);
        await_figure(&cluster, &of_leader, &format!("locust_logins_total{{result=\"{result}\"}}"), 1.0);
    }
    // Somebody speaks HTTP where masters and workers meet.
    let _ = raw_http::send(&format!("http://{}", cluster.link_address(leader)), "GET", "/", &[], b"");
    await_figure(&cluster, &of_leader, "locust_frames_rejected_total{reason=\"protocol\"}", 1.0);

    cluster.end_worker(1);
    let run = run(&cluster, &target, &["-u", "10", "-r", "100", "-t", "600s"]).spawn().expect("it starts");
    cluster.await_that("a connection for each user", || {
        let metrics = metrics(&of_worker);
        let [busy, idle] = ["busy", "idle"]
            .map(|state| value(&metrics, &format!("locust_worker_pool_connections{{state=\"{state}\"}}")));
        (busy? + idle? == 10.0).then_some(())
    });
    await_figure(&cluster, &of_worker, "locust_worker_request_duration_seconds_count", 1.0);
    cluster.start_worker(1);
    await_total(&cluster, "locust_rebalances_total", 1.0);

    let id = cluster.await_that("a run", || Some(cluster.status()?["run"]["id"].as_str()?.to_owned()));
    for _ in 0..2 {
        let headers = [("authorization", BASIC), ("idempotency-key", "once")];
        assert_eq!(post(&cluster, leader, &format!("/api/v1/runs/{id}/reset"), &headers, "null"), 200);
    }
    await_total(&cluster, "locust_idempotent_replays_total", 1.0);
    // Two logins, a start and a reset.
    await_total(&cluster, "locust_audit_events_total", 4.0);
    let leader = cluster.leader();
    let [of_leader, _] = cluster.watched_master(leader);
    await_figure(&cluster, &of_leader, "locust_raft_apply_duration_seconds_count", 10.0);
    for name in ["locust_stats_merge_lag_seconds", "locust_raft_proposals_pending"] {
        await_figure(&cluster, &of_leader, name, 0.0);
    }

    let follower = (leader + 1) % 3;
    let heard = format!("locust_raft_peer_last_contact_seconds{{peer=\"master-{}\"}}", follower + 1);
    await_figure(&cluster, &of_leader, &heard, 0.0);
    cluster.kill_master(follower);
    cluster.start_master(follower);
    await_figure(&cluster, &of_worker, "locust_worker_master_reconnects_total", 1.0);
    stop_run(&cluster);
    drop(run.wait_with_output());
}
