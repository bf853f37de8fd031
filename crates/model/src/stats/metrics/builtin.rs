//! The table of built-in metrics. Thresholds, reports and exporters iterate over it, so a new one is a row here.

use std::sync::Arc;

use super::{Fixed, MetricKind, MetricValues, Metrics};
use crate::stats::client_paths::ClientPath;
use crate::stats::histogram::Histogram;
use crate::stats::measurements::{Arrivals, Measurements};

/// Begins each name. No declared metric can have it.
pub const PREFIX: &str = "akrida.";

/// Requests that are left out because they were sent before the statistics were reset.
pub const SENT_BEFORE_RESET: Builtin = Builtin::counter("akrida.sent_before_reset");
/// Requests that were written to the wire in full and then answered, failed or timed out, redirects included.
pub const HTTP_EXCHANGES: Builtin = Builtin::counter("akrida.http_exchanges");
/// Requests in flight that were cut off because the run stopped.
pub const INTERRUPTED: Builtin = Builtin::counter("akrida.interrupted");
/// How late the generator started what it had planned: users, tasks after a wait, arrivals.
pub const SCHEDULE_LAG: Builtin = Builtin::time("akrida.schedule_lag");
/// Requests whose latency arrived rounded to two digits and whole milliseconds, as Locust reports it.
pub const ROUNDED_LATENCIES: Builtin = Builtin::counter("akrida.rounded_latencies");
/// Arrivals that were due, as the arbiters drew them.
pub const ARRIVALS_DUE: Builtin = Builtin::counter("akrida.arrivals_due");
/// Arrivals that a user took up.
pub const ARRIVALS_STARTED: Builtin = Builtin::counter("akrida.arrivals_started").only_if(has_arrivals);
/// Arrivals for which no user was free when they were due; they are started or dropped later.
pub const ARRIVALS_LATE: Builtin = Builtin::counter("akrida.arrivals_late").only_if(has_arrivals);
/// Arrivals that were given up: by policy, after waiting too long, or because the run stopped.
pub const ARRIVALS_DROPPED: Builtin = Builtin::counter("akrida.arrivals_dropped").only_if(has_arrivals);
/// Tasks that were queued or running when an interval ended. Counted only in a capacity search.
pub const UNFINISHED_TASKS: Builtin = Builtin::counter("akrida.unfinished_tasks");
/// Requests that could not be built.
pub const UNSENT: Builtin = Builtin::sum("akrida.unsent", |all| all.omissions.count_unsent(|_| true));
/// Pauses of users that did nothing but fail before any request.
pub const BUSY_LOOP_PAUSES: Builtin = Builtin::counter("akrida.busy_loop_pauses");
/// Answers that are no samples, since their request is sent again with other credentials.
pub const AUTH_RETRIES: Builtin = Builtin::counter("akrida.auth_retries");
/// Redirects and forms that led to another origin, where headers of the scenario were left out.
pub const CREDENTIALS_WITHHELD: Builtin = Builtin::counter("akrida.credentials_withheld");
/// OAuth 2 refresh tokens that the provider rejected.
pub const REJECTED_REFRESHES: Builtin = Builtin::counter("akrida.rejected_refreshes");
/// How long requests waited for an OAuth 2 token. It is no part of their latency.
pub const TOKEN_WAIT: Builtin = Builtin::time("akrida.token_wait");
/// How long requests of a locustfile waited for a pooled connection. It is part of their latency, as in Locust.
pub const POOL_WAIT: Builtin = Builtin::time("akrida.pool_wait");
/// How long a Locust process was blocked at least, for each time that it was for about a second or more.
pub const PROCESS_STALL: Builtin = Builtin::time("akrida.process_stall");
/// TLS handshakes in which the server showed its certificate.
pub const FULL_HANDSHAKES: Builtin = Builtin::counter("akrida.tls_full_handshakes").only_if(has_handshakes);
/// TLS handshakes that resumed an earlier session.
pub const RESUMED_HANDSHAKES: Builtin = Builtin::counter("akrida.tls_resumed_handshakes").only_if(has_handshakes);
/// HTTP responses with another status than 200, failed ones included.
pub const RESPONSES_NOT_200: Builtin = Builtin::counter("akrida.responses_not_200");
/// WebSocket replies that were measured from a later message than their own.
pub const OVERLAPPING_REPLIES: Builtin = Builtin::counter("akrida.overlapping_replies");
/// Iterations of a script that were cut off.
pub const INTERRUPTED_ITERATIONS: Builtin = Builtin::counter("akrida.interrupted_iterations");
/// For those among them that seem to have hung: how long their VU had been without any sample.
pub const ITERATION_STALLS: Builtin = Builtin::time("akrida.iteration_stalls");
/// Seconds in which the process of a script did not run.
pub const SCRIPT_PAUSED_S: Builtin = Builtin::counter("akrida.script_paused_s");
/// Intervals by whose end a user had got no row of a file that has one for each user.
pub const INTERVALS_WITHOUT_USER_ROWS: Builtin = Builtin::counter("akrida.intervals_without_user_rows");
/// Stops of users that took one of Locust's own workers longer than the stop timeout. It then kills them, and reports
/// neither their open requests nor how long they had waited.
pub const STOP_TIMEOUTS: Builtin = Builtin::counter("akrida.stop_timeouts");
/// Intervals in which such a worker lacked users that had ended. It does not report why they have.
pub const INTERVALS_WITH_UNEXPLAINED_ENDS: Builtin = Builtin::counter("akrida.intervals_with_unexplained_ends");
/// How long after its stop the last report of such a worker came.
pub const LAST_REPORT_DELAY: Builtin = Builtin::time("akrida.last_report_delay");

const ALL: &[Builtin] = &[
    SENT_BEFORE_RESET,
    HTTP_EXCHANGES,
    INTERRUPTED,
    SCHEDULE_LAG,
    ARRIVALS_STARTED,
    ARRIVALS_LATE,
    ARRIVALS_DROPPED,
    Builtin::sum("akrida.generator_errors", |all| all.generator_errors.values().copied().fold(0, u64::saturating_add)),
    ROUNDED_LATENCIES,
    UNSENT,
    AUTH_RETRIES,
    RESPONSES_NOT_200,
    REJECTED_REFRESHES,
    TOKEN_WAIT,
    POOL_WAIT,
    PROCESS_STALL,
    FULL_HANDSHAKES,
    RESUMED_HANDSHAKES,
    INTERRUPTED_ITERATIONS,
    Builtin::sum("akrida.client_fast", |all| all.client_paths.requests(ClientPath::Fast)).only_if(has_paths),
    Builtin::sum("akrida.client_transport", |all| all.client_paths.requests(ClientPath::Transport)).only_if(has_paths),
    Builtin::sum("akrida.client_stock", |all| all.client_paths.requests(ClientPath::Stock)).only_if(has_paths),
];

/// Rows that only decisions read, and no output lists.
const INTERNAL: &[Builtin] = &[
    ARRIVALS_DUE,
    UNFINISHED_TASKS,
    BUSY_LOOP_PAUSES,
    CREDENTIALS_WITHHELD,
    OVERLAPPING_REPLIES,
    ITERATION_STALLS,
    SCRIPT_PAUSED_S,
    INTERVALS_WITHOUT_USER_ROWS,
    STOP_TIMEOUTS,
    INTERVALS_WITH_UNEXPLAINED_ENDS,
    LAST_REPORT_DELAY,
];

fn has_arrivals(all: &Measurements) -> bool {
    all.arrivals() != Arrivals::default()
}

fn has_handshakes(all: &Measurements) -> bool {
    all.builtins.0.keys().any(|name| name.starts_with("akrida.tls_"))
}

fn has_paths(all: &Measurements) -> bool {
    !all.client_paths.is_empty()
}

fn is_internal(name: &str) -> bool {
    INTERNAL.iter().any(|builtin| builtin.name == name)
}

/// A counter or a time that any run may have. Neither its name nor its kind changes once it is released.
#[derive(Debug)]
pub struct Builtin {
    name: &'static str,
    kind: MetricKind,
    /// Set for a counter that is not recorded, but the sum of another table.
    sum: Option<fn(&Measurements) -> u64>,
    is_measured: fn(&Measurements) -> bool,
}

impl Builtin {
    const fn counter(name: &'static str) -> Self {
        Self { name, kind: MetricKind::Counter, sum: None, is_measured: |_| true }
    }

    const fn time(name: &'static str) -> Self {
        Self { kind: MetricKind::Time, ..Self::counter(name) }
    }

    const fn sum(name: &'static str, sum: fn(&Measurements) -> u64) -> Self {
        Self { sum: Some(sum), ..Self::counter(name) }
    }

    const fn only_if(self, is_measured: fn(&Measurements) -> bool) -> Self {
        Self { is_measured, ..self }
    }

    /// Whether a run with these totals measures it at all. If not, a count of 0 would mean nothing.
    #[must_use]
    pub fn is_measured(&self, total: &Measurements) -> bool {
        (self.is_measured)(total)
    }

    #[must_use]
    pub fn find(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|builtin| builtin.name == name)
    }

    /// The names of all, without the prefix.
    pub fn short_names() -> impl Iterator<Item = &'static str> + Clone {
        ALL.iter().map(|builtin| &builtin.name[PREFIX.len()..])
    }

    #[must_use]
    pub fn kind(&self) -> MetricKind {
        self.kind
    }

    /// How many values a table has of it.
    #[must_use]
    pub fn count_in(&self, table: &Metrics) -> u64 {
        table.0.get(self.name).map_or(0, MetricValues::count)
    }

    /// The microseconds that a table has of a time; `None` without any.
    #[must_use]
    pub fn times_in<'t>(&self, table: &'t Metrics) -> Option<&'t Histogram> {
        table.0.get(self.name).map(MetricValues::times)
    }

    /// Its name in reports.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.name
    }

    fn compute_sum(&self, measured: &Measurements) -> Option<MetricValues> {
        Some(self.sum?(measured)).filter(|count| *count > 0).map(MetricValues::from_count)
    }
}

impl Measurements {
    /// Records a value of a built-in metric.
    pub fn record(&mut self, metric: &Builtin, value: Fixed) {
        self.update(metric, |values| values.record(value, 0));
    }

    /// Adds to a built-in counter.
    pub fn add(&mut self, counter: &Builtin, count: u64) {
        if count > 0 {
            self.update(counter, |values| values.merge(&MetricValues::from_count(count)));
        }
    }

    /// Adds microseconds to a built-in time.
    pub fn add_times(&mut self, time: &Builtin, times: &Histogram) {
        if !times.is_empty() {
            self.update(time, |values| values.merge(&MetricValues::from_times(times)));
        }
    }

    /// [`Self::add`] as an expression.
    #[must_use]
    pub fn with(mut self, counter: &Builtin, count: u64) -> Self {
        self.add(counter, count);
        self
    }

    /// The value of a built-in counter that is recorded.
    #[must_use]
    pub fn count(&self, counter: &Builtin) -> u64 {
        counter.count_in(&self.builtins)
    }

    /// The microseconds of a built-in time; `None` without any.
    #[must_use]
    pub fn times(&self, time: &Builtin) -> Option<&Histogram> {
        time.times_in(&self.builtins)
    }

    /// The four counters of arrivals.
    #[must_use]
    pub fn arrivals(&self) -> Arrivals {
        let [due, started, late, dropped] =
            [ARRIVALS_DUE, ARRIVALS_STARTED, ARRIVALS_LATE, ARRIVALS_DROPPED].map(|counter| self.count(&counter));
        Arrivals { due, started, late, dropped }
    }

    /// Adds to the four counters of arrivals.
    #[must_use]
    pub fn with_arrivals(self, Arrivals { due, started, late, dropped }: Arrivals) -> Self {
        self.with(&ARRIVALS_DUE, due)
            .with(&ARRIVALS_STARTED, started)
            .with(&ARRIVALS_LATE, late)
            .with(&ARRIVALS_DROPPED, dropped)
    }

    /// The built-in metrics that have values, also those that only newer workers know.
    #[must_use]
    pub fn collect_builtins(&self) -> Metrics {
        let recorded = self.builtins.0.iter().filter(|(name, _)| !is_internal(name));
        let sums = ALL.iter().filter_map(|builtin| Some((builtin.name.into(), builtin.compute_sum(self)?)));
        Metrics(recorded.map(|(name, values)| (Arc::clone(name), values.clone())).chain(sums).collect())
    }

    /// The values of a custom or built-in metric, if it has any.
    #[must_use]
    pub fn find_metric(&self, name: &str) -> Option<MetricValues> {
        let recorded = self.metrics.0.get(name).or_else(|| self.builtins.0.get(name).filter(|_| !is_internal(name)));
        recorded.cloned().or_else(|| Builtin::find(name)?.compute_sum(self))
    }

    fn update(&mut self, metric: &Builtin, update: impl FnOnce(&mut MetricValues)) {
        match self.builtins.0.get_mut(metric.name) {
            Some(values) => update(values),
            None => update(self.builtins.0.entry(metric.name.into()).or_insert(MetricValues::new(metric.kind))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recorded_rows_and_those_of_newer_builds_merge_into_one_table() {
        let mut one = Measurements::default().with(&HTTP_EXCHANGES, 4).with(&UNFINISHED_TASKS, 1);
        one.record(&SCHEDULE_LAG, Fixed(1_234));
        one.record(&SENT_BEFORE_RESET, Fixed::whole(1));
        one.record(&Builtin::time("akrida.later"), Fixed(7));
        let mut all = one.clone();
        all.merge(&one);
        let table = all.collect_builtins().0;
        let sums: Vec<_> = table.iter().map(|(name, values)| (&name[PREFIX.len()..], values.sum().0)).collect();
        assert_eq!(
            sums,
            [("http_exchanges", 8_000_000), ("later", 14), ("schedule_lag", 2_468), ("sent_before_reset", 2_000_000)]
        );
        assert!(table.iter().all(|(name, values)| all.find_metric(name).as_ref() == Some(values)));
        assert_eq!(all.find_metric("akrida.interrupted"), None);
    }
}
