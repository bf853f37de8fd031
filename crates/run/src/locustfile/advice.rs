//! Warnings about a locustfile before it is run.

use akrida_locust::python::outline::{Class, Outline};
use akrida_model::bundle::Bundle;
use akrida_scenario::model::Scenario;
use anyhow::{Context, bail};

use super::{is_in, outline_in, shapes};
use crate::run_spec;

/// What Locust has only where it serves its pages.
const WEB_UI: &str = "web_ui";

/// How Locust's settings of the percentiles in its reports begin.
const PERCENTILES: &str = "PERCENTILES_TO_";

/// Warnings of a run of this scenario; none without an outline, for it is no locustfile then. `has_one_process` tells whether
/// all users are in one Locust process: its code sees a Locust without workers, and all figures.
///
/// # Errors
/// If a user class that runs needs a host, and has none, or the load shape cannot be followed.
pub fn of(outline: Option<&Outline>, scenario: &Scenario, has_one_process: bool) -> anyhow::Result<Vec<String>> {
    let Some(outline) = outline else { return Ok(Vec::new()) };
    let name = &scenario.name;
    shapes::load(outline).with_context(|| name.to_string())?;
    let has_no_host = |class: &str| {
        scenario.host.is_none() && scenario.classes.iter().any(|known| *known.name == *class && known.host.is_none())
    };
    if let Some(class) = outline.classes.iter().find(|class| class.needs_host && has_no_host(&class.name)) {
        bail!("{name}: the user class {} has no host; -H names one", class.name);
    }
    Ok(of_cut_shape(outline, name).into_iter().chain(of_used(outline, name, has_one_process)).collect())
}

/// Locust follows a load shape to its end, whatever the run time.
fn of_cut_shape(outline: &Outline, name: &str) -> Option<String> {
    let shape = outline.shapes.first().filter(|shape| shape.is_cut_unawares())?;
    Some(format!(
        "{name}: --run-time ends the run before its load shape {} is over; Locust would follow it to its end",
        shape.name
    ))
}

/// What becomes of code that needs Locust's master.
fn of_used(outline: &Outline, name: &str, has_one_process: bool) -> Vec<String> {
    let used = outline.used_of_masters.iter().map(String::as_str).filter(|used| *used != WEB_UI);
    let (of_reports, of_masters): (Vec<_>, Vec<_>) = used.partition(|used| used.starts_with(PERCENTILES));
    let when = if outline.listens_to_end { "only once the run is over" } else { "never" };
    let of_masters = (!of_masters.is_empty() && !has_one_process).then(|| {
        format!(
            "{name} uses {}: its users run in Locust workers, and what it does in any other runner happens {when}. So \
             that cannot prepare or end the run, and hears no message or report of workers. Use --threshold 'fail_ratio \
             < 20%' to fail a run, or call runner.quit() in workers to end it",
            of_masters.join(", ")
        )
    });
    let of_reports = (!of_reports.is_empty()).then(|| {
        format!("{name} uses {}: that changes no report here, nor the columns of CSV files", of_reports.join(", "))
    });
    of_masters.into_iter().chain(of_reports).collect()
}

/// The same for a scenario that is sent to others.
///
/// # Errors
/// As [`of`].
pub fn of_sent(bundle: &Bundle, scenario: &Scenario, has_one_process: bool) -> anyhow::Result<Vec<String>> {
    let Some(outline) = is_in(bundle).then(|| outline_in(bundle)).transpose()? else { return Ok(Vec::new()) };
    let chosen = &bundle.selection.classes;
    let is_idle = |class: &&Class| class.tasks.is_empty() && (chosen.is_empty() || chosen.contains(&class.name));
    let of_idle = outline.classes.iter().filter(is_idle).map(|class| run_spec::of_idle_class(&class.name));
    Ok(of_idle.chain(of(Some(&outline), scenario, has_one_process)?).collect())
}

/// The same for a bundle whose runs are started from a page: nobody has the locustfile judge them, and a form may choose
/// another load shape or other options for it.
///
/// # Errors
/// If a user class that runs needs a host, and has none.
pub fn of_bundle(bundle: &Bundle, scenario: &Scenario, has_one_process: bool) -> anyhow::Result<Vec<String>> {
    let Some(outline) = is_in(bundle).then(|| outline_in(bundle)).transpose()? else { return Ok(Vec::new()) };
    let name = &scenario.name;
    let of_shape = shapes::load(&outline).err();
    let of_shape =
        of_shape.map(|error| format!("{name}: {error}; runs start without it, or with options that suit it"));
    let of_end = (outline.listens_to_end && !has_one_process).then(|| {
        format!("{name} listens to the end of a test: of a run that is started from a page, it gets no figures there")
    });
    let of_pages = outline.used_of_masters.iter().any(|used| used == WEB_UI).then(|| {
        format!(
            "{name} uses web_ui, which is None in the Locust workers that run its users: what it adds to Locust's pages is \
             missing here"
        )
    });
    let outline = Outline { listens_to_end: false, shapes: Vec::new(), ..outline };
    Ok(of_shape
        .into_iter()
        .chain(of_end)
        .chain(of_pages)
        .chain(of(Some(&outline), scenario, has_one_process)?)
        .collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use akrida_locust::python::load_shape::{Shape, ShapeStage};
    use akrida_locust::python::outline::Task;
    use akrida_model::bundle::{BundleKind, BundleSelection};

    use super::*;
    use crate::locustfile::bundled;

    fn class(name: &str, tasks: Vec<Task>) -> Class {
        Class { name: name.to_owned(), weight: 1.0, fixed_count: 0, host: None, needs_host: false, tasks }
    }

    fn bundle_of(mut outline: Outline) -> Bundle {
        outline.classes.push(class("A", vec![Task { name: "t".to_owned(), weight: 1, tasks: None }]));
        Bundle {
            name: "l.py".into(),
            kind: BundleKind::Locustfile,
            text: serde_json::to_string(&outline).expect("JSON").into(),
            files: BTreeMap::new(),
            selection: BundleSelection::default(),
            large_files: BTreeMap::new(),
        }
    }

    #[test]
    fn a_file_that_judges_its_runs_is_warned_of_only_where_it_cannot() {
        let bundle = bundle_of(Outline { listens_to_end: true, ..Outline::default() });
        let scenario = bundled(&bundle).expect("a scenario");
        assert!(of_sent(&bundle, &scenario, false).expect("it can run").is_empty());
        let warnings = of_bundle(&bundle, &scenario, false).expect("it can run");
        assert!(warnings.len() == 1 && warnings[0].contains("started from a page"), "{warnings:?}");
    }

    #[test]
    fn a_class_whose_tasks_somebody_forgot_is_told_of_unless_others_are_chosen() {
        let mut bundle = bundle_of(Outline { classes: vec![class("Idle", Vec::new())], ..Outline::default() });
        let warnings =
            |bundle: &Bundle| of_sent(bundle, &bundled(bundle).expect("a scenario"), false).expect("it can run");
        let all = warnings(&bundle);
        assert!(all.len() == 1 && all[0].contains("the user class Idle has no tasks"), "{all:?}");
        bundle.selection.classes = vec!["A".to_owned()];
        assert_eq!(warnings(&bundle), Vec::<String>::new());
    }

    #[test]
    fn a_run_time_that_ends_a_load_shape_is_told_of() {
        let stages = vec![ShapeStage { users: 1, spawn_rate: 1.0, seconds: Some(60), ..ShapeStage::default() }];
        let warnings = |is_cut| {
            let shape = Shape { name: "Steps".to_owned(), stages: stages.clone(), is_cut, ..Shape::default() };
            let bundle = bundle_of(Outline { shapes: vec![shape], ..Outline::default() });
            of_sent(&bundle, &bundled(&bundle).expect("a scenario"), false).expect("it can run")
        };
        assert_eq!(warnings(false), Vec::<String>::new());
        let cut = warnings(true);
        assert!(cut.len() == 1 && cut[0].contains("--run-time ends the run before its load shape Steps"), "{cut:?}");
    }

    #[test]
    fn code_for_a_runner_that_there_is_not_is_told_what_else_ends_or_fails_a_run() {
        let used_of_masters = vec!["LocalRunner".to_owned()];
        let bundle = bundle_of(Outline { used_of_masters, ..Outline::default() });
        let scenario = bundled(&bundle).expect("a scenario");
        let warnings = of_sent(&bundle, &scenario, false).expect("it can run");
        let says = |text: &str| warnings.iter().any(|warning| warning.contains(text));
        assert!(
            says("uses LocalRunner") && says("cannot prepare or end the run") && says("--threshold"),
            "{warnings:?}"
        );
        let in_one_process = of_sent(&bundle, &scenario, true).expect("it can run");
        assert!(in_one_process.is_empty(), "there is such a runner: {in_one_process:?}");
    }

    #[test]
    fn code_for_pages_and_reports_of_locust_is_told_that_there_are_none() {
        let used_of_masters = vec!["web_ui".to_owned(), "PERCENTILES_TO_REPORT".to_owned()];
        let bundle = bundle_of(Outline { used_of_masters, ..Outline::default() });
        let scenario = bundled(&bundle).expect("a scenario");
        let warnings = of_sent(&bundle, &scenario, false).expect("it can run");
        assert!(warnings.len() == 1 && warnings[0].starts_with("l.py uses PERCENTILES_TO_REPORT:"), "{warnings:?}");
        let with_pages = of_bundle(&bundle, &scenario, false).expect("it can run");
        assert!(with_pages.len() == 2 && with_pages[0].starts_with("l.py uses web_ui"), "{with_pages:?}");
    }

    #[test]
    fn a_load_shape_that_cannot_be_followed_ends_no_program_that_opens_pages() {
        let shape = Shape { name: "Broken".to_owned(), problem: Some("no luck".to_owned()), ..Shape::default() };
        let bundle = bundle_of(Outline { shapes: vec![shape], ..Outline::default() });
        let scenario = bundled(&bundle).expect("a scenario");
        let refused = of_sent(&bundle, &scenario, false).expect_err("it would run now");
        assert_eq!(format!("{refused:#}"), "l.py: the load shape Broken cannot be followed: no luck");
        let warnings = of_bundle(&bundle, &scenario, false).expect("others may run");
        assert!(warnings.len() == 1 && warnings[0].contains("cannot be followed: no luck"), "{warnings:?}");
    }
}
