//! Loads by class and iterations: the plans that they make, and where they contradict each other.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::plan::Plan;
use akrida_model::plan::loads::{IterationCount, Start};
use akrida_model::plan::rate::SpawnRate;
use akrida_scenario::model::{Scenario, TaskOrder, WaitTime};
use akrida_scenario::native::{self, NativeClass, NativeTask};
use akrida_scenario::{Format, Source, load};

/// A scenario whose line 1 is its `load`, and whose classes A and B in lines 3 and 4 have these keys.
fn read(shared: &str, a: &str, b: &str) -> Result<Arc<Scenario>, String> {
    let class = |keys: &str| format!("{{ tasks: {{ t: / }}, {keys} }}");
    let text = format!("load: {shared}\nusers:\n  A: {}\n  B: {}\n", class(a), class(b));
    let loaded = load(&Source { name: "f", text: &text, format: Format::Yaml }, |_| ());
    loaded.map_err(|problems| problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
}

fn plan_of(scenario: &Scenario) -> Plan {
    scenario.plan(&scenario.load, 7, SpawnRate::ONE_PER_SECOND, None)
}

#[test]
fn a_scenario_without_these_keys_has_a_plain_plan() {
    let plan = plan_of(&read("{ users: 5, for: 2s }", "", "").unwrap());
    assert_eq!(plan, Plan::new(5, SpawnRate::AT_ONCE, Some(2_000_000)));
}

#[test]
fn classes_without_a_load_share_that_of_the_document() {
    let plan = plan_of(&read("{ start_after: B }", "", "load: { iterations: 9 }").unwrap());
    let [shared, own] = plan.loads() else { panic!("{plan:?}") };
    assert_eq!((&shared.classes[..], shared.start, shared.template().users_max()), (&[0][..], Start::After(1), 7));
    assert_eq!((own.iterations, own.template().users_max()), (Some(IterationCount::Total(9)), 1));
}

#[test]
fn fixed_counts_bound_the_users_that_have_iterations() {
    let plan = plan_of(&read("{ users: 9, iterations_per_user: 10 }", "fixed_count: 1", "fixed_count: 2").unwrap());
    assert_eq!(plan.loads()[0].planned_iterations(), 30);
}

#[test]
fn contradictions_are_reported_where_they_stand() {
    let after = |class: &str| format!("load: {{ iterations: 1, start_after: {class} }}");
    let one = "load: { users: 1 }";
    for (shared, a, b, line, message) in [
        ("{ iterations: 0 }", "", "", 1, "load.iterations"),
        ("{ iterations: 1, iterations_per_user: 1 }", "", "", 1, "not both"),
        ("{ iterations: 1, arrival_rate: 1/s }", "", "", 1, "conflicts with `arrival_rate`"),
        ("{ iterations: 1, users: [ { users: 1 } ] }", "", "", 1, "conflicts with stages"),
        ("{ for: 1s }", "", "", 1, "`for` needs"),
        ("{ arrival_rate: 1/s, spawn_rate: 1/s }", "", "", 1, "`spawn_rate` needs"),
        ("{ users: 3 }", one, one, 1, "none runs this one"),
        ("{ search: { arrival_rate: 1/s..9/s } }\nthresholds: [ p95 < 1s ]", one, "", 4, "conflicts with `search`"),
        ("{}", "weight: 2, load: { users: 1 }", "", 3, "has no `weight` or `fixed_count`"),
        ("{}", "", "load: { start_after: 1s }", 4, "expected `users`"),
        ("{}", "", "load: { users: 1, warm_up: 1s }", 4, "unknown key `warm_up`"),
        ("{}", "", &after("C"), 4, "or a user class (A, B)"),
        ("{}", "", &after("-1s"), 4, "expected a duration such as"),
        ("{}", one, &after("A"), 4, "the load of A never ends"),
        ("{}", &after("B"), &after("A"), 3, "its own end"),
        ("{ iterations: 1, start_after: A }", "", "", 1, "its own end"),
    ] {
        let problems = read(shared, a, b).expect_err(message);
        assert!(problems.starts_with(&format!("f:{line}:")) && problems.contains(message), "{message}: {problems}");
    }
}

#[test]
fn the_settings_of_a_program_give_its_classes_their_loads() {
    let build = |text: &str, weight| {
        let source = Source { name: "settings", text, format: Format::Yaml };
        let settings = native::settings(&source, |_| (), &|_| Ok(Vec::new())).unwrap();
        let tasks = vec![NativeTask { name: "t".to_owned(), weight: 1, tags: Vec::new() }];
        let (name, wait_time, order) = ("A".to_owned(), WaitTime::Constant(Duration::ZERO), TaskOrder::Random);
        let class = NativeClass { name, weight, fixed_count: 0, host: None, wait_time, order, tags: Vec::new(), tasks };
        native::scenario("program", settings, &[class], |_| ())
    };
    let own = "users: { A: { load: { users: 2, iterations_per_user: 3 } } }";
    assert_eq!(plan_of(&build(own, 1.0).unwrap()).loads()[0].planned_iterations(), 6);
    assert!(build(own, 2.0).unwrap_err()[0].contains("has no `weight`"));
    assert!(build(&own.replace('A', "B"), 1.0).unwrap_err()[0].contains("no user class \"B\""));
}
