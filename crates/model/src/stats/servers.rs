//! Counts requests and failed connection attempts by server address, for names that have several.

use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::limits::{OTHER, SERVER_ADDRESSES_MAX};

/// A handle to a server address among those of one arbiter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServerId(pub NonZeroU16);

/// What one address got.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerCounts {
    /// Requests whose last hop went there, failed ones included.
    pub requests: u64,
    pub failures: u64,
    /// Connection attempts that failed, after which users went on to another address.
    pub failed_connects: u64,
    /// Why one of them failed.
    pub connect_error: Arc<str>,
}

/// By address and port: at most `SERVER_ADDRESSES_MAX`, and "(other)".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Servers(pub BTreeMap<Arc<str>, ServerCounts>);

impl Servers {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The row of an address, or "(other)" beyond the limit.
    pub fn row_mut(&mut self, address: &Arc<str>) -> &mut ServerCounts {
        let has_room = self.0.len() < SERVER_ADDRESSES_MAX || self.0.contains_key(address);
        self.0.entry(if has_room { Arc::clone(address) } else { OTHER.into() }).or_default()
    }

    /// Adds others.
    pub fn merge(&mut self, other: &Self) {
        for (address, added) in &other.0 {
            let row = self.row_mut(address);
            row.requests = row.requests.saturating_add(added.requests);
            row.failures = row.failures.saturating_add(added.failures);
            row.failed_connects = row.failed_connects.saturating_add(added.failed_connects);
            row.connect_error = Arc::clone((&row.connect_error).max(&added.connect_error));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_beyond_the_limit_count_as_other() {
        let mut all = Servers::default();
        for port in 0..SERVER_ADDRESSES_MAX + 3 {
            let row = ServerCounts { requests: 2, ..ServerCounts::default() };
            all.merge(&Servers([(format!("10.0.0.1:{port}").into(), row)].into()));
        }
        assert_eq!((all.0.len(), all.0[OTHER].requests), (SERVER_ADDRESSES_MAX + 1, 6));
    }
}
