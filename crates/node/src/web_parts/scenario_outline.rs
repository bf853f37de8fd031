//! Outlines of scenarios, for people who choose, edit or start one: what is in it, or what is wrong with it, and where.

use std::sync::Arc;

use akrida_api::scenarios::format_name;
use akrida_kind::Features;
use akrida_kind::bundle_file::{ReadLarge, list_small_files};
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_notice::Notice;
use akrida_run::kinds::scenario_file::ScenarioFileError;
use akrida_run::{kinds, run_spec};
use akrida_scenario::model::{Scenario, UserClass};
use akrida_scenario::threshold_names::unknown_names;
use akrida_text::url_credentials::without_login;
use akrida_web::OutlineScenario;
use serde_json::{Value, json};

use super::scenario_cache::ScenarioCache;

/// Makes outlines on a master that has large data files.
pub(crate) fn outline_of(read_large: ReadLarge) -> OutlineScenario {
    let kept = ScenarioCache::default();
    Arc::new(move |bundle: &Bundle| {
        if let Some(known) = kept.get(bundle) {
            return known;
        }
        let outline = outline(bundle, &read_large);
        // What cannot be read now may be there the next time.
        if outline["problem"].is_null() {
            kept.keep(bundle, &outline);
        }
        outline
    })
}

fn outline(bundle: &Bundle, read_large: &ReadLarge) -> Value {
    let read = kinds::unpack(bundle, read_large);
    let scenario = read.as_deref().ok();
    let default_host = scenario.and_then(|scenario| scenario.host.as_deref());
    let classes = scenario.map(|scenario| &scenario.classes[..]).unwrap_or_default();
    let thresholds = scenario.map(|scenario| &scenario.thresholds[..]).unwrap_or_default();
    let Features { shapes, options, .. } = kinds::features(bundle);
    let files = list_small_files(bundle).map(|(name, _)| name).chain(bundle.large_files.keys());
    json!({
        "name": &*bundle.name,
        "format": format_name(bundle.kind),
        "text": matches!(bundle.kind, BundleKind::Scenario(_)).then_some(&*bundle.text),
        "files": files.map(|name| &**name).collect::<Vec<_>>(),
        "host": scenario.and_then(run_spec::one_host).as_deref(),
        "against": bundle.selection.against.as_deref().map(without_login),
        "classes": classes.iter().map(|class| &*class.name).collect::<Vec<_>>(),
        "users": classes.iter().map(|class| user_class(class, default_host)).collect::<Vec<_>>(),
        "options": options,
        // A load shape counts even if it is not followed with the current options: with others, it may be.
        "says_load": !shapes.is_empty() || scenario.is_some_and(|scenario| !scenario.takes_users()),
        "shapes": shapes,
        "is_strict": scenario.is_some_and(|scenario| scenario.is_strict),
        "thresholds": thresholds.iter().map(|threshold| &*threshold.text).collect::<Vec<_>>(),
        "warnings": scenario.map(|scenario| warnings(bundle, scenario)).unwrap_or_default(),
        "problem": read.as_ref().err().map(|error| format!("{error:#}")),
        "problems": read.as_ref().err().map(|error| problems(error, &bundle.name)).unwrap_or_default(),
    })
}

fn user_class(class: &UserClass, default_host: Option<&str>) -> Value {
    let tasks = class.tasks.tasks.iter();
    json!({
        "name": &*class.name,
        "weight": f64::from(class.weight_milli) / 1e3,
        "fixed_count": class.fixed_count,
        "host": class.host.as_deref().or(default_host).map(without_login),
        "tasks": tasks.map(|task| json!({"name": &*task.name, "weight": task.weight})).collect::<Vec<_>>(),
    })
}

fn warnings(bundle: &Bundle, scenario: &Scenario) -> Vec<String> {
    let mut notices = kinds::for_bundle(bundle).advise_form(bundle, scenario);
    notices.extend(unknown_names(&scenario.thresholds, scenario).into_iter().map(Notice::from));
    notices.to_texts()
}

/// The places in the text of this name, or in a `file` that it includes; none when something else is wrong.
fn problems(error: &anyhow::Error, name: &str) -> Vec<Value> {
    let Some(ScenarioFileError::Problems(problems)) = error.downcast_ref() else { return Vec::new() };
    let problems = problems.iter().map(|problem| {
        json!({
            "file": Some(&*problem.file).filter(|file| *file != name),
            "line": problem.line,
            "column": problem.column,
            "path": problem.path,
            "message": problem.message,
        })
    });
    problems.collect()
}

#[cfg(test)]
mod tests {
    use akrida_api::StartRun;
    use akrida_kind::bundle_file::no_large_files;
    use akrida_model::bundle::FileContent;

    use super::*;

    fn sent(text: &str) -> Arc<Bundle> {
        let start = StartRun { text: Some(text.to_owned()), ..StartRun::default() };
        start.wanted_bundle().expect("a scenario")
    }

    fn outlined(text: &str) -> Value {
        outline(&sent(text), &no_large_files())
    }

    #[test]
    fn a_good_text_is_told_with_its_classes() {
        let text = "host: http://ann:pw@a\nthresholds: [ 'p95 < 5ms', 'p95(/b) < 5ms' ]\nusers: { A: { weight: 2, tasks: { t: / } } }";
        let outline = outlined(text);
        assert_eq!(
            (&outline["host"], &outline["classes"], &outline["problem"]),
            (&json!("http://a"), &json!(["A"]), &Value::Null)
        );
        let class = json!({
            "name": "A", "weight": 2.0, "fixed_count": 0, "host": "http://a", "tasks": [{"name": "t", "weight": 1}],
        });
        assert_eq!(outline["users"], json!([class]));
        assert_eq!(outline["thresholds"], json!(["p95 < 5ms", "p95(/b) < 5ms"]));
        assert_eq!(outline["warnings"].as_array().map(Vec::len), Some(1), "nothing is named /b");
    }

    #[test]
    fn each_class_is_told_with_its_host_also_when_they_differ() {
        let outline =
            outlined("host: http://a\nusers: { A: { tasks: { t: / } }, B: { host: http://b, tasks: { t: / } } }");
        let hosts = [&outline["host"], &outline["users"][0]["host"], &outline["users"][1]["host"]];
        assert_eq!(hosts, [&Value::Null, &json!("http://a"), &json!("http://b")]);
    }

    #[test]
    fn a_bad_text_is_told_with_the_places() {
        let outline = outlined("users:\n  A:\n    wieght: 2\n    tasks: { t: / }\n");
        let problem = &outline["problems"][0];
        assert_eq!(
            (&problem["line"], &problem["column"], &problem["path"]),
            (&json!(3), &json!(5), &json!("users.A.wieght"))
        );
        assert!(problem["message"].as_str().is_some_and(|message| message.contains("`weight`")), "{problem}");
        assert_eq!(problem["file"], Value::Null);
    }

    #[test]
    fn a_problem_of_an_included_file_is_told_with_its_name() {
        let mut bundle = Bundle::clone(&sent("include: more.yml\nusers: { A: { tasks: { t: / } } }"));
        bundle.files.insert("more.yml".into(), FileContent(b"\nhosts: http://a".as_slice().into()));
        let problem = &outline(&bundle, &no_large_files())["problems"][0];
        assert_eq!((&problem["file"], &problem["line"]), (&json!("more.yml"), &json!(2)), "{problem}");
    }

    #[test]
    fn a_text_that_somebody_sends_reads_neither_files_nor_variables_of_the_master() {
        let outline = outlined(
            "include: Cargo.toml\nvariables: { path: '${PATH}' }\ndata: { words: ui/package.json }\n\
             users: { A: { tasks: { t: [ { post: /, body: { file: Cargo.toml } } ] } } }",
        );
        let problems = outline["problems"].as_array().expect("a list");
        let messages: Vec<_> = problems.iter().filter_map(|problem| problem["message"].as_str()).collect();
        assert_eq!(messages.len(), 4, "{messages:?}");
        assert!(messages.iter().all(|message| message.contains("it was not sent with the scenario")), "{messages:?}");
    }
}
