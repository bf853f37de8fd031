//! Selects a run's load shape, and evaluates it for the run's options.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::StartRun;
use akrida_locust::python::load_shape::{Shape, ShapeStage};
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use akrida_model::limits;
use akrida_model::plan::rate::SpawnRate;
use akrida_scenario::model::{Load, LoadModel, UserStage};
use anyhow::{Context, bail, ensure};
use serde_json::json;

use super::outline_in;
use super::questions::{self, RUN_TIME};

/// The load of the shape of a locustfile, as it was evaluated in advance; the one that is asked for if it has no shape.
///
/// # Errors
/// If the shape needs a live master side.
pub(super) fn load(outline: &Outline) -> anyhow::Result<Load> {
    let Some(Shape { name, stages, problem, .. }) = outline.shapes.first() else { return Ok(Load::default()) };
    if let Some(problem) = problem {
        bail!("the load shape {name} cannot be evaluated in advance: {problem}");
    }
    let stage = |stage: &ShapeStage| {
        let users = Some(stage.users).filter(|users| *users <= limits::USERS_MAX)?;
        let spawn_rate = SpawnRate::per_second(stage.spawn_rate)?;
        Some(UserStage { users, spawn_rate, length: stage.seconds.map(Duration::from_secs) })
    };
    let stages: Option<Vec<_>> = stages.iter().map(stage).collect();
    let stages = stages.filter(|stages| !stages.is_empty());
    let stages = stages.with_context(|| format!("the load shape {name} has no stage, or one that is out of range"))?;
    Ok(Load { model: LoadModel::Users(stages), ..Load::default() })
}

/// The bundle of a requested run: with its parameters and options, and only the load shape that it follows. `is_hosted`
/// if a process will call that shape live.
///
/// # Errors
/// If there is no such shape, it fails at its first tick, or it would need a host and has none.
pub(crate) fn for_request(bundle: Arc<Bundle>, start: &StartRun, is_hosted: bool) -> anyhow::Result<Arc<Bundle>> {
    let (name, chosen) = (Arc::clone(&bundle.name), start.shape.as_deref());

    let mut outline = outline_in(&bundle)?;
    if !start.options.is_empty() {
        outline.set_options(&start.options).with_context(|| name.to_string())?;
    }
    outline.choose_shape(chosen).with_context(|| name.to_string())?;
    let mut options = questions::build_request(&start.params, &bundle.selection).options;
    if start.params.run_time.is_none() {
        // As in Locust, the shape of a run without one sees that of the command line.
        options.remove(RUN_TIME);
    }
    options.extend(outline.options.clone());
    let run_time = questions::seconds(start.params.run_time);
    if let Some(shape) = outline.shapes.first_mut().filter(|shape| !shape.holds_for(&options, run_time)) {
        (shape.stages, shape.is_broken) = (Vec::new(), false);
        shape.problem = Some("it depends on options that differ in this run".to_owned());
    }
    if let Some(problem) = outline.broken_shape() {
        bail!("{name}: {problem}");
    }
    if let Err(error) = load(&outline) {
        ensure!(is_hosted, "{name}: {error}; use 'akrida run', or start masters with -f {name}");
    }
    outline.run_params = Some(json!(start.params));
    let text = serde_json::to_string(&outline)?.into();
    Ok(Arc::new(Bundle { text, ..Arc::unwrap_or_clone(bundle) }))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use akrida_api::RunParams;
    use akrida_model::bundle::{BundleKind, BundleSelection, FileContent};
    use serde_json::Value;

    use super::*;

    /// A shape that has read these options.
    fn shape<const N: usize>(name: &str, seen: [(&str, Value); N]) -> Shape {
        let stages = vec![ShapeStage { users: 1, spawn_rate: 1.0, ..ShapeStage::default() }];
        let seen = seen.map(|(name, value)| (name.to_owned(), value)).into();
        Shape { name: name.to_owned(), stages, seen, ..Shape::default() }
    }

    /// A locustfile with one shape that has read the `users` option and one that has read none.
    fn bundle(code: &str) -> Arc<Bundle> {
        bundle_of(code, vec![shape("Scaled", [("users", json!(5))]), shape("Held", [])])
    }

    fn bundle_of(code: &str, shapes: Vec<Shape>) -> Arc<Bundle> {
        let outline = Outline { shapes, ..Outline::default() };
        Arc::new(Bundle {
            name: "l.py".into(),
            kind: BundleKind::Locustfile,
            text: serde_json::to_string(&outline).expect("an outline").into(),
            files: [("l.py".into(), FileContent(code.as_bytes().into()))].into(),
            selection: BundleSelection::default(),
            large_files: BTreeMap::new(),
        })
    }

    fn shapes(users: u64, shape: Option<&str>) -> Result<Vec<String>, String> {
        let params = RunParams { users, ..RunParams::default() };
        let start = StartRun { params, shape: shape.map(str::to_owned), ..StartRun::default() };
        let shaped = for_request(bundle("a"), &start, false).map_err(|error| format!("{error:#}"))?;
        Ok(outline_in(&shaped).expect("an outline").shapes.into_iter().map(|shape| shape.name).collect())
    }

    #[test]
    fn a_master_without_the_file_takes_what_a_shape_said_as_long_as_it_holds() {
        assert_eq!(shapes(5, None), Ok(vec!["Scaled".to_owned()]));
        assert_eq!(shapes(6, Some("Held")), Ok(vec!["Held".to_owned()]));
        assert_eq!(shapes(6, Some("Default")), Ok(Vec::new()));
        let refused = shapes(6, None).expect_err("others than it looked at");
        assert!(refused.ends_with("start masters with -f l.py"), "{refused}");
    }

    #[test]
    fn a_shape_sees_the_run_time_of_the_options_in_a_run_without_one() {
        let bundle = bundle_of("a", vec![shape("Timed", [("run_time", json!(60))])]);
        let holds = |run_time_ms: Option<u64>| {
            let params = RunParams { run_time: run_time_ms.map(Duration::from_millis), ..RunParams::default() };
            let start = StartRun { params, ..StartRun::default() };
            for_request(Arc::clone(&bundle), &start, false).is_ok()
        };
        assert_eq!([None, Some(60_000), Some(61_000)].map(holds), [true, true, false]);
    }

    #[test]
    fn a_shape_that_cannot_be_followed_refuses_a_start_unless_another_is_chosen() {
        let broken = Shape { problem: Some("no luck".to_owned()), is_broken: true, ..shape("Broken", []) };
        let bundle = bundle_of("a", vec![broken, shape("Held", [])]);
        let refused = |shape: Option<&str>| {
            let start = StartRun { shape: shape.map(str::to_owned), ..StartRun::default() };
            for_request(Arc::clone(&bundle), &start, false).err().map(|error| format!("{error:#}"))
        };
        assert_eq!(refused(None).as_deref(), Some("l.py: the load shape Broken cannot be followed: no luck"));
        assert_eq!((refused(Some("Held")), refused(Some("Default"))), (None, None));
    }

    #[test]
    fn a_hosted_run_needs_no_evaluation_in_advance_and_keeps_none_that_is_outdated() {
        let start = StartRun { params: RunParams { users: 6, ..RunParams::default() }, ..StartRun::default() };
        let outline = outline_in(&for_request(bundle("a"), &start, true).expect("a host")).expect("an outline");
        assert!(outline.shape().as_deref() == Some("Scaled") && load(&outline).is_err(), "{outline:?}");
    }
}
