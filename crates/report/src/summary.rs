//! `--summary-json FILE`: everything about a run in Akrida's own form, described by `docs/summary.schema.json`.
//!
//! Times are microseconds, points in time UTC. A figure that does not exist (a percentile of no requests) is null.

use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_criteria::threshold::quantity::{Quantity, Unit};
use akrida_criteria::threshold::result::{self, ThresholdResult};
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::Fixed;
use akrida_state::drill::DrillNote;
use akrida_state::view::master_side::LostHostView;
use akrida_state::view::shortfall::{LoadUnit, Shortfall};
use akrida_state::view::validity::Validity;
use akrida_state::view::{
    ArrivalsView, EndpointView, ErrorView, ExceptionView, HistoryPoint, Incidents, LostWorkerView, RunInfo, RunView,
};
use serde_json::{Map, Value, json};

use crate::numbers::finite;
use crate::percentiles::IN_SUMMARY;
use crate::{client_paths, load_text, utc};

/// The version of the form; it changes when a key changes its meaning or goes, not when one is added.
pub const SCHEMA_VERSION: u32 = 1;

/// The summary as indented JSON with a line end.
#[must_use]
pub fn to_text(view: &RunView) -> String {
    format!("{:#}\n", summary(view))
}

/// The summary of a run.
#[must_use]
pub fn summary(view: &RunView) -> Value {
    let mut summary = without_series(view);
    summary.extend((!view.samples.is_empty()).then(|| ("samples".to_owned(), crate::samples::to_json(view))));
    summary.insert("series".to_owned(), series(&view.history));
    Value::Object(summary)
}

/// The time series of a run.
#[must_use]
pub fn series(points: &[HistoryPoint]) -> Value {
    points.iter().map(point).collect()
}

/// The summary of a run but for its time series.
pub(super) fn without_series(view: &RunView) -> Map<String, Value> {
    let mut summary = json!({
        "schema_version": SCHEMA_VERSION,
        "akrida_version": env!("CARGO_PKG_VERSION"),
        "verdict": verdict(view),
        "validity": validity(&view.validity),
        "run": run(view),
        "totals": totals(view),
        "endpoints": view.endpoints.iter().map(line).collect::<Vec<_>>(),
        "groups": view.groups.iter().map(line).collect::<Vec<_>>(),
        "errors": view.errors.iter().map(error).collect::<Vec<_>>(),
        "exceptions": view.exceptions.iter().map(exception).collect::<Vec<_>>(),
        "generator_errors": generator_errors(view),
        "schedule_lag_us": view.schedule_lag.as_ref().map(distribution),
        "arrivals": view.arrivals.map(arrivals),
        "thresholds": view.thresholds.iter().map(threshold).collect::<Vec<_>>(),
        "incidents": incidents(&view.incidents),
        "drills": view.incidents.drills.iter().map(drill).collect::<Vec<_>>(),
        "unanswered": crate::unanswered::rows(view),
    });
    if !view.metrics.is_empty() {
        summary["metrics"] = crate::metrics::to_json(view);
    }
    if !view.hooks.is_empty() {
        summary["hooks"] = json!(view.hooks);
    }
    crate::origin::add_to_json(&mut summary["run"], &view.run.origin);
    if !view.loads.is_empty() {
        summary["run"]["loads"] = view.loads.iter().map(crate::loads::to_json).collect();
    }
    if !view.client_paths.is_empty() {
        summary["locust_client"] = client_paths::to_json(&view.client_paths);
    }
    if let Some(search) = &view.search {
        summary["search"] = crate::search::to_json(search);
    }
    match summary {
        Value::Object(summary) => summary,
        _ => Map::new(),
    }
}

fn verdict(RunView { verdict, .. }: &RunView) -> Option<Value> {
    Some(json!({
        "passed": verdict.has_passed(),
        "exit_code": verdict.exit_code?,
        "reasons": verdict.reasons,
        "warnings": verdict.warnings,
    }))
}

fn run(view: &RunView) -> Value {
    let RunInfo { scenario, host, profile, .. } = &view.run;
    let classes = view.users_per_class.iter().map(|(name, users)| json!({"name": &**name, "users": users}));
    let excluded = view.incidents.excluded_workers.iter();
    let excluded = excluded.map(|(name, reason)| json!({"name": name.to_string(), "reason": &**reason}));
    json!({
        "id": view.run.id.to_string(),
        "scenario": &**scenario,
        "host": host.as_deref(),
        "profile": profile.as_deref(),
        "notes": &*view.run.notes,
        "model": load_text::model(view),
        "status": view.status.as_str(),
        "stop_reason": view.hooks.setup_failure().and(Some("setup_failed")).or(view.run.stop_reason.map(load_text::stop_reason)),
        "started_at": utc::to_seconds(view.run.started_unix_ms),
        "started_unix_ms": view.run.started_unix_ms,
        "ended_at": view.run.ended_unix_ms.map(utc::to_seconds),
        "ended_unix_ms": view.run.ended_unix_ms,
        "statistics_since_unix_ms": view.run.statistics_since_unix_ms,
        "elapsed_s": finite(view.elapsed_s),
        "seed": view.seed,
        "warm_up_s": finite(view.run.warm_up_s),
        "is_warming_up": view.run.is_warming_up,
        "target_users": view.run.target_users,
        "users_max": view.run.users_max,
        "stages": view.run.stages,
        "stages_ahead": view.run.stages_ahead,
        "spawn_rate_per_s": finite(view.run.spawn_rate_per_s),
        "run_time_s": view.run.run_time_s.map(finite),
        "users": view.user_count,
        "classes": classes.collect::<Vec<_>>(),
        "excluded_workers": excluded.collect::<Vec<_>>(),
    })
}

fn incidents(incidents: &Incidents) -> Value {
    let lost = incidents.lost_workers.iter();
    let lost =
        lost.map(|LostWorkerView { worker, at_s, .. }| json!({"name": worker.to_string(), "at_s": finite(*at_s)}));
    let mut summary = json!({
        "leader_changes_s": incidents.leader_changes_s.iter().copied().map(finite).collect::<Vec<_>>(),
        "lost_workers": lost.collect::<Vec<_>>(),
        "audit": {"lost": incidents.audit.lost(), "doubled": incidents.audit.doubled()},
    });
    if !incidents.lost_hosts.is_empty() {
        summary["lost_hosts"] = incidents.lost_hosts.iter().map(lost_host).collect();
    }
    if let Some(missing) = &incidents.shortfall {
        summary["shortfall"] = shortfall(missing);
    }
    if !incidents.users_out_of_rows.is_empty() {
        let feeders = incidents.users_out_of_rows.0.iter();
        summary["users_out_of_rows"] =
            feeders.map(|(name, users)| json!({"feeder": &**name, "users": users})).collect();
    }
    summary
}

pub(crate) fn shortfall(shortfall: &Shortfall) -> Value {
    let intervals = shortfall.intervals.iter().map(|interval| {
        json!({"from_s": finite(interval.from_s), "to_s": finite(interval.to_s), "missing": finite(interval.missing)})
    });
    json!({
        "unit": match shortfall.unit {
            LoadUnit::UserSeconds => "user_seconds",
            LoadUnit::Arrivals => "arrivals",
        },
        "planned": finite(shortfall.planned),
        "missing": finite(shortfall.missing),
        "intervals": intervals.collect::<Vec<_>>(),
    })
}

fn lost_host(lost: &LostHostView) -> Value {
    json!({
        "name": lost.host,
        "at_s": finite(lost.at_s),
        "successor": lost.successor,
        "taken_over_at_s": lost.taken_over_at_s.map(finite),
    })
}

fn drill(drill: &DrillNote) -> Value {
    json!({
        "name": &*drill.name,
        "node": &*drill.node,
        "began_at": utc::to_seconds(drill.began_unix_ms),
        "leaderless_ms": drill.leaderless_ms,
        "workers_attached_ms": drill.attached_ms,
        "load_permille": drill.load_permille,
        "worst_second_permille": drill.worst_second_permille,
        "schedule_lag_p99_us": drill.lag_p99_us,
        "feed_gap_ms": drill.feed_gap_ms,
        "lost": drill.lost,
        "doubled": drill.doubled,
        "passed": drill.passed,
    })
}

fn totals(view: &RunView) -> Value {
    let mut totals = figures(&view.total);
    totals.insert("http_exchanges".to_owned(), view.http_exchanges.into());
    totals.insert("interrupted".to_owned(), view.interrupted.into());
    totals.insert("sent_before_reset".to_owned(), view.sent_before_reset.into());
    totals.insert("rounded_latencies".to_owned(), view.rounded_latencies.into());
    Value::Object(totals)
}

fn line(line: &EndpointView) -> Value {
    let mut object = Map::new();
    object.insert("method".to_owned(), (&*line.method).into());
    object.insert("name".to_owned(), (&*line.name).into());
    object.extend(figures(line));
    Value::Object(object)
}

fn figures(line: &EndpointView) -> Map<String, Value> {
    let figures = [
        ("requests", line.requests.into()),
        ("failures", line.failures.into()),
        ("fail_ratio", line.fail_ratio().into()),
        ("rps", finite(line.total_rps).into()),
        ("failures_per_s", finite(line.total_failures_per_s).into()),
        ("content_bytes", line.content_bytes.into()),
        ("mean_content_bytes", line.mean_content_bytes().into()),
        ("latency_us", distribution(&line.latency)),
        ("service_latency_us", line.service_latency.as_ref().map_or(Value::Null, distribution)),
        ("ok_latency_us", distribution(&line.ok_latency)),
        ("connect_us", distribution(&line.connect)),
        ("tls_us", distribution(&line.tls)),
        ("first_byte_us", distribution(&line.first_byte)),
    ];
    figures.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

fn distribution(histogram: &Histogram) -> Value {
    let figures = [
        ("count", histogram.count().into()),
        ("min", histogram.min_us().into()),
        ("mean", histogram.mean_us().into()),
        ("max", histogram.max_us().into()),
    ];
    let percentiles = IN_SUMMARY.map(|(quantile, key)| (key, histogram.quantile_us(quantile).into()));
    let all = figures.into_iter().chain(percentiles);
    Value::Object(all.map(|(key, value): (&str, Value)| (key.to_owned(), value)).collect())
}

fn error(error: &ErrorView) -> Value {
    json!({
        "method": &*error.method,
        "name": &*error.name,
        "error": &*error.error,
        "occurrences": error.occurrences,
        "first_seen_unix_ms": error.first_seen_unix_ms,
        "last_seen_unix_ms": error.last_seen_unix_ms,
    })
}

fn exception(exception: &ExceptionView) -> Value {
    json!({
        "count": exception.count,
        "message": &*exception.message,
        "traceback": &*exception.traceback,
        "nodes": exception.nodes.iter().map(|node| &**node).collect::<Vec<_>>(),
    })
}

fn generator_errors(view: &RunView) -> Value {
    view.generator_errors.iter().map(|(kind, count)| json!({"kind": &**kind, "count": count})).collect()
}

fn arrivals(arrivals: ArrivalsView) -> Value {
    json!({
        "peak_rate_per_s": arrivals.peak.as_per_second(),
        "distribution": arrivals.distribution.as_str(),
        "due": arrivals.due,
        "started": arrivals.started,
        "late": arrivals.late,
        "dropped": arrivals.dropped,
        "missed": arrivals.missed,
    })
}

fn threshold(result: &ThresholdResult) -> Value {
    let verdict = match result.verdict {
        result::Verdict::Passed => "passed",
        result::Verdict::Failed => "failed",
        result::Verdict::Aborted => "aborted",
        result::Verdict::NoData => "no_data",
    };
    let (observed, unit) = result.observed.map(observed).unzip();
    let violation = result.violation;
    let violation = violation.map(|span| json!({"since_s": span.since_s, "failed_at_s": span.failed_at_s}));
    json!({
        "text": &*result.text,
        "verdict": verdict,
        "observed": observed,
        "unit": unit,
        "violation": violation,
        "reason": result.reason.as_deref(),
        "limit": parse(&result.text, Options::default()).ok().map(|threshold| limit(&threshold)),
    })
}

/// What a threshold holds which figure to.
fn limit(threshold: &Threshold) -> Value {
    let (value, unit) = observed(threshold.limit);
    let metric = threshold.text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '_').next();
    json!({"metric": metric, "of": threshold.target.as_deref(), "value": value, "unit": unit})
}

/// A figure as a number, and its unit: shares of the whole and rates per second are fractions.
fn observed(quantity: Quantity) -> (Value, &'static str) {
    let millionths = quantity.value as f64 / 1e6;
    match quantity.unit {
        Unit::Microseconds => (quantity.value.into(), "us"),
        Unit::PartsPerMillion => (millionths.into(), "ratio"),
        Unit::MillionthsPerSecond => (millionths.into(), "per_s"),
        Unit::Count => (quantity.value.into(), "count"),
        Unit::Decimal { .. } => (Fixed(quantity.signed()).to_f64().into(), "number"),
    }
}

fn validity(validity: &Validity) -> Value {
    let reasons =
        validity.reasons.iter().map(|(verdict, reason)| json!({"verdict": verdict.as_str(), "reason": reason}));
    json!({"verdict": validity.verdict.as_str(), "reasons": reasons.collect::<Vec<_>>()})
}

fn point(point: &HistoryPoint) -> Value {
    json!({
        "second": point.second,
        "unix_ms": point.unix_ms,
        "width_s": finite(point.width_s),
        "users": point.users,
        "requests": point.requests,
        "failures": point.failures,
        "rps": finite(point.rps),
        "failures_per_s": finite(point.failures_per_s),
        "mean_us": point.mean_us.map(finite),
        "p50_us": point.p50_us,
        "p95_us": point.p95_us,
        "p99_us": point.p99_us,
    })
}

#[cfg(test)]
pub(crate) mod tests;
