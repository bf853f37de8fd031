//! Metrics: the built-in ones, those that a scenario declares, and the trends of streamed responses.

pub mod builtin;
mod fixed;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use self::fixed::{Fixed, InvalidNumber};
pub use self::values::MetricValues;
use super::script::CHECK_PREFIX;
use super::text::cut_at;
use crate::limits::{
    ENDPOINT_NAME_CHARS_MAX, METRIC_NAME_CHARS_MAX, METRICS_MAX, OTHER, SCRIPT_SERIES_MAX, STREAM_NAMES_MAX,
};

/// How the values of a metric are aggregated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MetricKind {
    /// Their sum. None is negative.
    Counter,
    /// The share of those that are true, which are recorded as 1.
    Rate,
    /// The last by plan time, with minimum and maximum.
    Gauge,
    /// Their distribution.
    Trend,
    /// A trend of seconds, whose millionths are microseconds.
    Time,
}

impl MetricKind {
    /// Its name in scenarios and reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Rate => "rate",
            Self::Gauge => "gauge",
            Self::Trend | Self::Time => "trend",
        }
    }

    /// Whether it has percentiles.
    #[must_use]
    pub fn is_trend(self) -> bool {
        matches!(self, Self::Trend | Self::Time)
    }

    /// The value that is recorded for a number.
    ///
    /// # Errors
    /// If a counter would shrink.
    pub fn accept(self, number: Fixed) -> Result<Fixed, InvalidNumber> {
        match self {
            Self::Counter if number.0 < 0 => Err(InvalidNumber::Negative),
            Self::Rate => Ok(Fixed::whole((number.0 != 0).into())),
            _ => Ok(number),
        }
    }
}

/// The metrics of a scenario, by name.
pub type MetricKinds = BTreeMap<Arc<str>, MetricKind>;

/// Whether a scenario may declare a metric of this name. Such a name has no space, unlike that of a [`StreamMetric`].
#[must_use]
pub fn is_metric_name(name: &str) -> bool {
    name.len() <= METRIC_NAME_CHARS_MAX
        && name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// A trend that is kept for each name of a streamed request, as in `first_event /chat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamMetric {
    /// From the start of the request to its first event.
    FirstEvent,
    /// From one event to the next.
    EventGap,
    /// Events per second of one stream, between its first event and its last.
    EventsPerS,
}

impl StreamMetric {
    pub const ALL: [Self; 3] = [Self::FirstEvent, Self::EventGap, Self::EventsPerS];

    /// The first word of its name.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::FirstEvent => "first_event",
            Self::EventGap => "event_gap",
            Self::EventsPerS => "events_per_s",
        }
    }

    #[must_use]
    pub fn kind(self) -> MetricKind {
        if self == Self::EventsPerS { MetricKind::Trend } else { MetricKind::Time }
    }

    /// Its name for requests of this name, which is truncated as in the statistics.
    #[must_use]
    pub fn name(self, request: &str) -> Arc<str> {
        let truncated = cut_at(request, ENDPOINT_NAME_CHARS_MAX - 1);
        format!("{} {}", self.as_str(), truncated.as_deref().unwrap_or(request)).into()
    }

    /// The inverse of [`Self::name`].
    #[must_use]
    pub fn split(name: &str) -> Option<(Self, &str)> {
        let (word, request) = name.split_once(' ')?;
        Self::ALL.into_iter().find(|metric| metric.as_str() == word).map(|metric| (metric, request))
    }
}

/// Metrics that share a limit.
#[derive(Clone, Copy, PartialEq)]
enum Family {
    Stream(StreamMetric),
    Check,
    Tagged,
    Plain,
}

impl Family {
    fn from_name(name: &str) -> Self {
        match StreamMetric::split(name) {
            Some((metric, _)) => Self::Stream(metric),
            None if name.starts_with(CHECK_PREFIX) => Self::Check,
            None if name.ends_with('}') => Self::Tagged,
            None => Self::Plain,
        }
    }

    fn is_full<V>(self, known: &BTreeMap<Arc<str>, V>) -> bool {
        let limit = match self {
            Self::Stream(_) => STREAM_NAMES_MAX,
            Self::Check | Self::Tagged => SCRIPT_SERIES_MAX,
            Self::Plain => METRICS_MAX,
        };
        known.len() >= limit && known.keys().filter(|name| Self::from_name(name) == self).count() >= limit
    }
}

/// The name under which a metric is kept beside the known ones: its own, "(other)" for a stream beyond the limit, or none.
fn admit<V>(known: &BTreeMap<Arc<str>, V>, name: &Arc<str>) -> Option<Arc<str>> {
    let family = Family::from_name(name);
    if known.contains_key(name) || !family.is_full(known) {
        return Some(Arc::clone(name));
    }
    match family {
        Family::Stream(metric) => Some(metric.name(OTHER)),
        Family::Check => Some(format!("{CHECK_PREFIX}{OTHER}").into()),
        Family::Tagged | Family::Plain => None,
    }
}

/// The values of all metrics that have any, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metrics(pub BTreeMap<Arc<str>, MetricValues>);

impl Metrics {
    /// Whether further custom metrics are dropped.
    #[must_use]
    pub fn is_full(&self) -> bool {
        Family::Plain.is_full(&self.0)
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds what was recorded elsewhere or at another time.
    pub fn merge(&mut self, other: &Self) {
        for (name, values) in &other.0 {
            if let Some(name) = admit(&self.0, name) {
                self.0.entry(name).or_insert_with(|| MetricValues::new(values.kind())).merge(values);
            }
        }
    }

    /// The names and values of one kind, without those of streams.
    pub fn select(&self, kind: MetricKind) -> impl Iterator<Item = (&str, &MetricValues)> {
        let all = self.0.iter().map(|(name, values)| (&**name, values));
        all.filter(move |(name, values)| values.kind() == kind && StreamMetric::split(name).is_none())
    }

    /// The values of one trend of streams, by the name of the request.
    pub fn select_streams(&self, wanted: StreamMetric) -> impl Iterator<Item = (&str, &MetricValues)> {
        self.0.iter().filter_map(move |(name, values)| {
            let (metric, request) = StreamMetric::split(name)?;
            (metric == wanted).then_some((request, values))
        })
    }

    /// The same with the declared metrics that have no value yet.
    #[must_use]
    pub fn with_declared(&self, declared: &MetricKinds) -> Self {
        let mut all = self.clone();
        for (name, kind) in declared.iter().filter(|(name, _)| is_metric_name(name)) {
            all.0.entry(Arc::clone(name)).or_insert_with(|| MetricValues::new(*kind));
        }
        all
    }

    /// When a stream last had an event, in plan time.
    #[must_use]
    pub fn last_event_us(&self) -> Option<u64> {
        let of_events = self.0.values().filter(|values| values.kind() == MetricKind::Time);
        of_events.map(MetricValues::last_at_us).max()
    }
}

/// A handle to a metric of one [`MetricRecorder`]; valid for as long as the recorder lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetricId(usize);

/// Records the values of metrics until they are drained.
#[derive(Debug, Default)]
pub struct MetricRecorder {
    ids: BTreeMap<Arc<str>, MetricId>,
    values: Vec<MetricValues>,
}

impl MetricRecorder {
    /// The handle of a metric, new or known. Beyond the limit it is one that records nothing.
    pub fn metric(&mut self, name: &Arc<str>, kind: MetricKind) -> MetricId {
        let Some(name) = admit(&self.ids, name) else { return MetricId(usize::MAX) };
        *self.ids.entry(name).or_insert_with(|| {
            self.values.push(MetricValues::new(kind));
            MetricId(self.values.len() - 1)
        })
    }

    /// Records a value at an instant of plan time.
    pub fn record(&mut self, metric: MetricId, value: Fixed, at_us: u64) {
        if let Some(values) = self.values.get_mut(metric.0) {
            values.record(value, at_us);
        }
    }

    pub(super) fn drain(&mut self) -> Metrics {
        let drained = self.ids.iter().filter_map(|(name, id)| {
            let values = &mut self.values[id.0];
            let empty = MetricValues::new(values.kind());
            (values.count() > 0).then(|| (Arc::clone(name), std::mem::replace(values, empty)))
        });
        Metrics(drained.collect())
    }
}
