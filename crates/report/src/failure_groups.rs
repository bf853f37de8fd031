//! The failures of a run by cause, as lines of text.

use akrida_analysis::findings::clock;
use akrida_results::view::{ErrorView, FailureGroupView, ReasonView, RunView};
use akrida_text::numbers::grouped;

/// "1,200 × POST /pay: status was 503 (from 0:12 to 0:31)".
pub(crate) fn describe(FailureGroupView { total, .. }: &FailureGroupView, view: &RunView) -> String {
    let endpoint = format!("{} {}", total.method, total.name);
    format!(
        "{} × {}: {} ({})",
        grouped(total.occurrences),
        endpoint.trim_start(),
        total.error,
        describe_period(total, view)
    )
}

/// In the time of the run, as in findings and charts.
pub(crate) fn describe_period(failures: &ErrorView, view: &RunView) -> String {
    let [first, last] = [failures.first_seen_unix_ms, failures.last_seen_unix_ms]
        .map(|unix_ms| clock(unix_ms.saturating_sub(view.run.started_unix_ms) / 1_000));
    if first == last { format!("at {first}") } else { format!("from {first} to {last}") }
}

/// "at 0:12": a reason is that of one sample, and others of its group may have had another.
pub(crate) fn describe_time(reason: &ReasonView) -> String {
    format!("at {}", clock(reason.at_us / 1_000_000))
}
