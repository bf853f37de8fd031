//! `setup` and `teardown`.

use std::sync::Arc;

use akrida_model::hooks::{Hook, HookPlan, HookValues};
use akrida_scenario::hooks::{decode_values, encode_values};
use akrida_scenario::model::Scenario;
use akrida_scenario::{Format, Source, load_with};

fn read(text: &str) -> Result<Arc<Scenario>, Vec<String>> {
    let text =
        format!("{text}\nusers: {{ A: {{ host: 'http://a.test', variables: {{ own: 1 }}, tasks: {{ t: / }} }} }}");
    let loaded =
        load_with(&Source { name: "f", text: &text, format: Format::Yaml }, |_| (), &|_| Ok(b"id\n1\n".to_vec()));
    loaded.map_err(|problems| problems.iter().map(ToString::to_string).collect())
}

#[test]
fn a_refresh_repeats_the_setup_unless_it_has_steps_and_hooks_use_the_host_of_all_classes() {
    let text =
        "setup: { steps: [ { post: /token, extract: { token: $.t } }, /b ], timeout: 5s, refresh: { every: 5m } }
teardown: [ 'DELETE /{{ token }}' ]";
    let scenario = read(text).unwrap();
    let plan =
        HookPlan { setup_timeout_ms: Some(5_000), refresh_every_ms: Some(300_000), teardown_timeout_ms: Some(60_000) };
    assert_eq!((scenario.hooks.plan, &scenario.hooks.exports[..]), (plan, &["token".into()][..]));
    let classes = Hook::ALL.map(|hook| scenario.of_hook(hook).classes.remove(0));
    assert_eq!(classes.each_ref().map(|class| class.on_start.len()), [2, 2, 1]);
    assert!(classes.iter().all(|class| class.host.as_deref() == Some("http://a.test") && class.variables.is_empty()));
    assert!(read("setup: []\nteardown: []").unwrap().hooks.plan.is_empty());
}

#[test]
fn each_mistake_is_one_problem_with_its_line() {
    for (text, problem) in [
        ("setup: { timeout: 5s }", "f:1:8: setup: expected the key `steps`"),
        ("setup: { steps: [/], refresh: { every: 10ms } }", "setup.refresh.every: found 10ms, expected 1s to 24h"),
        ("setup: { steps: [/], refresh: { steps: [/] } }", "setup.refresh: expected the key `every`"),
        ("teardown: { steps: [/], refresh: { every: 0s } }", "unknown key `refresh` (allowed: steps, timeout)"),
        ("teardown: { steps: [/], timeout: 0s }", "teardown.timeout: found 0ns, expected 1ms to 24h"),
        ("setup: POST /token", "a list of steps"),
        ("setup: [ { set: { token: 1 } } ]\nteardown: [ '/{{ tokn }}' ]", "f:2:13: teardown[0]: no variable"),
        ("setup: [ '/{{ own }}' ]", "`own` is a variable of users, which setup and teardown cannot read"),
        ("data: { rows: a.csv }\nsetup: [ '/{{ rows.id }}' ]", "`rows` is a data feeder, which setup and"),
        ("setup: [ { set: { own: 2 } } ]", "users.A.variables.own: `own` is set by the setup"),
    ] {
        let problems = read(text).unwrap_err();
        assert!(problems.len() == 1 && problems[0].contains(problem), "{text}: {problems:?}");
    }
}

#[test]
fn values_keep_their_types_and_digits_and_endless_nesting_is_rejected() {
    let values = HookValues(r#"{"a":"é\n","b":[1.5,null,{"c":123456789012345678901234567890}]}"#.into());
    assert_eq!(encode_values(&decode_values(&values).unwrap()).0, values.0);
    assert_eq!(decode_values(&HookValues("[".repeat(100_000).into())), None);
}
