//! What the statistics of a name leave out: requests that were never sent or not counted, and waits inside the generator.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use super::histogram::Histogram;
use crate::limits::{ENDPOINTS_MAX, LATENCY_DIGITS};

/// What is left out of one name.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Omission {
    /// Requests that could not be built.
    pub unsent: u64,
    /// Why one of them could not.
    pub unsent_reason: Arc<str>,
    /// When the last of them was due, in plan time.
    pub last_unsent_us: u64,
    /// The latencies of a locustfile's requests that also waited in Python, as the statistics have them.
    pub without_waits: Histogram,
    /// The same as Locust would have measured them.
    pub with_waits: Histogram,
    /// Calls of a locustfile's client that Locust has not logged, so that their outcome is unknown.
    #[serde(default)]
    pub uncounted: u64,
}

crate::layout!(Omission { unsent, unsent_reason, last_unsent_us, without_waits, with_waits } since 7 { uncounted });

/// By name: at most `ENDPOINTS_MAX` names, and "(other)".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Omissions(pub BTreeMap<EndpointKey, Omission>);

impl Default for Omission {
    fn default() -> Self {
        let empty = Histogram::new(LATENCY_DIGITS);
        Self {
            unsent: 0,
            unsent_reason: "".into(),
            last_unsent_us: 0,
            without_waits: empty.clone(),
            with_waits: empty,
            uncounted: 0,
        }
    }
}

impl Omissions {
    /// The row of a name, or "(other)" beyond the limit.
    pub fn row_mut(&mut self, key: &EndpointKey) -> &mut Omission {
        let has_room = self.0.len() < ENDPOINTS_MAX || self.0.contains_key(key);
        self.0.entry(if has_room { key.clone() } else { EndpointKey::other(key.kind) }).or_default()
    }

    /// The names with requests that could not be built.
    pub fn unsent(&self) -> impl Iterator<Item = (&EndpointKey, &Omission)> {
        self.0.iter().filter(|(_, row)| row.unsent > 0)
    }

    /// Those requests of some names.
    #[must_use]
    pub fn count_unsent(&self, is_selected: impl Fn(&EndpointKey) -> bool) -> u64 {
        self.unsent().filter(|(key, _)| is_selected(key)).map(|(_, row)| row.unsent).fold(0, u64::saturating_add)
    }

    /// The names with calls that Locust has not logged, and how many.
    pub fn uncounted(&self) -> impl Iterator<Item = (&EndpointKey, u64)> {
        self.0.iter().map(|(key, row)| (key, row.uncounted)).filter(|(_, count)| *count > 0)
    }

    /// Adds others. The order makes no difference.
    pub fn merge(&mut self, other: &Self) {
        for (key, added) in &other.0 {
            let row = self.row_mut(key);
            row.unsent = row.unsent.saturating_add(added.unsent);
            row.unsent_reason = Arc::clone((&row.unsent_reason).max(&added.unsent_reason));
            row.last_unsent_us = row.last_unsent_us.max(added.last_unsent_us);
            row.without_waits.merge(&added.without_waits);
            row.with_waits.merge(&added.with_waits);
            row.uncounted = row.uncounted.saturating_add(added.uncounted);
        }
    }
}
