//! Finds change points by penalised optimal partitioning (Jackson et al., 2005).

use std::ops::Range;

use libm::log;

/// What a segment has in common.
#[derive(Clone, Copy, Debug)]
pub(super) enum Model {
    /// A mean, with normal errors. Weights are inverse variances.
    Level,
    /// A share of trials. Weights are their numbers.
    Ratio,
}

/// A point of a series.
#[derive(Clone, Copy, Debug)]
pub(super) struct Weighted {
    pub(super) value: f64,
    /// More than 0.
    pub(super) weight: f64,
}

/// Consecutive points between two changes.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Segment {
    pub(super) points: Range<usize>,
    pub(super) mean: f64,
}

impl Model {
    /// Minus twice the log-likelihood of a segment, without the terms that all partitions share.
    fn cost(self, sum: f64, weight: f64) -> f64 {
        let term = |part: f64| if part > 0.0 { part * log(part / weight) } else { 0.0 };
        match self {
            Self::Level => -sum * sum / weight,
            Self::Ratio => -2.0 * (term(sum) + term(weight - sum)),
        }
    }
}

/// The partition with the least cost, in which each change costs a penalty. It takes quadratic time.
pub(super) fn divide(series: &[Weighted], model: Model) -> Vec<Segment> {
    // Schwarz's criterion, and a little more for short series.
    let penalty = 2.0 * log(series.len() as f64) + 2.0;
    let mut totals = vec![(0.0, 0.0)];
    for (at, point) in series.iter().enumerate() {
        totals.push((totals[at].0 + point.value * point.weight, totals[at].1 + point.weight));
    }
    let sum = |points: Range<usize>| {
        (totals[points.end].0 - totals[points.start].0, totals[points.end].1 - totals[points.start].1)
    };
    // For the first so many points: their least cost, and where their last segment starts.
    let mut best = vec![(0.0, 0)];
    for end in 1..=series.len() {
        let mut least = (f64::INFINITY, 0);
        for (start, (before, _)) in best.iter().enumerate() {
            let (sum, weight) = sum(start..end);
            let cost = before + model.cost(sum, weight) + penalty;
            if cost < least.0 {
                least = (cost, start);
            }
        }
        best.push(least);
    }
    let (mut segments, mut end) = (Vec::new(), series.len());
    while end > 0 {
        let points = best[end].1..end;
        let (sum, weight) = sum(points.clone());
        end = points.start;
        segments.push(Segment { points, mean: sum / weight });
    }
    segments.reverse();
    segments
}

/// Joins ascending ranges that overlap, touch, or have only a brief gap between them.
pub(super) fn join(ranges: impl Iterator<Item = Range<usize>>) -> Vec<Range<usize>> {
    let mut joined: Vec<Range<usize>> = Vec::new();
    for range in ranges {
        match joined.last_mut() {
            Some(last) if range.start <= last.end + (last.len().min(range.len()) / 4).max(1) => {
                *last = last.start.min(range.start)..last.end.max(range.end);
            }
            _ => joined.push(range),
        }
    }
    joined
}

/// The likelihood-ratio statistic that a period needs, if it is the best of so many series with so many points each.
pub(super) fn evidence_min(series: usize, points: usize) -> f64 {
    2.0 * log(20.0 * (series * points) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn starts(values: &[f64], weight: f64, model: Model) -> Vec<usize> {
        let series = Vec::from_iter(values.iter().map(|&value| Weighted { value, weight }));
        divide(&series, model).iter().map(|segment| segment.points.start).collect()
    }

    #[test]
    fn a_change_needs_more_evidence_than_its_penalty() {
        let levels = [0.1, -0.1, 0.0, 1.0, 1.1, 0.9, 0.0, 0.1];
        assert_eq!(starts(&levels, 100.0, Model::Level), [0, 3, 6]);
        assert_eq!(starts(&levels, 1.0, Model::Level), [0]);
        let ratios = [0.0, 0.0, 0.0, 0.5, 0.5, 1.0, 1.0, 0.0];
        assert_eq!(starts(&ratios, 100.0, Model::Ratio), [0, 3, 5, 7]);
        assert_eq!(starts(&ratios, 0.5, Model::Ratio), [0]);
        assert_eq!(starts(&[], 1.0, Model::Ratio), [0; 0]);
    }

    #[test]
    fn only_brief_gaps_are_bridged() {
        assert_eq!(join([0..2, 2..3, 4..5, 8..20, 23..40].into_iter()), [0..5, 8..40]);
    }
}
