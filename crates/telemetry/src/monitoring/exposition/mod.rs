//! Writes metrics in the Prometheus text format.
//!
//! Unknown values are omitted, and so are the leader's metrics on other masters: an alert on one must not fire because
//! a follower reports 0.
//!
//! - `metric_set`: the metrics of one scrape, as the Prometheus client's types
//! - `master`, `worker`, `run`: the metrics of each
//! - `exporters`: the same values under the names that Locust exporters use, for dashboards made for those

mod active_runs;
mod custom;
mod exporters;
mod master;
mod metric_set;
mod run;
mod webhooks;
mod worker;

use std::sync::OnceLock;

use prometheus::{Encoder, TextEncoder};

use super::metrics::{NodeMetrics, ProcessMetrics};
use metric_set::MetricSet;

/// The type of what [`text`] writes.
pub(super) const CONTENT_TYPE: &str = prometheus::TEXT_FORMAT;

/// Only the program's own crate knows it, so that no other is compiled again after a commit.
static COMMIT: OnceLock<&str> = OnceLock::new();

/// Sets the commit that `locust_build_info` reports. Only the first call counts.
pub fn set_commit(commit: &'static str) {
    COMMIT.get_or_init(|| commit);
}

/// All known metrics in the text format: the given ones, and those in this process's default registry.
pub(super) fn text(figures: Option<&NodeMetrics>) -> Vec<u8> {
    let mut metric_set = MetricSet::default();
    let help = "Always 1; the labels identify the build.";
    let build = [("version", env!("CARGO_PKG_VERSION")), ("commit", COMMIT.get().copied().unwrap_or("unknown"))];
    metric_set.gauges("locust_build_info", help, [(build, 1.0)]);
    match figures {
        Some(NodeMetrics::Master(master)) => metric_set.master(master),
        Some(NodeMetrics::Worker(worker)) => metric_set.worker(worker),
        None => {}
    }
    let mut families = metric_set.families;
    families.extend(prometheus::gather());
    // The library counts whole seconds, whose rate is a square wave.
    let cpu = families.iter_mut().filter(|family| family.name() == "process_cpu_seconds_total");
    for metric in cpu.flat_map(|family| family.mut_metric()) {
        let mut counter = prometheus::proto::Counter::default();
        counter.set_value(super::resources::process_cpu().as_secs_f64());
        metric.set_counter(counter);
    }
    let mut text = Vec::new();
    if let Err(error) = TextEncoder::new().encode(&families, &mut text) {
        tracing::error!(%error, "the metrics cannot be written");
    }
    if let Some(NodeMetrics::Master(master)) = figures
        && let Some(leader) = &master.leader
    {
        text.extend(exporters::counts(leader).into_bytes());
    }
    text
}

impl MetricSet {
    fn process(&mut self, process: &ProcessMetrics) {
        self.counter("locust_log_lines_total", "Log lines that were written.", process.log_lines);
        let help = "Log lines that could not be written.";
        self.counter("locust_log_lines_lost_total", help, process.log_lines_lost);
        if let Some(bytes) = process.memory_limit_bytes {
            self.count("locust_memory_limit_bytes", "Memory that the process may use.", bytes);
        }
        let help = "Limits of this process that it is near or beyond; its log names them.";
        self.count("locust_limits_near", help, process.limits_near);
        if let Some(expires_s) = process.certificate_expires_unix_s {
            let help = "When the first of its certificates expires, in seconds since the Unix epoch.";
            self.gauge("locust_cert_expiry_timestamp_seconds", help, expires_s as f64);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use akrida_model::ids::WorkerId;
    use akrida_model::stats::histogram::Histogram;
    use akrida_results::view::{EndpointView, ErrorView, LostWorkerView, RunView, Status};
    use akrida_state::worker::LossReason;

    use super::super::metrics::{LeaderMetrics, MasterMetrics, PeerObservation, WorkerMetrics, WorkerObservation};
    use super::*;
    use crate::monitoring::exported_runs::{ExportedRun, Labelling};

    fn text_of(figures: Option<NodeMetrics>) -> String {
        String::from_utf8(text(figures.as_ref())).expect("text")
    }

    fn has(text: &str, line: &str) -> bool {
        text.lines().any(|there| there == line)
    }

    fn of_master(master: MasterMetrics) -> String {
        text_of(Some(NodeMetrics::Master(Box::new(master))))
    }

    fn alone(run: RunView) -> Vec<ExportedRun> {
        vec![ExportedRun { run: Arc::new(run), gauges: Labelling::Plain, counters: Labelling::Plain }]
    }

    #[test]
    fn a_leader_tells_of_workers_and_the_run() {
        let worker = |name: &str, state: &str, is_present| WorkerObservation {
            name: name.to_owned(),
            state: state.to_owned(),
            users: 7,
            is_present,
        };
        let workers = vec![worker("a", "running", true), worker("b\"\n", "ready", true), worker("c", "missing", false)];
        let mut run = RunView::before_the_first();
        let lost = |reason| LostWorkerView {
            worker: WorkerId("c".into()),
            at_s: 2.0,
            reported_until_s: 1.0,
            reason,
            has_complete_statistics: false,
        };
        run.incidents.lost_workers = [LossReason::Died, LossReason::Silence, LossReason::Died].map(lost).to_vec();
        let peer = |name: &str| PeerObservation { name: name.to_owned(), ..PeerObservation::default() };
        let (match_index, lag, time_since_contact) = (Some(1_490), Some(8), Some(Duration::from_millis(250)));
        let peers =
            vec![PeerObservation { match_index, lag, time_since_contact, ..peer("master-2") }, peer("master-3")];
        let runs = alone(run);
        let leader = LeaderMetrics { workers_expected: 4, workers, peers, runs, ..LeaderMetrics::default() };
        let text =
            of_master(MasterMetrics { is_leader: true, term: 9, leader: Some(leader), ..MasterMetrics::default() });
        for line in [
            "# TYPE locust_workers_connected gauge",
            "locust_workers_connected 2",
            "locust_workers_expected 4",
            "locust_workers{state=\"missing\"} 1",
            "locust_worker_detail{id=\"b\\\"\\n\",state=\"ready\"} 7",
            "locust_workers_count 2",
            "locust_workers_missing_count 1",
            "locust_running 0",
            "locust_state{state=\"ready\"} 1",
            "locust_stats_num_requests{method=\"Aggregated\",path=\"Aggregated\"} 0",
            "locust_test_state{state=\"ready\"} 1",
            "locust_errors_rate 0",
            "locust_raft_is_leader 1",
            "locust_raft_term 9",
            "locust_raft_peer_last_contact_seconds{peer=\"master-2\"} 0.25",
            "locust_raft_peer_match_index{peer=\"master-2\"} 1490",
            "locust_raft_peer_lag_entries{peer=\"master-2\"} 8",
            "locust_worker_losses_total{reason=\"died\"} 2",
            "locust_worker_losses_total{reason=\"goodbye\"} 0",
        ] {
            assert!(has(&text, line), "{line}\n{text}");
        }
        let of_the_unheard: Vec<_> = text.lines().filter(|line| line.contains("master-3")).collect();
        assert_eq!(of_the_unheard, ["locust_raft_peer_healthy{peer=\"master-3\"} 0"]);
        assert!(text.contains("process_resident_memory_bytes ") && !text.contains("locust_memory_limit_bytes"));
    }

    #[test]
    fn failures_by_kind_are_those_of_requests() {
        let mut run = RunView::before_the_first();
        let error = |method: &str, name: &str| ErrorView {
            method: method.into(),
            name: name.into(),
            error: "status 503".into(),
            occurrences: 3,
            first_seen_unix_ms: 0,
            last_seen_unix_ms: 0,
        };
        run.errors = vec![error("GET", "/pay"), error("GROUP", "checkout")];
        run.groups = vec![EndpointView { method: "GROUP".into(), name: "checkout".into(), ..run.total.clone() }];
        let leader = LeaderMetrics { runs: alone(run), ..LeaderMetrics::default() };
        let text = of_master(MasterMetrics { leader: Some(leader), ..MasterMetrics::default() });
        let errors: Vec<_> = text.lines().filter(|line| line.starts_with("locust_errors{")).collect();
        assert_eq!(errors, ["locust_errors{method=\"GET\",name=\"/pay\",path=\"/pay\",error=\"status 503\"} 3"]);
    }

    #[test]
    fn percentiles_of_a_run_that_goes_on_are_exact() {
        let mut run = RunView::before_the_first();
        (0..100).for_each(|_| run.total.current_latency.record(210_000));
        run.endpoints = vec![EndpointView { method: "GET".into(), name: "/".into(), ..run.total.clone() }];
        let told = |status: Status| {
            let runs = alone(RunView { status, ..run.clone() });
            let leader = Some(LeaderMetrics { runs, ..LeaderMetrics::default() });
            of_master(MasterMetrics { leader, ..MasterMetrics::default() })
        };
        let running = told(Status::Running);
        for labels in ["method=\"GET\",name=\"/\"", "method=\"\",name=\"Aggregated\""] {
            let line = format!("locust_current_latency_seconds{{{labels},percentile=\"95\"}} 0.21");
            assert!(has(&running, &line), "{line}\n{running}");
        }
        assert!(!told(Status::Stopped).contains("locust_current_latency_seconds"));
    }

    #[test]
    fn a_follower_tells_nothing_that_only_the_leader_knows() {
        let text = of_master(MasterMetrics::default());
        assert!(has(&text, "locust_raft_is_leader 0"), "{text}");
        for of_leader in ["locust_workers", "locust_users", "locust_requests", "locust_errors", "locust_running"] {
            assert!(!text.contains(of_leader), "{of_leader}\n{text}");
        }
    }

    #[test]
    fn a_worker_tells_of_its_own_users() {
        let mut latency = Histogram::new(3);
        [3_000, 40_000].into_iter().for_each(|us| latency.record(us));
        let process = ProcessMetrics { memory_limit_bytes: Some(2_000_000_000), ..ProcessMetrics::default() };
        let text = text_of(Some(NodeMetrics::Worker(Box::new(WorkerMetrics {
            users: 500,
            users_max: Some(1_000),
            is_connected: true,
            masters_linked: 3,
            reconnects: 4,
            unsafe_deltas: 0,
            cpu_ratio: 0.5,
            requests: 9,
            failures: 2,
            latency,
            builtins: Default::default(),
            names_known: 0,
            names_looked_up: 0,
            connections_displaced: 0,
            connections_busy: 1,
            connections_idle: 499,
            process,
        }))));
        for line in [
            "locust_users_per_worker 500",
            "locust_worker_users_max 1000",
            "locust_memory_limit_bytes 2000000000",
            "locust_worker_requests_total{result=\"ok\"} 7",
            "locust_worker_request_duration_seconds_bucket{le=\"0.005\"} 1",
            "locust_worker_request_duration_seconds_sum 0.043",
            "locust_worker_master_reconnects_total 4",
            "locust_worker_pool_connections{state=\"idle\"} 499",
        ] {
            assert!(has(&text, line), "{line}\n{text}");
        }
    }

    #[test]
    fn a_process_that_does_not_answer_still_tells_what_it_takes() {
        let text = text_of(None);
        assert!(text.contains("process_open_fds ") && text.contains("locust_build_info{"), "{text}");
    }
}
