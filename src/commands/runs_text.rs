//! Formats the runs of a cluster for people.

use akrida_api::{QueueEntry, RunListed};
use akrida_report::table::render_with_headers;
use jiff::Timestamp;

/// A table of runs.
pub(super) fn list(runs: &[RunListed]) -> String {
    let heads = [
        "ID", "SCENARIO", "STATUS", "STARTED", "LASTED", "REQUESTS", "FAILED", "MISSED", "VALIDITY", "VERDICT",
        "PROFILE", "OWNER",
    ];
    render_with_headers(&heads, &runs.iter().map(row).collect::<Vec<_>>())
}

fn row(run: &RunListed) -> Vec<String> {
    let lasted_ms = run.ended_unix_ms.map(|end| end.saturating_sub(run.started_unix_ms));
    vec![
        run.id.clone(),
        run.scenario.clone(),
        run.status.clone(),
        utc(run.started_unix_ms),
        lasted_ms.map_or_else(|| "-".to_owned(), |ms| format!("{:.1} s", ms as f64 / 1e3)),
        run.requests.to_string(),
        run.failures.to_string(),
        run.thresholds_missed.to_string(),
        run.validity.clone(),
        run.verdict.as_ref().map_or("-", |verdict| if verdict.passed { "PASSED" } else { "FAILED" }).to_owned(),
        run.profile.clone().unwrap_or_default(),
        run.owner.clone().unwrap_or_default(),
    ]
}

/// A table of queued runs.
pub(super) fn queue(entries: &[QueueEntry]) -> String {
    let heads = ["POSITION", "ID", "SCENARIO", "WORKERS", "TAGS", "QUEUED", "CLIENT", "PROFILE", "OWNER", "REASON"];
    let row = |entry: &QueueEntry| {
        vec![
            entry.position.to_string(),
            entry.id.clone(),
            entry.scenario.clone(),
            entry.workers.map_or_else(|| "all".to_owned(), |workers| workers.to_string()),
            entry.select_tags.join(","),
            utc(entry.queued_unix_ms),
            if entry.detached { "detached" } else { "waiting" }.to_owned(),
            entry.profile.clone().unwrap_or_default(),
            entry.owner.clone().unwrap_or_default(),
            entry.reason.clone().unwrap_or_default(),
        ]
    };
    render_with_headers(&heads, &entries.iter().map(row).collect::<Vec<_>>())
}

/// The same below other tables; nothing if the queue is empty.
pub(super) fn queue_section(entries: &[QueueEntry]) -> String {
    if entries.is_empty() { String::new() } else { format!("\nQueue\n{}", queue(entries)) }
}

/// A point in time in whole seconds of UTC.
pub(super) fn utc(unix_ms: u64) -> String {
    let at = i64::try_from(unix_ms / 1_000).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
    at.map_or_else(|| "?".to_owned(), |at| at.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_runs_are_a_table_without_lines() {
        assert_eq!(list(&[]).lines().count(), 1);
    }

    #[test]
    fn times_that_cannot_be_are_no_error() {
        assert_eq!(utc(u64::MAX), "?");
    }
}
