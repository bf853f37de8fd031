//! `thresholds`: strings, or objects that also specify when to evaluate and whether to stop the run.

use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_document::node::NodeValue;
use akrida_model::limits::THRESHOLD_SPAN_MAX;
use akrida_notice::limits::SELECTORS_MAX;
use akrida_notice::selector::Selector;

use super::Decoder;
use super::cursor::Cursor;
use super::keys::THRESHOLD;
use crate::limits::THRESHOLDS_MAX;

const EXAMPLE: &str = "a threshold such as `p95(/path) < 300ms`";

impl<'n> Decoder<'n> {
    /// The value of `thresholds`.
    pub(super) fn thresholds(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Threshold>> {
        let Some(items) = cursor.items() else {
            self.wrong_kind(cursor, "a list of thresholds");
            return None;
        };
        if items.len() > THRESHOLDS_MAX {
            self.problem(cursor, format!("found {} thresholds, at most {THRESHOLDS_MAX} are allowed", items.len()));
            return None;
        }
        self.all(items, |decoder, item| decoder.threshold(&item))
    }

    /// The value of `accept_gaps` or `fail_on`: one text or a list of them.
    pub(super) fn selectors(
        &mut self,
        cursor: &Cursor<'n>,
        parse: fn(&str) -> Result<Selector, String>,
    ) -> Option<Vec<Selector>> {
        let items = cursor.items().unwrap_or_else(|| vec![cursor.clone()]);
        if items.len() > SELECTORS_MAX {
            self.problem(cursor, format!("found {} codes, at most {SELECTORS_MAX} are allowed", items.len()));
            return None;
        }
        self.all(items, |decoder, item| {
            let text = decoder.text(&item, "a text such as `name_never_succeeded=/login`")?;
            parse(text).map_err(|reason| decoder.problem(&item, reason)).ok()
        })
    }

    fn threshold(&mut self, cursor: &Cursor<'n>) -> Option<Threshold> {
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            return self.expression(cursor, Options::default());
        }
        let object = self.object(cursor, &THRESHOLD)?;
        let abort = self.optional(&object, "abort", Self::switch);
        let after_s = self.optional(&object, "after", Self::whole_seconds);
        let Some(expression) = object.get("expr") else {
            self.problem(cursor, "expected the key `expr`");
            return None;
        };
        // The expression is checked even if an option is invalid and its value therefore unknown.
        let options = Options { abort: abort.flatten().unwrap_or(false), after_s: after_s.flatten() };
        let threshold = self.expression(&expression, options);
        abort.and(after_s).and(threshold)
    }

    fn expression(&mut self, cursor: &Cursor<'n>, options: Options) -> Option<Threshold> {
        let text = self.text(cursor, EXAMPLE)?;
        let checked = parse(text, options).map_err(|error| error.to_string()).and_then(|threshold| {
            if !self.has_invalid_metrics {
                threshold.check_metric(&self.metrics)?;
            }
            Ok(threshold)
        });
        match checked {
            Ok(threshold) => Some(threshold),
            Err(error) => {
                self.problem(cursor, error);
                None
            }
        }
    }

    fn whole_seconds(&mut self, cursor: &Cursor<'n>) -> Option<u32> {
        let duration = self.duration(cursor, "a duration in whole seconds such as `10s`", THRESHOLD_SPAN_MAX)?;
        if duration.subsec_nanos() > 0 {
            self.problem(
                cursor,
                "thresholds are evaluated once a second, expected a duration in whole seconds such as `10s`",
            );
            return None;
        }
        Some(duration.as_secs() as u32)
    }
}
