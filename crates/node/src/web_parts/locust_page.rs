//! The data that Locust's own page is loaded with: `window.templateArgs`, with Locust's keys.

use akrida_report::{milliseconds, utc};
use akrida_results::view::{HistoryPoint, RunView, Status};
use akrida_web::LocustPage;
use serde_json::{Map, Value, json};

pub(super) fn template_args(page: &LocustPage<'_>) -> Value {
    let (run, scenario) = (page.view.map(|view| &view.run), page.scenario);
    let users = scenario["users"].as_array().map_or(&[][..], Vec::as_slice);
    let load = &scenario["load"];
    let shapes = scenario["shapes"].as_array().map_or(&[][..], Vec::as_slice);
    let heeds_load = shapes.first().is_some_and(|shape| shape["heeds_load"] == true);
    // Where shapes can be chosen, so can none.
    let wants_load = heeds_load || (page.has_class_picker && !shapes.is_empty());
    let present = page.status.workers.iter().filter(|worker| worker.is_present()).count();
    json!({
        "locustfile": scenario["name"],
        "state": page.view.map_or(Status::Ready, |view| view.status).as_str(),
        "is_distributed": true,
        "user_count": page.view.map_or(0, |view| view.user_count),
        "version": env!("CARGO_PKG_VERSION"),
        "host": run.and_then(|run| run.host.as_deref()).or(scenario["host"].as_str()).unwrap_or_default(),
        "history": page.view.map(history).unwrap_or_default(),
        "override_host_warning": false,
        "missing_host_warning": scenario["host"].is_null(),
        "num_users": run.map_or_else(|| load["users"].clone(), |run| run.target_users.into()),
        "spawn_rate": run.map_or_else(|| load["spawn_rate_per_s"].clone(), |run| run.spawn_rate_per_s.into()),
        "worker_count": present,
        "hide_common_options": scenario["says_load"] == true && !wants_load,
        "shape_use_common_options": heeds_load,
        "stats_history_enabled": true,
        "tasks": "{}",
        "extra_options": extra_options(scenario),
        "run_time": match run {
            Some(run) => run.run_time_s.map(|seconds| seconds.ceil() as u64),
            None => load["run_time_ms"].as_u64().map(|ms| ms.div_ceil(1_000)),
        },
        "show_userclass_picker": page.has_class_picker,
        "available_user_classes": users.iter().map(|class| &class["name"]).collect::<Vec<_>>(),
        "available_shape_classes": shape_classes(shapes),
        "available_user_tasks": by_class(users, tasks),
        "users": by_class(users, user),
        "percentiles_to_chart": [0.5, 0.95],
        "percentiles_to_statistics": [0.95, 0.99],
        "is_host_required": false,
        "profile": run.and_then(|run| run.profile.as_deref()),
    })
}

/// The load shapes that can be chosen: first of all none, then those of the locustfile by their names.
fn shape_classes(shapes: &[Value]) -> Vec<&str> {
    let mut names: Vec<_> = shapes.iter().filter_map(|shape| shape["name"].as_str()).collect();
    names.sort_unstable();
    names.insert(0, "Default");
    names
}

/// The options that a locustfile adds, as far as pages ask for them.
fn extra_options(scenario: &Value) -> Map<String, Value> {
    let options = scenario["options"].as_array().into_iter().flatten().filter(|option| option["is_shown"] == true);
    let told = options.filter_map(|option| {
        let told = json!({
            "default_value": option["value"],
            "help_text": option["help"],
            "choices": option["choices"].as_array().filter(|choices| !choices.is_empty()),
            "is_secret": option["is_secret"],
            "is_required": option["is_required"],
            "is_multiple": option["is_multiple"],
        });
        Some((option["name"].as_str()?.to_owned(), told))
    });
    told.collect()
}

fn by_class(users: &[Value], of: impl Fn(&Value) -> Value) -> Map<String, Value> {
    let named = users.iter().filter_map(|class| Some((class["name"].as_str()?.to_owned(), of(class))));
    named.collect()
}

fn user(class: &Value) -> Value {
    json!({
        "host": class["host"],
        "weight": class["weight"],
        "fixed_count": class["fixed_count"],
        "tasks": tasks(class),
    })
}

fn tasks(class: &Value) -> Value {
    class["tasks"].as_array().into_iter().flatten().map(|task| task["name"].clone()).collect()
}

/// The time series, so that charts begin with the run.
fn history(view: &RunView) -> Vec<Value> {
    view.history.iter().map(point).collect()
}

fn point(point: &HistoryPoint) -> Value {
    let time = utc::to_seconds(point.unix_ms);
    let at = |value: Value| json!([time, value]);
    let latency = |us: Option<u64>| at(us.map_or(json!(0), milliseconds::as_json));
    json!({
        "time": time,
        "current_rps": at(point.rps.into()),
        "current_fail_per_sec": at(point.failures_per_s.into()),
        "response_time_percentile_0.5": latency(point.p50_us),
        "response_time_percentile_0.95": latency(point.p95_us),
        "total_avg_response_time": at((point.mean_us.unwrap_or(0.0) / 1e3).into()),
        "user_count": at(point.users.into()),
    })
}
