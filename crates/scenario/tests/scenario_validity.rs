//! When the figures of a run are doubted, as a scenario says it.

use akrida_model::validity_limits::{Accepted, ValidityLimits};
use akrida_scenario::{Format, Source, load};

fn limits(validity: &str) -> Result<ValidityLimits, Vec<String>> {
    let text = format!("validity: {{ {validity} }}\nusers: {{ A: {{ tasks: {{ t: / }} }} }}\n");
    match load(&Source { name: "f", text: &text, format: Format::Yaml }, |_| ()) {
        Ok(scenario) => Ok(scenario.validity),
        Err(problems) => Err(problems.iter().map(ToString::to_string).collect()),
    }
}

#[test]
fn what_a_scenario_does_not_say_is_as_usual() {
    let usual = ValidityLimits::default();
    assert_eq!((usual.degraded_us, usual.invalid_us, usual.invalid_lost_ppm), (10_000, 100_000, 10_000));
    assert_eq!(limits(""), Ok(usual));
    assert_eq!(limits("degraded_lag: 50ms"), Ok(ValidityLimits { degraded_us: 50_000, ..usual }));
    let both = limits("degraded_lag: 500us, invalid_lag: 1s");
    assert_eq!(both, Ok(ValidityLimits { degraded_us: 500, invalid_us: 1_000_000, ..usual }));
    assert_eq!(limits("invalid_lost_arrivals: 5%"), Ok(ValidityLimits { invalid_lost_ppm: 50_000, ..usual }));
}

#[test]
fn what_is_expected_in_a_run_can_be_accepted() {
    let accepted = |validity| limits(validity).map(|limits| limits.accepted);
    let cpu = Accepted { cpu: true, ..Accepted::default() };
    assert_eq!(accepted("accept: cpu"), Ok(cpu));
    assert_eq!(accepted("accept: []"), Ok(Accepted::default()));
    let all = Accepted { cpu: true, elections: true, worker_losses: true };
    assert_eq!(accepted("accept: [cpu, elections, worker_losses]"), Ok(all));
}

#[test]
fn what_makes_no_sense_is_refused_with_what_is_allowed() {
    for (text, problem) in [
        (
            "degraded_lag: 200ms",
            "f:1:11: validity: expected a `degraded_lag` up to the `invalid_lag`, found 200ms and 100ms",
        ),
        ("invalid_lag: 2h", "f:1:26: validity.invalid_lag: \"2h\" is too long, at most 60s are allowed"),
        (
            "lag: 1s",
            "f:1:13: validity.lag: unknown key `lag` (allowed: degraded_lag, invalid_lag, invalid_lost_arrivals, accept)",
        ),
        (
            "accept: [memory]",
            "f:1:22: validity.accept[0]: found \"memory\", expected one of cpu, elections, worker_losses",
        ),
        (
            "invalid_lost_arrivals: 500%",
            "f:1:36: validity.invalid_lost_arrivals: \"500%\" is out of range, expected at most 100%",
        ),
    ] {
        assert_eq!(limits(text), Err(vec![problem.to_owned()]), "{text}");
    }
    let problems = limits("invalid_lag: soon").unwrap_err();
    assert!(problems.len() == 1 && problems[0].ends_with("expected a duration such as `10ms`"), "{problems:?}");
}
