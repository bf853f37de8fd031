//! Combines several runs into one baseline, whose intervals include the variation between them.

use std::collections::BTreeMap;

use libm::hypot;

use crate::distributions::{critical_t, critical_z, square};
use crate::estimates::{Estimate, Estimates, Figure, RunFacts, Subject, SubjectKind};
use crate::variation::PRIOR_FREEDOM;
use crate::warm_up::WarmUp;

const RUN_EFFECT_ENDPOINTS_MIN: usize = 5;

/// With fewer typical runs, one that is far worse may be what the machines do.
const TYPICAL_RUNS_MIN: usize = 4;

/// The baseline of these runs, whatever their order. A run that is given twice counts once.
#[must_use]
pub fn pool(mut runs: Vec<Estimates>) -> Estimates {
    runs.sort_by_cached_key(|one| one.runs.first().map(|facts| facts.id.clone()));
    runs.dedup();
    let z = critical_z(runs.iter().map(Estimates::figure_count).max().unwrap_or(0));
    let facts = runs
        .iter()
        .filter_map(|run| Some(RunFacts { is_outlier: is_outlier(run, &runs, z), ..run.runs.first()?.clone() }));
    let facts: Vec<_> = facts.collect();
    if leaves_out_outliers(&facts) {
        let mut of_runs = facts.iter();
        runs.retain(|run| run.runs.is_empty() || of_runs.next().is_some_and(|one| !one.is_outlier));
    }
    let mut subjects: BTreeMap<_, Vec<&Subject>> = BTreeMap::new();
    runs.iter()
        .flat_map(|run| &run.subjects)
        .for_each(|subject| subjects.entry(subject.key()).or_default().push(subject));
    let run_effect =
        measure_run_effect(&subjects.values().filter(|all| all.len() == runs.len()).collect::<Vec<_>>(), runs.len(), z);
    let others = runs.iter().flat_map(|run| &run.other_metrics).map(|(name, (figure, _))| {
        let values = runs.iter().filter_map(|run| run.other_metrics.get(name)?.1);
        (name.clone(), (figure.clone(), Some(mean(values)).filter(|mean| mean.is_finite())))
    });
    Estimates {
        runs: facts,
        subjects: subjects
            .values()
            .map(|all| Subject { is_occasional: all.len() < runs.len(), ..pool_subject(all, z, run_effect) })
            .collect(),
        other_metrics: others.collect(),
    }
}

/// Whether the figures of these baselines are only those of the typical ones.
pub(crate) fn leaves_out_outliers(runs: &[RunFacts]) -> bool {
    runs.iter().filter(|run| !run.is_outlier).count() >= TYPICAL_RUNS_MIN
}

/// The relative margin for what slows whole runs. All endpoints together have the samples to show it, where each has too few.
fn measure_run_effect(subjects: &[&Vec<&Subject>], runs: usize, z: f64) -> f64 {
    let requests = subjects.iter().filter(|all| all[0].kind == SubjectKind::Request);
    let medians: Vec<Vec<f64>> = requests
        .filter_map(|all| all.iter().map(|one| Some(one.figures.get(&Figure::P50Us)?.value.max(1.0))).collect())
        .collect();
    if medians.len() < RUN_EFFECT_ENDPOINTS_MIN {
        return 0.0;
    }
    let level = |run: usize| median(medians.iter().map(|of_runs| of_runs[run] / mean(of_runs.iter().copied())));
    let levels: Vec<_> = (0..runs).map(|run| Estimate::from_margins(level(run), 0.0, 0.0)).collect();
    pool_figure(&levels, z, 0.0).above()
}

/// Whether the aggregate of a run is far worse than that of all others.
fn is_outlier(run: &Estimates, all: &[Estimates], z: f64) -> bool {
    [Figure::P50Us, Figure::P95Us, Figure::FailRatio].iter().any(|figure| {
        let of = |run: &Estimates| run.subjects.first()?.figures.get(figure).copied();
        let others: Vec<_> = all.iter().filter(|other| !std::ptr::eq(*other, run)).filter_map(of).collect();
        let rest = (others.len() >= 2).then(|| pool_figure(&others, z, 0.0));
        of(run)
            .zip(rest)
            .is_some_and(|(own, rest)| own.value - rest.value > hypot(own.below(), rest.above()).max(rest.value / 4.0))
    })
}

fn pool_subject(all: &[&Subject], z: f64, run_effect: f64) -> Subject {
    let mut figures: BTreeMap<Figure, Vec<Estimate>> = BTreeMap::new();
    all.iter()
        .flat_map(|one| &one.figures)
        .for_each(|(figure, estimate)| figures.entry(*figure).or_default().push(*estimate));
    let phases: Option<Vec<_>> = all.iter().map(|one| one.phases_us).collect();
    Subject {
        count: mean(all.iter().map(|one| one.count as f64)) as u64,
        phases_us: phases.map(|phases| std::array::from_fn(|at| mean(phases.iter().map(|one| one[at])))),
        mean_bytes: Some(mean(all.iter().filter_map(|one| one.mean_bytes))).filter(|bytes| bytes.is_finite()),
        warm_up: WarmUp::sum(all.iter().map(|one| one.warm_up))
            .map(|sum| WarmUp { requests: sum.requests / all.len() as u64, ..sum }),
        figures: figures
            .into_iter()
            .map(|(figure, estimates)| {
                (figure, pool_figure(&estimates, z, if figure.is_time(all[0].kind) { run_effect } else { 0.0 }))
            })
            .collect(),
        ..all[0].clone()
    }
}

/// A random-effects model: the interval is for the level of the next run, and not for the mean of these.
fn pool_figure(all: &[Estimate], z: f64, run_effect: f64) -> Estimate {
    let (count, value) = (all.len() as f64, mean(all.iter().map(|one| one.value)));
    // Medians, because one disturbed run has wide margins. What it did to its value is in the variance.
    let [below, above] = [Estimate::below, Estimate::above].map(|margin| median(all.iter().map(margin)));
    let variance = all.iter().map(|one| square(one.value - value)).sum::<f64>() / (count - 1.0).max(1.0);
    let between = (variance - square(below.min(above) / z)).max(0.0);
    let margin = critical_t(z, count - 1.0 + PRIOR_FREEDOM) * (between * (1.0 + 1.0 / count)).sqrt();
    let margin = margin.max(run_effect * value);
    let [below, above] = [below, above].map(|within| hypot(within / count.sqrt(), margin));
    Estimate { between_runs: (margin > 0.0).then_some(margin), ..Estimate::from_margins(value, below, above) }
}

pub(crate) fn mean(values: impl Iterator<Item = f64> + Clone) -> f64 {
    values.clone().sum::<f64>() / values.count() as f64
}

/// The upper one of an even number; NaN of none.
pub(crate) fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}
