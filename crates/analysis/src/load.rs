//! The planned load of a run, as far as it explains changes in the run's statistics.

use std::ops::Range;

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::Span;
use akrida_text::numbers::grouped;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Averages that differ by less are the same load: shapes and stops are timed by a clock.
const MEAN_TOLERANCE: f64 = 0.05;

/// A planned load.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PlannedLoad {
    /// The most users; 0 in an open model.
    pub users: u64,
    /// The highest rate of arrivals; 0 in a closed model.
    pub arrivals_per_s: f64,
    /// The average of each load over the measured time, in users or arrivals per second; empty if not known.
    pub means: Vec<f64>,
    /// Present if some classes have arrivals or iterations, and others have users for a time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_mixed: bool,
}

impl PlannedLoad {
    /// Without averages. The users of an open model are a limit, and no load.
    #[must_use]
    pub fn from_peak(users: u64, arrivals_per_s: Option<f64>) -> Self {
        Self {
            users: arrivals_per_s.map_or(users, |_| 0),
            arrivals_per_s: arrivals_per_s.unwrap_or(0.0),
            ..Self::default()
        }
    }

    /// The same with the averages of a plan.
    #[must_use]
    pub fn with_means(self, plan: &Plan, measured_us: Range<u64>) -> Self {
        const STEPS: u64 = 500;
        let width_us = measured_us.end.min(plan.ends_at_us().unwrap_or(u64::MAX)).saturating_sub(measured_us.start);
        let times_us = (0..STEPS).map(|step| measured_us.start + width_us / (2 * STEPS) * (2 * step + 1));
        let mean = |plan| times_us.clone().map(|at_us| level(plan, at_us)).sum::<f64>() / STEPS as f64;
        // How long iterations take is a result, and not planned.
        let is_timed = plan.loads().iter().all(|load| load.iterations.is_none());
        let fixed = plan.loads().iter().filter(|load| load.iterations.is_some() || load.plan().arrivals().is_some());
        let is_mixed = (1..plan.loads().len()).contains(&fixed.count());
        Self { means: plan.plain_plans().filter(|_| is_timed).map(mean).collect(), is_mixed, ..self }
    }

    /// Both loads in words, if they differ.
    pub(crate) fn describe_difference(&self, other: &Self) -> Option<[String; 2]> {
        let peaks = [self, other].map(|load| match load.users {
            0 => format!("{} arrivals/s", (load.arrivals_per_s * 1e6).round() / 1e6),
            1 => "1 user".to_owned(),
            users => format!("{} users", grouped(users)),
        });
        if peaks[0] != peaks[1] {
            return Some(peaks);
        }
        let (one, other) =
            self.means.iter().zip(&other.means).find(|(a, b)| (*a - *b).abs() > MEAN_TOLERANCE * a.max(**b))?;
        Some([one, other].map(|mean| format!("{mean:.1} on average of {}", peaks[0])))
    }
}

/// Users, or arrivals per second, of a plan with one load.
pub(crate) fn level(plan: &Plan, at_us: u64) -> f64 {
    match plan.arrivals() {
        Some(_) if plan.ends_at_us().is_some_and(|end_us| at_us >= end_us) => 0.0,
        Some(arrivals) => arrivals.rate_at(at_us).as_per_second(),
        None => plan.users_at(at_us) as f64,
    }
}

/// Consecutive windows in which the load is the same, or keeps changing.
#[derive(Clone, Debug)]
pub(crate) struct Stage {
    pub(crate) windows: Range<usize>,
    pub(crate) is_constant: bool,
}

/// Divides windows by the planned load; without a plan they are one stage.
pub(crate) fn find_stages(plan: Option<&Plan>, spans: &[Span]) -> Vec<Stage> {
    let levels =
        |at_us| plan.iter().flat_map(|plan| plan.plain_plans()).map(|plan| level(plan, at_us)).collect::<Vec<_>>();
    // The first requests of a run end later than they begin, whatever the plan.
    let constant = |span: &Span| {
        Some(levels(span.from_us)).filter(|first| span.from_us > 0 && *first == levels(span.to_us.saturating_sub(1)))
    };
    let (loads, mut end) = (spans.iter().map(constant).collect::<Vec<_>>(), 0);
    let stages = loads.chunk_by(PartialEq::eq).map(|same| {
        end += same.len();
        Stage { windows: end - same.len()..end, is_constant: same[0].is_some() }
    });
    stages.collect()
}
