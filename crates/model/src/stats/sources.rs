//! Which loads of a run have sent each name, so that its rate is over the time in which they ran.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use crate::limits::{ENDPOINTS_MAX, LOADS_MAX};
use crate::plan::Plan;

/// A bit for each load of a plan, by its number.
pub type LoadSet = u32;

const _: () = assert!(LOADS_MAX <= LoadSet::BITS as usize);

/// Room for the names of requests and of groups.
const NAMES_MAX: usize = 2 * (ENDPOINTS_MAX + 1);

/// The loads behind each name. Empty in a run with one load.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sources {
    /// Of requests and groups. A delta has only those that are new.
    pub endpoints: BTreeMap<EndpointKey, LoadSet>,
    /// Of custom metrics.
    pub metrics: BTreeMap<Arc<str>, LoadSet>,
    /// In the totals of a run: the plan time of each load.
    spans_us: Vec<Range<u64>>,
}

impl Sources {
    /// Whether no name is known.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.endpoints.is_empty() && self.metrics.is_empty()
    }

    /// Adds the names of others.
    pub fn merge(&mut self, other: &Self) {
        merge_names(&mut self.endpoints, &other.endpoints);
        merge_names(&mut self.metrics, &other.metrics);
    }

    /// Takes the times of the loads from a plan. One that ends with it lasts as long as the run is measured.
    pub fn follow(&mut self, plan: &Plan) {
        if self.is_empty() {
            return;
        }
        let plan_end_us = plan.ends_at_us().unwrap_or(u64::MAX);
        let spans_us = plan.loads().iter().map(|load| {
            let end_us = load.plan().ends_at_us().filter(|end_us| *end_us < plan_end_us);
            load.starts_at_us().unwrap_or(u64::MAX)..end_us.unwrap_or(u64::MAX)
        });
        self.spans_us = spans_us.collect();
    }

    /// For how much of a span any of these loads ran; all of it if there are none.
    #[must_use]
    pub fn active_us(&self, loads: LoadSet, within_us: Range<u64>) -> u64 {
        let spans = (0..LoadSet::BITS).zip(&self.spans_us).filter(|(load, _)| loads & (1 << load) != 0);
        let mut spans: Vec<_> = spans.map(|(_, span)| span).collect();
        if spans.is_empty() {
            return within_us.end.saturating_sub(within_us.start);
        }
        spans.sort_by_key(|span| span.start);
        let (mut active_us, mut counted_until_us) = (0, within_us.start);
        for span in spans {
            let end_us = span.end.min(within_us.end);
            active_us += end_us.saturating_sub(span.start.max(counted_until_us));
            counted_until_us = counted_until_us.max(end_us);
        }
        active_us
    }
}

fn merge_names<K: Clone + Ord>(known: &mut BTreeMap<K, LoadSet>, added: &BTreeMap<K, LoadSet>) {
    for (name, loads) in added {
        if known.len() < NAMES_MAX || known.contains_key(name) {
            *known.entry(name.clone()).or_default() |= loads;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_in_which_several_loads_ran_counts_once() {
        let sources = Sources { spans_us: vec![30..50, 10..40, 70..u64::MAX, 12..15], ..Sources::default() };
        let active_us = |loads| sources.active_us(loads, 0..100);
        assert_eq!([0b0001, 0b0011, 0b0100, 0b1010, 0b1111, 0].map(active_us), [20, 40, 30, 30, 70, 100]);
        assert_eq!([35..45, 45..60, 50..60].map(|window| sources.active_us(1, window)), [10, 5, 0]);
    }
}
