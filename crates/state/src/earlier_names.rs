//! The requests before a reset of the statistics, by name. Logins are sent only then, and may all have failed.

use std::collections::BTreeMap;

use akrida_model::limits::ENDPOINTS_MAX;
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::Measurements;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameCounts {
    pub requests: u64,
    pub failures: u64,
}

/// At most `ENDPOINTS_MAX` names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierNames(pub BTreeMap<EndpointKey, NameCounts>);

impl EarlierNames {
    pub(crate) fn add(&mut self, measured: &Measurements) {
        for (key, endpoint) in measured.endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request) {
            if self.0.len() < ENDPOINTS_MAX || self.0.contains_key(key) {
                let counts = self.0.entry(key.clone()).or_default();
                counts.requests = counts.requests.saturating_add(endpoint.requests());
                counts.failures = counts.failures.saturating_add(endpoint.failures());
            }
        }
    }
}
