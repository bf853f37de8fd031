//! Requests that had not ended when their users were stopped.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use super::histogram::Histogram;
use crate::limits::{ENDPOINTS_MAX, LATENCY_DIGITS};

/// What a request in flight is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RequestState {
    /// The target owes its answer.
    Pending,
    /// It is a stream whose events still come.
    Streaming,
    /// The request is expected to wait, so its age does not reflect the target's performance.
    Waiting,
    /// The response is pending, but the request has its own timeout: only earlier responses show whether it is late.
    WithinTimeout,
}

impl RequestState {
    /// Whether the scenario allows for a long wait.
    #[must_use]
    pub fn may_wait(self) -> bool {
        matches!(self, Self::Waiting | Self::WithinTimeout)
    }
}

/// The unanswered requests of one name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnansweredRequests {
    /// How long ago they were sent.
    pub ages: BTreeMap<RequestState, Histogram>,
    /// The end of the last interval that had one, in plan time.
    pub until_us: u64,
    /// The highest latency among the requests of this name that a reset has left out.
    pub slowest_left_out_us: u64,
    /// Those that the code of a running user has cancelled.
    pub cancelled: u64,
}

/// Unanswered requests by name: at most `ENDPOINTS_MAX` names, and "(other)".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unanswered(pub BTreeMap<EndpointKey, UnansweredRequests>);

impl UnansweredRequests {
    /// The ages of those in some states.
    #[must_use]
    pub fn select(&self, is_selected: impl Fn(RequestState) -> bool) -> Histogram {
        let selected = self.ages.iter().filter(|(state, _)| is_selected(**state));
        Histogram::sum_of(LATENCY_DIGITS, selected.map(|(_, ages)| ages))
    }

    /// The ages of those in a state, to be added to.
    pub fn ages_mut(&mut self, state: RequestState) -> &mut Histogram {
        self.ages.entry(state).or_insert_with(|| Histogram::new(LATENCY_DIGITS))
    }
}

impl Unanswered {
    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The row of a name, or "(other)" beyond the limit.
    pub fn row_mut(&mut self, key: &EndpointKey) -> &mut UnansweredRequests {
        let has_room = self.0.len() < ENDPOINTS_MAX || self.0.contains_key(key);
        self.0.entry(if has_room { key.clone() } else { EndpointKey::other(key.kind) }).or_default()
    }

    /// How many were in some states.
    #[must_use]
    pub fn count(&self, is_selected: impl Fn(RequestState) -> bool) -> u64 {
        self.0.values().map(|row| row.select(&is_selected).count()).fold(0, u64::saturating_add)
    }

    /// Adds others.
    pub fn merge(&mut self, other: &Self) {
        for (key, added) in &other.0 {
            let row = self.row_mut(key);
            row.until_us = row.until_us.max(added.until_us);
            row.cancelled = row.cancelled.saturating_add(added.cancelled);
            row.slowest_left_out_us = row.slowest_left_out_us.max(added.slowest_left_out_us);
            added.ages.iter().for_each(|(state, ages)| row.ages_mut(*state).merge(ages));
        }
    }
}
