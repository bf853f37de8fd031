//! Counts the requests of a locustfile's `self.client` by the path that they took.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::text::cut_at;
use crate::limits;

/// How a request of `self.client` was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ClientPath {
    /// Built and sent by Akrida.
    Fast,
    /// Built by Locust's client, and sent on Akrida's connections.
    Transport,
    /// Built and sent by Locust's client.
    Stock,
}

impl ClientPath {
    /// All paths, fastest first.
    pub const ALL: [Self; 3] = [Self::Fast, Self::Transport, Self::Stock];

    /// Its name in reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Fast => "fast",
            Self::Transport => "transport",
            Self::Stock => "stock",
        }
    }
}

/// Requests by path and reason: at most `limits::CLIENT_REASONS_MAX` reasons, and "(other)" for each path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientPaths {
    fast: u64,
    transport: BTreeMap<Arc<str>, u64>,
    stock: BTreeMap<Arc<str>, u64>,
}

/// Requests that left the fast path for one reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fallback<'a> {
    /// The path that they took.
    pub path: ClientPath,
    pub reason: &'a str,
    pub requests: u64,
}

impl ClientPaths {
    /// Counts requests. The fast path has no reason.
    pub fn add(&mut self, path: ClientPath, reason: &str, requests: u64) {
        let is_full = self.transport.len() + self.stock.len() >= limits::CLIENT_REASONS_MAX;
        let reasons = match path {
            _ if requests == 0 => return,
            ClientPath::Fast => {
                self.fast = self.fast.saturating_add(requests);
                return;
            }
            ClientPath::Transport => &mut self.transport,
            ClientPath::Stock => &mut self.stock,
        };
        let reason = cut_at(reason, limits::CLIENT_REASON_CHARS_MAX).unwrap_or_else(|| reason.into());
        let reason = if is_full && !reasons.contains_key(&reason) { limits::OTHER.into() } else { reason };
        let count = reasons.entry(reason).or_default();
        *count = count.saturating_add(requests);
    }

    /// Adds what was counted elsewhere or at another time.
    pub fn merge(&mut self, other: &Self) {
        self.fast = self.fast.saturating_add(other.fast);
        other.fallbacks().for_each(|Fallback { path, reason, requests }| self.add(path, reason, requests));
    }

    /// Whether no request was counted.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.fast == 0 && self.transport.is_empty() && self.stock.is_empty()
    }

    /// The requests that took a path.
    #[must_use]
    pub fn requests(&self, path: ClientPath) -> u64 {
        match path {
            ClientPath::Fast => self.fast,
            ClientPath::Transport => self.transport.values().copied().fold(0, u64::saturating_add),
            ClientPath::Stock => self.stock.values().copied().fold(0, u64::saturating_add),
        }
    }

    /// The requests that left the fast path, by path and reason.
    pub fn fallbacks(&self) -> impl Iterator<Item = Fallback<'_>> {
        let paths = [(ClientPath::Transport, &self.transport), (ClientPath::Stock, &self.stock)];
        paths.into_iter().flat_map(|(path, reasons)| {
            reasons.iter().map(move |(reason, requests)| Fallback { path, reason, requests: *requests })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn one(path: ClientPath, reason: &str, requests: u64) -> ClientPaths {
        let mut paths = ClientPaths::default();
        paths.add(path, reason, requests);
        paths
    }

    #[test]
    fn reasons_beyond_the_limit_count_as_other_under_their_path() {
        let mut all = one(ClientPath::Fast, "", 7);
        (0..100).for_each(|number| all.merge(&one(ClientPath::Stock, &format!("reason {number}"), 2)));
        all.merge(&one(ClientPath::Transport, "redirect", 5));
        all.merge(&one(ClientPath::Stock, "reason 0", 1));
        assert_eq!(ClientPath::ALL.map(|path| all.requests(path)), [7, 5, 201]);
        let counts = |reason: &str| -> Vec<u64> {
            all.fallbacks().filter(|one| one.reason == reason).map(|one| one.requests).collect()
        };
        assert_eq!([counts("(other)"), counts("reason 0")], [vec![5, 72], vec![3]]);
        assert_eq!(all.fallbacks().count(), limits::CLIENT_REASONS_MAX + 2);
    }

    #[test]
    fn a_long_reason_is_truncated_once_and_a_count_of_zero_adds_nothing() {
        let long = one(ClientPath::Stock, &"é".repeat(1_000), 1);
        let lengths: Vec<_> = long.fallbacks().map(|one| one.reason.chars().count()).collect();
        assert_eq!(lengths, [limits::CLIENT_REASON_CHARS_MAX + 1]);
        let mut merged = one(ClientPath::Transport, "redirect", 0);
        assert!(merged.is_empty());
        merged.merge(&long);
        assert_eq!(merged, long);
    }
}
