//! An endpoint's latency over time, with the evidence that each point holds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use akrida_model::stats::breakdown::{Counts, PERCENTILES, Point};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::unanswered::RequestState;
use libm::log;

use super::series::{RunSeries, length_us, overlap_us};
use crate::distributions::deviance;

/// A stored percentile is within this factor of the true one.
const BAND_FACTOR: f64 = 1.033;

/// A percentile of the latencies in a span of time.
#[derive(Clone, Debug)]
pub(super) struct Observation {
    pub(super) during_us: Range<u64>,
    /// The logarithm of the percentile; in a stall, of the longest wait.
    pub(super) log_us: f64,
    /// The requests that ended; in a stall, those that usually would have.
    pub(super) requests: f64,
    /// The requests that took at least as long as the percentile; 0 in a stall.
    pub(super) slowest: f64,
    pub(super) longest_us: f64,
    /// Standard errors by which the percentile's rank among all requests of the endpoint is higher than expected.
    pub(super) score: f64,
    pub(super) load: f64,
    /// The share of its requests that failed.
    pub(super) fail_ratio: f64,
    /// Whether quick failures were left out just before it.
    pub(super) follows_failures: bool,
}

/// All latencies of an endpoint.
pub(super) struct Distribution {
    /// The middle of each bucket, and the number of latencies up to it.
    ranks: Vec<(f64, f64)>,
    pub(super) median_us: f64,
}

impl Observation {
    /// Whether no request ended, though one was in flight.
    pub(super) fn is_stall(&self) -> bool {
        self.slowest == 0.0
    }
}

impl Distribution {
    /// By name without ids, since a name with an id has too few requests of its own.
    pub(super) fn collect(run: &RunSeries<'_>) -> BTreeMap<EndpointKey, Self> {
        let mut parts: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (key, measured) in &run.stats.total.endpoints {
            parts.entry(key.without_ids()).or_default().extend(measured.latencies());
        }
        let sums = parts.into_iter().filter_map(|(key, parts)| {
            let digits = parts.iter().map(|part| part.digits()).min()?;
            Some((key, Self::new(&Histogram::sum_of(digits, parts))?))
        });
        sums.collect()
    }

    fn new(latency: &Histogram) -> Option<Self> {
        let ranks = latency.buckets().scan(0.0, |seen, (lowest_us, highest_us, count)| {
            *seen += count as f64;
            Some((lowest_us.midpoint(highest_us) as f64, *seen))
        });
        Some(Self { ranks: ranks.collect(), median_us: latency.quantile_us(0.5)?.max(1) as f64 })
    }

    /// The share of latencies above a stored percentile, with half of those that equal it. It is neither 0 nor 1.
    fn share_above(&self, us: f64) -> f64 {
        let below =
            |us: f64| self.ranks[..self.ranks.partition_point(|rank| rank.0 < us)].last().map_or(0.0, |rank| rank.1);
        1.0 - (below(us / BAND_FACTOR).midpoint(below(us * BAND_FACTOR)) + 0.5) / (below(f64::INFINITY) + 1.0)
    }
}

/// The points of an endpoint that share their percentiles.
pub(super) struct Window {
    during_us: Range<u64>,
    counts: Counts,
    percentiles_us: Option<[u64; PERCENTILES.len()]>,
}

pub(super) fn to_windows(run: &RunSeries<'_>, points: &[Point]) -> Vec<Window> {
    let index = |point: &Point| point.span.from_us / run.percentile_width_us.max(1);
    let windows = points.chunk_by(|one, next| index(one) == index(next)).map(|same| Window {
        during_us: same[0].span.from_us..same[same.len() - 1].span.to_us,
        counts: same.iter().map(|point| point.counts).sum(),
        percentiles_us: same.iter().find_map(|point| point.percentiles_us),
    });
    windows.collect()
}

/// One of the [`PERCENTILES`] in each window that has latencies.
pub(super) fn observe(run: &RunSeries<'_>, windows: &[Window], all: &Distribution, percent: u64) -> Vec<Observation> {
    let position = PERCENTILES.iter().position(|known| *known == percent);
    let observations = windows.iter().filter_map(|Window { during_us, counts, percentiles_us }| {
        let (us, requests) = (percentiles_us.as_ref()?[position?].max(1) as f64, counts.timed as f64);
        let slowest = requests + 1.0 - (requests * percent as f64 / 100.0).ceil();
        // Whatever the distribution, the share of it above an order statistic has a beta distribution.
        let (expected, share) = (slowest / (requests + 1.0), all.share_above(us));
        Some(Observation {
            during_us: during_us.clone(),
            log_us: log(us),
            requests,
            slowest,
            longest_us: counts.max_us as f64,
            score: deviance(requests + 1.0, expected, share).max(0.0).sqrt().copysign(expected - share),
            load: run.load_at(during_us.start),
            fail_ratio: counts.fail_ratio(),
            follows_failures: false,
        })
    });
    observations.collect()
}

/// Requests count where they end, so a target that hangs leaves no latencies. These fill the time that its requests waited.
pub(super) fn observe_stalls(
    run: &RunSeries<'_>,
    endpoint: &EndpointKey,
    windows: &[Window],
    silences_us: &[Range<u64>],
) -> Vec<Observation> {
    let mut waits = Vec::from_iter(windows.iter().map(|window| (window.during_us.clone(), window.counts.max_us)));
    waits.extend(
        run.stats.total.unanswered.0.get(endpoint).and_then(|row| {
            Some((row.until_us..u64::MAX, row.select(|state| state == RequestState::Pending).max_us()?))
        }),
    );
    let shortest_us = windows.iter().map(|window| length_us(&window.during_us)).min().unwrap_or(0).min(1_000_000);
    waits.retain(|(_, longest_us)| *longest_us >= shortest_us.max(1));
    if waits.is_empty() {
        return Vec::new();
    }
    let requests: f64 = windows.iter().map(|window| window.counts.timed as f64).sum();
    let per_us = requests / length_us(&run.measured_us).max(1) as f64;
    let gaps = windows.iter().flat_map(|Window { during_us, counts, .. }| match counts.requests {
        0 => vec![during_us.clone()],
        _ => Vec::from_iter(
            silences_us
                .iter()
                .filter(|silence| overlap_us(silence, during_us) > 0)
                .map(|silence| silence.start.max(during_us.start)..silence.end.min(during_us.end)),
        ),
    });
    let stalls = gaps.filter_map(|gap| {
        let spanning = waits.iter().filter(|(ended_us, longest_us)| {
            ended_us.end > gap.end && ended_us.start.max(gap.end).saturating_sub(*longest_us) <= gap.start
        });
        let longest_us = spanning.map(|(_, longest_us)| *longest_us).max()? as f64;
        let requests = Some(per_us * length_us(&gap) as f64).filter(|requests| *requests > 0.0)?;
        Some(Observation {
            log_us: log(longest_us),
            requests,
            slowest: 0.0,
            longest_us,
            // The likelihood ratio of a Poisson count of zero.
            score: (2.0 * requests).sqrt(),
            load: run.load_at(gap.start),
            fail_ratio: 0.0,
            follows_failures: false,
            during_us: gap,
        })
    });
    stalls.collect()
}

/// A silence lies within a window, so their middles give the order.
pub(super) fn sort(series: &mut [Observation]) {
    series.sort_by_key(|one| one.during_us.start.midpoint(one.during_us.end));
}

/// Notes where a series lacks points because they had quick failures. `dropped_us` has their starts.
pub(super) fn mark_gaps(series: &mut [Observation], dropped_us: &BTreeSet<u64>) {
    let mut previous_us = 0;
    for one in series {
        one.follows_failures = dropped_us.range(previous_us..).next().is_some_and(|us| *us < one.during_us.start);
        previous_us = one.during_us.end;
    }
}

/// The medians of several endpoints as one series. Each counts relative to its own median, so the mix has no effect.
pub(super) fn pool<'s>(all: impl Iterator<Item = (&'s Observation, f64)> + Clone) -> Vec<Observation> {
    let requests: f64 = all.clone().map(|(one, _)| one.requests).sum();
    let common_log_us = all.clone().map(|(one, median_us)| one.requests * log(median_us)).sum::<f64>() / requests;
    let mut by_time: BTreeMap<_, Vec<_>> = BTreeMap::new();
    all.for_each(|part| by_time.entry((part.0.during_us.start, part.0.during_us.end)).or_default().push(part));
    let mut series = Vec::from_iter(by_time.into_values().map(|parts| {
        let sum = |of: fn(&Observation, f64) -> f64| parts.iter().map(|(one, us)| of(one, *us)).sum::<f64>();
        let requests = sum(|one, _| one.requests);
        Observation {
            log_us: common_log_us + sum(|one, median_us| one.requests * (one.log_us - log(median_us))) / requests,
            requests,
            slowest: sum(|one, _| one.slowest),
            longest_us: f64::INFINITY,
            score: sum(|one, _| one.score * one.requests.sqrt()) / requests.sqrt(),
            ..parts[0].0.clone()
        }
    }));
    sort(&mut series);
    series
}
