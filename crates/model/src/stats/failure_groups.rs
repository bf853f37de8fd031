//! Failures counted by endpoint and pattern. The table of exact texts fills up when they quote ids; this one does not.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_text::failure_pattern::collapse;
use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use super::errors::{ErrorCount, ErrorKey};

/// Groups of a run, which its failing endpoints share evenly.
pub const GROUPS_MAX: usize = 2_000;

/// The least and the most of that share.
const GROUPS_OF_ENDPOINT: (usize, usize) = (2, 256);

/// By endpoint and pattern. The rarest groups of an endpoint are dropped; its count of failures stays exact.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureGroups(pub BTreeMap<ErrorKey, FailureGroup>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureGroup {
    pub count: ErrorCount,
    /// One of its texts. Masking needs it, since a pattern may hold the rest of a secret.
    pub example: Arc<str>,
}

impl FailureGroups {
    /// Counts failures with this text.
    pub fn add(&mut self, ErrorKey { endpoint, text }: ErrorKey, count: ErrorCount) {
        self.insert(ErrorKey { endpoint, text: collapse(&text).into() }, FailureGroup { count, example: text });
    }

    /// Adds the groups of another, each under the endpoint that counts its requests here.
    pub fn merge(&mut self, other: &Self, find_endpoint: impl Fn(&EndpointKey) -> EndpointKey) {
        let known = self.0.len();
        for (key, group) in &other.0 {
            self.insert(
                ErrorKey { endpoint: find_endpoint(&key.endpoint), text: Arc::clone(&key.text) },
                group.clone(),
            );
        }
        if self.0.len() > known {
            self.trim();
        }
    }

    fn insert(&mut self, key: ErrorKey, new: FailureGroup) {
        let merge = |known: &mut FailureGroup| {
            known.count.merge(new.count);
            known.example = Arc::clone((&known.example).min(&new.example));
        };
        self.0.entry(key).and_modify(merge).or_insert(new);
    }

    /// Keeps the most frequent groups of each endpoint, and the latest of equally frequent ones.
    pub fn trim(&mut self) {
        if self.0.len() <= GROUPS_OF_ENDPOINT.1 {
            return;
        }
        let mut groups = Vec::from_iter(std::mem::take(&mut self.0));
        let endpoints = Vec::from_iter(groups.chunk_by_mut(|(one, _), (next, _)| one.endpoint == next.endpoint));
        let share = (GROUPS_MAX / endpoints.len()).clamp(GROUPS_OF_ENDPOINT.0, GROUPS_OF_ENDPOINT.1);
        for own in endpoints {
            own.sort_by_key(|(_, FailureGroup { count, .. })| Reverse((count.occurrences, count.last_seen_us)));
            self.0.extend(own.iter().take(share).cloned());
        }
    }

    pub(super) fn mask(&mut self, mask: impl Fn(&str) -> String) {
        for (key, FailureGroup { count, example }) in std::mem::take(&mut self.0) {
            self.add(ErrorKey { text: mask(&example).into(), ..key }, count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(groups: &mut FailureGroups, name: &str, text: &str, at_us: u64) {
        let mut new = FailureGroups::default();
        new.add(ErrorKey::bounded(EndpointKey::request("GET", name), text), ErrorCount::at(at_us, 1));
        groups.merge(&new, Clone::clone);
    }

    #[test]
    fn texts_without_a_pattern_displace_neither_a_frequent_cause_nor_another_endpoint() {
        let mut groups = FailureGroups::default();
        add(&mut groups, "/quiet", "status was 404", 0);
        for at_us in 0..3_000 {
            let word = String::from_iter(at_us.to_string().bytes().map(|digit| char::from(digit + b'K' - b'0')));
            add(&mut groups, "/noisy", &format!("no user {word}"), at_us);
            if at_us >= 2_000 && at_us % 10 == 0 {
                add(&mut groups, "/noisy", "status was 503", at_us);
            }
        }
        let count = |name, text| groups.0[&ErrorKey::bounded(EndpointKey::request("GET", name), text)].count;
        assert_eq!(count("/quiet", "status was 404").occurrences, 1);
        let outage = count("/noisy", "status was 503");
        assert_eq!((outage.occurrences, outage.first_seen_us, outage.last_seen_us), (100, 2_000, 2_990));
        assert_eq!(groups.0.len(), GROUPS_OF_ENDPOINT.1 + 1);
    }

    #[test]
    fn no_part_of_a_secret_stays_in_a_pattern() {
        let mut groups = FailureGroups::default();
        add(&mut groups, "/", "rejected correct horse 7 battery", 0);
        groups.mask(|text| text.replace("correct horse 7 battery", "***"));
        let texts = Vec::from_iter(groups.0.iter().map(|(key, group)| (&*key.text, &*group.example)));
        assert_eq!(texts, [("rejected ***", "rejected ***")]);
    }
}
