//! Scenarios that are Python locustfiles: Locust says what is in them, and runs their users.

pub mod advice;
mod classes;
pub mod client;
pub mod custom_options;
mod data;
mod files;
pub mod hosting;
pub mod loading;
pub mod own_file;
pub mod project;
mod questions;
mod settings;
pub mod shapes;
mod task_sets;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_api::RunParams;
use akrida_locust::bridge::Bridge;
use akrida_locust::external_runner::{self, LocustRunner, Processes};
use akrida_locust::python::interpreter::SearchPaths;
use akrida_locust::python::outline::{Class, Outline};
use akrida_locust::python::worker::Launch;
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_os::transient_error::TransientError;
use akrida_scenario::data::Feeder;
use akrida_scenario::model::{Scenario, TaskOrder, WaitTime};
use akrida_scenario::native::{self, NativeClass, NativeTask, Settings};
use akrida_scenario::select::{Selected, select};
use akrida_users::session::functions;
use anyhow::{Context, anyhow, bail, ensure};

pub use self::loading::read;
use self::project::Workspace;
use crate::bundle_file::LargeFile;
use crate::options::{LocustClient, RunOptions};
use crate::runnable::{ReadLarge, selection};
use crate::{limits, open_model};

/// What `-f` says on a worker that runs the locustfiles which its masters send.
pub const SENT_LOCUSTFILE: &str = "-";

/// Whether a scenario is one for Locust: a Python file, a folder of them, or several of both with commas between them.
pub fn is_locustfile(scenario: &Path, current_dir: &Path) -> bool {
    let is_python = |name: &str| name.ends_with(".py") || (!name.is_empty() && current_dir.join(name).is_dir());
    let names = scenario.to_string_lossy();
    names.ends_with(".py") || names.split(',').all(|name| is_python(name.trim()))
}

/// Whether a file is for Locust.
pub fn is_one(file: &Path) -> bool {
    is_locustfile(file, Path::new(""))
}

/// What `akrida check` says of a good locustfile, after Locust has loaded it.
pub fn checked(file: &Path, python: Option<&Path>) -> anyhow::Result<String> {
    let request = questions::of(&RunParams::default(), &BundleSelection::default());
    let outline = loading::inspect(file, python, request)?;
    if let Some(problem) = outline.broken_shape() {
        bail!("{}: {problem}", file.display());
    }
    let selected = selected_by(&outline, &file.display().to_string(), &BundleSelection::default())?;
    data::read(&outline)?;
    let names: Vec<_> = selected.scenario.classes.iter().map(|class| &*class.name).collect();
    Ok(format!("OK, user classes {}, loaded by Locust {}", names.join(", "), outline.version))
}

/// All that is in the locustfile which the options name.
pub fn all(options: &RunOptions) -> anyhow::Result<Scenario> {
    let name = options.scenario.display().to_string();
    Ok(selected_by(&read(options)?, &name, &BundleSelection::default())?.scenario)
}

/// What the options ask for of a locustfile, and the classes that their tags left without tasks.
pub fn selected(outline: &Outline, options: &RunOptions) -> anyhow::Result<Selected> {
    let selected = selected_by(outline, &options.scenario.display().to_string(), &selection_of(outline, options))?;
    Ok(Selected { scenario: with_feeders(selected.scenario, data::read(outline)?), ..selected })
}

fn with_feeders(mut scenario: Scenario, feeders: Vec<Feeder>) -> Scenario {
    scenario.remarks.extend(data::warnings(&feeders));
    Scenario { feeders, ..scenario }
}

/// The data files of a locustfile that was loaded here, by their names in a bundle.
pub(crate) fn data_files(outline: &Outline) -> anyhow::Result<BTreeMap<Arc<str>, LargeFile>> {
    data::pack(outline)
}

/// Rejects parameters that conflict with the code of a locustfile, if the scenario is one.
pub(crate) fn check_load(outline: Option<&Outline>, scenario: &Scenario, params: &RunParams) -> anyhow::Result<()> {
    let Some(outline) = outline.filter(|_| params.arrival_rate_per_s.is_some()) else { return Ok(()) };
    open_model::check_locustfile(&scenario.name, outline, |name| {
        scenario.classes.iter().any(|class| *class.name == *name)
    })
}

/// What the options ask for, and the user classes that only Locust can tell from values of the file's options.
fn selection_of(outline: &Outline, options: &RunOptions) -> BundleSelection {
    let mut selection = selection(options);
    selection.classes.extend(outline.user_classes.iter().cloned());
    selection
}

/// The scenario that a bundle holds, as it was selected, with the rows of its data files.
pub fn bundled_with_data(bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
    let feeders = data::read_sent(&outline_in(bundle)?, bundle, read_large)?;
    Ok(Arc::new(with_feeders(Arc::unwrap_or_clone(bundled(bundle)?), feeders)))
}

/// The same without rows.
pub fn bundled(bundle: &Bundle) -> anyhow::Result<Arc<Scenario>> {
    selected_by(&outline_in(bundle)?, &bundle.name, &bundle.selection).map(|selected| Arc::new(selected.scenario))
}

/// What a bundle says of its locustfile.
pub fn outline_in(bundle: &Bundle) -> anyhow::Result<Outline> {
    serde_json::from_str(&bundle.text).with_context(|| format!("{}: invalid description", bundle.name))
}

/// The same; `None` if it has none, or one that is not understood.
pub(crate) fn known_outline(bundle: &Bundle) -> Option<Outline> {
    is_in(bundle).then(|| outline_in(bundle).ok()).flatten()
}

/// What travels of a locustfile: who gets it knows the classes. The file itself is for workers that were started with `-f -`.
pub fn bundle(outline: &Outline, options: &RunOptions) -> anyhow::Result<Bundle> {
    let files = files::read(&options.scenario)?;
    let fits = files.iter().map(|file| file.contents.len()).sum::<usize>() <= limits::INLINE_FILES_BYTES_MAX;
    let can_be_sent = fits && files::are_distinct(&files);
    let files = files.into_iter().filter(|_| can_be_sent);
    let sent = Outline { uses_stock_client: options.locust_client == LocustClient::Stock, ..outline.clone() };
    Ok(Bundle {
        name: options.scenario.display().to_string().into(),
        kind: BundleKind::Locustfile,
        text: serde_json::to_string(&sent)?.into(),
        files: files.map(|file| (file.filename.into(), FileContent(file.contents.into_bytes().into()))).collect(),
        selection: selection_of(outline, options),
        large_files: BTreeMap::new(),
    })
}

/// Whether a bundle is one of a locustfile.
pub fn is_in(bundle: &Bundle) -> bool {
    bundle.kind == BundleKind::Locustfile
}

/// Runs what is selected of a locustfile by the Locust workers that connect to a bridge.
pub fn guests_of(bridge: &Addr<Bridge>, outline: &Outline, selection: &BundleSelection) -> Arc<dyn ExternalRunner> {
    let tags = [("tags", &selection.tags), ("exclude_tags", &selection.exclude_tags)];
    let tags = tags.into_iter().filter(|(_, tags)| !tags.is_empty());
    let mut options = outline.options.clone();
    options.extend(tags.map(|(name, tags)| (name.to_owned(), tags.clone().into())));
    Arc::new(LocustRunner {
        processes: Processes::Connected(bridge.clone()),
        options,
        settings: classes::settings(outline, selection),
        shape: outline.shapes.first().cloned(),
        has_master_side: outline.has_master_side,
    })
}

/// Opens a port for Locust workers. Those that were started with `-f -` get the locustfile of the options.
pub async fn bridge(address: &str, options: &RunOptions) -> anyhow::Result<Addr<Bridge>> {
    let named = &options.scenario;
    let files = if is_one(named) { files::read(named)? } else { Vec::new() };
    let name = named.display();
    ensure!(
        files::are_distinct(&files),
        "{name}: two files have the same name, and Locust workers receive no directories"
    );
    external_runner::listen(address, files)
        .await
        .with_context(|| TransientError::new(format!("{address} cannot be bound")))
}

/// Whether a worker runs the locustfiles that its masters send.
pub fn is_sent(named: &Path) -> bool {
    named.as_os_str() == SENT_LOCUSTFILE
}

/// Runs the users of a locustfile that came with the run.
pub fn guests_of_sent(
    options: &RunOptions,
    bundle: &Bundle,
    outline: &Outline,
    read_large: &ReadLarge,
) -> anyhow::Result<Arc<dyn ExternalRunner>> {
    let workspace = project::receive(options, bundle, read_large)?;
    external_runner(options, outline, &bundle.selection, Some(&workspace))
}

/// Runs the users of the locustfile that the options name, as far as they are selected.
pub fn external_runner(
    options: &RunOptions,
    outline: &Outline,
    selection: &BundleSelection,
    workspace: Option<&Workspace>,
) -> anyhow::Result<Arc<dyn ExternalRunner>> {
    let python = SearchPaths::of_process(options.python.clone()).python().context("no Python was found")?;
    let mut arguments = Vec::new();
    for (option, tags) in [("--tags", &selection.tags), ("--exclude-tags", &selection.exclude_tags)] {
        if let Some(tag) = tags.iter().find(|tag| tag.starts_with('-')) {
            bail!("the tag {tag} would be an option of Locust");
        }
        if !tags.is_empty() {
            arguments.push(option.into());
            arguments.extend(tags.iter().map(Into::into));
        }
    }
    arguments.extend(selection.equal_weights.then(|| "--equal-weights".into()));
    arguments.extend(options.otel.then(|| "--otel".into()));
    let mut launch = Launch {
        client: client::options_of(options),
        stock_arguments: arguments,
        arguments: outline.arguments.clone(),
        own_arguments: options.of_locustfile.clone(),
        // Only a process that has loaded the file itself is the master of its workers.
        options: options.outline.as_ref().map(|_| settings::of_forked_worker(options, selection)).unwrap_or_default(),
        contested: options.contested.clone(),
        ..Launch::new(python, options.scenario.clone(), loading::console(options))
    };
    launch.client.is_stock |= outline.uses_stock_client;
    if let Some(workspace) = workspace {
        workspace.apply(&mut launch)?;
    }
    let processes = Processes::Own { launch: Box::new(launch), count: options.locust_processes.get() };
    Ok(Arc::new(LocustRunner {
        processes,
        options: outline.options.clone(),
        settings: classes::settings(outline, selection),
        shape: outline.shapes.first().cloned(),
        has_master_side: outline.has_master_side,
    }))
}

fn selected_by(outline: &Outline, name: &str, selection: &BundleSelection) -> anyhow::Result<Selected> {
    let (with_tasks, without): (Vec<_>, Vec<_>) = outline.classes.iter().partition(|class| !class.tasks.is_empty());
    let classes: Vec<_> = with_tasks.iter().copied().map(native_class).collect();
    ensure!(!classes.is_empty(), "{name}: no task is left to run");
    // A shape that needs a live master side has no load in advance.
    let load = shapes::load(outline).unwrap_or_default();
    let all = native::scenario(name, Settings { load, ..Settings::default() }, &classes, functions::register);
    let mut all = all.map_err(|problems| anyhow!("{name}: {}", problems.join("\n")))?;
    all.classes.iter_mut().zip(with_tasks).for_each(|(class, known)| task_sets::fill(class, known));
    if let Some(host) = &selection.host {
        // What a host is depends on the users: Locust gives it to them as it is.
        all.host = Some(host.trim_end_matches('/').into());
        all.classes.iter_mut().for_each(|class| class.host = None);
    }
    // Locust has looked at the tags, and its classes have the attributes.
    let mut rest = BundleSelection { tags: Vec::new(), exclude_tags: Vec::new(), host: None, ..selection.clone() };
    for change in &mut rest.changes {
        let (class, most) = (&change.class, limits::CLASS_ATTRIBUTES_MAX);
        ensure!(change.attributes.len() <= most, "{name}: at most {most} attributes of {class} can be changed");
        change.attributes.clear();
    }
    let mut selected = select(&all, &rest).with_context(|| name.to_owned())?;
    selected.without_tasks = without.iter().map(|class| class.name.as_str().into()).collect();
    Ok(selected)
}

/// A class as the tables show it, but for what is in its task sets. What its users do, and when, is up to Locust.
fn native_class(class: &Class) -> NativeClass {
    let mut tasks: Vec<NativeTask> = Vec::new();
    for task in &class.tasks {
        match tasks.iter_mut().find(|known| known.name == task.name) {
            Some(known) => known.weight += task.weight,
            None => tasks.push(NativeTask { name: task.name.clone(), weight: task.weight, tags: Vec::new() }),
        }
    }
    NativeClass {
        name: class.name.clone(),
        weight: class.weight,
        fixed_count: class.fixed_count,
        host: class.host.clone().filter(|host| host.contains("://")),
        wait_time: WaitTime::Constant(Duration::ZERO),
        order: TaskOrder::Random,
        tags: Vec::new(),
        tasks,
    }
}
