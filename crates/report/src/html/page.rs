//! The texts that the template of the report shows, ready to print.

use std::collections::BTreeMap;

use akrida_model::stats::client_paths::{ClientPath, ClientPaths, Fallback};
use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{EndpointView, ErrorView, ExceptionView, FailureGroupView, RunView};
use akrida_text::numbers::grouped;
use serde::Serialize;

use super::format::{mean_ms, optional_ms, percent, rate};
use super::metrics;
use super::phases::{self, Phases};
use crate::failure_groups::{describe_period, describe_time};
use crate::percentiles::{IN_HTML, at_us};
use crate::{client_paths, drill_text, duration_text, load_text, utc};

#[derive(Serialize)]
pub(super) struct Page {
    title: String,
    /// Label and value of what was run.
    facts: Vec<(&'static str, String)>,
    /// When it ran.
    during: String,
    unanswered: Vec<String>,
    addresses: Vec<String>,
    /// Scripts do not report the sizes of responses.
    has_sizes: bool,
    requests: Vec<Row>,
    /// The percentiles from when requests were sent, where they differ from those of `requests`.
    served: Vec<Row>,
    latency_note: Option<&'static str>,
    served_title: &'static str,
    phases: Option<Phases>,
    groups: Vec<Row>,
    metric_titles: &'static [&'static str],
    metric_tables: [(&'static str, Vec<Vec<String>>); 2],
    percentile_titles: Vec<&'static str>,
    failure_groups: Vec<FailureGroupRow>,
    failures: Vec<FailureRow>,
    exceptions: Vec<ExceptionRow>,
    generator_errors: Vec<(String, String)>,
    /// Requests, share, path and reason.
    client_paths: Vec<[String; 4]>,
    version: &'static str,
    run_id: String,
}

/// A line of the statistics and of the percentiles.
#[derive(Serialize)]
struct Row {
    method: String,
    name: String,
    is_total: bool,
    has_failures: bool,
    requests: String,
    failures: String,
    fail_percent: String,
    median: String,
    p95: String,
    p99: String,
    mean: String,
    min: String,
    max: String,
    mean_bytes: String,
    rps: String,
    failures_per_s: String,
    percentiles: Vec<String>,
}

#[derive(Serialize)]
struct FailureRow {
    occurrences: String,
    method: String,
    name: String,
    error: String,
    first_seen: String,
    last_seen: String,
}

#[derive(Serialize)]
struct FailureGroupRow {
    total: FailureRow,
    period: String,
    /// Each with its time.
    reasons: Vec<(String, String)>,
    /// The row of `failures` with its first example.
    example_row: Option<usize>,
}

#[derive(Serialize)]
struct ExceptionRow {
    count: String,
    message: String,
    traceback: String,
    nodes: String,
}

pub(super) fn content(view: &RunView) -> Page {
    Page {
        title: title(view),
        facts: facts(view),
        during: during(view),
        unanswered: crate::unanswered::rows(view).iter().map(|row| row.to_text()).collect(),
        has_sizes: view.script.is_none(),
        requests: view.endpoints.iter().map(row).chain([Row { is_total: true, ..row(&view.total) }]).collect(),
        served: served(view),
        latency_note: view.arrivals.map(|_| load_text::LATENCY_FROM_DUE),
        served_title: load_text::SERVICE_TIME,
        phases: phases::table(view),
        groups: view.groups.iter().map(row).collect(),
        metric_titles: &metrics::TITLES,
        metric_tables: [("Metrics", &view.metrics), ("Built-in metrics", &view.builtins)]
            .map(|(title, values)| (title, metrics::rows(values))),
        percentile_titles: IN_HTML.iter().map(|(_, title)| *title).collect(),
        failure_groups: failure_groups(view),
        failures: view.errors.iter().map(failure).collect(),
        exceptions: view.exceptions.iter().map(exception).collect(),
        generator_errors: view.generator_errors.iter().map(|(kind, n)| (kind.to_string(), grouped(*n))).collect(),
        addresses: crate::servers::lines(view),
        client_paths: client_path_rows(&view.client_paths),
        version: env!("CARGO_PKG_VERSION"),
        run_id: view.run.id.to_string(),
    }
}

/// "shop.yml (nightly)".
fn title(RunView { run, .. }: &RunView) -> String {
    run.profile.as_ref().map_or_else(|| run.scenario.to_string(), |profile| format!("{} ({profile})", run.scenario))
}

fn facts(view: &RunView) -> Vec<(&'static str, String)> {
    let run = &view.run;
    let mut facts = Vec::new();
    facts.extend(run.profile.as_ref().map(|profile| ("Profile", profile.to_string())));
    if let Some(warm_up) = load_text::warm_up(view) {
        facts.push(("Warm-up", warm_up));
    } else if run.statistics_since_unix_ms != run.started_unix_ms {
        facts.push(("Statistics since", format!("{} UTC (reset)", utc::for_people(run.statistics_since_unix_ms))));
    }
    facts.push(("Host", run.host.as_ref().map_or_else(|| "none".to_owned(), ToString::to_string)));
    facts.push(("Scenario", run.scenario.to_string()));
    facts.extend(crate::origin::facts(&run.origin));
    facts.push(("Model", load_text::model_in_words(view)));
    facts.extend(view.loads.iter().map(|load| ("Load", crate::loads::in_words(load))));
    facts.extend(crate::loads::iterations_in_words(view).map(|counts| ("Iterations", counts)));
    if !view.users_per_class.is_empty() {
        // After a run the user counts are zero, which is not worth showing.
        let classes = view.users_per_class.iter().map(|(name, users)| match view.user_count {
            0 => name.to_string(),
            _ => format!("{name} ({})", grouped(*users)),
        });
        facts.push(("User classes", classes.collect::<Vec<_>>().join(", ")));
    }
    facts.extend(view.schedule_lag.as_ref().and_then(load_text::schedule_lag).map(|lag| ("Schedule lag", lag)));
    facts.push(("HTTP exchanges", format!("{}, redirects included", grouped(view.http_exchanges))));
    facts.push(("Interrupted", format!("{} cut off at the end", grouped(view.interrupted))));
    facts.extend(view.seed.map(|seed| ("Seed", seed.to_string())));
    facts.extend(crate::hooks::lines(&view.hooks));
    facts.extend(view.incidents.drills.iter().map(|drill| ("Drill", drill_text::cost(drill))));
    facts
}

/// "2026-11-24 21:57:56 – 21:58:56 UTC (1 minute)"; the end of an unfinished run is the moment of the view.
fn during(view: &RunView) -> String {
    let start_ms = view.run.started_unix_ms;
    let end_ms = view.run.ended_unix_ms.unwrap_or_else(|| utc::moment_unix_ms(view));
    let (start, end) = (utc::for_people(start_ms), utc::for_people(end_ms));
    let end = match (start.split_once(' '), end.split_once(' ')) {
        (Some((start_day, _)), Some((end_day, time))) if start_day == end_day => time,
        _ => &end,
    };
    let unfinished = if view.run.ended_unix_ms.is_none() { ", not finished" } else { "" };
    let duration = duration_text::in_words(end_ms.saturating_sub(start_ms) / 1_000);
    format!("{start} – {end} UTC ({duration}{unfinished})")
}

/// The rows of requests with the percentiles from when they were sent; none in a closed model.
fn served(view: &RunView) -> Vec<Row> {
    let served =
        |line: &EndpointView| Some(Row { percentiles: percentiles(line.service_latency.as_ref()?), ..row(line) });
    let total = served(&view.total).map(|total| Row { is_total: true, ..total });
    view.endpoints.iter().filter_map(served).chain(total).collect()
}

fn row(line: &EndpointView) -> Row {
    let [median, p95, p99] = [0.5, 0.95, 0.99].map(|quantile| optional_ms(line.latency.quantile_us(quantile)));
    Row {
        method: line.method.to_string(),
        name: line.name.to_string(),
        is_total: false,
        has_failures: line.failures > 0,
        requests: grouped(line.requests),
        failures: grouped(line.failures),
        fail_percent: percent(line.fail_ratio()),
        median,
        p95,
        p99,
        mean: mean_ms(line.latency.mean_us()),
        min: optional_ms(line.latency.min_us()),
        max: optional_ms(line.latency.max_us()),
        mean_bytes: grouped(line.mean_content_bytes().round() as u64),
        rps: rate(line.total_rps),
        failures_per_s: rate(line.total_failures_per_s),
        percentiles: percentiles(&line.latency),
    }
}

fn percentiles(latency: &Histogram) -> Vec<String> {
    IN_HTML.iter().map(|(quantile, _)| optional_ms(at_us(latency, *quantile))).collect()
}

fn client_path_rows(paths: &ClientPaths) -> Vec<[String; 4]> {
    let fast = Fallback { path: ClientPath::Fast, reason: "", requests: paths.requests(ClientPath::Fast) };
    let rows = std::iter::once(fast).chain(client_paths::fallbacks(paths)).filter(|row| row.requests > 0);
    rows.map(|Fallback { path, reason, requests }| {
        [grouped(requests), client_paths::share(paths, requests), path.as_str().to_owned(), reason.to_owned()]
    })
    .collect()
}

fn failure_groups(view: &RunView) -> Vec<FailureGroupRow> {
    let rows = view.errors.iter().enumerate().map(|(at, row)| ((&row.method, &row.name, &row.error), at));
    let rows = BTreeMap::from_iter(rows);
    let groups = view.failure_groups.iter().map(|FailureGroupView { total, examples, reasons }| FailureGroupRow {
        total: failure(total),
        period: describe_period(total, view),
        reasons: reasons.iter().map(|reason| (describe_time(reason), reason.text.to_string())).collect(),
        example_row: examples.first().and_then(|text| rows.get(&(&total.method, &total.name, text)).copied()),
    });
    groups.collect()
}

fn failure(error: &ErrorView) -> FailureRow {
    FailureRow {
        occurrences: grouped(error.occurrences),
        method: error.method.to_string(),
        name: error.name.to_string(),
        error: error.error.to_string(),
        first_seen: utc::for_people(error.first_seen_unix_ms),
        last_seen: utc::for_people(error.last_seen_unix_ms),
    }
}

fn exception(exception: &ExceptionView) -> ExceptionRow {
    ExceptionRow {
        count: grouped(exception.count),
        message: exception.message.to_string(),
        traceback: exception.traceback.to_string(),
        nodes: exception.nodes.join(", "),
    }
}
