//! What the code of a locustfile sees of a run: `parsed_options`, the host and the user classes.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::RunParams;
use akrida_kind::options::{RunOptions, StartMode};
use akrida_locust::host::protocol::Settings;
use akrida_locust::python::outline::Outline;
use akrida_locust::session::class_settings::{ClassSettings, common_host};
use akrida_model::bundle::{Bundle, BundleSelection, NO_SHAPE};
use serde_json::{Value, json};

use super::{classes, questions, select_classes, selection_of};

/// The settings that the command line asks for.
pub(super) fn of_options(outline: &Outline, options: &RunOptions) -> anyhow::Result<Settings> {
    let name = options.scenario.display().to_string();
    let mut settings = of_selection(outline, &name, &selection_of(outline, options))?;
    settings.options.extend(of_command(options));
    Ok(settings)
}

fn of_command(options: &RunOptions) -> BTreeMap<String, Value> {
    let mut values = of_params(&options.params);
    // As in Locust, they are `None` in `init` unless they are given.
    for (key, name) in [("users", "num_users"), ("spawn-rate", "spawn_rate")] {
        if !options.given.has(key) {
            values.insert(name.to_owned(), Value::Null);
        }
    }
    values.extend(of_program(options));
    values
}

/// The settings of a run that a request has started with these parameters.
pub(super) fn of_request(outline: &Outline, bundle: &Bundle, params: &RunParams) -> anyhow::Result<Settings> {
    let mut settings = of_selection(outline, &bundle.name, &bundle.selection)?;
    settings.options.extend(of_params(params));
    if params.run_time.is_none() && outline.shape().is_some() {
        // As in Locust, the shape of a run without one sees that of the command line.
        settings.options.remove(questions::RUN_TIME);
    }
    settings.options.extend(outline.options.clone());
    Ok(Settings { shape: Some(outline.shape().unwrap_or_else(|| NO_SHAPE.to_owned())), ..settings })
}

/// What a worker's `init` sees of the command that started it, which with `--processes` may be that of its master.
pub(super) fn of_worker(options: &RunOptions, host: Option<&str>) -> BTreeMap<String, Value> {
    let mut values = of_command(options);
    values.extend(named([
        ("host", json!(host)),
        ("headless", json!(options.mode == StartMode::Headless)),
        // Locust forks its workers before it counts them.
        ("expect_workers", json!(options.workers.count)),
    ]));
    // Locust would act on these in each worker.
    let of_master = [
        questions::RUN_TIME,
        "autostart",
        "csv_prefix",
        "stats_history_enabled",
        "html_file",
        "json",
        "json_file",
        "print_stats",
    ];
    // What is not given keeps the default of Locust, or of the file.
    let is_unset = |name: &str, value: &Value| {
        value.is_null() || *value == false || (name == "stop_timeout" && !options.given.has("stop-timeout"))
    };
    values.retain(|name, value| !of_master.contains(&name.as_str()) && !is_unset(name, value));
    values
}

fn of_selection(outline: &Outline, name: &str, selection: &BundleSelection) -> anyhow::Result<Settings> {
    let scenario = select_classes(outline, name, selection)?;
    let classes: Vec<_> = scenario.classes.iter().map(|class| Arc::clone(&class.name)).collect();
    let mut of_classes = classes::settings(outline, selection);
    of_classes.retain(|settings| classes.iter().any(|class| **class == *settings.class));
    let host = common_host(&of_classes);
    let attributes = of_classes.iter().map(|class| (class.class.clone(), attributes(class, host.is_none(), selection)));
    let attributes = attributes.filter(|(_, attributes)| !attributes.is_empty()).collect();
    let list = |values: &[String]| if values.is_empty() { Value::Null } else { json!(values) };
    let options = named([
        ("host", json!(selection.host)),
        ("user_classes", json!(selection.classes)),
        ("tags", list(&selection.tags)),
        ("exclude_tags", list(&selection.exclude_tags)),
        ("equal_weights", json!(selection.equal_weights)),
    ]);
    Ok(Settings { options, host, classes, attributes, shape: None })
}

fn attributes(class: &ClassSettings, has_own_host: bool, selection: &BundleSelection) -> BTreeMap<String, Value> {
    let change = selection.changes.iter().find(|change| change.class == class.class);
    let weight = change.and_then(|change| change.weight_milli).map(|milli| number(f64::from(milli) / 1e3));
    let changed = [
        ("host", (has_own_host && class.is_host_asked_for).then(|| json!(class.host))),
        ("tasks", class.are_tasks_chosen.then(|| json!(class.tasks))),
        ("weight", weight),
        ("fixed_count", change.and_then(|change| change.fixed_count).map(Value::from)),
    ];
    let changed = changed.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)));
    class.attributes.clone().into_iter().chain(changed).collect()
}

fn of_params(params: &RunParams) -> BTreeMap<String, Value> {
    named([
        ("num_users", json!(params.users)),
        ("spawn_rate", json!(params.spawn_rate_per_s)),
        (questions::RUN_TIME, json!(questions::seconds(params.run_time))),
        ("stop_timeout", number(params.stop_timeout.as_secs_f64())),
        ("reset_stats", json!(params.reset_stats)),
        ("profile", json!(params.profile)),
    ])
}

/// Options that Akrida executes itself. Code may read them all the same.
fn of_program(options: &RunOptions) -> BTreeMap<String, Value> {
    let (outputs, processes) = (&options.outputs, options.locust.processes.get());
    let path = |path: &Option<std::path::PathBuf>| json!(path.as_deref().map(|path| path.to_string_lossy()));
    let autoquit = match options.mode {
        StartMode::Autostart { autoquit: Some(delay) } => json!(delay.as_secs()),
        _ => json!(-1),
    };
    named([
        ("autostart", json!(matches!(options.mode, StartMode::Autostart { .. }))),
        ("autoquit", autoquit),
        ("csv_prefix", path(&outputs.csv_prefix)),
        ("stats_history_enabled", json!(outputs.csv_full_history)),
        ("html_file", path(&outputs.html)),
        ("json", json!(outputs.json_stdout)),
        ("json_file", path(&outputs.json_file)),
        ("only_summary", json!(options.console.only_summary)),
        ("print_stats", json!(options.console.print_stats)),
        ("exit_code_on_error", json!(options.params.to_gate().exit_code_on_error)),
        ("processes", json!((processes > 1).then_some(processes))),
        ("expect_workers", json!(options.workers.count.unwrap_or(processes as u64))),
        ("expect_workers_max_wait", json!(options.workers.max_wait.map_or(0, |wait| wait.as_secs()))),
        ("skip_log_setup", json!(options.log.skip)),
    ])
}

/// An `int` in Python where it is whole, as Locust parses it.
fn number(value: f64) -> Value {
    if value.fract() == 0.0 { json!(value as u64) } else { json!(value) }
}

fn named<const N: usize>(values: [(&str, Value); N]) -> BTreeMap<String, Value> {
    values.map(|(name, value)| (name.to_owned(), value)).into()
}
