//! Comparisons of runs with known truth.

mod synthetic;

use akrida_analysis::baseline::pool;
use akrida_analysis::comparison::{Comparison, Rules};
use akrida_analysis::estimates::{Estimates, Figure};
use akrida_analysis::figure_change::Outcome::{self, Improved, Inconclusive, Regressed, Unchanged};
use fastrand::Rng;
use synthetic::{normal, wander};

/// One endpoint, whose median depends on the second.
fn run(seed: u64, samples: f64, median_ms: impl Fn(usize) -> f64) -> Estimates {
    synthetic::run(&mut Rng::with_seed(seed), 1, samples, |random, _, second| {
        (median_ms(second) * (0.2 * normal(random)).exp(), false)
    })
}

fn compare(base: &Estimates, new: &Estimates) -> Comparison {
    Comparison::between(base, new, &Rules::new(None))
}

fn against_steady(median_ms: impl Fn(usize) -> f64) -> Outcome {
    compare(&run(1, 8_000.0, |_| 50.0), &run(2, 8_000.0, median_ms)).result
}

#[test]
fn a_change_counts_beyond_the_tolerance_and_a_millisecond() {
    assert_eq!([50.0, 52.0, 60.0, 40.0].map(|ms| against_steady(|_| ms)), [Unchanged, Unchanged, Regressed, Improved]);
    assert_eq!(compare(&run(1, 8_000.0, |_| 0.2), &run(2, 8_000.0, |_| 0.6)).result, Unchanged);
}

#[test]
fn one_stall_is_inconclusive_and_recurring_or_lasting_ones_are_regressions() {
    let slow_if = |is_slow: fn(usize) -> bool| against_steady(|second| if is_slow(second) { 200.0 } else { 50.0 });
    assert_eq!(slow_if(|second| (20..23).contains(&second)), Inconclusive);
    assert_eq!(slow_if(|second| second % 6 == 0), Regressed);
    assert_eq!(slow_if(|second| second >= 40), Regressed);
}

#[test]
fn failures_count_in_a_burst_and_not_by_chance() {
    let failing = |seed, ratio: fn(usize) -> f64| {
        synthetic::run(&mut Rng::with_seed(seed), 1, 1_000.0, |random, _, second| (50.0, random.f64() < ratio(second)))
    };
    assert!(compare(&failing(1, |_| 0.0), &failing(2, |second| f64::from(second / 4 == 5))).regressed);
    assert!(compare(&failing(1, |_| 0.02), &failing(2, |_| 0.1)).regressed);
    assert!((2..20).all(|seed| !compare(&failing(1, |_| 0.02), &failing(seed, |_| 0.02)).regressed));
    assert_eq!(compare(&failing(1, |_| 1.0), &failing(2, |_| 1.0)).message, "the new run has only failed requests");
}

#[test]
fn a_wandering_level_is_rarely_a_regression() {
    let runs = (0..101).map(|seed| {
        let levels = wander(&mut Rng::with_seed(seed + 1_000), 0.2);
        run(seed, 1_000.0, |second| 50.0 * levels[second])
    });
    let runs: Vec<_> = runs.collect();
    let comparisons: Vec<_> = runs.windows(2).map(|pair| compare(&pair[0], &pair[1])).collect();
    assert!(
        comparisons.iter().filter(|one| one.figures[0].change > Some(0.1)).count() > 10,
        "the tolerance alone would not do"
    );
    assert!(comparisons.iter().filter(|one| one.regressed).count() <= 3);
}

#[test]
fn intervals_hold_the_true_change() {
    for seed in 0..30 {
        let comparison = compare(&run(seed, 1_000.0, |_| 50.0), &run(seed + 100, 1_000.0, |_| 75.0));
        let [lower, upper] = comparison.figures[0].interval.map(Option::unwrap);
        assert!((0.3..0.5).contains(&lower) && (0.5..0.7).contains(&upper), "{seed}: {lower} to {upper}");
    }
}

#[test]
fn baselines_that_differ_allow_as_much_whatever_their_order() {
    let runs = |levels: [f64; 5]| (0..).zip(levels).map(|(seed, ms)| run(seed, 4_000.0, |_| ms)).collect::<Vec<_>>();
    let (new, unequal) = (run(9, 4_000.0, |_| 60.0), runs([40.0, 60.0, 45.0, 55.0, 50.0]));
    assert!(compare(&pool(runs([50.0; 5])), &new).regressed);
    let comparison = compare(&pool(unequal.clone()), &new);
    assert_eq!((comparison.result, comparison.run_time_needed_s), (Inconclusive, None));
    assert_eq!(comparison, compare(&pool(unequal.into_iter().rev().collect()), &new));
}

#[test]
fn the_advised_time_decides_a_comparison_with_few_samples() {
    let with = |samples| compare(&run(1, samples, |_| 50.0), &run(2, samples, |_| 50.0));
    let short = with(300.0);
    let p99 = short.figures.iter().find(|one| one.figure == Figure::P99Us).unwrap();
    assert_eq!((short.result, p99.result, p99.interval[1]), (Inconclusive, Some(Inconclusive), None));
    assert_eq!(with(2.0 * 300.0 * short.run_time_needed_s.unwrap() / 60.0).result, Unchanged);
}

#[test]
fn a_request_that_went_is_a_regression_until_a_baseline_lacks_it() {
    let [one, two] = [1, 2].map(|endpoints| {
        synthetic::run(&mut Rng::with_seed(1), endpoints, 200.0 / endpoints as f64, |_, _, _| (50.0, false))
    });
    let (went, came) = (compare(&two, &one), compare(&one, &two));
    let is_flagged =
        |comparison: &Comparison| comparison.figures.iter().any(|one| one.regression && one.endpoint == "GET /1");
    assert_eq!([&went, &came, &compare(&pool(vec![one.clone(), two]), &one)].map(is_flagged), [true, false, false]);
    assert_eq!([went.removed, came.added], [["GET /1"]; 2]);
}

#[test]
fn a_bad_baseline_is_named() {
    let runs: Vec<_> = (0..).zip([50.0, 51.0, 49.0, 120.0]).map(|(seed, ms)| run(seed, 1_000.0, |_| ms)).collect();
    let notes = compare(&pool(runs.clone()), &runs[0]).notes;
    assert!(notes.len() == 1 && notes[0].contains(&runs[3].runs[0].id), "{notes:?}");
}

#[test]
fn a_target_that_newly_stops_answering_has_regressed() {
    let [base, mut new] = [1, 2].map(|seed| run(seed, 8_000.0, |_| 50.0));
    new.runs[0].stalls.push("no answer from GET /0".to_owned());
    assert_eq!([compare(&base, &new).result, compare(&new, &new).result], [Regressed, Inconclusive]);
    new.runs[0].validity = "INVALID".to_owned();
    assert!(compare(&base, &new).message.starts_with("the new run is INVALID; unlike"));
}
