//! Formats the trend of a scenario for people.

use akrida_api::scenarios::{Trend, TrendRun};
use akrida_report::table::render_with_headers;
use akrida_state::provenance::short_version;

use super::runs_text::utc;

/// A table with a line for each run, the oldest first.
pub(super) fn table(trend: &Trend) -> String {
    let headers = [
        "ID", "STARTED", "VERSION", "USERS", "REQ/S", "FAILED", "P50", "P95", "P99", "MISSED", "VALIDITY", "NOTE",
        "OWNER",
    ];
    render_with_headers(&headers, &trend.runs.iter().map(row).collect::<Vec<_>>())
}

fn row(run: &TrendRun) -> Vec<String> {
    let latency = |us: Option<u64>| us.map_or_else(|| "-".to_owned(), |us| format!("{:.1} ms", us as f64 / 1e3));
    let listed = &run.listed;
    let notes = listed.is_baseline.then_some("baseline").into_iter().chain(listed.profile.as_deref());
    vec![
        listed.id.clone(),
        utc(listed.started_unix_ms),
        listed.version.as_deref().map_or("-", short_version).to_owned(),
        run.users_max.to_string(),
        format!("{:.1}", run.rps),
        format!("{:.2} %", run.fail_ratio * 100.0),
        latency(run.p50_us),
        latency(run.p95_us),
        latency(run.p99_us),
        listed.thresholds_missed.to_string(),
        listed.validity.clone(),
        notes.collect::<Vec<_>>().join(", "),
        listed.owner.clone().unwrap_or_default(),
    ]
}
