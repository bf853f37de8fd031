//! Finds an endpoint that has stopped answering during a trial.
//!
//! A trial waits for its requests, so those of a hanging endpoint end as timeouts. If the endpoint is a small part of the
//! load, they stay within a threshold on failures and move no percentile.

use std::collections::BTreeMap;

use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::Measurements;
use serde::{Deserialize, Serialize};

/// Consecutive timeouts that are not taken for chance.
const TIMEOUTS_MIN: u64 = 3;

/// The last response of each endpoint, and the timeouts since.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SilenceWatch(BTreeMap<EndpointKey, Streak>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Streak {
    /// The end of the last second with a response.
    since_us: u64,
    /// Of requests that were sent after that. Earlier ones may have been lost among many that were answered.
    timeouts: u64,
}

impl SilenceWatch {
    /// Adds the second that ends at `to_us`. Only the endpoints of the trial's `total` are watched, which bounds them.
    pub(super) fn add(&mut self, second: &Measurements, to_us: u64, total: &Measurements) {
        let timeouts: Vec<_> = second.errors.iter().filter(|(error, count)| count.is_timeout(&error.text)).collect();
        for (key, measured) in &second.endpoints {
            if key.kind != EndpointKind::Request || !total.endpoints.contains_key(key) {
                continue;
            }
            let own = || timeouts.iter().filter(|(error, _)| error.endpoint == *key).map(|(_, count)| count);
            let count = own().map(|count| count.occurrences).fold(0, u64::saturating_add);
            let ended_us = own().map(|count| count.first_seen_us).min().unwrap_or(0);
            let sent_us = ended_us.saturating_sub(measured.failed_latency.max_us().unwrap_or(0));
            let streak = self.0.entry(key.clone()).or_default();
            if measured.requests() > count {
                *streak = Streak { since_us: to_us, timeouts: 0 };
            } else if sent_us >= streak.since_us {
                streak.timeouts = streak.timeouts.saturating_add(count);
            }
        }
    }

    /// The first endpoint that no longer answers.
    pub(super) fn find_silent(&self) -> Option<&EndpointKey> {
        self.0.iter().find(|(_, streak)| streak.timeouts >= TIMEOUTS_MIN).map(|(key, _)| key)
    }
}
