//! The metric names that `locust_exporter` and boomer's exporter use for Locust, so that dashboards made for them work.
//! Their times are in milliseconds.

use std::fmt::Write as _;

use akrida_results::view::{EndpointView, RunView, Status};

use super::metric_set::MetricSet;
use crate::monitoring::metrics::{LeaderMetrics, WorkerObservation};

/// Reads one metric of an endpoint.
type Value = fn(&EndpointView) -> f64;

/// The per-endpoint metrics: name suffix, help text and value.
const OF_ENDPOINTS: [(&str, &str, Value); 9] = [
    ("num_requests", "Requests.", |line| line.requests as f64),
    ("num_failures", "Failed requests.", |line| line.failures as f64),
    ("avg_response_time", "Mean latency in ms.", |line| line.latency.mean_us().unwrap_or(0.0) / 1e3),
    ("min_response_time", "Least latency in ms.", |line| milliseconds(line.latency.min_us())),
    ("max_response_time", "Greatest latency in ms.", |line| milliseconds(line.latency.max_us())),
    ("median_response_time", "Median latency in ms.", |line| milliseconds(line.latency.quantile_us(0.5))),
    ("current_rps", "Requests per second over the last 10 s.", |line| line.current_rps),
    // `locust_exporter` calls it `current_fail_per_sec`, which checkers object to; monitoring/prometheus.yml renames it.
    ("current_failures_per_second", "Failures per second over the last 10 s.", |line| line.current_failures_per_s),
    ("avg_content_length", "Mean size of response bodies in bytes.", EndpointView::mean_content_bytes),
];

/// One that only the exporter of boomer has.
const NINETIETH: (&str, &str, Value) = ("ninetieth_response_time", "90th percentile of the latency in ms.", |line| {
    milliseconds(line.latency.quantile_us(0.9))
});

fn milliseconds(us: Option<u64>) -> f64 {
    us.unwrap_or(0) as f64 / 1e3
}

impl MetricSet {
    pub(super) fn exporter_workers(&mut self, workers: &[WorkerObservation]) {
        self.count("locust_up", "Always 1.", 1);
        let detail = workers.iter().map(|worker| ([("id", &*worker.name), ("state", &*worker.state)], worker.users));
        let detail = detail.map(|(labels, users)| (labels, users as f64));
        self.gauges("locust_worker_detail", "Users of each worker.", detail);
    }

    pub(super) fn exporter_run(&mut self, run: &RunView) {
        let running = match run.status {
            Status::Ready | Status::Stopping | Status::Stopped => 0,
            Status::Spawning => 1,
            Status::Running => 2,
        };
        self.count("locust_running", "0 without a run, 1 while users are started or stopped, 2 after that.", running);
        self.gauge("locust_requests_fail_ratio", "Failures per request of the whole run.", run.total.fail_ratio());
        for (name, quantile) in [("50", 0.5), ("95", 0.95)] {
            let (name, help) = (
                format!("locust_requests_current_response_time_percentile_{name}"),
                "A percentile of the latency over the last 10 s, in ms.",
            );
            self.gauge(&name, help, milliseconds(run.total.current_latency.quantile_us(quantile)));
        }
        for (name, help, value) in OF_ENDPOINTS {
            // The total has no method. Dashboards pick it where they show counts, and would add it up elsewhere.
            let total = name.starts_with("num_").then_some(&run.total);
            let lines = run.endpoints.iter().chain(total);
            let values = lines.map(|line| ([("method", &*line.method), ("name", &*line.name)], value(line)));
            self.gauges(&format!("locust_requests_{name}"), help, values);
        }
        // Both exporters have this one; what one of them calls `name` is the `path` of the other.
        let errors = run.request_errors().map(|error| {
            let (method, name) = (&*error.method, &*error.name);
            ([("method", method), ("name", name), ("path", name), ("error", &*error.error)], error.occurrences as f64)
        });
        self.gauges("locust_errors", "Failures of requests by kind.", errors);
        self.boomer_run(run);
    }

    /// The metrics that only boomer's exporter has. There, the total has its own `method` label.
    fn boomer_run(&mut self, run: &RunView) {
        self.gauge("locust_fail_ratio", "Failures per request of the whole run.", run.total.fail_ratio());
        let state = ([("state", run.status.as_str())], 1.0);
        self.gauges("locust_state", "Always 1; the label is the state of the run.", [state]);
        for (name, help, value) in OF_ENDPOINTS.into_iter().chain([NINETIETH]) {
            let lines = run.endpoints.iter().map(|line| (&*line.method, line)).chain([("Aggregated", &run.total)]);
            let values = lines.map(|(method, line)| ([("method", method), ("path", &*line.name)], value(line)));
            self.gauges(&format!("locust_stats_{name}"), help, values);
        }
    }
}

/// Names that end as those of histograms do. They are of no type, or checkers of metrics would object.
pub(super) fn counts(leader: &LeaderMetrics) -> String {
    let in_state = |state: &str| leader.workers.iter().filter(|worker| worker.state == state).count() as u64;
    let users = leader.active_runs().map(|run| run.user_count).sum();
    let mut text = String::new();
    for (name, help, value) in [
        ("locust_workers_count", "Workers that are connected.", leader.connected()),
        ("locust_workers_running_count", "Workers that run users.", in_state("running")),
        ("locust_workers_hatching_count", "Workers that get ready for a run.", in_state("preparing")),
        ("locust_workers_missing_count", "Workers that are gone.", in_state("missing")),
        ("locust_slave_count", "Workers that are connected.", leader.connected()),
        ("locust_user_count", "Users that exist.", users),
    ] {
        let _ = write!(text, "# HELP {name} {help}\n# TYPE {name} untyped\n{name} {value}\n");
    }
    text
}
