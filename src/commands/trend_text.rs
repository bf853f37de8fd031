//! Formats the trend of a scenario for people.

use akrida_api::trend::{Trend, TrendRun};
use akrida_report::fit::{Fit, Layout};
use akrida_state::provenance::short_version;
use akrida_text::numbers::{grouped, ms, percent, rate};

use super::runs_text::{utc, verdict};

const FIT: Fit = Fit {
    dropped: &["OWNER", "VERSION", "MISSED", "USERS", "P50", "P99", "NOTE", "VALIDITY", "STARTED"],
    shortened: &["NOTE", "OWNER"],
    wrapped: &[],
};

/// A table with a line for each run, the oldest first.
pub(super) fn table(trend: &Trend, layout: Layout) -> String {
    let headers = [
        "ID", "STARTED", "VERSION", "USERS", "REQ/S", "FAILED", "P50", "P95", "P99", "MISSED", "VALIDITY", "VERDICT",
        "NOTE", "OWNER",
    ];
    let (evicted, kept) = (trend.evicted.iter().map(|run| (run, true)), trend.runs.iter().map(|run| (run, false)));
    let mut runs: Vec<_> = evicted.chain(kept).collect();
    runs.sort_by_key(|(run, _)| run.listed.started_unix_ms);
    FIT.render_with_headers(&headers, &runs.into_iter().map(row).collect::<Vec<_>>(), layout)
}

fn row((run, is_evicted): (&TrendRun, bool)) -> Vec<String> {
    let latency = |us: Option<u64>| us.map_or_else(|| "-".to_owned(), |us| format!("{} ms", ms(us)));
    let listed = &run.listed;
    let notes = [listed.is_baseline.then_some("baseline"), is_evicted.then_some("evicted"), listed.profile.as_deref()];
    vec![
        listed.id.clone(),
        utc(listed.started_unix_ms),
        listed.version.as_deref().map_or("-", short_version).to_owned(),
        grouped(run.users_max),
        rate(run.rps),
        percent(run.fail_ratio),
        latency(run.p50_us),
        latency(run.p95_us),
        latency(run.p99_us),
        listed.thresholds_missed.to_string(),
        listed.validity.clone(),
        verdict(listed).to_owned(),
        notes.into_iter().flatten().collect::<Vec<_>>().join(", "),
        listed.owner.clone().unwrap_or_default(),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_run_has_its_verdict_also_on_a_narrow_terminal() {
        let run = |exit_code: u8| {
            json!({
                "id": "00000000000000ff", "scenario": "shop", "status": "stopped", "started_unix_ms": 0,
                "validity": "VALID", "users_max": 1, "elapsed_s": 1.0, "rps": 1200.0, "fail_ratio": 0.0,
                "p50_us": 900, "p95_us": 12_000, "p99_us": 15_000,
                "verdict": { "passed": exit_code == 0, "exit_code": exit_code, "reasons": [], "warnings": [] },
            })
        };
        let trend = json!({ "scenario": "shop", "baseline": null, "runs": [run(0), run(1)] });
        let trend = serde_json::from_value(trend).expect("a trend");
        for layout in [Layout::Pipe, Layout::Terminal { columns: 80 }] {
            let text = table(&trend, layout);
            assert!(text.contains("VERDICT") && text.contains(" PASSED\n") && text.ends_with(" FAILED\n"), "{text}");
        }
    }
}
