//! Comparisons of runs with known truth.

mod synthetic;

use akrida_analysis::baseline::pool;
use akrida_analysis::comparison::{Comparison, Rules};
use akrida_analysis::estimates::{Estimates, Figure};
use akrida_analysis::figure_change::Outcome::{self, Improved, Inconclusive, Regressed, Unchanged};
use akrida_model::stats::endpoint::EndpointKey;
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
fn one_disturbed_baseline_among_seven_hides_no_regression() {
    let levels = [50.0, 51.0, 49.0, 150.0, 50.0, 49.0, 51.0];
    let base = pool((0..).zip(levels).map(|(seed, ms)| run(seed, 1_000.0, |_| ms)).collect());
    let [same, slower] = [50.0, 62.0].map(|ms| compare(&base, &run(9, 1_000.0, |_| ms)));
    assert_eq!([same.regressed, slower.regressed], [false, true]);
    assert!(same.notes.len() == 1 && same.notes[0].ends_with("is left out"), "{:?}", same.notes);
}

#[test]
fn a_mean_that_rises_between_the_percentiles_has_regressed() {
    let missing = |seed, share: f64| {
        let request = |random: &mut Rng, _, _| (if random.f64() < share { 1_000.0 } else { 200.0 }, false);
        synthetic::run(&mut Rng::with_seed(seed), 1, 1_000.0, request)
    };
    let comparison = compare(&missing(1, 0.1), &missing(2, 0.3));
    assert!(comparison.regressed && comparison.message.contains("GET /0: mean 2"), "{}", comparison.message);
    assert!((2..30).all(|seed| !compare(&missing(1, 0.1), &missing(seed, 0.1)).regressed));
}

#[test]
fn other_responses_are_never_an_improvement() {
    let serving = |seed, ms, bytes, exchanges_per_request: f64| {
        let mut run = run(seed, 8_000.0, |_| ms);
        run.subjects[1].mean_bytes = Some(bytes);
        let exchanges = exchanges_per_request * run.subjects[0].count as f64;
        run.other_metrics.insert("akrida.http_exchanges".to_owned(), ("value".to_owned(), Some(exchanges)));
        pool(vec![run])
    };
    let [faster, notice, login] = [(25_000.0, 1.0), (20.0, 1.0), (20_000.0, 2.0)]
        .map(|(bytes, exchanges)| compare(&serving(1, 50.0, 20_000.0, 1.0), &serving(2, 5.0, bytes, exchanges)));
    assert_eq!([&faster, &notice, &login].map(|one| one.result), [Improved, Inconclusive, Inconclusive]);
    assert_eq!([&faster, &notice].map(|one| one.is_suspect), [false, true]);
    assert_eq!(notice.message, "the responses of GET /0 have 20 bytes instead of 20,000");
    assert!(login.message.starts_with("a request takes 2.0 HTTP exchanges instead of 1.0"), "{}", login.message);
}

#[test]
fn an_inconclusive_run_is_suspect_if_it_looks_worse() {
    let stalled = run(2, 8_000.0, |second| if (20..24).contains(&second) { 500.0 } else { 50.0 });
    let stalled = compare(&run(1, 8_000.0, |_| 50.0), &stalled);
    assert_eq!((stalled.result, stalled.is_suspect), (Inconclusive, true));
    let equal =
        Vec::from_iter((0..50).map(|seed| compare(&run(seed, 300.0, |_| 50.0), &run(seed + 100, 300.0, |_| 50.0))));
    let [open, suspect] = [|one: &&Comparison| one.result == Inconclusive, |one: &&Comparison| one.is_suspect]
        .map(|is| equal.iter().filter(is).count());
    assert!(open > 25 && suspect <= 5, "{open} are inconclusive, and {suspect} suspect");
}

#[test]
fn a_target_that_newly_stops_answering_has_regressed() {
    let [base, mut new] = [1, 2].map(|seed| run(seed, 8_000.0, |_| 50.0));
    new.runs[0].stalls.push("no answer from GET /0".to_owned());
    assert_eq!([compare(&base, &new).result, compare(&new, &new).result], [Regressed, Inconclusive]);
    new.runs[0].validity = "INVALID".to_owned();
    assert!(compare(&base, &new).message.starts_with("the new run is INVALID; unlike"));
}

/// Thirty seconds of two sides, whose medians depend on the second. The old one is first.
fn pair(median_ms: impl Fn(usize, usize) -> f64, has_failed: impl Fn(usize, usize) -> bool) -> Comparison {
    let [old, new] = [0, 1].map(|side| {
        synthetic::record(&mut Rng::with_seed(side as u64), [30, 1], 2, 20_000.0, |random, _, second| {
            (median_ms(side, second) * (0.2 * normal(random)).exp(), has_failed(side, second))
        })
    });
    synthetic::compare_sides([&old, &new], &Rules::new(None))
}

#[test]
fn noise_that_both_sides_share_hides_nothing() {
    let levels = wander(&mut Rng::with_seed(3), 0.4);
    let with_factor = |factor| pair(|side, second| 50.0 * levels[second] * [1.0, factor][side], |_, _| false).result;
    assert_eq!([1.0, 1.15, 0.85].map(with_factor), [Unchanged, Regressed, Improved]);
    let [base, slower] = [1.0, 1.15].map(|factor| run(4, 4_000.0, |second| 50.0 * levels[second] * factor));
    assert_eq!(compare(&base, &slower).result, Inconclusive, "separate runs cannot tell");
}

#[test]
fn noise_of_one_side_is_no_regression() {
    let one_stall =
        pair(|side, second| if side == 1 && (10..12).contains(&second) { 200.0 } else { 50.0 }, |_, _| false);
    assert_eq!(one_stall.result, Inconclusive);
}

#[test]
fn a_slight_wander_of_all_endpoints_is_no_regression_of_one() {
    let count_regressed = |factor: f64| {
        let comparisons = (0..4).map(|seed| {
            let [old, new] = [0, 1].map(|side| {
                synthetic::record(&mut Rng::with_seed(2 * seed + side), [30, 1], 20, 1_000.0, |random, name, second| {
                    let level = if side == 1 { 1.06 + 0.07 * (second as f64 / 4.8).sin() } else { 1.0 };
                    let slowdown = if (side, name) == (1, 0) { factor } else { 1.0 };
                    (50.0 * level * slowdown * (0.5 * normal(random)).exp(), false)
                })
            });
            synthetic::compare_sides([&old, &new], &Rules::new(None))
        });
        comparisons.filter(|comparison| comparison.regressed).count()
    };
    assert_eq!([1.0, 2.0].map(count_regressed), [0, 4]);
}

#[test]
fn a_rare_endpoint_that_turns_slow_in_mid_run_does_not_pass_for_noise() {
    for seed in 0..10 {
        let [old, new] = [0, 1].map(|side| {
            synthetic::record(&mut Rng::with_seed(seed), [18, 1], 8, 65.0, |random, endpoint, second| {
                let of_first_ms = if side == 1 && second >= 11 { 250.0 } else { 100.0 };
                (if endpoint == 0 { of_first_ms } else { 300.0 } * (1.0 + 0.2 * random.f64()), false)
            })
        });
        let [base, run] = [(0, &old), (1, &new)].map(|(id, side)| side.measure(id, |run| run.estimate()));
        for comparison in [synthetic::compare_sides([&old, &new], &Rules::new(None)), compare(&base, &run)] {
            assert!(comparison.regressed || comparison.is_suspect, "{seed}: {}", comparison.message);
        }
    }
}

#[test]
fn a_shared_burst_of_failures_cancels_and_one_on_a_single_side_does_not() {
    let on_sides =
        |sides: [bool; 2]| pair(|_, _| 50.0, |side, second| sides[side] && (10..13).contains(&second)).result;
    assert_eq!([[true, true], [false, true], [true, false]].map(on_sides), [Unchanged, Regressed, Inconclusive]);
}

#[test]
fn fast_failures_of_the_old_side_are_no_regression_of_the_new_one() {
    let comparison = pair(|side, _| [2.0, 50.0][side], |side, second| side == 0 && second > 5);
    assert!(comparison.result == Inconclusive && comparison.message.contains("the old side fails"), "{comparison:?}");
}

#[test]
fn an_ignored_name_that_the_old_side_lacks_neither_improves_a_run_nor_hides_a_slow_down() {
    let with_factor = |factor: f64, samples: f64| {
        let [old, new] = [0, 1].map(|side| {
            synthetic::record(&mut Rng::with_seed(side as u64), [30, 1], 20, samples, |random, endpoint, _| {
                (50.0 * [1.0, factor][side] * (0.4 * normal(random)).exp(), side == 0 && endpoint == 0)
            })
        });
        let rules = Rules { ignored: vec!["/0".to_owned()], ..Rules::new(None) };
        synthetic::compare_sides([&old, &new], &rules).result
    };
    assert_eq!([with_factor(1.0, 3_000.0), with_factor(1.15, 100.0)], [Unchanged, Regressed]);
}

#[test]
fn an_ignored_name_that_is_slower_does_not_move_the_aggregate() {
    let [old, new] = [0, 1].map(|side| {
        synthetic::record(&mut Rng::with_seed(side as u64), [30, 1], 2, 4_000.0, |random, endpoint, _| {
            (if (side, endpoint) == (1, 0) { 500.0 } else { 50.0 } * (0.2 * normal(random)).exp(), false)
        })
    });
    let ignoring = |names: &[&str]| {
        let rules = Rules { ignored: names.iter().map(|name| (*name).to_owned()).collect(), ..Rules::new(None) };
        synthetic::compare_sides([&old, &new], &rules)
    };
    let results = [&[][..], &["/0"], &["/1"], &["/0", "GET /1"]].map(|names| ignoring(names).result);
    assert_eq!(results, [Regressed, Unchanged, Regressed, Inconclusive]);
    assert!(ignoring(&["/0"]).notes.iter().any(|note| note.contains("differ in the ignored GET /0")));
}

#[test]
fn slower_requests_under_names_of_their_own_are_not_unchanged() {
    let with_ms = |new_ms: f64| {
        let [old, new] = [(0, 50.0), (1, new_ms)].map(|(side, rare_ms)| {
            let mut recorded =
                synthetic::record(&mut Rng::with_seed(side), [30, 1], 1, 8_000.0, |_, _, _| (50.0, false));
            for id in 0..5 {
                let row = recorded.total.endpoints.entry(EndpointKey::request("GET", &format!("/item/{side}{id}")));
                row.or_default().ok_latency.record((rare_ms * 1e3) as u64);
            }
            recorded
        });
        synthetic::compare_sides([&old, &new], &Rules::new(None)).result
    };
    assert_eq!([55.0, 150.0].map(with_ms), [Unchanged, Inconclusive]);
}

#[test]
fn a_low_tolerance_leaves_few_equal_sides_open_and_passes_no_slower_tail() {
    let count_unchanged = |tail_factor: f64| {
        let results = (0..10).map(|seed| {
            let [old, new] = [0, 1].map(|side| {
                synthetic::record(&mut Rng::with_seed(2 * seed + side), [30, 1], 1, 20_000.0, |random, _, _| {
                    let noise = normal(random);
                    (100.0 * (0.5 * noise).exp() * if side == 1 && noise > 1.3 { tail_factor } else { 1.0 }, false)
                })
            });
            synthetic::compare_sides([&old, &new], &Rules::new(Some(0.03))).result
        });
        results.filter(|result| *result == Unchanged).count()
    };
    assert!(count_unchanged(1.0) >= 8);
    assert_eq!(count_unchanged(1.06), 0);
}

#[test]
fn a_large_change_of_a_metric_that_is_not_judged_is_named() {
    let [mut base, mut new] = [1, 2].map(|seed| run(seed, 8_000.0, |_| 50.0));
    for (name, before, now) in [("ok", 1.0, 0.78), ("orders", 100.0, 85.0), ("paid", 500.0, 300.0)] {
        base.other_metrics.insert(name.to_owned(), ("value".to_owned(), Some(before)));
        new.other_metrics.insert(name.to_owned(), ("value".to_owned(), Some(now)));
    }
    let notes = compare(&base, &new).notes;
    assert!(
        notes.iter().any(|note| note.ends_with("only a threshold can judge: ok 1.00 to 0.780, paid 500 to 300")),
        "{notes:?}"
    );
}

#[test]
fn more_requests_that_are_no_faster_are_no_improvement() {
    let [few, many] = [2_000.0, 8_000.0].map(|samples| {
        let request = |random: &mut Rng, _, _| (50.0 * (0.2 * normal(random)).exp(), false);
        synthetic::record(&mut Rng::with_seed(1), [30, 1], 2, samples, request)
    });
    let polled = synthetic::compare_sides([&few, &many], &Rules::new(None));
    assert!(polled.result == Inconclusive && polled.message.contains("poll or retry"), "{}", polled.message);
    let rules = Rules { ignored: vec!["/0".to_owned()], ..Rules::new(None) };
    assert_eq!(synthetic::compare_sides([&many, &few], &rules).result, Unchanged);
}

#[test]
fn an_ignored_name_does_not_hide_that_another_has_gone() {
    let [old, new] = [(3, true), (2, false)].map(|(endpoints, is_old)| {
        synthetic::record(&mut Rng::with_seed(1), [30, 1], endpoints, 2_000.0, |random, endpoint, _| {
            (50.0 * (0.2 * normal(random)).exp(), is_old && endpoint == 0)
        })
    });
    let rules = Rules { ignored: vec!["/0".to_owned()], ..Rules::new(None) };
    let comparison = synthetic::compare_sides([&old, &new], &rules);
    assert!(
        comparison.result == Inconclusive && comparison.message.contains("/2 only 0 times"),
        "{}",
        comparison.message
    );
}
