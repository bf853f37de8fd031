//! The failures of a run: by their exact text, as Locust lists them, and grouped by cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::limits::OTHER;
use akrida_model::samples::{RequestSample, Samples};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::measurements::Measurements;
use akrida_text::excerpt::cut_text;
use akrida_text::failure_pattern::{align, collapse, generalize};
use serde::{Deserialize, Serialize};

const EXAMPLES_MAX: usize = 3;
const REASONS_MAX: usize = 4;
const REASON_CHARS_MAX: usize = 400;

/// Groups that are given reasons, since every live view repeats them.
const EXPLAINED_GROUPS_MAX: usize = 50;

/// A kind of failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorView {
    pub method: Arc<str>,
    /// The endpoint's name.
    pub name: Arc<str>,
    /// What went wrong.
    pub error: Arc<str>,
    /// How often.
    pub occurrences: u64,
    /// First time, milliseconds since the Unix epoch.
    pub first_seen_unix_ms: u64,
    /// Last time.
    pub last_seen_unix_ms: u64,
}

/// The failures of one endpoint that have one cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureGroupView {
    /// Its text has `<*>` where those of its failures differ.
    pub total: ErrorView,
    /// Texts of some of its rows in `errors`, those with samples first.
    pub examples: Vec<Arc<str>>,
    /// What the server said, oldest first.
    pub reasons: Vec<ReasonView>,
}

/// What the response of a sample says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReasonView {
    /// The plan time of the first sample that says so.
    pub at_us: u64,
    /// One line.
    pub text: Arc<str>,
}

/// The rows of the table of failures.
pub(super) struct FailureRows(pub(super) BTreeMap<ErrorKey, Row>);

pub(super) struct Row {
    pub(super) count: ErrorCount,
    pattern: Arc<str>,
}

impl FailureRows {
    /// Failures beyond the limit of exact texts have a row for their pattern, or else one for their endpoint.
    pub(super) fn new(total: &Measurements) -> Self {
        let to_row = |(key, count): (&ErrorKey, &ErrorCount)| {
            (key.clone(), Row { count: *count, pattern: collapse(&key.text).into() })
        };
        let mut rows = Self(total.errors.iter().map(to_row).collect());
        // Releases before 0.5.0 counted no groups.
        if !total.failure_groups.0.is_empty() {
            [EndpointKind::Request, EndpointKind::Group].into_iter().for_each(|kind| rows.divide_other(total, kind));
        }
        rows
    }

    fn divide_other(&mut self, total: &Measurements, kind: EndpointKind) {
        let Some(Row { count: mut other, .. }) = self.0.remove(&ErrorKey::other(kind)) else { return };
        let (mut of_patterns, mut of_endpoints) = (BTreeMap::<_, u64>::new(), BTreeMap::<_, u64>::new());
        for (key, row) in &self.0 {
            *of_patterns.entry(ErrorKey { text: Arc::clone(&row.pattern), ..key.clone() }).or_default() +=
                row.count.occurrences;
            *of_endpoints.entry(key.endpoint.clone()).or_default() += row.count.occurrences;
        }
        for (key, group) in total.failure_groups.0.iter().filter(|(key, _)| key.endpoint.kind == kind) {
            let unlisted = group.count.occurrences.saturating_sub(of_patterns.get(key).copied().unwrap_or(0));
            let occurrences = unlisted.min(other.occurrences);
            self.add(key.clone(), ErrorCount { occurrences, ..group.count });
            other.occurrences -= occurrences;
            *of_endpoints.entry(key.endpoint.clone()).or_default() += occurrences;
        }
        for (endpoint, measured) in total.endpoints.iter().filter(|(key, _)| key.kind == kind) {
            let unlisted = measured.failures().saturating_sub(of_endpoints.get(endpoint).copied().unwrap_or(0));
            let occurrences = unlisted.min(other.occurrences);
            self.add(ErrorKey { endpoint: endpoint.clone(), text: OTHER.into() }, ErrorCount { occurrences, ..other });
            other.occurrences -= occurrences;
        }
        self.add(ErrorKey::other(kind), other);
    }

    fn add(&mut self, key: ErrorKey, count: ErrorCount) {
        if count.occurrences > 0 {
            let pattern = Arc::clone(&key.text);
            self.0.entry(key).and_modify(|row| row.count.merge(count)).or_insert(Row { count, pattern });
        }
    }

    /// The samples, each under the text of the row that counts it. Workers keep them by pattern.
    fn sort_samples<'s>(&self, samples: &'s Samples) -> BTreeMap<ErrorKey, Vec<&'s Arc<RequestSample>>> {
        let mut sorted = BTreeMap::<_, Vec<_>>::new();
        for (key, sample) in samples.failures.iter().flat_map(|(key, list)| list.iter().map(move |one| (key, one))) {
            let exact = sample.error.as_ref().unwrap_or(&key.text);
            let texts = [Arc::clone(exact), collapse(exact).into(), OTHER.into()];
            let endpoints = [key.endpoint.clone(), EndpointKey::other(key.endpoint.kind)];
            let mut keys = endpoints.iter().flat_map(|endpoint| texts.iter().map(move |text| (endpoint, text)));
            let has_row = |(endpoint, text): &(&EndpointKey, &Arc<str>)| {
                self.0.contains_key(&ErrorKey { endpoint: (*endpoint).clone(), text: Arc::clone(text) })
            };
            let text = Arc::clone(keys.find(has_row).map_or(exact, |(_, text)| text));
            sorted.entry(ErrorKey { endpoint: key.endpoint.clone(), text }).or_default().push(sample);
        }
        sorted
    }

    /// The first samples of each row, and its latest.
    pub(super) fn assign(&self, samples: &Samples) -> Samples {
        let mut assigned = Samples { failures: BTreeMap::new(), ..samples.clone() };
        for (key, list) in self.sort_samples(samples) {
            list.into_iter().for_each(|sample| assigned.add_failure(key.clone(), Arc::clone(sample)));
        }
        assigned
    }

    /// The groups of requests. The largest of each endpoint come first, so that a short list has them all.
    pub(super) fn group(
        &self,
        samples: &Samples,
        to_view: impl Fn(&ErrorKey, &ErrorCount) -> ErrorView,
    ) -> Vec<FailureGroupView> {
        let rows = Vec::from_iter(self.0.iter().filter(|(key, _)| key.endpoint.kind == EndpointKind::Request));
        let mut ranked = Vec::new();
        for own in rows.chunk_by(|(one, _), (next, _)| one.endpoint == next.endpoint) {
            let mut groups = BTreeMap::<_, Vec<_>>::new();
            for (pattern, row) in generalize(own.iter().map(|(_, row)| &*row.pattern)).into_iter().zip(own) {
                groups.entry(pattern).or_default().push(*row);
            }
            let mut groups = Vec::from_iter(groups.into_iter().map(|(pattern, rows)| Group::new(pattern, &rows)));
            groups.sort_by_key(|group| Reverse(group.count.occurrences));
            ranked.extend(groups.into_iter().enumerate());
        }
        ranked.sort_by_key(|(rank, group)| (*rank, Reverse(group.count.occurrences)));
        let samples = self.sort_samples(samples);
        let views = ranked.into_iter().enumerate().map(|(at, (_, Group { key, mut count, mut rows }))| {
            rows.sort_by_key(|row| !samples.contains_key(row));
            let samples = rows.iter().map_while(|row| samples.get(row)).flatten().copied();
            // Locust reports its counts up to a second later than they occur.
            count.first_seen_us = samples.clone().map(|sample| sample.ended_us).fold(count.first_seen_us, u64::min);
            FailureGroupView {
                total: to_view(&key, &count),
                examples: rows.iter().take(EXAMPLES_MAX).map(|row| Arc::clone(&row.text)).collect(),
                reasons: if at < EXPLAINED_GROUPS_MAX { list_reasons(samples) } else { Vec::new() },
            }
        });
        views.collect()
    }
}

struct Group<'r> {
    key: ErrorKey,
    count: ErrorCount,
    rows: Vec<&'r ErrorKey>,
}

impl<'r> Group<'r> {
    fn new(pattern: String, rows: &[(&'r ErrorKey, &Row)]) -> Self {
        let (mut key, mut count) = (rows[0].0.clone(), rows[0].1.count);
        rows[1..].iter().for_each(|(_, row)| count.merge(row.count));
        key.text = align(rows.iter().map(|(key, _)| &*key.text)).unwrap_or(pattern).into();
        Self { key, count, rows: rows.iter().map(|(key, _)| *key).collect() }
    }
}

/// The first ones that differ in more than their ids, and the latest. A sample with only the start of its page adds none.
fn list_reasons<'s>(samples: impl Iterator<Item = &'s Arc<RequestSample>>) -> Vec<ReasonView> {
    let mut samples = Vec::from_iter(samples);
    samples.sort();
    let mut reasons: Vec<(String, ReasonView)> = Vec::new();
    for sample in samples {
        let text = format_reason(sample);
        let pattern = collapse(&text);
        if !text.is_empty() && !reasons.iter().any(|(known, _)| known.contains(&pattern)) {
            reasons.retain(|(known, _)| !pattern.contains(known));
            reasons.truncate(REASONS_MAX - 1);
            reasons.push((pattern, ReasonView { at_us: sample.ended_us, text: text.into() }));
        }
    }
    reasons.into_iter().map(|(_, reason)| reason).collect()
}

/// Where a failed request has led, and its excerpt.
fn format_reason(sample: &RequestSample) -> String {
    let landing = sample.request.as_ref().filter(|_| !sample.redirects.is_empty());
    let unfollowed = sample.response.iter().filter(|response| (300..400).contains(&response.status));
    let mut headers = unfollowed.flat_map(|response| response.message.headers());
    let location = headers.find(|(name, _)| name.eq_ignore_ascii_case("location")).map(|(_, url)| url);
    let redirect = landing.map(|last| &*last.url).or(location).map(|url| format!("redirected to {url:.120}"));
    cut_text(
        &Vec::from_iter(redirect.as_deref().into_iter().chain(sample.excerpt.text.lines())).join(" | "),
        REASON_CHARS_MAX,
    )
}

#[cfg(test)]
mod tests;
