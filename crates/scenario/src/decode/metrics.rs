//! `metrics`, and the `record` step.

use std::sync::Arc;

use akrida_criteria::threshold::custom::undeclared;
use akrida_model::limits::{METRIC_NAME_CHARS_MAX, METRICS_MAX};
use akrida_model::stats::metrics::{MetricKind, is_metric_name};
use akrida_text::excerpt::shown;

use super::Decoder;
use super::cursor::{Cursor, Object};
use crate::metrics::{Recording, metric_value};
use crate::model::ValueTemplate;

const KINDS: [MetricKind; 4] = [MetricKind::Counter, MetricKind::Rate, MetricKind::Gauge, MetricKind::Trend];

impl<'n> Decoder<'n> {
    /// Notes the metrics of a document, before anything that names them.
    pub(super) fn declare_metrics(&mut self, document: &Object<'n>) {
        let Some(cursor) = document.get("metrics") else { return };
        self.has_invalid_metrics = self.declarations(&cursor).is_none();
    }

    fn declarations(&mut self, cursor: &Cursor<'n>) -> Option<Vec<()>> {
        let entries =
            self.entries(cursor, "an object of metric names and their kinds, such as `{ orders: counter }`")?;
        if entries.len() > METRICS_MAX {
            self.problem(cursor, format!("found {} metrics, at most {METRICS_MAX} are allowed", entries.len()));
            return None;
        }
        self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            if !is_metric_name(&entry.key) {
                let allowed =
                    format!("up to {METRIC_NAME_CHARS_MAX} letters from a to z, digits and `_`, no digit first");
                decoder.problem(&at, format!("invalid metric name `{}`; allowed: {allowed}", shown(&entry.key)));
                return None;
            }
            let kind = decoder.word(&at, &KINDS.map(|kind| (kind.as_str(), kind)))?;
            decoder.metrics.insert(entry.key.as_str().into(), kind);
            Some(())
        })
    }

    /// The value of `record`.
    pub(super) fn recordings(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Recording>> {
        let entries = self.entries(cursor, "an object of metrics and their values, such as `{ orders: 1 }`")?;
        self.first_record.get_or_insert_with(|| cursor.path.clone());
        self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            let value = decoder.value(&at);
            let declared = decoder.metrics.get(entry.key.as_str()).filter(|_| is_metric_name(&entry.key));
            let Some(&kind) = declared else {
                if !decoder.has_invalid_metrics {
                    let message = undeclared(&entry.key, &decoder.metrics);
                    decoder.problems.add(entry.at, &at.path, message);
                }
                return None;
            };
            let value = value?;
            if let ValueTemplate::Literal(literal) = &value
                && let Err(reason) = metric_value(kind, literal)
            {
                decoder.problem(&at, format!("the value {reason}"));
                return None;
            }
            Some(Recording { name: entry.key.as_str().into(), kind, value })
        })
    }

    /// The name of a request or a group. Thresholds name these as they name metrics, so the names must differ.
    pub(super) fn endpoint_name(&mut self, cursor: &Cursor<'n>, name: &str, what: &str) -> Option<Arc<str>> {
        if self.metrics.contains_key(name) {
            self.problem(cursor, format!("`{name}` is the name of a metric, and {what} needs another one"));
            return None;
        }
        self.name(cursor, name, what)
    }
}
