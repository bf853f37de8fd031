//! `observe`: the queries that watch the target.

use std::time::Duration;

use akrida_document::cursor::Cursor;
use akrida_model::observe::{EVERY_S_MAX, ObserveSpec, ServerAccess};
use akrida_model::stats::metrics::MetricKind;
use akrida_text::environment::EnvironmentVariable;

use super::Decoder;
use super::keys::OBSERVE;
use crate::model::Observe;

impl<'n> Decoder<'n> {
    /// Each query declares a trend.
    pub(super) fn observe(&mut self, cursor: &Cursor<'n>) -> Option<Observe> {
        // Thresholds on its names would repeat the problem.
        let had_invalid_metrics = std::mem::replace(&mut self.has_invalid_metrics, true);
        let object = self.object(cursor, &OBSERVE)?;
        let access = self.optional(&object, "prometheus", |decoder, at| {
            let text = decoder.text_or_environment(at, "a URL")?;
            ServerAccess::parse(&text).map_err(|reason| decoder.problem(at, reason)).ok()
        });
        let every_s = self.optional(&object, "every", Self::query_interval_s);
        let headers = self.optional(&object, "headers", Self::query_headers);
        let spec = self.optional(&object, "queries", Self::queries)?.unwrap_or_default();
        let (access, headers) = (access?, headers?.unwrap_or_default());
        if access.is_none() && !headers.is_empty() {
            self.problem(cursor, "`headers` are for the server that `prometheus` names; expected that key");
            return None;
        }
        self.has_invalid_metrics = had_invalid_metrics;
        let spec = ObserveSpec {
            url: access.as_ref().map(ServerAccess::public_url).unwrap_or_default(),
            every_s: every_s?.unwrap_or(1),
            ..spec
        };
        Some(Observe { spec, access: access.map(|access| ServerAccess { headers, ..access }) })
    }

    fn queries(&mut self, cursor: &Cursor<'n>) -> Option<ObserveSpec> {
        let mut spec = ObserveSpec::default();
        for entry in self.entries(cursor, "an object of names and their PromQL queries")? {
            let at = cursor.entry(entry);
            spec.add(&entry.key, self.text(&at, "a PromQL query")?).map_err(|reason| self.problem(&at, reason)).ok()?;
            if self.metrics.insert(entry.key.as_str().into(), MetricKind::Trend).is_some() {
                self.problem(&at, format!("`{}` is the name of a metric, and a query needs another one", entry.key));
                return None;
            }
        }
        Some(spec)
    }

    fn query_interval_s(&mut self, cursor: &Cursor<'n>) -> Option<u64> {
        let every = self.duration(cursor, "the time between queries", Duration::from_secs(EVERY_S_MAX))?;
        if every.is_zero() || every.subsec_nanos() > 0 {
            self.problem(cursor, format!("expected whole seconds, from 1s to {EVERY_S_MAX}s"));
            return None;
        }
        Some(every.as_secs())
    }

    fn query_headers(&mut self, cursor: &Cursor<'n>) -> Option<Vec<(String, String)>> {
        let entries = self.entries(cursor, "an object of headers")?;
        self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            Some((
                decoder.header_name(&at, &entry.key)?.to_string(),
                decoder.text_or_environment(&at, "the value of a header")?,
            ))
        })
    }

    pub(super) fn text_or_environment(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<String> {
        let text = self.text(cursor, what)?;
        let value = match EnvironmentVariable::parse(text) {
            Some(variable) => variable.value((self.read_file)(&variable.key())),
            None if EnvironmentVariable::meant_in(text).is_some() || text.contains("{{") => {
                Err("expected plain text, or one `${NAME}` as the whole value".to_owned())
            }
            None => Ok(text.to_owned()),
        };
        value.map_err(|message| self.problem(cursor, message)).ok()
    }
}
