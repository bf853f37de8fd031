//! The metrics of a worker.

use akrida_model::limits::LATENCY_DIGITS;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::builtin::SCHEDULE_LAG;

use super::metric_set::MetricSet;
use crate::monitoring::metrics::WorkerMetrics;

impl MetricSet {
    pub(super) fn worker(&mut self, worker: &WorkerMetrics) {
        self.count("locust_users_per_worker", "Users that this worker runs.", worker.users);
        if let Some(users_max) = worker.users_max {
            self.count("locust_worker_users_max", "The most users that this worker runs.", users_max);
        }
        self.flag("locust_worker_connected", "Whether this worker is registered with a leader.", worker.is_connected);
        self.count("locust_worker_masters_linked", "Masters that this worker has a link to.", worker.masters_linked);
        let help = "Links to masters that came up again after they had been up.";
        self.counter("locust_worker_master_reconnects_total", help, worker.reconnects);
        let help = "Seconds of statistics that a majority of masters has not acknowledged.";
        self.count("locust_worker_unacked_batches", help, worker.unsafe_deltas);
        let help = "Share of its core that the busiest thread with users takes, from 0 to 1.";
        self.gauge("locust_worker_cpu_ratio", help, worker.cpu_ratio);
        let passed = worker.requests.saturating_sub(worker.failures);
        let requests = [([("result", "ok")], passed), ([("result", "failed")], worker.failures)];
        self.counters("locust_worker_requests_total", "Requests of this worker since it started.", requests);
        let help = "How long requests of this worker took since it started, failed ones included.";
        self.times("locust_worker_request_duration_seconds", help, [([], &worker.latency)]);
        let help = "How late this worker started what was planned, since it started.";
        let none = Histogram::new(LATENCY_DIGITS);
        let lag = SCHEDULE_LAG.times_in(&worker.builtins).unwrap_or(&none);
        self.times("locust_worker_schedule_lag_seconds", help, [([], lag)]);
        let help = "Connections for which the addresses of the name were known.";
        self.counter("locust_worker_dns_cache_hits_total", help, worker.names_known);
        let help = "Look-ups of names for connections.";
        self.counter("locust_worker_dns_cache_misses_total", help, worker.names_looked_up);
        let help = "Idle connections that were closed because their user may keep no more (connection_pool_size).";
        self.counter("locust_worker_pool_displaced_total", help, worker.connections_displaced);
        let help = "Connections of users: busy with a request, or idle until the next.";
        let states = [("busy", worker.connections_busy), ("idle", worker.connections_idle)];
        let states = states.map(|(state, count)| ([("state", state)], count as f64));
        self.gauges("locust_worker_pool_connections", help, states);
        self.process(&worker.process);
    }
}
