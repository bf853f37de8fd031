//! Decides which segments of a series of latencies are slow.

use std::ops::Range;

use libm::{exp, log};

use super::latencies::Observation;
use super::segmentation::{Model, Segment, Weighted, divide, evidence_min, join};
use super::series::{is_no_lower, length_us};
use crate::baseline::{mean, median};
use crate::distributions::square;

/// How much slower a period must be. It needs the higher factor if it or the usual time is brief, or if fewer than
/// `SLOWEST_MIN` requests of a point reach its percentile.
const FACTOR_MIN: f64 = 1.5;
const ROUGH_FACTOR_MIN: f64 = 2.0;
const BRIEF_US: u64 = 10_000_000;
const SLOWEST_MIN: f64 = 3.0;

const LENGTH_MIN_US: u64 = 3_000_000;

/// Standard deviations of a wandering level by which a period must exceed it.
const WANDER_MIN: f64 = 5.0;

/// A target in trouble is erratic, which must not hide its period.
const OWN_WANDER_MAX: f64 = 0.2;

/// The error of a stored percentile, which more requests do not reduce.
const LOG_ERROR_MIN: f64 = 0.03;

/// Points that show what is usual.
const USUAL_POINTS_MIN: usize = 3;

/// So many requests that took twice as long as the slowest at any other time are evidence enough, if they
/// are a third of a period.
const OUTLIERS_MIN: f64 = 4.0;

/// A drift has so many segments, and rises by this factor.
const DRIFT_SEGMENTS_MIN: usize = 4;
const DRIFT_FACTOR_MIN: f64 = 1.25;

/// A series, divided at its change points.
pub(super) struct Levels<'s> {
    series: &'s [Observation],
    segments: Vec<Segment>,
    evidence_min: f64,
    standard: Standard,
}

/// What a run demands of its slow periods.
#[derive(Clone, Copy)]
pub(super) struct Standard {
    /// The number of all its series.
    pub(super) tested: usize,
    pub(super) difference_min_us: f64,
}

/// Points that are slower than others.
#[derive(Clone, Debug)]
pub(super) struct Rise {
    pub(super) points: Range<usize>,
    pub(super) level_us: f64,
    pub(super) usual_us: f64,
}

/// Which points a segment is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reference {
    All,
    /// Those with at least its load.
    SameLoad,
    /// Of those, the ones that follow it. Against them, a drift is not slow.
    Later,
}

impl Standard {
    pub(super) fn is_slower(self, us: f64, usual_us: f64) -> bool {
        self.exceeds(us, usual_us, FACTOR_MIN)
    }

    fn exceeds(self, us: f64, usual_us: f64, factor: f64) -> bool {
        us >= (factor * usual_us).max(usual_us + self.difference_min_us)
    }
}

impl<'s> Levels<'s> {
    pub(super) fn new(series: &'s [Observation], standard: Standard) -> Self {
        // Differences of neighbours show the noise, whatever the levels. The median of a squared normal value is 0.455.
        let changes = || series.windows(2).map(|pair| (pair[1].log_us - pair[0].log_us, pair));
        let trend = median(changes().map(|(change, _)| change));
        let squares =
            changes().map(|(change, pair)| square(change - trend) / (1.0 / pair[0].requests + 1.0 / pair[1].requests));
        let variance = (median(squares) / 0.455).max(0.0);
        let weighted = series
            .iter()
            .map(|one| Weighted { value: one.log_us, weight: 1.0 / (variance / one.requests + square(LOG_ERROR_MIN)) });
        let segments = divide(&Vec::from_iter(weighted), Model::Level);
        Self { series, segments, evidence_min: evidence_min(standard.tested, series.len()), standard }
    }

    pub(super) fn during_us(&self, points: &Range<usize>) -> Range<u64> {
        let spans = self.series[points.clone()].iter().map(|one| one.during_us.clone());
        spans.reduce(|one, next| one.start.min(next.start)..one.end.max(next.end)).unwrap_or(0..0)
    }

    pub(super) fn load(&self, points: &Range<usize>) -> f64 {
        median(self.series[points.clone()].iter().map(|one| one.load))
    }

    fn list_references(&self, points: &Range<usize>, reference: Reference) -> Vec<usize> {
        let load = if reference == Reference::All { 0.0 } else { self.load(points) };
        let first = if reference == Reference::Later { points.end } else { 0 };
        (first..self.series.len()).filter(|at| is_no_lower(self.series[*at].load, load)).collect()
    }

    pub(super) fn find_rises(&self, reference: Reference) -> Vec<Rise> {
        let levels = Vec::from_iter(self.segments.iter().flat_map(|one| one.points.clone().map(|_| one.mean)));
        let slow = self.segments.iter().filter(|segment| {
            let others = Vec::from_iter(self.list_references(&segment.points, reference).iter().map(|at| levels[*at]));
            find_baseline(others).is_some_and(|baseline| self.standard.is_slower(exp(segment.mean), exp(baseline)))
        });
        let joined = join(slow.map(|segment| segment.points.clone()));
        let candidates = Vec::from_iter(joined.into_iter().flat_map(|points| self.split_at_failures(points)));
        let rises = candidates.iter().filter_map(|points| {
            let mut usual = self.list_references(points, reference);
            usual.retain(|at| candidates.iter().all(|other| !other.contains(at)));
            // Those under a much higher load may be slower for that reason.
            let mut loads = Vec::from_iter(usual.iter().map(|at| self.series[*at].load));
            loads.sort_by(f64::total_cmp);
            let load_max = loads.get((loads.len() / 3).max(10)).filter(|_| reference != Reference::All);
            let usual =
                usual.iter().map(|at| &self.series[*at]).filter(|one| load_max.is_none_or(|max| one.load <= *max));
            self.confirm(points, &Vec::from_iter(usual))
        });
        rises.collect()
    }

    /// A time of quick failures was not slow, whatever came before and after it.
    fn split_at_failures(&self, points: Range<usize>) -> impl Iterator<Item = Range<usize>> {
        self.series[points.clone()].chunk_by(|_, next| !next.follows_failures).scan(points.start, |end, part| {
            *end += part.len();
            Some(*end - part.len()..*end)
        })
    }

    /// Whether some points are slower than the usual ones by enough, for long enough, and not by chance.
    fn confirm(&self, points: &Range<usize>, usual: &[&Observation]) -> Option<Rise> {
        let (own, own_us) = (Vec::from_iter(&self.series[points.clone()]), length_us(&self.during_us(points)));
        if usual.len() < USUAL_POINTS_MIN || own_us < LENGTH_MIN_US {
            return None;
        }
        let [level, usual_level] = [&own[..], usual].map(|side| median(side.iter().map(|one| one.log_us)));
        let usual_us: u64 = usual.iter().map(|one| length_us(&one.during_us)).sum();
        let is_exact = own_us.min(usual_us) >= BRIEF_US && median(usual.iter().map(|one| one.slowest)) >= SLOWEST_MIN;
        // A few usual points may be a dip of a level that wanders, and then only the others show that it does.
        let own_wander = if own.len() > usual.len() { measure_wander(&own, level).min(OWN_WANDER_MAX) } else { 0.0 };
        let factor = if is_exact { FACTOR_MIN } else { ROUGH_FACTOR_MIN };
        let is_large = self.standard.exceeds(exp(level), exp(usual_level), factor)
            && level - usual_level >= WANDER_MIN * measure_wander(usual, usual_level).max(own_wander);
        // Ranks cannot tell far from near, which matters when requests are few.
        let limit = log(2.0 * usual.iter().map(|one| one.longest_us).fold(1.0, f64::max));
        let outliers: f64 = own.iter().filter(|one| one.log_us > limit).map(|one| one.slowest).sum();
        let requests: f64 = own.iter().map(|one| one.requests).sum();
        let is_significant =
            outliers >= OUTLIERS_MIN.max(requests / 3.0) || self.ranks_higher(own.into_iter(), usual.iter().copied());
        (is_large && is_significant).then(|| Rise {
            points: points.clone(),
            level_us: exp(level),
            usual_us: exp(usual_level),
        })
    }

    /// A rank test, which heavy tails and a second mode do not mislead.
    fn ranks_higher<'o>(
        &self,
        own: impl Iterator<Item = &'o Observation>,
        usual: impl Iterator<Item = &'o Observation>,
    ) -> bool {
        let add =
            |(sum, count): (f64, f64), one: &Observation| (sum + one.score * one.requests.sqrt(), count + one.requests);
        let ((sum, count), (usual_sum, usual_count)) = (own.fold((0.0, 0.0), add), usual.fold((0.0, 0.0), add));
        sum / count - usual_sum / usual_count >= (self.evidence_min * (1.0 / count + 1.0 / usual_count)).sqrt()
    }

    /// A staircase of segments that rises up to the end of a load, over at least a third of the series.
    pub(super) fn find_drift(&self) -> Option<Rise> {
        let usual_load = self.load(&(0..self.series.len()));
        let end = self.segments.iter().rposition(|one| is_no_lower(self.load(&one.points), usual_load))?;
        let last_load = self.load(&self.segments[end].points);
        let start = self.segments.iter().position(|one| is_no_lower(self.load(&one.points), last_load))?;
        let mut steps: Vec<&Segment> = Vec::new();
        for segment in &self.segments[start..=end] {
            // What has passed is a period of its own.
            steps.retain(|earlier| earlier.mean < segment.mean + log(DRIFT_FACTOR_MIN));
            steps.push(segment);
        }
        let [first, second, .., last] = steps[..] else { return None };
        let changes = || steps.windows(2).map(|pair| pair[1].mean - pair[0].mean);
        let rise = last.mean - first.mean;
        // The first segment may include a time in which nothing rose yet.
        let points = first.points.start.max(first.points.end.saturating_sub(2 * second.points.len()))..last.points.end;
        let is_gradual = steps.len() >= DRIFT_SEGMENTS_MIN
            && changes().all(|change| change <= rise / 2.0)
            && changes().map(f64::abs).sum::<f64>() <= 1.3 * rise
            && steps[1..].iter().all(|step| 2 * step.points.len() <= points.len())
            && 3 * steps[1..].iter().map(|step| step.points.len()).sum::<usize>() >= self.series.len();
        let (level_us, usual_us) = (exp(last.mean), exp(first.mean));
        let (earlier, later) = self.series[points.clone()].split_at(points.len() / 2);
        (is_gradual
            && self.standard.exceeds(level_us, usual_us, DRIFT_FACTOR_MIN)
            && self.ranks_higher(later.iter(), earlier.iter()))
        .then_some(Rise { points, level_us, usual_us })
    }
}

/// The lower quartile of some levels, or the level at which they begin. A slow period may be most of a run.
pub(super) fn find_baseline(mut levels: Vec<f64>) -> Option<f64> {
    let first = levels.get(..=USUAL_POINTS_MIN)?.iter().copied().fold(f64::MIN, f64::max);
    levels.sort_by(f64::total_cmp);
    Some(levels[levels.len() / 4].min(first))
}

/// The standard deviation of the level around which points scatter: only that part is common to neighbours.
fn measure_wander(usual: &[&Observation], level: f64) -> f64 {
    let deviation = |one: &Observation| (one.log_us - level).clamp(-0.5, 0.5);
    let centre = mean(usual.iter().map(|one| deviation(one)));
    mean(usual.windows(2).map(|pair| (deviation(pair[0]) - centre) * (deviation(pair[1]) - centre))).max(0.0).sqrt()
}
