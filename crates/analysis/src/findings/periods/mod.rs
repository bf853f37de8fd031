//! Slow and failing periods. `docs/internals/findings.md` describes the method.

mod failing;
mod latencies;
mod levels;
mod segmentation;
mod series;
mod slow;
mod wording;

use std::ops::Range;

use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::run::RunStats;

use super::{Circumstances, Finding};
use crate::measured::MeasuredRun;
use series::{RunSeries, length_us, overlap_us};

/// Findings of one kind that begin with the same endpoint. Its further periods are only counted.
const PER_ENDPOINT_MAX: usize = 2;

/// With fewer requests, one that was slow by chance may move the start or the end of a period far.
const EXACT_REQUESTS_MIN: f64 = 8.0;

/// By how much the edges of two slow periods with one cause may differ together.
const EDGES_US: u64 = 2_000_000;

/// A time in which an endpoint was slow or failing.
#[derive(Clone, Debug)]
struct Period<'a> {
    endpoint: &'a EndpointKey,
    during_us: Range<u64>,
    /// How far it may reach, since the endpoint had no requests just before and after it.
    bounds_us: Range<u64>,
    symptom: Symptom,
    explanation: Option<Explanation>,
    /// Those that its failures may have had.
    messages: Vec<Message<'a>>,
}

/// The text of some failures.
#[derive(Clone, Debug)]
struct Message<'a> {
    text: &'a str,
    occurrences: u64,
    /// From the first to the last.
    seen_us: Range<u64>,
}

#[derive(Clone, Copy, Debug)]
enum Symptom {
    /// `usual` are the requests at other times. Scattered failures count only together with those of other endpoints.
    Failing { counts: Counts, usual: Counts, is_scattered: bool },
    /// A percentile was at a level, which about so many requests felt.
    Slow { shape: Shape, percent: u64, level_us: f64, usual_us: f64, requests: f64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Step,
    Drift,
    /// No request ended.
    Stall,
}

#[derive(Clone, Copy, Debug)]
enum Explanation {
    /// The endpoint was never well under so high a load.
    Load(f64),
    ColdStart,
}

/// The periods of several endpoints that coincide, the most costly first. It is never empty.
struct Group<'a> {
    periods: Vec<Period<'a>>,
    /// Further periods of the first endpoint, which have no finding of their own.
    recurrences: usize,
}

impl Period<'_> {
    /// The failures or the time that it has added.
    fn cost(&self) -> f64 {
        match self.symptom {
            Symptom::Failing { counts, .. } => counts.failures as f64,
            Symptom::Slow { level_us, usual_us, requests, .. } => (level_us - usual_us) * requests,
        }
    }

    fn count_failures(&self) -> Counts {
        if let Symptom::Failing { counts, .. } = self.symptom { counts } else { Counts::default() }
    }

    fn is_scattered(&self) -> bool {
        matches!(self.symptom, Symptom::Failing { is_scattered: true, .. })
    }

    fn is_vague(&self) -> bool {
        matches!(self.symptom, Symptom::Slow { percent: 50, requests, .. } if requests < EXACT_REQUESTS_MIN)
    }

    fn is_drift(&self) -> bool {
        matches!(self.symptom, Symptom::Slow { shape: Shape::Drift, .. })
    }

    fn coincides(&self, other: &Self) -> bool {
        let fits = |one: &Self, other: &Self| {
            let common_us = overlap_us(&one.during_us, &other.bounds_us);
            let own_us = length_us(&one.during_us);
            // A finding gives one time for all of its endpoints, and the latency of the first in that time.
            let is_timed = matches!(one.symptom, Symptom::Slow { .. }) && !one.is_drift();
            let outside_us_max = if is_timed { (own_us / 8).max(EDGES_US).min(own_us / 2) } else { own_us / 2 };
            own_us.saturating_sub(common_us) <= outside_us_max || (common_us > 0 && one.is_vague())
        };
        self.endpoint != other.endpoint
            && (self.is_drift(), self.is_scattered()) == (other.is_drift(), other.is_scattered())
            && fits(self, other)
            && fits(other, self)
    }
}

/// The findings of each kind, the most costly first: failing periods, slow ones, and other failures. If only the latency
/// has failed the run, slow periods come first.
pub(super) fn find(run: &MeasuredRun<'_>, stats: &RunStats, circumstances: &Circumstances) -> [Vec<Finding>; 3] {
    let series = RunSeries::new(run.breakdown, stats, run.plan.filter(|_| !circumstances.is_scripted));
    let failing = failing::find(&series);
    let slow = slow::find(&series, &failing, circumstances.is_too_slow);
    let others = failing::find_others(&series, &failing, circumstances.has_too_many_failures);
    let is_slow_first = circumstances.is_too_slow && !circumstances.has_too_many_failures;
    let kinds = if is_slow_first { [slow, failing, others] } else { [failing, slow, others] };
    kinds.map(|periods| {
        group(periods).iter().map(|one| wording::describe(one, &series, &circumstances.generator)).collect()
    })
}

fn group(mut periods: Vec<Period<'_>>) -> Vec<Group<'_>> {
    periods.sort_by(|one, other| other.cost().total_cmp(&one.cost()));
    let mut groups: Vec<Group<'_>> = Vec::new();
    for period in periods {
        match groups.iter_mut().find(|group| group.periods[0].coincides(&period)) {
            Some(group) => group.periods.push(period),
            None => groups.push(Group { periods: vec![period], recurrences: 0 }),
        }
    }
    let rank = |group: &Group<'_>| {
        let is_explained =
            matches!(group.periods[0], Period { symptom: Symptom::Slow { .. }, explanation: Some(_), .. });
        (is_explained, group.periods.iter().map(Period::cost).sum::<f64>())
    };
    groups.sort_by(|one, other| rank(one).0.cmp(&rank(other).0).then(rank(other).1.total_cmp(&rank(one).1)));
    let mut kept: Vec<Group<'_>> = Vec::new();
    for group in groups {
        let mut same = kept.iter_mut().filter(|known| known.periods[0].endpoint == group.periods[0].endpoint);
        match same.nth(PER_ENDPOINT_MAX - 1) {
            Some(last) => last.recurrences += 1,
            None => kept.push(group),
        }
    }
    kept
}
