//! The load shape of a run: which one it is, and what it says to the options of this run.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::StartRun;
use akrida_api::limits::WEB_START_WAIT;
use akrida_locust::python::load_shape::{NO_SHAPE, Shape, ShapeStage};
use akrida_locust::python::outline::{Outline, OutlineRequest};
use akrida_model::bundle::Bundle;
use akrida_model::limits;
use akrida_model::plan::rate::SpawnRate;
use akrida_scenario::model::{Load, LoadModel, UserStage};
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};

use super::questions::{self, RUN_TIME};
use super::{is_in, known_outline, outline_in, outline_of};
use crate::options::RunOptions;

/// The locustfile that a master was given, if it was given one: the only code about which it may ask Locust again.
#[derive(Clone, Debug, Default)]
pub struct LocalLocustfile(Option<Arc<LocustfileSource>>);

#[derive(Debug)]
struct LocustfileSource {
    file: PathBuf,
    python: Option<PathBuf>,
    /// The run time that the options name, in seconds.
    run_time: Option<u64>,
    /// The same file as it travels.
    bundle: Arc<Bundle>,
}

/// The load shapes of a bundle, the one first that runs unless another is chosen; none if it holds no locustfile.
pub fn of(bundle: &Bundle) -> Vec<Value> {
    let outline = known_outline(bundle).unwrap_or_default();
    outline.shapes.iter().map(|shape| json!({"name": shape.name, "heeds_load": shape.heeds_load()})).collect()
}

/// The load shape that a run of a bundle follows.
pub fn followed(bundle: &Bundle) -> Option<String> {
    known_outline(bundle)?.shape()
}

/// Whether the load that is asked for makes a difference to the load shape of a bundle.
pub fn heeds_load(bundle: &Bundle) -> bool {
    known_outline(bundle).is_some_and(|outline| outline.heeds_load())
}

/// The load that the shape of a locustfile says; the one that is asked for if it has none.
///
/// # Errors
/// If it cannot be followed.
pub(super) fn load(outline: &Outline) -> anyhow::Result<Load> {
    let Some(Shape { name, stages, problem, .. }) = outline.shapes.first() else { return Ok(Load::default()) };
    if let Some(problem) = problem {
        bail!("the load shape {name} cannot be followed: {problem}");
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

impl LocalLocustfile {
    /// The one that the options name, which is in this bundle.
    pub fn of(options: &RunOptions, bundle: Option<&Arc<Bundle>>) -> Self {
        let source = bundle.filter(|bundle| is_in(bundle)).map(|bundle| LocustfileSource {
            file: options.scenario.clone(),
            python: options.python.clone(),
            run_time: questions::seconds(options.params.run_time),
            bundle: Arc::clone(bundle),
        });
        Self(source.map(Arc::new))
    }

    /// The bundle of a run with the load shape that it follows. The shape is asked again, which takes seconds, if it looked at
    /// something that is otherwise in this run.
    ///
    /// # Errors
    /// If there is no such shape, it cannot be followed, or it would have to be asked and cannot be.
    pub fn shaped(&self, bundle: Arc<Bundle>, start: &StartRun) -> anyhow::Result<Arc<Bundle>> {
        let (name, chosen) = (Arc::clone(&bundle.name), start.shape.as_deref());
        if !is_in(&bundle) {
            let wants_none = chosen.is_none_or(|shape| shape == NO_SHAPE);
            ensure!(
                wants_none,
                "{name} has no load shape {:?}: only locustfiles have some",
                chosen.unwrap_or_default()
            );
            return Ok(bundle);
        }
        let mut outline = outline_in(&bundle)?;
        outline.choose_shape(chosen).with_context(|| name.to_string())?;
        if let Some(shape) = outline.shapes.first() {
            let request = question(&outline, shape, &bundle, start);
            if !shape.holds_for(&request.options, request.run_time) {
                outline.shapes = vec![self.ask(&bundle, shape, request)?];
            }
        }
        load(&outline).with_context(|| name.to_string())?;
        let text = serde_json::to_string(&outline)?.into();
        Ok(Arc::new(Bundle { text, ..Arc::unwrap_or_clone(bundle) }))
    }

    /// What a shape of this bundle says now.
    fn ask(&self, bundle: &Bundle, known: &Shape, mut request: OutlineRequest) -> anyhow::Result<Shape> {
        let (name, shape) = (&bundle.name, &known.name);
        let Some(source) = self.0.as_ref().filter(|source| source.has(bundle)) else {
            ensure!(
                known.problem.is_some(),
                "{name}: what the load shape {shape} says depends on options that are others in this run, and this master \
                 cannot ask it again: start masters with -f {name}"
            );
            return Ok(known.clone());
        };
        request.options.entry(RUN_TIME.to_owned()).or_insert_with(|| json!(source.run_time));
        let outline = outline_of(&source.file, source.python.clone(), &request)?;
        let said = outline.shapes.into_iter().next();
        said.with_context(|| format!("{name} has changed since this master was started, and has no load shape {shape}"))
    }
}

impl LocustfileSource {
    /// Whether a bundle holds this file. Nobody can have a master run other code.
    fn has(&self, bundle: &Bundle) -> bool {
        // What is too large to travel is known by its name alone.
        let is_named_so = !bundle.files.is_empty() || bundle.name == self.bundle.name;
        is_named_so && bundle.files == self.bundle.files
    }
}

/// What Locust would be asked about a shape for this run.
fn question(outline: &Outline, shape: &Shape, bundle: &Bundle, start: &StartRun) -> OutlineRequest {
    let mut request = questions::of(&start.params, &bundle.selection);
    if start.params.run_time.is_none() {
        // As in Locust, the shape of a run without one sees that of the options.
        request.options.remove(RUN_TIME);
    }
    request.options.extend(outline.options.clone());
    OutlineRequest {
        arguments: Some(outline.arguments.clone()),
        shape: Some(shape.name.clone()),
        // Nobody waits for the start any longer.
        patience: Some(WEB_START_WAIT.as_secs()),
        ..request
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use akrida_api::RunParams;
    use akrida_model::bundle::{BundleKind, BundleSelection, FileContent};

    use super::*;

    /// A shape that has looked at these options.
    fn shape<const N: usize>(name: &str, seen: [(&str, Value); N]) -> Shape {
        let stages = vec![ShapeStage { users: 1, spawn_rate: 1.0, ..ShapeStage::default() }];
        let seen = seen.map(|(name, value)| (name.to_owned(), value)).into();
        Shape { name: name.to_owned(), stages, seen, ..Shape::default() }
    }

    /// A locustfile with a shape that has looked at the users, and one that has looked at nothing.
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
        let shaped = LocalLocustfile::default().shaped(bundle("a"), &start).map_err(|error| format!("{error:#}"))?;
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
            LocalLocustfile::default().shaped(Arc::clone(&bundle), &start).is_ok()
        };
        assert_eq!([None, Some(60_000), Some(61_000)].map(holds), [true, true, false]);
    }

    #[test]
    fn a_shape_that_cannot_be_followed_refuses_a_start_unless_another_is_chosen() {
        let broken = Shape { problem: Some("no luck".to_owned()), ..shape("Broken", []) };
        let bundle = bundle_of("a", vec![broken, shape("Held", [])]);
        let refused = |shape: Option<&str>| {
            let start = StartRun { shape: shape.map(str::to_owned), ..StartRun::default() };
            LocalLocustfile::default().shaped(Arc::clone(&bundle), &start).err().map(|error| format!("{error:#}"))
        };
        assert_eq!(refused(None).as_deref(), Some("l.py: the load shape Broken cannot be followed: no luck"));
        assert_eq!((refused(Some("Held")), refused(Some("Default"))), (None, None));
    }

    #[test]
    fn a_master_asks_about_the_code_that_it_was_given_alone() {
        let source = LocustfileSource { file: "l.py".into(), python: None, run_time: None, bundle: bundle("a") };
        assert!(source.has(&bundle("a")) && !source.has(&bundle("b")));
        let nameless = Bundle { name: "other.py".into(), files: BTreeMap::new(), ..Bundle::clone(&bundle("a")) };
        assert!(!source.has(&nameless));
    }
}
