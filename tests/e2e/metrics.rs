//! Custom metrics, alone and on a cluster: their figures follow from what the target counted.

use serde_json::Value;

use crate::support::akrida::Akrida;
use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::raw_http::get;
use crate::support::target::Target;

const SCENARIO: &str = r#"
metrics: { orders: counter, revenue: counter, refunds: counter, known: rate, balance: gauge, item: trend }
thresholds: [ "count(refunds) == 0", "rate(known) == 100%", { expr: "value(balance) < 0 for 1s", abort: true } ]
users:
  Buyer:
    wait_time: 20ms
    tasks:
      buy:
        - { get: /json, extract: { id: "$.items[6].id" } }
        - record: { orders: 1, revenue: 19.99, known: "{{ id == 7 }}", balance: "{{ -id / 2 }}", item: "{{ id }}" }
"#;

/// A figure of a metric in a summary.
pub(super) fn figure(summary: &Value, name: &str, key: &str) -> f64 {
    let metric = summary["metrics"].as_array().and_then(|all| all.iter().find(|metric| metric["name"] == name));
    metric
        .and_then(|metric| metric[key].as_f64())
        .unwrap_or_else(|| panic!("no {key} of {name}: {}", summary["metrics"]))
}

fn assert_figures(summary: &Value, orders: u64) {
    let found = ["orders", "revenue", "refunds", "known", "balance"].map(|name| figure(summary, name, "value"));
    assert_eq!(found, [orders as f64, (orders * 1_999) as f64 / 100.0, 0.0, 1.0, -3.5]);
    assert_eq!([figure(summary, "item", "count"), figure(summary, "item", "p95")], [orders as f64, 7.0]);
}

#[test]
fn metrics_are_in_the_reports_and_decide_the_run() {
    let (target, akrida) = (Target::start(&[]), Akrida::with_scenario(SCENARIO));
    let run = |threshold| {
        akrida.run(&["-H", target.url(), "-t", "1s", "-s", "30s", "--csv", "out", "--threshold", threshold])
    };
    let ended = run("p95(item) < 7");
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    assert!(
        ended.stderr.contains("! p95(item) < 7: failed, was 7") && ended.stderr.contains("missed: 1 of 4"),
        "{}",
        ended.stderr
    );
    let orders = target.received();
    assert_figures(&ended.summary, orders);
    let csv = std::fs::read_to_string(akrida.directory().join("out_metrics.csv")).unwrap();
    assert!(csv.contains(&format!("orders,counter,,{orders},{orders},")), "{csv}");
    for (threshold, reason) in [("count(order) > 1", "undeclared metric `order`"), ("p95(shop) < 7", "needs a unit")] {
        let refused = run(threshold);
        assert!(refused.code == Some(2) && refused.stderr.contains(reason), "{:?} {}", refused.code, refused.stderr);
    }
    assert_eq!(target.received(), orders);
}

#[test]
fn a_warm_up_resets_metrics() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&format!("load: {{ warm_up: 1s }}{SCENARIO}"));
    let ended = akrida.run(&["-H", target.url(), "-t", "2s", "-s", "30s"]);
    assert!((1..target.received()).contains(&ended.total("requests")), "{}", ended.stderr);
    // A request that spans the end of the warm-up is left out, and the step after it is not.
    assert_figures(&ended.summary, ended.total("requests") + ended.total("sent_before_reset"));
}

#[test]
fn metrics_count_once_through_a_change_of_leader() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, SCENARIO, &["-u", "20", "-r", "50", "-s", "30s"]);
    await_requests(&target, 500);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 200);
    cluster.start_master(old);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);
    let orders = target.received();
    assert_figures(ended.summary(), orders);

    let exposed = get(&cluster.url(cluster.leader()), "/metrics").text().to_owned();
    for line in [
        format!("locust_custom_counter_total{{name=\"orders\"}} {orders}\n"),
        format!("locust_custom_rate_total{{name=\"known\",result=\"true\"}} {orders}\n"),
        "locust_custom_gauge{name=\"balance\"} -3.5\n".to_owned(),
        "locust_custom_trend{name=\"item\",quantile=\"0.95\"} 7\n".to_owned(),
    ] {
        assert!(exposed.contains(&line), "no {line} in {exposed}");
    }
}
