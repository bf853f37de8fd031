//! The shipped files for Prometheus, Alertmanager, Grafana and Filebeat, each read by the tool that it is for where that can
//! be had.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::{run, text, watched};
use crate::support::balancer::{Balancer, Kind};
use crate::support::cluster::Cluster;
use crate::support::cluster::run::stop_run;
use crate::support::nginx_exporter::NginxExporter;
use crate::support::prometheus::{Prometheus, Scraped, shipped};
use crate::support::target::Target;

/// What dashboards for Locust's exporters show.
const OF_EXPORTERS: [&str; 34] = [
    "locust_up",
    "locust_running",
    "locust_users",
    "locust_workers_count",
    "locust_workers_running_count",
    "locust_worker_detail",
    "locust_requests_fail_ratio",
    "locust_requests_current_response_time_percentile_95",
    "locust_requests_current_response_time_percentile_50",
    "locust_requests_num_requests{method=\"\"}",
    "locust_requests_num_failures{method=\"\"}",
    "locust_requests_avg_content_length",
    "locust_requests_min_response_time",
    "locust_requests_max_response_time",
    "locust_requests_avg_response_time",
    "locust_requests_median_response_time",
    "locust_requests_current_fail_per_sec",
    "locust_requests_current_rps",
    "locust_errors",
    "locust_user_count",
    "locust_slave_count",
    "locust_fail_ratio",
    "locust_state{state=\"running\"}",
    "locust_errors{path!=\"\"}",
    "locust_stats_avg_content_length{path=\"Aggregated\"}",
    "locust_stats_avg_response_time{path=\"Aggregated\"}",
    "locust_stats_current_fail_per_sec{path=\"Aggregated\"}",
    "locust_stats_current_rps{path=\"Aggregated\"}",
    "locust_stats_max_response_time{path=\"Aggregated\"}",
    "locust_stats_median_response_time{path=\"Aggregated\"}",
    "locust_stats_min_response_time{path=\"Aggregated\"}",
    "locust_stats_ninetieth_response_time{path=\"Aggregated\"}",
    "locust_stats_num_failures{method=\"Aggregated\"}",
    "locust_stats_num_requests{method!=\"Aggregated\"}",
];

fn without_scheme(url: &str) -> String {
    url.trim_start_matches("http://").to_owned()
}

fn dashboard() -> Value {
    let file = fs::read(shipped().join("grafana/dashboards/akrida.json")).expect("the dashboard");
    serde_json::from_slice(&file).expect("JSON")
}

/// The queries of all panels, as they are written.
fn queries_of(dashboard: &Value) -> Vec<String> {
    let panels = dashboard["panels"].as_array().expect("panels");
    let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
    targets.map(|target| target["expr"].as_str().expect("an expression").to_owned()).collect()
}

/// A query as Grafana sends it while nobody has chosen anything.
fn sent(query: &str, dashboard: &Value) -> String {
    let variables = dashboard["templating"]["list"].as_array().expect("variables");
    variables.iter().fold(query.to_owned(), |query, variable| {
        assert_eq!(variable["current"]["value"], "$__all", "{variable}");
        let [name, all] = ["name", "allValue"].map(|key| variable[key].as_str().expect("a text"));
        query.replace(&format!("${name}"), all)
    })
}

#[test]
fn each_panel_can_show_one_cluster_of_several() {
    for query in queries_of(&dashboard()) {
        let [selectors, chosen] = ["{job", ",namespace=~\"$namespace\""].map(|part| query.matches(part).count());
        assert!(selectors > 0 && selectors == chosen, "{query}");
    }
}

/// Runs a tool in the directory of the shipped files; it finds nothing wrong.
fn accepts(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).current_dir(shipped()).output();
    let output = output.expect("it is there; scripts/install-test-tools.sh installs it");
    assert!(output.status.success(), "{program} {arguments:?}\n{}", text(&output));
    text(&output)
}

#[test]
fn the_shipped_files_are_what_their_tools_expect() {
    accepts("promtool", &["check", "config", "prometheus.yml"]);
    accepts("promtool", &["check", "rules", "--lint=all", "--lint-fatal", "locust_rules.yml"]);
    accepts("promtool", &["check", "rules", "--lint=all", "--lint-fatal", "locust_recording_rules.yml"]);
    accepts("promtool", &["test", "rules", "locust_rules_test.yml", "locust_rules_day_test.yml"]);
    accepts("amtool", &["check-config", "alertmanager.yml"]);
    let [rules, tests, of_a_day] = ["locust_rules.yml", "locust_rules_test.yml", "locust_rules_day_test.yml"]
        .map(|name| fs::read_to_string(shipped().join(name)).expect("a shipped file"));
    let tests = tests + &of_a_day;
    for alert in rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
        assert!(tests.contains(&format!("        alertname: {alert}\n")), "no test has {alert} fire");
    }
}

/// Prometheus of Debian does not know pods. So the rules that make addresses of them are given what it would know.
#[test]
fn each_pod_is_asked_at_its_own_address() {
    let file = fs::read_to_string(shipped().join("kubernetes/scrape.yml")).expect("a shipped file");
    let (before, rest) = file.split_once("    kubernetes_sd_configs:\n").expect("it looks for pods");
    let (_, after) = rest.split_once("    relabel_configs:\n").expect("it has rules");
    let pod = |address: &str, app: &str, port: &str| {
        format!(
            "      - targets: [\"{address}\"]\n        labels:\n          __meta_kubernetes_pod_label_app: {app}\n          \
             __meta_kubernetes_pod_annotation_prometheus_io_scrape: \"true\"\n          \
             __meta_kubernetes_pod_annotation_prometheus_io_port: \"{port}\"\n          \
             __meta_kubernetes_namespace: locust\n          __meta_kubernetes_pod_name: {app}-{port}\n"
        )
    };
    let pods = [
        pod("10.244.1.7:8080", "locust-worker", "9090"),
        pod("10.244.1.8", "locust-master", "9091"),
        pod("10.244.1.9:80", "shop", "9092"),
    ];
    let directory = tempfile::tempdir().expect("a folder");
    let config = directory.path().join("prometheus.yml");
    let pods = pods.concat();
    fs::write(&config, format!("{before}    static_configs:\n{pods}    relabel_configs:\n{after}")).expect("a file");
    // It always looks for as long as it may, at the cost of a core.
    let found = accepts("promtool", &["check", "service-discovery", "--timeout=1s", path(&config), "locust-pods"]);
    let found: Value = serde_json::from_str(&found).unwrap_or_else(|error| panic!("{error}: {found}"));
    let labels = found.as_array().expect("targets").iter().map(|target| &target["labels"]);
    let kept = labels.filter(|labels| labels["__address__"].is_string());
    let shown = ["__address__", "job", "namespace", "pod"];
    let shown = |labels: &Value| shown.map(|name| labels[name].as_str().unwrap_or_default().to_owned());
    let mut kept: Vec<_> = kept.map(shown).collect();
    kept.sort();
    let expected = [
        ["10.244.1.7:9090", "locust-worker", "locust", "locust-worker-9090"],
        ["10.244.1.8:9091", "locust-master", "locust", "locust-master-9091"],
    ];
    assert_eq!(kept, expected);
}

fn path(file: &Path) -> &str {
    file.to_str().expect("a path in UTF-8")
}

mod extended {
    use super::*;

    #[test]
    fn prometheus_scrapes_a_cluster_shows_the_dashboard_and_fires_an_alert() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::start(&watched(3), &["worker-1", "worker-2"]);
        let web = [0, 1, 2].map(|master| without_scheme(&cluster.url(master)));
        let [haproxy, nginx] = [Kind::Haproxy, Kind::Nginx].map(|kind| Balancer::start(kind, &web));
        let exporter = NginxExporter::start(&nginx.stats_url());
        let prometheus = Prometheus::start(&Scraped {
            masters: (0..3).map(|master| without_scheme(&cluster.watched_master(master)[0])).collect(),
            workers: (0..2).map(|worker| without_scheme(&cluster.watched_worker(worker)[0])).collect(),
            balancers: vec![without_scheme(&haproxy.stats_url()), exporter.address()],
        });
        let run = run(&cluster, &target, &["-u", "10", "-r", "100", "-t", "600s"]).spawn().expect("it starts");
        for (job, count) in [("locust-master", 3.0), ("locust-worker", 2.0), ("locust-balancer", 2.0)] {
            prometheus.await_value(&format!("sum(up{{job=\"{job}\"}})"), |up| up == count);
        }
        prometheus.await_value("sum(nginx_up)", |up| up == 1.0);
        prometheus.await_value("max(locust_workers_connected)", |workers| workers == 2.0);
        prometheus.await_value("sum(locust_users_per_worker)", |users| users == 10.0);
        prometheus.await_value("count(locust_raft_is_leader == 1)", |leaders| leaders == 1.0);
        // Half of the requests are for a page that is not there.
        prometheus.await_value("job:locust_failures:ratio_rate1m", |ratio| (0.2..0.8).contains(&ratio));

        let dashboard = dashboard();
        let queries = queries_of(&dashboard);
        assert!(queries.len() > 20);
        for query in queries.iter().map(String::as_str).chain(OF_EXPORTERS) {
            let there = format!("count({})", sent(query, &dashboard));
            prometheus.await_value(&there, |series| series > 0.0);
        }

        stop_run(&cluster);
        drop(run.wait_with_output());
        let received = target.received() as f64;
        prometheus.await_value("sum(locust_requests_total)", |requests| requests == received);
        prometheus.await_value("sum(locust_worker_requests_total)", |requests| requests == received);

        let firing = "count(ALERTS{alertname=\"LocustMasterDown\", alertstate=\"firing\"})";
        // On a busy machine a master may have been late to answer.
        prometheus.await_value(&format!("{firing} or vector(0)"), |alerts| alerts == 0.0);
        cluster.kill_master((cluster.leader() + 1) % 3);
        prometheus.await_value(firing, |alerts| alerts == 1.0);
    }
}
