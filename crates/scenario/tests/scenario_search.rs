//! `load.search`.

use akrida_criteria::search::spec::SearchSpec;
use akrida_scenario::{Format, Source, load};

fn search(search: &str, beside: &str, thresholds: &str) -> Result<SearchSpec, String> {
    let text =
        format!("users: {{ A: {{ tasks: {{ t: / }} }} }}\nload: {{ search: {{ {search} }}, {beside} }}\n{thresholds}");
    match load(&Source { name: "f", text: &text, format: Format::Yaml }, |_| ()) {
        Ok(scenario) => Ok(scenario.load.search.unwrap()),
        Err(problems) => Err(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")),
    }
}

const RANGE: &str = "arrival_rate: 10/s..5000/s";
const THRESHOLDS: &str = "thresholds: [ p95 < 1s ]";

#[test]
fn a_search_needs_only_its_range() {
    let spec = search(RANGE, "max_users: 5", THRESHOLDS).unwrap();
    assert_eq!((spec.lowest.as_per_second(), spec.highest.as_per_second()), (10.0, 5_000.0));
    assert_eq!((spec.step_s, spec.settle_s, spec.precision_ppm, spec.recovery_s), (30, 5, 50_000, 180));
    let all = format!("{RANGE}, step_for: 1m, settle: 0s, precision: 2%, recover_within: 10s");
    let expected = SearchSpec { step_s: 60, settle_s: 0, precision_ppm: 20_000, recovery_s: 10, ..spec };
    assert_eq!(search(&all, "", THRESHOLDS), Ok(expected));
}

#[test]
fn a_search_that_cannot_work_is_refused_with_its_line() {
    let with = |more: &str| format!("{RANGE}, {more}");
    for (own, beside, thresholds, line, problem) in [
        (RANGE, "", "", 2, "a search needs `thresholds`"),
        (RANGE, "", "thresholds: []", 2, "a search needs `thresholds`"),
        (RANGE, "", "thresholds: [ p95 < 1s for 1m ]", 3, "takes 60s to fail, but `step_for` of the search is 30s"),
        (RANGE, "arrival_rate: 5/s", THRESHOLDS, 2, "`arrival_rate` conflicts with `search`"),
        (RANGE, "warm_up: 5s", THRESHOLDS, 2, "`search.settle` is the warm-up of each step"),
        ("step_for: 5s", "", THRESHOLDS, 2, "expected the key `arrival_rate`"),
        ("arrival_rate: 10/s", "", THRESHOLDS, 2, "the range is empty"),
        ("arrival_rate: 10/s..5/s", "", THRESHOLDS, 2, "the range is empty"),
        ("arrival_rate: 0/s..5/s", "", THRESHOLDS, 2, "at 0/s a step of 30s has no arrival"),
        (&with("step_for: 1s"), "", THRESHOLDS, 2, "expected whole seconds from 2s to 1h"),
        (&with("precision: 0%"), "", THRESHOLDS, 2, "expected a percentage from 0.1% to 50%"),
    ] {
        let found = search(own, beside, thresholds).unwrap_err();
        assert!(
            found.starts_with(&format!("f:{line}:")) && found.contains(problem) && !found.contains('\n'),
            "{found}"
        );
    }
}
