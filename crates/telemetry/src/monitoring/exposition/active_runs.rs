//! The metrics of all active runs, by their ids, and of the queue.

use super::metric_set::MetricSet;
use super::run::PERCENTILES;
use crate::monitoring::metrics::LeaderMetrics;

impl MetricSet {
    pub(super) fn active_runs(&mut self, leader: &LeaderMetrics) {
        self.count("locust_runs_active", "Runs that are active.", leader.active_runs().count() as u64);
        self.count("locust_runs_queued", "Runs that wait for workers.", leader.queued_runs);
        let wanted = leader.workers_wanted.iter().map(|(group, count)| ([("group", &**group)], *count as f64));
        self.gauges("locust_workers_wanted", "Workers that active and queued runs want.", wanted);
        let missed = leader.missed_occurrences.iter().map(|(name, count)| ([("schedule", &**name)], *count));
        self.counters("locust_schedule_missed_total", "Occurrences that did not start.", missed);
        let ids: Vec<String> = leader.active_runs().map(|view| view.run.id.to_string()).collect();
        let runs = || {
            let named = ids.iter().zip(leader.active_runs());
            named.map(|(id, view)| (("run", id.as_str()), ("scenario", &*view.run.scenario), view))
        };
        let users = runs().map(|(run, scenario, view)| ([run, scenario], view.user_count as f64));
        self.gauges("locust_run_users", "Users of each active run.", users);
        let requests = runs().flat_map(|(run, scenario, view)| {
            let (requests, failures) = (view.total.requests, view.total.failures);
            let by_result = [("ok", requests.saturating_sub(failures)), ("failed", failures)];
            by_result.map(|(result, count)| ([run, scenario, ("result", result)], count))
        });
        self.counters("locust_run_requests_total", "Requests of each active run.", requests);
        // A counter moves to another instance with the leadership, which spoils its rate for a while.
        let rates = runs().flat_map(|(run, scenario, view)| {
            let (all, failed) = (view.total.current_rps, view.total.current_failures_per_s);
            [("ok", all - failed), ("failed", failed)].map(|(result, rate)| ([run, scenario, ("result", result)], rate))
        });
        let help = "Requests per second of each active run over the last 10 s.";
        self.gauges("locust_run_current_requests_per_second", help, rates);
        let latencies = runs().flat_map(|(run, scenario, view)| {
            PERCENTILES.into_iter().filter_map(move |(percentile, quantile)| {
                let latency_us = view.total.current_latency.quantile_us(quantile)?;
                Some(([run, scenario, ("percentile", percentile)], latency_us as f64 / 1e6))
            })
        });
        let help = "Percentiles of the latencies of each active run over the last 10 s.";
        self.gauges("locust_run_current_latency_seconds", help, latencies);
    }
}
