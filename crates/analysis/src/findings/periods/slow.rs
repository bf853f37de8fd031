//! Periods in which an endpoint was slower than otherwise, or did not answer.

use std::ops::Range;

use akrida_model::stats::endpoint::EndpointKey;
use libm::exp;

use super::latencies::{Distribution, Observation, observe, observe_stalls, pool, sort, to_windows};
use super::levels::{Levels, Reference, Rise, is_slower};
use super::series::{RunSeries, find_bounds_us, length_us, overlap_us};
use super::{Explanation, Period, Shape, Symptom};
use crate::baseline::median;

/// The percentile that shows a period which affects only some requests, or only a part of a point.
const TAIL_PERCENT: u64 = 95;

/// With fewer requests in a point, the tail only repeats the median.
const TAIL_REQUESTS_MIN: f64 = 3.0;

/// How long after the ramp-up connections and caches may still be cold.
const COLD_START_US: u64 = 10_000_000;

/// A period of a series, which may be that of several endpoints.
#[derive(Clone)]
struct Episode {
    during_us: Range<u64>,
    bounds_us: Range<u64>,
    rise: Rise,
    is_drift: bool,
    explanation: Option<Explanation>,
}

/// With `wants_explained`, also those that the load or a cold start explains.
pub(super) fn find<'a>(run: &RunSeries<'a>, failing: &[Period<'_>], wants_explained: bool) -> Vec<Period<'a>> {
    let (distributions, silences_us) = (Distribution::collect(run), run.find_silences_us());
    let tested = 2 * distributions.len() + 1;
    let (mut periods, mut pooled) = (Vec::new(), Vec::new());
    for (key, points) in &run.endpoints {
        let Some(all) = distributions.get(&key.without_ids()) else { continue };
        let windows = to_windows(run, points);
        let [mut medians, tails] = [50, TAIL_PERCENT].map(|percent| {
            drop_quick_failures(observe(run, &windows, all, percent), failing.iter().filter(|one| one.endpoint == *key))
        });
        let has_tail = median(tails.iter().map(|one| one.requests)) >= TAIL_REQUESTS_MIN;
        let tails = if has_tail { tails } else { Vec::new() };
        medians.extend(observe_stalls(run, key, &windows, &silences_us));
        sort(&mut medians);
        let mut known: Vec<Episode> = Vec::new();
        for (percent, series) in [(50, &medians), (TAIL_PERCENT, &tails)] {
            let mut episodes = find_episodes(run, series, tested);
            episodes.retain(|one| known.iter().all(|other| !other.covers(one)));
            periods.extend(episodes.iter().map(|episode| episode.to_period(key, series, percent)));
            known.extend(episodes);
        }
        medians.retain(|one| known.iter().all(|episode| !episode.is_drift && !episode.has(one)));
        pooled.push((*key, medians, all.median_us));
    }
    // Endpoints with few requests show a period only together.
    let series = pool(pooled.iter().flat_map(|(_, own, median_us)| own.iter().map(|one| (one, *median_us))));
    for episode in if pooled.len() > 1 { find_episodes(run, &series, tested) } else { Vec::new() } {
        periods.extend(
            pooled
                .iter()
                .filter_map(|(key, own, median_us)| Some(episode.measure(own, *median_us)?.to_period(key, own, 50))),
        );
    }
    periods.retain(|period| wants_explained || period.explanation.is_none());
    periods
}

/// A target that refuses requests answers quickly, which must not make the rest of the run look slow.
fn drop_quick_failures<'p>(
    mut series: Vec<Observation>,
    failing: impl Iterator<Item = &'p Period<'p>>,
) -> Vec<Observation> {
    let failing = Vec::from_iter(failing);
    let is_failing = |one: &Observation| failing.iter().any(|period| overlap_us(&period.during_us, &one.during_us) > 0);
    let usual = median(series.iter().filter(|one| !is_failing(one)).map(|one| one.log_us));
    series.retain(|one| !is_failing(one) || one.log_us >= usual);
    series
}

fn find_episodes(run: &RunSeries<'_>, series: &[Observation], tested: usize) -> Vec<Episode> {
    let levels = Levels::new(series, tested);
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

    /// The part that one of the endpoints has in it, if any. `median_us` stands in if it had no requests at other times.
    fn measure(&self, series: &[Observation], median_us: f64) -> Option<Self> {
        let (mut own, mut others): (Vec<_>, Vec<_>) = series.iter().partition(|one| self.has(one));
        if self.is_drift {
            let third_us = length_us(&self.during_us) / 3;
            others =
                Vec::from_iter(own.iter().copied().filter(|one| one.during_us.start < self.during_us.start + third_us));
            own.retain(|one| one.during_us.end > self.during_us.end - third_us);
        }
        let level = |side: &[&Observation]| (!side.is_empty()).then(|| exp(median(side.iter().map(|one| one.log_us))));
        let (level_us, usual_us) = (level(&own)?, level(&others).unwrap_or(median_us));
        let is_affected = if self.is_drift { level_us > usual_us } else { is_slower(level_us, usual_us) };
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
