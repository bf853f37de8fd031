//! The table of built-in metrics. Thresholds, reports and exporters iterate over it, so a new one is a row here.

use self::Source::{Count, Recorded, Times};
use super::{Fixed, MetricKind, MetricValues, Metrics};
use crate::stats::client_paths::ClientPath;
use crate::stats::histogram::Histogram;
use crate::stats::measurements::{Arrivals, Measurements};

/// Begins each name. No declared metric can have it.
pub const PREFIX: &str = "akrida.";

/// Requests that are left out because they were sent before the statistics were reset.
pub const SENT_BEFORE_RESET: Builtin = Builtin::new("akrida.sent_before_reset", Recorded(MetricKind::Counter));

const ALL: &[Builtin] = &[
    SENT_BEFORE_RESET,
    Builtin::new("akrida.http_exchanges", Count(|all| all.http_exchanges)),
    Builtin::new("akrida.interrupted", Count(|all| all.interrupted)),
    Builtin::new("akrida.schedule_lag", Times(|all| all.schedule_lag.as_ref())),
    Builtin::new("akrida.arrivals_started", Count(|all| all.arrivals.started)).only_if(has_arrivals),
    Builtin::new("akrida.arrivals_late", Count(|all| all.arrivals.late)).only_if(has_arrivals),
    Builtin::new("akrida.arrivals_dropped", Count(|all| all.arrivals.dropped)).only_if(has_arrivals),
    Builtin::new(
        "akrida.generator_errors",
        Count(|all| all.generator_errors.values().copied().fold(0, u64::saturating_add)),
    ),
    Builtin::new("akrida.rounded_latencies", Count(|all| all.rounded_latencies)),
    Builtin::new("akrida.client_fast", Count(|all| all.client_paths.requests(ClientPath::Fast))).only_if(has_paths),
    Builtin::new("akrida.client_transport", Count(|all| all.client_paths.requests(ClientPath::Transport)))
        .only_if(has_paths),
    Builtin::new("akrida.client_stock", Count(|all| all.client_paths.requests(ClientPath::Stock))).only_if(has_paths),
];

fn has_arrivals(all: &Measurements) -> bool {
    all.arrivals != Arrivals::default()
}

fn has_paths(all: &Measurements) -> bool {
    !all.client_paths.is_empty()
}

/// A counter or a time that any run may have. Neither its name nor its kind changes once it is released.
#[derive(Debug)]
pub struct Builtin {
    name: &'static str,
    source: Source,
    is_measured: fn(&Measurements) -> bool,
}

/// Where its values are. Those of 0.2.0 have fields of their own, which are part of its formats.
#[derive(Debug)]
enum Source {
    Recorded(MetricKind),
    Count(fn(&Measurements) -> u64),
    Times(fn(&Measurements) -> Option<&Histogram>),
}

impl Builtin {
    const fn new(name: &'static str, source: Source) -> Self {
        Self { name, source, is_measured: |_| true }
    }

    const fn only_if(self, is_measured: fn(&Measurements) -> bool) -> Self {
        Self { is_measured, ..self }
    }

    /// Whether a run with these totals measures it at all. If not, a count of 0 would mean nothing.
    #[must_use]
    pub fn is_measured(&self, total: &Measurements) -> bool {
        (self.is_measured)(total)
    }

    /// The one of this name.
    #[must_use]
    pub fn find(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|builtin| builtin.name == name)
    }

    /// The names of all, without the prefix.
    pub fn short_names() -> impl Iterator<Item = &'static str> + Clone {
        ALL.iter().map(|builtin| &builtin.name[PREFIX.len()..])
    }

    /// How its values are aggregated.
    #[must_use]
    pub fn kind(&self) -> MetricKind {
        match self.source {
            Recorded(kind) => kind,
            Count(_) => MetricKind::Counter,
            Times(_) => MetricKind::Time,
        }
    }

    /// How many values a table has of it.
    #[must_use]
    pub fn count_in(&self, table: &Metrics) -> u64 {
        table.0.get(self.name).map_or(0, MetricValues::count)
    }

    fn read_field(&self, measured: &Measurements) -> Option<MetricValues> {
        let values = match self.source {
            Recorded(_) => return None,
            Count(read) => MetricValues::from_count(read(measured)),
            Times(read) => MetricValues::from_times(read(measured)?),
        };
        (values.count() > 0).then_some(values)
    }
}

impl Measurements {
    /// Records a value of a built-in metric.
    pub fn record(&mut self, metric: &Builtin, value: Fixed) {
        match self.builtins.0.get_mut(metric.name) {
            Some(values) => values,
            None => self.builtins.0.entry(metric.name.into()).or_insert(MetricValues::new(metric.kind())),
        }
        .record(value, 0);
    }

    /// The built-in metrics that have values, also those that only newer workers know.
    #[must_use]
    pub fn collect_builtins(&self) -> Metrics {
        let mut table = self.builtins.clone();
        table.0.extend(ALL.iter().filter_map(|builtin| Some((builtin.name.into(), builtin.read_field(self)?))));
        table
    }

    /// The values of a custom or built-in metric, if it has any.
    #[must_use]
    pub fn find_metric(&self, name: &str) -> Option<MetricValues> {
        let recorded = self.metrics.0.get(name).or_else(|| self.builtins.0.get(name));
        recorded.cloned().or_else(|| Builtin::find(name)?.read_field(self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_recorded_rows_and_those_of_newer_builds_merge_into_one_table() {
        let mut one = Measurements { http_exchanges: 4, ..Measurements::default() };
        one.schedule_lag.insert(Histogram::new(2)).record(1_234);
        one.record(&SENT_BEFORE_RESET, Fixed::whole(1));
        one.record(&Builtin::new("akrida.later", Recorded(MetricKind::Time)), Fixed(7));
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
