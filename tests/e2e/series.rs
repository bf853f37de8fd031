//! Time series by endpoint and by worker add up to the totals: in the API of every master, in the files of a run, and in its
//! export.

use std::path::Path;

use serde_json::Value;

use crate::support::akrida::Akrida;
use crate::support::cluster::run::{Run, SCENARIO, assert_exact, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{get, send};
use crate::support::target::Target;

/// The sum of a figure over the points of a series.
fn sum(series: &Value, figure: &str) -> u64 {
    let points = series["points"].as_array().unwrap_or_else(|| panic!("no series: {series}"));
    points.iter().map(|point| point[figure].as_u64().expect("a count")).sum()
}

/// The requests in a CSV file of series, within the warm-up or after it.
fn requests_in(file: &Path, is_warm_up: bool) -> u64 {
    let text = std::fs::read_to_string(file).expect("a file");
    let rows = text.lines().map(|row| row.split(',').collect::<Vec<_>>());
    rows.filter(|row| row[4] == is_warm_up.to_string()).map(|row| row[5].parse::<u64>().expect("a count")).sum()
}

#[test]
fn series_add_up_through_the_loss_of_the_leader() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let failing = SCENARIO.replace("status: 404", "status: 200");
    let arguments = ["-u", "20", "-r", "50", "-s", "30s", "--exit-code-on-error", "0", "--csv", "live"];
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, &failing, &arguments);
    await_requests(&target, 1_200);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 200);
    cluster.start_master(old);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);

    let (summary, requests) = (ended.summary(), target.received());
    let path = format!("/api/v1/runs/{}", summary["run"]["id"].as_str().unwrap());
    for master in 0..3 {
        let ask = |rest: &str| get(&cluster.url(master), &format!("{path}/{rest}")).json();
        cluster.await_that("the view of the ended run", || {
            (ask("workers")["total"]["requests"] == requests).then_some(())
        });
        for endpoint in summary["endpoints"].as_array().unwrap() {
            let series = ask(&format!("series/endpoint?method=GET&name={}", endpoint["name"].as_str().unwrap()));
            assert_eq!(
                [sum(&series, "requests"), sum(&series, "failures")],
                [&endpoint["requests"], &endpoint["failures"]].map(|n| n.as_u64().unwrap())
            );
            assert!(series["points"].as_array().unwrap().iter().any(|point| point["p95_us"].is_u64()), "{series}");
        }
        let workers = ask("workers?sort=name")["workers"].clone();
        let shares = ["worker-1", "worker-2"].map(|name| sum(&ask(&format!("series/worker?name={name}")), "requests"));
        assert_eq!([workers[0]["requests"].as_u64(), workers[1]["requests"].as_u64()], shares.map(Some));
        assert!(shares[0] > 0 && shares[1] > 0 && shares[0] + shares[1] == requests, "{shares:?}");
        assert_eq!(summary["totals"]["failures"], sum(&ask("series/worker"), "failures"));
    }
    for (rest, status) in
        [("series/endpoint?name=/none", 404), ("series/worker?tag=none", 404), ("workers?sort=x", 400)]
    {
        assert_eq!(get(&cluster.url(0), &format!("{path}/{rest}")).status, status, "{rest}");
    }

    let export = ["runs", "export", "--masters", &cluster.addresses(), "--csv", "stored", "--csv-full-history"];
    assert!(cluster.command(&export).status().unwrap().success());
    let read = |name: &str| std::fs::read_to_string(cluster.directory().join(name)).unwrap();
    for file in ["endpoint_series.csv", "worker_series.csv"] {
        assert_eq!(requests_in(&cluster.directory().join(format!("live_{file}")), false), requests, "{file}");
        let served = get(&cluster.url(old), &format!("{path}/files/{file}"));
        assert_eq!(
            [read(&format!("stored_{file}")), served.text().to_owned()],
            [0; 2].map(|_| read(&format!("live_{file}")))
        );
    }
    assert!(read("stored_stats_history.csv").contains(",GET,/about,"));
}

#[test]
fn a_local_run_writes_its_series_with_the_warm_up_apart() {
    assert_warm_up_is_apart(SCENARIO);
}

/// Its only user is nearly always in a request, so one spans the end of the warm-up.
#[test]
fn a_request_across_the_end_of_the_warm_up_is_in_no_series_and_is_reported() {
    let users = "users: { A: { wait_time: 0s, tasks: { t: [ get: /delay/700 ] } } }";
    assert_eq!(assert_warm_up_is_apart(users), 1);
}

/// Returns how many requests were left out because they spanned the end of the warm-up.
fn assert_warm_up_is_apart(users: &str) -> u64 {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&format!("load: {{ warm_up: 1s }}\n{users}"));
    let ended = akrida.run(&["-H", target.url(), "-t", "2s", "-s", "30s", "--csv", "out", "--html", "out.html"]);
    let (counted, left_out) = (ended.total("requests"), ended.total("sent_before_reset"));
    for file in ["out_endpoint_series.csv", "out_worker_series.csv"] {
        let sums = [false, true].map(|is_warm_up| requests_in(&akrida.directory().join(file), is_warm_up));
        assert_eq!(sums, [counted, target.received() - counted - left_out], "{file}");
    }
    assert!(
        std::fs::read_to_string(akrida.directory().join("out.html"))
            .expect("a report")
            .contains("<details class=\"series\"")
    );
    left_out
}

mod extended {
    use super::*;

    #[test]
    fn an_active_run_is_exported_and_a_reset_empties_its_series() {
        let target = Target::start(&[]);
        let options = Options { masters: 1, ..Options::default() };
        let cluster = Cluster::start(&options, &["worker-1"]);
        let run = Run::start(&cluster, &target, &["-u", "10", "-r", "50", "-s", "30s"]);
        await_requests(&target, 1);
        let url = cluster.url(0);
        let path = format!("/api/v1/runs/{}", get(&url, "/api/v1/runs").json()[0]["id"].as_str().unwrap());
        let requests = || sum(&get(&url, &format!("{path}/series/worker")).json(), "requests");
        let before = cluster.await_that("statistics", || Some(requests()).filter(|requests| *requests > 0));
        let export = ["runs", "export", "--masters", &cluster.addresses(), "--csv", "active"];
        assert!(cluster.command(&export).status().unwrap().success());
        assert!(requests_in(&cluster.directory().join("active_endpoint_series.csv"), false) >= before);
        assert_eq!(send(&url, "POST", &format!("{path}/reset"), &[], b"").unwrap().status, 200);
        await_requests(&target, 500);
        let ended = run.stop(&cluster);
        assert_eq!(ended.summary()["totals"]["requests"], requests());
        assert!((1..=target.received() - before).contains(&requests()));
    }
}
