//! Selecting a part of a scenario, and the ratios of what is left.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::bundle::BundleSelection;
use akrida_model::class_change::ClassChange;
use akrida_notice::Code;
use akrida_scenario::hosts::base_urls;
use akrida_scenario::model::{Scenario, TaskBody, TaskOrder, TaskSet, WaitTime};
use akrida_scenario::native::{self, NativeClass, NativeTask, Settings};
use akrida_scenario::ratio::{Ratios, shares_by_weight, shares_in_run};
use akrida_scenario::select::{SelectError, select};
use akrida_scenario::{Format, Source, load};
use serde_json::json;

const TEXT: &str = "
host: http://127.0.0.1:8000
task_sets:
  more:
    tasks:
      deep: { tags: [slow], steps: [ / ] }
      deeper: { weight: 3, steps: [ / ] }
users:
  Reader:
    weight: 3
    host: http://127.0.0.1:8001
    tasks:
      home: { weight: 3, tags: [fast], steps: [ / ] }
      set: { tags: [nested], use: more }
  Writer:
    tags: [writes]
    tasks:
      post: { tags: [fast], steps: [ POST / ] }
      never: { weight: 0, steps: [ / ] }
  Fixed:
    fixed_count: 2
    tasks: { plain: / }
";

fn scenario() -> Arc<Scenario> {
    load(&Source { name: "f", text: TEXT, format: Format::Yaml }, |_| ()).unwrap()
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

fn of_classes(names: &[&str]) -> BundleSelection {
    BundleSelection { classes: words(names), ..BundleSelection::default() }
}

/// The names of the tasks that are left, by class, and the classes that have none.
fn left(tags: &[&str], exclude: &[&str]) -> (Vec<String>, Vec<String>) {
    let selection = BundleSelection { tags: words(tags), exclude_tags: words(exclude), ..BundleSelection::default() };
    let selected = select(&scenario(), &selection).unwrap();
    let mut names = Vec::new();
    for class in &selected.classes {
        collect(&class.tasks, &class.name, &mut names);
    }
    let idle = selected.notices.find(Code::ClassWithoutTasks).filter_map(|notice| notice.subject.as_deref());
    (names, idle.map(str::to_owned).collect())
}

fn collect(set: &TaskSet, path: &str, names: &mut Vec<String>) {
    for task in &set.tasks {
        let path = format!("{path}.{}", task.name);
        match &task.body {
            TaskBody::Steps(_) | TaskBody::Native(_) => names.push(path),
            TaskBody::Set(set) => collect(set, &path, names),
        }
    }
}

#[test]
fn tags_are_those_of_the_task_its_sets_and_its_class() {
    assert_eq!(left(&["fast"], &[]).0, ["Reader.home", "Writer.post"]);
    assert_eq!(left(&["nested"], &[]), (words(&["Reader.set.deep", "Reader.set.deeper"]), words(&["Writer", "Fixed"])));
    assert_eq!(left(&["nested"], &["slow"]).0, ["Reader.set.deeper"]);
    assert_eq!(left(&[], &["fast", "slow"]).0, ["Reader.set.deeper", "Fixed.plain"]);
    assert_eq!(left(&[], &["writes"]).1, ["Writer"]);
}

#[test]
fn a_class_whose_remaining_tasks_have_weight_0_is_left_without_tasks() {
    assert!(left(&[], &["fast"]).1.contains(&"Writer".to_owned()));
}

#[test]
fn tags_that_leave_nothing_name_those_there_are() {
    let error =
        select(&scenario(), &BundleSelection { tags: words(&["fats"]), ..BundleSelection::default() }).unwrap_err();
    assert_eq!(
        error.to_string(),
        "no task is left with these tags; the scenario has the tags fast, nested, slow, writes"
    );
}

#[test]
fn a_tag_that_no_task_has_is_told() {
    let remarks = |tags: &[&str], exclude: &[&str]| {
        let (tags, exclude_tags) = (words(tags), words(exclude));
        let selection = BundleSelection { tags, exclude_tags, ..of_classes(&["Reader"]) };
        let notices = select(&scenario(), &selection).unwrap().notices;
        Vec::from_iter(notices.find(Code::TagUnknown).map(|notice| notice.text.to_string()))
    };
    let told = remarks(&["fast"], &["slow", "write"]);
    let expected = "no task has the tag \"write\", did you mean \"writes\"? (the scenario has the tags fast, ";
    assert!(told.len() == 1 && told[0].starts_with(expected), "{told:?}");
    assert_eq!(remarks(&["fast"], &["writes"]), [""; 0], "another class has it");
}

#[test]
fn classes_are_chosen_by_name() {
    let chosen = select(&scenario(), &of_classes(&["Writer", "Reader"])).unwrap();
    assert_eq!(chosen.classes.iter().map(|class| &*class.name).collect::<Vec<_>>(), ["Reader", "Writer"]);
    let error = select(&scenario(), &of_classes(&["Reder"])).unwrap_err();
    let message = "no user class \"Reder\" in the scenario, did you mean \"Reader\"? (there are Reader, Writer, Fixed)";
    assert_eq!(error.to_string(), message);
}

#[test]
fn equal_weights_reach_nested_sets() {
    let selection = BundleSelection { equal_weights: true, ..BundleSelection::default() };
    let chosen = select(&scenario(), &selection).unwrap();
    assert!(chosen.classes.iter().all(|class| class.weight_milli == 1_000));
    fn all_one(set: &TaskSet) -> bool {
        set.tasks.iter().all(|task| task.weight == 1 && !matches!(&task.body, TaskBody::Set(set) if !all_one(set)))
    }
    assert!(chosen.classes.iter().all(|class| all_one(&class.tasks)));
    assert_eq!(chosen.classes[2].fixed_count, 2);
}

#[test]
fn classes_are_changed_at_the_start_of_a_run() {
    let mut selection = BundleSelection { host: Some("http://all".to_owned()), ..BundleSelection::default() };
    let of = |class: &str| ClassChange { class: class.to_owned(), ..ClassChange::default() };
    selection.change(ClassChange { weight_milli: Some(2_500), host: Some("http://own/".to_owned()), ..of("Reader") });
    selection.change(ClassChange { fixed_count: Some(3), tasks: Some(words(&["home"])), ..of("Reader") });
    let chosen = select(&scenario(), &selection).unwrap();
    let reader = &chosen.classes[0];
    assert_eq!((reader.weight_milli, reader.fixed_count, reader.host.as_deref()), (2_500, 3, Some("http://own")));
    assert_eq!(reader.tasks.tasks.len(), 1);
    for (change, message) in [
        (of("Reder"), "no user class \"Reder\""),
        (
            ClassChange { attributes: [("plan".to_owned(), 1.into())].into(), ..of("Writer") },
            "user class Writer: \"plan\" cannot",
        ),
        (ClassChange { tasks: Some(Vec::new()), ..of("Writer") }, "user class Writer: no task is left"),
        (ClassChange { host: Some("x".to_owned()), ..of("Writer") }, "user class Writer: \"x\" does not begin"),
    ] {
        let selection = BundleSelection { changes: vec![change], ..BundleSelection::default() };
        assert!(select(&scenario(), &selection).unwrap_err().to_string().starts_with(message), "{message}");
    }
}

#[test]
fn a_host_overrides_that_of_the_scenario_and_of_its_classes() {
    let selection =
        BundleSelection { host: Some("https://example.org/base/".to_owned()), ..BundleSelection::default() };
    let chosen = select(&scenario(), &selection).unwrap();
    assert_eq!(chosen.host.as_deref(), Some("https://example.org/base"));
    assert!(chosen.classes.iter().all(|class| class.host.is_none()));
    let selection = BundleSelection { host: Some("example.org".to_owned()), ..BundleSelection::default() };
    assert!(matches!(select(&scenario(), &selection), Err(SelectError::Host(_))));
}

#[test]
fn a_host_that_was_shown_without_its_login_keeps_it() {
    let text = TEXT.replace("http://127.0.0.1:8000", "http://ann:pw@127.0.0.1:8000");
    let scenario = load(&Source { name: "f", text: &text, format: Format::Yaml }, |_| ()).unwrap();
    let shown = "http://127.0.0.1:8000".to_owned();
    let of_writer = |host_was_shown| {
        let (class, host) = ("Writer".to_owned(), Some(shown.clone()));
        ClassChange { class, host, host_was_shown, ..ClassChange::default() }
    };
    for selection in [
        BundleSelection { host: Some(shown.clone()), host_was_shown: true, ..BundleSelection::default() },
        BundleSelection { changes: vec![of_writer(true)], ..BundleSelection::default() },
    ] {
        let chosen = select(&scenario, &selection).unwrap();
        let hosts: Vec<_> = base_urls(&chosen).collect();
        assert_eq!(hosts[1..], ["http://ann:pw@127.0.0.1:8000"; 2], "{hosts:?}");
    }
    let chosen =
        select(&scenario, &BundleSelection { host: Some(shown.clone()), ..BundleSelection::default() }).unwrap();
    assert!(base_urls(&chosen).all(|host| host == shown), "who names a host without a login wants none");
    let mut asked = BundleSelection { changes: vec![of_writer(false)], ..BundleSelection::default() };
    for _ in 0..2 {
        let chosen = select(&scenario, &asked).unwrap();
        assert_eq!(base_urls(&chosen).nth(1), Some(&*shown), "not for one class either");
        // A page sends it back as it was shown, with a change of something else.
        asked.change(of_writer(true));
    }
}

#[test]
fn a_class_of_code_can_be_given_an_address_of_any_protocol() {
    let class = NativeClass {
        name: "Caller".to_owned(),
        weight: 1.0,
        fixed_count: 0,
        host: None,
        wait_time: WaitTime::Constant(Duration::ZERO),
        order: TaskOrder::Random,
        tags: Vec::new(),
        tasks: vec![NativeTask { name: "call".to_owned(), weight: 1, tags: Vec::new() }],
    };
    let scenario = native::scenario("program", Settings::default(), &[class], |_| ()).unwrap();
    let host = Some("tcp://x:1".to_owned());
    let change = ClassChange { class: "Caller".to_owned(), host, ..ClassChange::default() };
    let chosen = select(&scenario, &BundleSelection { changes: vec![change], ..BundleSelection::default() }).unwrap();
    assert_eq!(chosen.classes[0].host.as_deref(), Some("tcp://x:1"));
}

#[test]
fn classes_that_spawn_nobody_are_refused() {
    let text = "users: { A: { weight: 0, tasks: { t: / } }, B: { tasks: { t: / } } }";
    let scenario = load(&Source { name: "f", text, format: Format::Yaml }, |_| ()).unwrap();
    let error = select(&scenario, &of_classes(&["A"])).unwrap_err();
    assert_eq!(error, SelectError::NoUsers);
}

#[test]
fn ratios_are_trees_as_in_locust() {
    let ratios = Ratios::compute(&scenario(), &[6.0, 2.0, 0.0]).to_json();
    assert_eq!(
        ratios,
        json!({
            "per_class": {
                "Reader": {"ratio": 0.75, "tasks": {
                    "home": {"ratio": 0.75},
                    "set": {"ratio": 0.25, "tasks": {"deep": {"ratio": 0.25}, "deeper": {"ratio": 0.75}}}}},
                "Writer": {"ratio": 0.25, "tasks": {"post": {"ratio": 1.0}, "never": {"ratio": 0.0}}},
                "Fixed": {"ratio": 0.0, "tasks": {"plain": {"ratio": 1.0}}},
            },
            "total": {
                "Reader": {"ratio": 0.75, "tasks": {
                    "home": {"ratio": 0.5625},
                    "set": {"ratio": 0.1875, "tasks": {"deep": {"ratio": 0.046875}, "deeper": {"ratio": 0.140625}}}}},
                "Writer": {"ratio": 0.25, "tasks": {"post": {"ratio": 0.25}, "never": {"ratio": 0.0}}},
                "Fixed": {"ratio": 0.0, "tasks": {"plain": {"ratio": 0.0}}},
            },
        })
    );
    let nobody = Ratios::compute(&scenario(), &[0.0, 0.0, 0.0]);
    assert!(nobody.per_class.iter().all(|class| class.ratio == 0.0));
    assert_eq!(nobody.per_class[0].tasks.as_ref().unwrap()[0].ratio, 0.75);
}

#[test]
fn shares_without_a_number_of_users_are_the_weights() {
    assert_eq!(shares_by_weight(&scenario()), [3_000.0, 1_000.0, 0.0]);
    let fixed = select(&scenario(), &of_classes(&["Fixed"])).unwrap();
    assert_eq!(shares_by_weight(&fixed), [2.0]);
}

#[test]
fn fixed_counts_take_their_users_before_the_weights_share_the_rest() {
    let ratios = |scenario: &Scenario, users| -> Vec<f64> {
        let ratios = Ratios::compute(scenario, &shares_in_run(scenario, users));
        ratios.total.iter().map(|class| class.ratio).collect()
    };
    assert_eq!(ratios(&scenario(), 10), [0.6, 0.2, 0.2]);
    assert_eq!(ratios(&scenario(), 1), [0.0, 0.0, 1.0]);
    let with_load =
        |said: &str| load(&Source { name: "f", text: &format!("{TEXT}{said}"), format: Format::Yaml }, |_| ()).unwrap();
    assert_eq!(ratios(&with_load("load: { users: [ { users: 10, for: 1m }, { users: 1 } ] }"), 1), [0.6, 0.2, 0.2]);
    assert_eq!(ratios(&with_load("load: { arrival_rate: 10/s }"), 1), [0.75, 0.25, 0.0]);
}
