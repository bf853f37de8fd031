//! The bodies of webhooks.

use akrida_criteria::threshold::quantity::Unit;
use akrida_criteria::threshold::result::ThresholdResult;
use akrida_model::ids::RunId;
use akrida_report::{summary, utc};
use akrida_results::view::{RunView, Status};
use akrida_state::owner::Owner;
use akrida_state::unstarted::UnstartedRun;
use akrida_state::webhooks::WebhookEvent;
use akrida_text::numbers::grouped;
use akrida_text::one_line::one_line;
use serde_json::{Value, json};

/// The parts of the summary JSON that an event has. Their size does not grow with the endpoints.
const SUMMARY_KEYS: [&str; 5] = ["verdict", "run", "totals", "thresholds", "validity"];

/// Missed thresholds that a Slack message lists.
const SLACK_THRESHOLDS_MAX: usize = 10;

/// The same for every attempt, from every master.
pub(super) fn id(event: WebhookEvent, run: RunId) -> String {
    format!("msg_{run}_{}", event.as_str().replace('.', "_"))
}

pub(super) fn has_occurred(event: WebhookEvent, view: &RunView) -> bool {
    event == WebhookEvent::RunEnded || missed(view).next().is_some()
}

/// Before the end, only a threshold with a violation is missed for good.
fn missed(view: &RunView) -> impl Iterator<Item = &ThresholdResult> {
    let results = view.thresholds.iter().filter(|result| !result.verdict.is_kept());
    results.filter(|result| result.violation.is_some() || view.status == Status::Stopped)
}

/// Why an ended run has failed.
fn failure(view: &RunView) -> Option<String> {
    view.verdict.exit_code.filter(|code| *code != 0).map(|_| view.verdict.message.clone())
}

fn has_passed(event: WebhookEvent, view: &RunView) -> bool {
    event == WebhookEvent::RunEnded && view.verdict.has_passed()
}

fn occurred_unix_ms(event: WebhookEvent, view: &RunView) -> u64 {
    let violated_s = missed(view).filter_map(|result| Some(result.violation?.failed_at_s)).min();
    match violated_s.filter(|_| event == WebhookEvent::ThresholdMissed) {
        Some(violated_s) => view.run.started_unix_ms + violated_s * 1_000,
        None => utc::moment_unix_ms(view),
    }
}

pub(super) fn json(event: WebhookEvent, view: &RunView) -> Value {
    let mut summary = summary::summary(view);
    let missed: Vec<&str> = missed(view).map(|result| &*result.text).collect();
    let mut data = json!({ "passed": has_passed(event, view), "reason": failure(view), "missed": missed });
    for key in SUMMARY_KEYS {
        data[key] = summary[key].take();
    }
    json!({ "type": event.as_str(), "timestamp": utc::to_seconds(occurred_unix_ms(event, view)), "data": data })
}

/// Plain text, with Slack's formatting and link previews off.
pub(super) fn slack(event: WebhookEvent, view: &RunView) -> Value {
    let (run, total) = (&view.run, &view.total);
    let result = match event {
        WebhookEvent::ThresholdMissed => "missed a threshold",
        _ if has_passed(event, view) => "passed",
        _ => "failed",
    };
    let profile = run.profile.as_deref().map(|profile| format!(" ({profile})")).unwrap_or_default();
    let owner = run.origin.owner.as_deref().map(|owner| format!(" by {owner}"));
    let p95 = total.latency.quantile_us(0.95).map(|us| format!(", p95 {}", Unit::Microseconds.to_quantity(us)));
    let (requests, failures) = (grouped(total.requests), grouped(total.failures));
    let mut lines = vec![
        format!("Load test {result}: {}{profile}", run.scenario),
        format!("Run {}{}, {}", run.id, owner.unwrap_or_default(), view.validity.verdict.as_str()),
        format!("{requests} requests, {failures} failures{}", p95.unwrap_or_default()),
    ];
    lines.extend(failure(view).filter(|_| event == WebhookEvent::RunEnded));
    lines.extend(view.verdict.warnings.iter().map(|warning| format!("Warning: {warning}")));
    lines.extend(missed(view).take(SLACK_THRESHOLDS_MAX).map(|result| format!("• {result}")));
    slack_message(&lines)
}

pub(super) fn unstarted_json(run: &UnstartedRun) -> Value {
    let owner = run.owner.as_ref().map(Owner::to_string);
    let about = json!({ "id": run.id.to_string(), "scenario": run.scenario, "owner": owner });
    let data = json!({ "passed": false, "reason": run.reason, "missed": [], "run": about, "schedule": run.schedule });
    json!({ "type": run.event().as_str(), "timestamp": utc::to_seconds(run.unix_ms), "data": data })
}

pub(super) fn unstarted_slack(run: &UnstartedRun) -> Value {
    let subject = run.schedule.as_ref().map_or_else(|| format!("Run {}", run.id), |name| format!("Schedule {name}"));
    slack_message(&[format!("Load test did not start: {}", run.scenario), format!("{subject}: {}", run.reason)])
}

fn slack_message(lines: &[String]) -> Value {
    let text = lines.iter().map(|line| escape_for_slack(line)).collect::<Vec<_>>().join("\n");
    json!({ "text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false })
}

/// Slack reads `<…>` as a link or mention. Servers that accept its format also read a bare `@channel` as one, which a
/// zero-width space prevents.
fn escape_for_slack(line: &str) -> String {
    html_escape::encode_text(&one_line(line)).replace('@', "@\u{200b}")
}

#[cfg(test)]
mod tests {
    use akrida_criteria::threshold::result::{Verdict, Violation};

    use super::*;

    fn view(status: Status, verdict: Verdict, violation: Option<Violation>) -> RunView {
        let threshold = ThresholdResult { text: "p95 < 1s".into(), verdict, observed: None, violation, reason: None };
        RunView { status, thresholds: vec![threshold], ..RunView::before_the_first() }
    }

    #[test]
    fn a_threshold_is_missed_in_mid_run_only_by_a_violation() {
        let is_missed = |view: &RunView| has_occurred(WebhookEvent::ThresholdMissed, view);
        assert!(!is_missed(&view(Status::Running, Verdict::Failed, None)));
        assert!(!is_missed(&view(Status::Stopped, Verdict::Passed, None)));
        assert!(is_missed(&view(Status::Stopped, Verdict::NoData, None)));
        let violated = view(Status::Running, Verdict::Failed, Some(Violation { since_s: 1, failed_at_s: 61 }));
        let event = json(WebhookEvent::ThresholdMissed, &violated);
        assert_eq!(event["timestamp"], "1970-01-01T00:01:01Z");
        assert_eq!((&event["data"]["missed"], &event["data"]["reason"]), (&json!(["p95 < 1s"]), &Value::Null));
    }

    #[test]
    fn text_of_users_cannot_mention_link_or_add_lines_in_slack() {
        let mut view = view(Status::Stopped, Verdict::Failed, None);
        view.run.scenario = "<!channel> & @here\n<https://a.test|b>".into();
        view.run.origin.owner = Some("@ops".into());
        let message = slack(WebhookEvent::RunEnded, &view);
        let lines: Vec<_> = message["text"].as_str().unwrap().lines().collect();
        assert_eq!(lines[0], "Load test failed: &lt;!channel&gt; &amp; @\u{200b}here &lt;https://a.test|b&gt;");
        assert!(lines[1].contains(" by @\u{200b}ops, "), "{lines:?}");
        assert_eq!(lines.last(), Some(&"• p95 &lt; 1s: failed"));
    }
}
