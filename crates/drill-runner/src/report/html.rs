//! `--html`: a page with the verdict and the timeline of each drill.

use std::ops::Range;
use std::time::Duration;

use akrida_drill::DrillOutcome;
use akrida_drill::verdict::format_seconds;
use akrida_report::html;
use serde_json::{Value, json};

use super::{DrillReport, Outcome, format_time};

/// The time before the fault that a timeline shows.
const LEAD_IN_S: f64 = 5.0;

/// The page.
///
/// # Errors
/// The template cannot be rendered.
pub(super) fn render(report: &DrillReport) -> Result<String, html::RenderError> {
    let section = |outcome: &Outcome| {
        json!({
            "title": outcome.title(),
            "began": format_time(outcome.began_unix_ms()),
            "reasons": outcome.reasons(&report.goals),
            "verdict": outcome.verdict(&report.goals),
            "facts": outcome.facts(&report.goals),
            "timeline": if let Outcome::Fault(outcome) = outcome { Some(draw_timeline(outcome)) } else { None },
        })
    };
    html::drills(&json!({
        "title": "Drills",
        "passed": report.has_passed(),
        "headline": report.headline(),
        "error": report.error,
        "drills": Vec::from_iter(report.outcomes.iter().map(section)),
    }))
}

/// Positions and sizes are percentages.
fn draw_timeline(outcome: &DrillOutcome) -> Value {
    let end_s = outcome.observed.as_secs_f64();
    let locate = |at_s: f64| (100.0 * (at_s + LEAD_IN_S) / (end_s + LEAD_IN_S)).clamp(0.0, 100.0);
    let bar = |span: &Range<Duration>| {
        let [left, right] = [span.start, span.end].map(|at| locate(at.as_secs_f64()));
        let text = format!("{} to {}", format_seconds(span.start), format_seconds(span.end));
        json!({"left": left, "width": right - left, "text": text})
    };
    let lane = |name: &str, class: &str, bars: Vec<Value>| json!({"name": name, "class": class, "bars": bars});
    let recovered_at = outcome.attached.map_or(outcome.observed, |attached| outcome.last_fault_at + attached);
    let mut lanes = vec![
        lane("Fault", "failures", vec![bar(&(Duration::ZERO..outcome.fault))]),
        lane("Without leader", "p95", vec![bar(&outcome.leaderless)]),
        lane("Workers return", "users", vec![bar(&(outcome.last_fault_at..recovered_at))]),
    ];
    if let Some(balancer) = &outcome.balancer {
        lanes.push(lane("Longest wait", "p99", Vec::from_iter(balancer.find_slowest().map(|one| bar(&one.span)))));
        lanes.push(lane("Failed requests", "failures", balancer.failures().map(|one| bar(&one.span)).collect()));
    }
    let rates = outcome.load.as_ref().map_or(&[][..], |load| &load.rates);
    let peak_per_s = rates.iter().map(|rate| rate.per_s).fold(1.0, f64::max);
    let columns = rates.iter().map(|rate| {
        let from_s = (rate.unix_ms as f64 - outcome.began_unix_ms as f64) / 1e3;
        let [left, right] = [from_s, from_s + rate.width_s].map(locate);
        let text = format!("{:.0} requests/s at {from_s:.1} s", rate.per_s);
        json!({"left": left, "width": right - left, "height": 100.0 * rate.per_s / peak_per_s, "text": text})
    });
    let step_s = 5 * (end_s / 30.0).ceil().max(1.0) as usize;
    let ticks = (0..end_s.ceil() as u64).step_by(step_s).map(|at_s| json!({"left": locate(at_s as f64), "at_s": at_s}));
    json!({"lanes": lanes, "columns": Vec::from_iter(columns), "peak_per_s": peak_per_s.round() as u64, "ticks": Vec::from_iter(ticks)})
}

#[cfg(test)]
mod tests {
    use akrida_api::Drill;

    use super::super::table::tests::{outcome, report};
    use super::*;

    #[test]
    fn names_and_errors_stay_text_in_both_reports() {
        let hostile = DrillOutcome { node: "<script>".to_owned(), attached: None, ..outcome(Drill::KillLeader) };
        let report = DrillReport { error: Some("<b>cut off".to_owned()), ..report(vec![hostile]) };
        for text in [render(&report).expect("a page"), report.to_junit()] {
            assert!(!text.contains("<script") && !text.contains("<b>cut") && text.contains("&lt;script&gt;"), "{text}");
            assert!(text.contains("FAILED: 0 of 1 drills") && text.contains("not all workers reconnected"), "{text}");
        }
        assert!(report.to_junit().contains(r#"tests="2" failures="2""#));
    }
}
