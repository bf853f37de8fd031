//! The metrics of one run.

use akrida_results::validity::Verdict;
use akrida_results::view::{EndpointView, RunView, Status};
use akrida_state::worker::LossReason;

use super::metric_set::MetricSet;

const STATES: [Status; 5] = [Status::Ready, Status::Spawning, Status::Running, Status::Stopping, Status::Stopped];
const VERDICTS: [Verdict; 3] = [Verdict::Valid, Verdict::Degraded, Verdict::Invalid];
pub(super) const PERCENTILES: [(&str, f64); 3] = [("50", 0.5), ("95", 0.95), ("99", 0.99)];
const LOSSES: [LossReason; 3] = [LossReason::Goodbye, LossReason::Silence, LossReason::Died];

impl MetricSet {
    /// Only an active run has users and rates; the other metrics of a run remain after it ends.
    pub(super) fn run(&mut self, run: &RunView) {
        let is_active = !matches!(run.status, Status::Ready | Status::Stopped);
        let while_active = |value: u64| if is_active { value } else { 0 };
        self.count("locust_users", "Users that exist on all workers.", while_active(run.user_count));
        self.count("locust_users_target", "Users that the run asks for.", while_active(run.run.target_users));
        let states = STATES.map(|state| ([("state", state.as_str())], f64::from(u8::from(state == run.status))));
        self.gauges("locust_test_state", "1 for the state of the run, 0 for all others.", states);
        let verdicts = VERDICTS.map(|verdict| {
            let holds = run.run.started_unix_ms > 0 && verdict == run.validity.verdict;
            ([("verdict", verdict.as_str())], f64::from(u8::from(holds)))
        });
        let help = "1 for the validity of the run, 0 for the other values.";
        self.gauges("locust_run_validity", help, verdicts);
        let verdicts =
            ["PASSED", "FAILED"].map(|word| ([("verdict", word)], f64::from(u8::from(word == run.verdict.as_str()))));
        self.gauges("locust_run_verdict", "1 for the verdict of the run once it has ended, otherwise 0.", verdicts);
        let (rps, failures_per_s) = (run.total.current_rps, run.total.current_failures_per_s);
        let errors_rate = if is_active && rps > 0.0 { (failures_per_s / rps).clamp(0.0, 1.0) } else { 0.0 };
        self.gauge("locust_errors_rate", "Failures per request over the last 10 s, from 0 to 1.", errors_rate);
        self.endpoints(&run.endpoints);
        self.custom(&run.metrics);
        self.builtins(&run.builtins);
        if is_active {
            self.current_latencies(run);
        }
        self.counter("locust_response_bytes_total", "Bytes of response bodies.", run.total.content_bytes);
        if let Some(lag) = &run.schedule_lag {
            let help = "How late workers started what was planned.";
            self.times("locust_schedule_lag_seconds", help, [([], lag)]);
        }
        let losses = LOSSES.map(|reason| {
            let lost = run.incidents.lost_workers.iter().filter(|lost| lost.reason == reason);
            ([("reason", reason.as_str())], lost.count() as u64)
        });
        self.counters("locust_worker_losses_total", "Workers that were lost while the run had load.", losses);
    }

    fn endpoints(&mut self, endpoints: &[EndpointView]) {
        let by_result = endpoints.iter().flat_map(|endpoint| {
            let labels =
                |result: &'static str| [("method", &*endpoint.method), ("name", &*endpoint.name), ("result", result)];
            let passed = endpoint.requests.saturating_sub(endpoint.failures);
            [(labels("ok"), passed), (labels("failed"), endpoint.failures)]
        });
        self.counters("locust_requests_total", "Requests of the run.", by_result);
        let latencies = endpoints
            .iter()
            .map(|endpoint| ([("method", &*endpoint.method), ("name", &*endpoint.name)], &endpoint.latency));
        let help = "How long requests took, failed ones included; in an open model from when they were due.";
        self.times("locust_request_duration_seconds", help, latencies);
    }

    /// The buckets of a histogram are so wide that percentiles taken from them may be twice too high. These are those of
    /// the reports.
    fn current_latencies(&mut self, run: &RunView) {
        let lines = run.endpoints.iter().chain([&run.total]);
        let percentiles = lines.flat_map(|line| {
            PERCENTILES.into_iter().filter_map(move |(percentile, quantile)| {
                let labels = [("method", &*line.method), ("name", &*line.name), ("percentile", percentile)];
                Some((labels, line.current_latency.quantile_us(quantile)? as f64 / 1e6))
            })
        });
        let help = "Percentiles of the latencies over the last 10 s; those of all requests have no method.";
        self.gauges("locust_current_latency_seconds", help, percentiles);
    }

    /// What alerts and panels need that compare something with nothing.
    pub(super) fn before_the_first_run(&mut self) {
        self.run(&RunView::before_the_first());
        self.exporter_run(&RunView::before_the_first());
    }
}
