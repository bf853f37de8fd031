//! The metrics of masters and workers: names, types and labels.

use super::inventory::{Names, assert_kept};
use super::live_run::LiveRun;
use crate::support::certificates::make_certificates;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;

/// Adds `ROLE NAME TYPE` for each metric, and `ROLE NAME{LABEL}` for each of its labels.
fn add_metrics(names: &mut Names, role: &str, text: &str) {
    for line in text.lines() {
        if let Some(name_and_type) = line.strip_prefix("# TYPE ") {
            names.insert(format!("{role} {name_and_type}"));
        } else if let Some((name, labels)) = line.split_once('{').filter(|_| !line.starts_with('#')) {
            let labels = labels.split("\",").filter_map(|label| label.split_once("=\""));
            names.extend(labels.map(|(label, _)| format!("{role} {name}{{{label}}}")));
        }
    }
}

/// The expiry of certificates is there only with TLS.
fn scrape_master_with_tls() -> String {
    let directory = tempfile::tempdir().expect("a temporary directory");
    make_certificates(directory.path());
    let cluster =
        Cluster::start(&Options { masters: 1, https: Some(directory.path().into()), ..Options::default() }, &[]);
    cluster.try_get(0, "/metrics").expect("an answer").text().to_owned()
}

#[test]
fn metrics_stay() {
    let mut names = Names::new();
    add_metrics(&mut names, "master", &scrape_master_with_tls());

    let live = LiveRun::start();
    let scrape = |[url, _]: [String; 2]| raw_http::get(&url, "/metrics").text().to_owned();
    for master in 0..3 {
        // A follower forwards this request, and counts that.
        live.cluster.try_get(master, "/stats/requests").expect("an answer");
        add_metrics(&mut names, "master", &scrape(live.cluster.watched_master(master)));
    }
    add_metrics(&mut names, "worker", &scrape(live.cluster.watched_worker(0)));
    assert_kept("metrics.txt", &names);
}
