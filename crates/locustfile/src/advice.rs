//! Notices about a locustfile before it is run.

use akrida_kind::options::RunOptions;
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use akrida_notice::{Code, Notice, Notices};
use akrida_scenario::model::Scenario;
use anyhow::bail;

use super::outline_in;

/// Locust's settings of the percentiles on its pages.
const OF_PAGES: [&str; 2] = ["PERCENTILES_TO_STATISTICS", "PERCENTILES_TO_CHART"];

/// It applies to the console and to `--csv`.
const OF_FILES: &str = "PERCENTILES_TO_REPORT";

/// Those of a run of this scenario.
///
/// # Errors
/// If a user class that runs needs a host, and has none, or the load shape fails at its first tick.
pub(crate) fn for_run(outline: &Outline, scenario: &Scenario) -> anyhow::Result<Notices> {
    let name = &scenario.name;
    if let Some(problem) = outline.broken_shape() {
        bail!("{name}: {problem}");
    }
    let has_no_host = |class: &str| {
        scenario.host.is_none() && scenario.classes.iter().any(|known| *known.name == *class && known.host.is_none())
    };
    if let Some(class) = outline.classes.iter().find(|class| class.needs_host && has_no_host(&class.name)) {
        bail!("{name}: the user class {} has no host; -H names one", class.name);
    }
    Ok(Notices::from_iter(of_report_settings(outline, name)))
}

fn of_report_settings(outline: &Outline, name: &str) -> Option<Notice> {
    let used = outline.used_of_masters.iter().map(String::as_str).filter(|used| OF_PAGES.contains(used));
    let used = used.collect::<Vec<_>>().join(", ");
    (!used.is_empty())
        .then(|| Notice::new(Code::SettingIgnored, format!("{name} uses {used}: that changes no page or report here")))
}

/// The same for a bundle whose runs are started from a page: a form may choose another load shape, or other options for it.
///
/// # Errors
/// If a user class that runs needs a host, and has none.
pub(crate) fn for_form(bundle: &Bundle, scenario: &Scenario) -> anyhow::Result<Notices> {
    let outline = outline_in(bundle)?;
    let name = &scenario.name;
    let of_shape = outline
        .broken_shape()
        .map(|problem| format!("{name}: {problem}; runs start without it, or with options that suit it"));
    let of_downloads = (outline.used_of_masters.iter().any(|used| used == OF_FILES))
        .then(|| format!("{name} uses {OF_FILES}: CSV files from the web UI keep their usual columns"));
    Ok(of_shape
        .into_iter()
        .chain(of_downloads)
        .map(|text| Notice::new(Code::SettingIgnored, text))
        .chain(for_run(&Outline { shapes: Vec::new(), ..outline }, scenario)?)
        .collect())
}

/// The run time may come before the end of the load shape. One that is certainly cut off is a gap of the run.
pub(crate) fn check_run_time(outline: &Outline, options: &RunOptions) -> Option<Notice> {
    let (shape, run_time) = outline.shapes.first().zip(options.params.run_time)?;
    let text = format!(
        "--run-time ends the run without a last call of the load shape {}; Locust calls it until it returns None",
        shape.name
    );
    (!shape.is_cut_off() && !shape.ends_before(run_time.as_secs())).then(|| Notice::new(Code::ShapeMayBeCutOff, text))
}

/// What the file uses of workers, where Locust's behave otherwise.
pub(crate) fn compare_workers(outline: &Outline, options: &RunOptions) -> Notices {
    let (params, has_shape) = (&options.params, !outline.shapes.is_empty());
    let differences = [
        (
            has_shape || (params.users >= 2 && params.spawn_rate_per_s >= 2.0),
            "Akrida's workers spread the new users of each second over that second; Locust's start them at once",
        ),
        (
            has_shape,
            "the load shape is called every second, with that second's statistics; Locust's master waits for each ramp, \
             and its statistics are up to three seconds old",
        ),
        (
            outline.listens_to_reports,
            "report_to_master fires every second, as does worker_report; in Locust it is every three",
        ),
        (
            outline.reads_worker_statistics,
            "on a worker, environment.stats has the whole run of that process; Locust's has only its last three seconds",
        ),
    ];
    let applying = differences.into_iter().filter(|(applies, _)| *applies);
    applying.map(|(_, text)| Notice::new(Code::LocustDifference, text)).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use akrida_locust::python::load_shape::Shape;
    use akrida_locust::python::outline::{Class, Task};
    use akrida_model::bundle::{BundleKind, BundleSelection};

    use super::*;
    use crate::bundled;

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
    fn a_class_whose_tasks_somebody_forgot_is_told_of_unless_others_are_chosen() {
        let mut bundle = bundle_of(Outline { classes: vec![class("Idle", Vec::new())], ..Outline::default() });
        let warnings = |bundle: &Bundle| bundled(bundle).expect("a scenario").notices.to_texts();
        let all = warnings(&bundle);
        assert!(all.len() == 1 && all[0].contains("the user class Idle has no tasks"), "{all:?}");
        bundle.selection.classes = vec!["A".to_owned()];
        assert_eq!(warnings(&bundle), Vec::<String>::new());
    }

    #[test]
    fn changed_percentiles_are_warned_of_and_what_an_outline_of_the_first_release_lists_is_not() {
        let used_of_masters = vec!["MasterRunner".to_owned(), "PERCENTILES_TO_CHART".to_owned()];
        let bundle = bundle_of(Outline { used_of_masters, ..Outline::default() });
        let warnings = for_run(&outline_in(&bundle).expect("JSON"), &bundled(&bundle).expect("a scenario"))
            .expect("it can run")
            .to_texts();
        assert!(warnings.len() == 1 && warnings[0].starts_with("l.py uses PERCENTILES_TO_CHART:"), "{warnings:?}");
    }

    #[test]
    fn a_load_shape_that_cannot_be_followed_ends_no_program_that_opens_pages() {
        let shape = Shape {
            name: "Broken".to_owned(),
            problem: Some("no luck".to_owned()),
            is_broken: true,
            ..Shape::default()
        };
        let bundle = bundle_of(Outline { shapes: vec![shape], ..Outline::default() });
        let scenario = bundled(&bundle).expect("a scenario");
        let refused = for_run(&outline_in(&bundle).expect("JSON"), &scenario).expect_err("it would run now");
        assert_eq!(format!("{refused:#}"), "l.py: the load shape Broken cannot be followed: no luck");
        let warnings = for_form(&bundle, &scenario).expect("others may run").to_texts();
        assert!(warnings.len() == 1 && warnings[0].contains("cannot be followed: no luck"), "{warnings:?}");
    }
}
