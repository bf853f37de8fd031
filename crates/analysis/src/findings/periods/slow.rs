//! Periods in which an endpoint was slower than otherwise, or did not answer.

use std::collections::BTreeSet;
use std::ops::Range;

use akrida_model::stats::endpoint::EndpointKey;
use libm::exp;

use super::latencies::{Distribution, Observation, mark_gaps, observe, observe_stalls, pool, sort, to_windows};
use super::levels::{Levels, Reference, Rise, Standard, find_baseline};
use super::series::{RunSeries, find_bounds_us, length_us, overlap_us};
use super::{Explanation, Period, Shape, Symptom};
use crate::baseline::median;
use crate::findings::DIFFERENCE_MIN_US;

/// The percentile that shows a period which affects only some requests, or only a part of a point.
const TAIL_PERCENT: u64 = 95;

/// With fewer requests in a point, the tail only repeats the median.
const TAIL_REQUESTS_MIN: f64 = 3.0;

/// How long after the ramp-up connections and caches may still be cold.
const COLD_START_US: u64 = 10_000_000;

/// A busy machine adds less than this by itself, so less matters only to a run that has missed a threshold.
const NOTICEABLE_US: f64 = 20_000.0;

/// A period of a series, which may be that of several endpoints.
#[derive(Clone)]
struct Episode {
    during_us: Range<u64>,
    bounds_us: Range<u64>,
    rise: Rise,
    is_drift: bool,
    explanation: Option<Explanation>,
}

/// With `is_too_slow`, also small ones, and those that the load or a cold start explains.
pub(super) fn find<'a>(run: &RunSeries<'a>, failing: &[Period<'_>], is_too_slow: bool) -> Vec<Period<'a>> {
    let (distributions, silences_us) = (Distribution::collect(run), run.find_silences_us());
    let difference_min_us = if is_too_slow { DIFFERENCE_MIN_US } else { NOTICEABLE_US };
    let standard = Standard { tested: 2 * distributions.len() + 1, difference_min_us };
    let (mut periods, mut pooled, mut all_dropped_us) = (Vec::new(), Vec::new(), BTreeSet::new());
    for (key, points) in &run.endpoints {
        let Some(all) = distributions.get(&key.without_ids()) else { continue };
        let windows = to_windows(run, points);
        let failing = Vec::from_iter(failing.iter().filter(|one| one.endpoint == *key));
        let [(mut medians, dropped_us), (mut tails, dropped_tails_us)] = [50, TAIL_PERCENT]
            .map(|percent| drop_quick_failures(observe(run, &windows, all, percent), &failing, standard));
        let has_tail = median(tails.iter().map(|one| one.requests)) >= TAIL_REQUESTS_MIN;
        tails.retain(|_| has_tail);
        medians.extend(observe_stalls(run, key, &windows, &silences_us));
        sort(&mut medians);
        mark_gaps(&mut medians, &dropped_us);
        mark_gaps(&mut tails, &dropped_tails_us);
        all_dropped_us.extend(dropped_us);
        let [mut of_median, mut of_tail] = [&medians, &tails].map(|series| find_episodes(run, series, standard));
        reconcile(&mut of_median, &mut of_tail, &tails);
        periods.extend(of_median.iter().map(|episode| episode.to_period(key, &medians, 50)));
        periods.extend(of_tail.iter().map(|episode| episode.to_period(key, &tails, TAIL_PERCENT)));
        medians.retain(|one| of_median.iter().chain(&of_tail).all(|episode| !episode.is_drift && !episode.has(one)));
        pooled.push((*key, medians, all.median_us));
    }
    // Endpoints with few requests show a period only together.
    let mut series = pool(pooled.iter().flat_map(|(_, own, median_us)| own.iter().map(|one| (one, *median_us))));
    mark_gaps(&mut series, &all_dropped_us);
    // The level of that series is an average, so only each endpoint's own difference must be noticeable.
    let relative = Standard { difference_min_us: DIFFERENCE_MIN_US, ..standard };
    for episode in if pooled.len() > 1 { find_episodes(run, &series, relative) } else { Vec::new() } {
        periods.extend(pooled.iter().filter_map(|(key, own, median_us)| {
            Some(episode.measure(own, *median_us, standard)?.to_period(key, own, 50))
        }));
    }
    periods.retain(|period| is_too_slow || period.explanation.is_none());
    periods
}

/// A target that refuses requests answers quickly, which is neither usual nor slow. Points with failures therefore stay
/// only if they are noticeably slow, as with timeouts. It also returns the starts of the others.
fn drop_quick_failures(
    series: Vec<Observation>,
    failing: &[&Period<'_>],
    standard: Standard,
) -> (Vec<Observation>, BTreeSet<u64>) {
    let is_failing = |one: &Observation| {
        let is_in_period = || failing.iter().any(|period| overlap_us(&period.during_us, &one.during_us) > 0);
        one.fail_ratio >= 0.5 || (one.fail_ratio > 0.0 && is_in_period())
    };
    let others = Vec::from_iter(series.iter().filter(|one| !is_failing(one)).map(|one| one.log_us));
    // An endpoint that always fails has no other latencies.
    let usual = others.iter().copied().reduce(f64::min).map(|lowest| find_baseline(others).unwrap_or(lowest));
    let standard = Standard { difference_min_us: NOTICEABLE_US, ..standard };
    let (kept, dropped): (Vec<_>, Vec<_>) = series
        .into_iter()
        .partition(|one| !is_failing(one) || usual.is_none_or(|usual| standard.is_slower(exp(one.log_us), exp(usual))));
    (kept, dropped.iter().map(|one| one.during_us.start).collect())
}

/// Leaves one episode for an event that both percentiles show. The median describes it best, but if about half of the
/// requests are slow, the median is so only now and then, and only the tail has the whole time.
fn reconcile(of_median: &mut Vec<Episode>, of_tail: &mut Vec<Episode>, tails: &[Observation]) {
    // A tail is erratic, and its episodes take in some usual points. Those are seldom twice as high as nine in ten.
    let usual = tails.iter().filter(|one| of_tail.iter().all(|tail| !tail.has(one)));
    let mut usual_us = Vec::from_iter(usual.map(|one| exp(one.log_us)));
    usual_us.sort_by(f64::total_cmp);
    let slow_us = usual_us.get(usual_us.len() * 9 / 10).map_or(f64::INFINITY, |us| 2.0 * us);
    of_tail
        .retain(|tail| tail.outlasts(of_median, tails, slow_us) || of_median.iter().all(|other| !other.covers(tail)));
    of_median.retain(|part| {
        let Some(whole) = of_tail.iter_mut().find(|tail| tail.includes(part)) else { return true };
        for (own, other) in [(&mut whole.during_us, &part.during_us), (&mut whole.bounds_us, &part.bounds_us)] {
            *own = own.start.min(other.start)..own.end.max(other.end);
        }
        false
    });
}

fn find_episodes(run: &RunSeries<'_>, series: &[Observation], standard: Standard) -> Vec<Episode> {
    let levels = Levels::new(series, standard);
    let to_episode = |rise: Rise| Episode {
        during_us: levels.during_us(&rise.points),
        bounds_us: find_bounds_us(series, &rise.points, |one| one.during_us.clone()),
        rise,
        is_drift: false,
        explanation: None,
    };
    let drift = levels.find_drift().map(|rise| Episode { is_drift: true, ..to_episode(rise) });
    let reference = if drift.is_some() { Reference::Later } else { Reference::SameLoad };
    let mut episodes = Vec::from_iter(levels.find_rises(reference).into_iter().map(to_episode));
    let cold_until_us = run.find_ramp_end_us().saturating_add(COLD_START_US).min(run.measured_us.end / 2);
    for episode in episodes.iter_mut().filter(|one| one.rise.points.start == 0 && run.measured_us.start == 0) {
        episode.explanation = (episode.during_us.end <= cold_until_us).then_some(Explanation::ColdStart);
    }
    episodes.extend(drift);
    for episode in levels.find_rises(Reference::All).into_iter().map(to_episode) {
        if episodes.iter().all(|known| overlap_us(&known.during_us, &episode.during_us) == 0) {
            let explanation = Some(Explanation::Load(levels.load(&episode.rise.points)));
            episodes.push(Episode { explanation, ..episode });
        }
    }
    episodes
}

impl Episode {
    fn has(&self, observation: &Observation) -> bool {
        overlap_us(&self.during_us, &observation.during_us) > 0
    }

    /// Whether another tells nothing new. One that is unexplained does, within a drift or within one that is explained.
    fn covers(&self, other: &Self) -> bool {
        let is_background = self.is_drift || self.explanation.is_some();
        let is_brief = other.explanation.is_none() && 2 * length_us(&other.during_us) < length_us(&self.during_us);
        overlap_us(&self.during_us, &other.during_us) > 0 && !(is_background && is_brief && !other.is_drift)
    }

    fn is_like(&self, other: &Self) -> bool {
        !self.is_drift && !other.is_drift && self.explanation.is_some() == other.explanation.is_some()
    }

    /// Whether one of the median is a part of this one of the tail. One that is far slower is an event of its own.
    fn includes(&self, other: &Self) -> bool {
        self.is_like(other) && other.covers(self) && other.rise.level_us <= 2.0 * self.rise.level_us
    }

    /// Whether this one of the tail goes on without those of the median that cover it: most of its other points reach
    /// `slow_us`, and one of those lies apart from one of them. Any period fills the points beside it
    /// in part, and its slowest requests end after it.
    fn outlasts(&self, of_median: &[Self], tails: &[Observation], slow_us: f64) -> bool {
        let covering = Vec::from_iter(of_median.iter().filter(|other| other.covers(self)));
        let others = tails[self.rise.points.clone()].iter().filter(|one| covering.iter().all(|other| !other.has(one)));
        let (slow, usual): (Vec<&Observation>, Vec<_>) = others.partition(|one| exp(one.log_us) >= slow_us);
        let is_apart = |one: &&Observation| {
            let sent_us = one.during_us.start.saturating_sub(one.longest_us as u64);
            covering.iter().any(|other| one.during_us.end < other.during_us.start || sent_us > other.during_us.end)
        };
        covering.iter().all(|other| self.is_like(other)) && slow.len() > 2 * usual.len() && slow.iter().any(is_apart)
    }

    /// The part that one of the endpoints has in it, if any. `median_us` stands in if it had no requests at other times.
    fn measure(&self, series: &[Observation], median_us: f64, standard: Standard) -> Option<Self> {
        let (mut own, mut others): (Vec<_>, Vec<_>) = series.iter().partition(|one| self.has(one));
        if self.is_drift {
            let third_us = length_us(&self.during_us) / 3;
            others =
                Vec::from_iter(own.iter().copied().filter(|one| one.during_us.start < self.during_us.start + third_us));
            own.retain(|one| one.during_us.end > self.during_us.end - third_us);
        }
        let level = |side: &[&Observation]| (!side.is_empty()).then(|| exp(median(side.iter().map(|one| one.log_us))));
        let (level_us, usual_us) = (level(&own)?, level(&others).unwrap_or(median_us));
        // The thirds of a drift differ by less than its ends.
        let is_affected = if self.is_drift {
            level_us > usual_us + standard.difference_min_us / 2.0
        } else {
            standard.is_slower(level_us, usual_us)
        };
        is_affected.then(|| Self { rise: Rise { level_us, usual_us, ..self.rise.clone() }, ..self.clone() })
    }

    fn to_period<'a>(&self, endpoint: &'a EndpointKey, series: &[Observation], percent: u64) -> Period<'a> {
        let own = || series.iter().filter(|one| self.has(one));
        let stalls = || own().filter(|one| one.is_stall()).map(|one| one.during_us.clone());
        let stall_us = stalls().reduce(|one, next| if one.end == next.start { one.start..next.end } else { one });
        // A stall ends with a point that has the late answers.
        let stall_us =
            stall_us.filter(|stall| !self.is_drift && 5 * length_us(stall) >= 3 * length_us(&self.during_us));
        let Rise { level_us, usual_us, .. } = self.rise;
        let requests = own().map(|one| one.requests).sum::<f64>() * (100 - percent) as f64 / 50.0;
        let shape = match (&stall_us, self.is_drift) {
            (Some(_), _) => Shape::Stall,
            (None, true) => Shape::Drift,
            (None, false) => Shape::Step,
        };
        Period {
            endpoint,
            during_us: stall_us.unwrap_or_else(|| self.during_us.clone()),
            bounds_us: self.bounds_us.clone(),
            symptom: Symptom::Slow { shape, percent, level_us, usual_us, requests },
            explanation: self.explanation,
            messages: Vec::new(),
        }
    }
}
