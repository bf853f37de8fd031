//! `stream` of a request.

use std::time::Duration;

use akrida_document::node::NodeValue;
use akrida_model::http::StreamFormat;
use akrida_model::limits::WAIT_MAX;
use akrida_model::stats::metrics::StreamMetric;

use super::Decoder;
use super::cursor::Cursor;
use super::keys::{EVENT_MATCH, STREAM};
use crate::check::Check;
use crate::limits::STREAM_EVENTS_MAX;
use crate::model::Step;
use crate::stream::{EventMatch, StreamRules, StreamedRequest};

const FORMATS: &[(&str, StreamFormat)] = &[("sse", StreamFormat::Sse), ("ndjson", StreamFormat::Ndjson)];

impl<'n> Decoder<'n> {
    /// A step whose key `kind` is a method or `request`, with or without `stream`.
    pub(super) fn request_or_stream(&mut self, cursor: &Cursor<'n>, kind: &str) -> Option<Step> {
        let request = self.request_step(cursor, kind);
        let NodeValue::Map(entries) = &cursor.node.value else { return None };
        let Some(entry) = entries.iter().find(|entry| entry.key == "stream") else {
            return Some(Step::Request(Box::new(request?)));
        };
        let (mut rules, mut request) = (self.stream_rules(&cursor.entry(entry))?, request?);
        for check in std::mem::take(&mut request.checks) {
            match check {
                Check::Status(_) | Check::Header { .. } | Check::Url(_) => request.checks.push(check),
                Check::Time(_) => rules.time_check = Some(check),
                _ => rules.checks.push(check),
            }
        }
        for mut extract in request.extracts.extract_if(.., |extract| extract.from.reads_body()) {
            let default = extract.default.take();
            rules.extracts.push((extract, default));
        }
        self.metrics.extend(StreamMetric::ALL.map(|metric| (metric.name(request.name.source()), metric.kind())));
        Some(Step::Stream(Box::new(StreamedRequest { request, rules })))
    }

    fn stream_rules(&mut self, cursor: &Cursor<'n>) -> Option<StreamRules> {
        let plain = |format| StreamRules {
            format,
            filter: None,
            until: None,
            fail_on: None,
            count: None,
            duration: None,
            idle_timeout: None,
            checks: Vec::new(),
            time_check: None,
            extracts: Vec::new(),
        };
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            return self.word(cursor, FORMATS).map(plain);
        }
        let object = self.object(cursor, &STREAM)?;
        let format = self.optional(&object, "format", |decoder, at| decoder.word(at, FORMATS));
        let known_format = format.flatten();
        let filter = self.optional(&object, "filter", |decoder, at| decoder.event_match(at, known_format));
        let until = self.optional(&object, "until", |decoder, at| decoder.event_match(at, known_format));
        let fail_on = self.optional(&object, "fail_on", |decoder, at| decoder.event_match(at, known_format));
        let count = self.optional(&object, "count", |decoder, at| decoder.whole(at, 1, STREAM_EVENTS_MAX));
        let duration = self.optional(&object, "for", Self::positive_duration);
        let idle_timeout = self.optional(&object, "idle_timeout", Self::timeout);
        let Some(format) = format? else {
            self.problem(cursor, "expected the key `format`: one of sse, ndjson");
            return None;
        };
        let (filter, until, count, duration, idle_timeout) = (filter?, until?, count?, duration?, idle_timeout?);
        Some(StreamRules { filter, until, fail_on: fail_on?, count, duration, idle_timeout, ..plain(format) })
    }

    pub(super) fn positive_duration(&mut self, cursor: &Cursor<'n>) -> Option<Duration> {
        let duration = self.duration(cursor, "a duration such as `30s`", WAIT_MAX)?;
        if duration.is_zero() {
            self.problem(cursor, "expected a duration above 0, such as `30s`");
            return None;
        }
        Some(duration)
    }

    /// A text that the data contains, or an object.
    fn event_match(&mut self, cursor: &Cursor<'n>, format: Option<StreamFormat>) -> Option<EventMatch> {
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            // Without quotes, YAML reads [DONE] as a list.
            self.text(cursor, "a quoted string, such as \"[DONE]\", or an object")?;
            let checks = self.body_texts(cursor, Check::BodyContains)?;
            return Some(EventMatch { checks, ..EventMatch::default() });
        }
        let object = self.object(cursor, &EVENT_MATCH)?;
        let mut found = EventMatch::default();
        self.all(object.given(EVENT_MATCH.keys), |decoder, (key, at)| {
            match key {
                "event" if format == Some(StreamFormat::Ndjson) => {
                    decoder.problem(&at, "only server-sent events have a type; use `json` for a field of the line");
                    return None;
                }
                "event" => found.event = Some(decoder.text(&at, "the type of an event")?.into()),
                "equals" => found.equals = Some(decoder.text(&at, "a quoted string, such as \"[DONE]\"")?.into()),
                "contains" => found.checks.extend(decoder.body_texts(&at, Check::BodyContains)?),
                "regex" => found.checks.extend(decoder.body_patterns(&at)?),
                _ => found.checks.extend(decoder.json_checks(&at)?),
            }
            Some(())
        })?;
        Some(found)
    }
}
