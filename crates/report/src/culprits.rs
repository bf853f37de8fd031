//! Which endpoints to look at first: the opening line of a failed run, and those that took the most time.

use akrida_analysis::findings::{Finding, FindingKind};
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_criteria::threshold::quantity::Unit;
use akrida_criteria::threshold::result::ThresholdResult;
use akrida_criteria::threshold::{Metric, Threshold};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_notice::{Code, Level};
use akrida_results::view::{EndpointView, RunView};
use akrida_text::numbers::{count_of, ms, percent};

const HEADLINES_MAX: usize = 3;

/// Reasons to fail a run, other than thresholds, that a failing period can explain.
const OF_FAILURES: [Code; 10] = [
    Code::RequestsFailed,
    Code::FailuresUncovered,
    Code::ChecksUncovered,
    Code::NameNeverSucceeded,
    Code::NameStoppedSucceeding,
    Code::IterationExceptions,
    Code::Exceptions,
    Code::ScriptFailed,
    Code::LocustfileExitCode,
    Code::SearchResult,
];

/// Those that a slow period can explain.
const OF_SLOWNESS: [Code; 9] = [
    Code::TargetStalled,
    Code::NameStalled,
    Code::AnswersOverdue,
    Code::UsersStuck,
    Code::Regression,
    Code::ArrivalsLost,
    Code::IterationsDropped,
    Code::LoadShortfall,
    Code::SearchResult,
];

/// The periods that explain why a run has failed. If none explains a threshold, the endpoint with the most time.
pub(crate) fn opening(view: &RunView) -> Option<String> {
    view.verdict.exit_code.filter(|code| *code != 0)?;
    let reasons = view.notices().into_iter().filter(|notice| matches!(notice.level, Level::Error | Level::Invalid));
    let reasons = Vec::from_iter(reasons.map(|notice| notice.code));
    let missed = || view.thresholds.iter().filter(|result| !result.verdict.is_kept());
    let periods = view.findings().iter().filter(|finding| {
        let codes = if finding.kind == FindingKind::Errors { &OF_FAILURES[..] } else { &OF_SLOWNESS };
        codes.iter().any(|code| reasons.contains(code)) || missed().any(|result| explains(view, finding, result))
    });
    let headlines = Vec::from_iter(periods.filter_map(|finding| finding.headline.as_deref()).take(HEADLINES_MAX));
    if !headlines.is_empty() {
        return Some(headlines.join("; "));
    }
    missed().find(|result| depends_on(result, FindingKind::Drift))?;
    let first = *view.rank_by_time().first().filter(|_| view.search.is_none())?;
    Some(format!("no period stands out; {} {} has {}", first.method, first.name, describe(view, first)))
}

/// Whether periods of a kind move the value of a threshold. Both kinds may move a rate or a count.
fn depends_on(result: &ThresholdResult, kind: FindingKind) -> bool {
    let is_of_failures = parse(&result.text, Options::default()).is_ok_and(|parsed| parsed.metric.is_of_failures());
    result.observed.is_some_and(|observed| match observed.unit {
        Unit::Microseconds => kind == FindingKind::Drift,
        unit if is_of_failures || unit == Unit::PartsPerMillion => kind == FindingKind::Errors,
        _ => true,
    })
}

/// Whether a period can be why a threshold was missed. If that is about requests, one of them must be of the period's
/// endpoints, and have reached a limit on latency.
fn explains(view: &RunView, finding: &Finding, result: &ThresholdResult) -> bool {
    let is_involved = |Threshold { target, metric, limit, .. }: Threshold| {
        let is_meant = |line: &&EndpointView| {
            target.as_deref().is_none_or(|name| name == &*line.name || name == format!("{} {}", line.method, line.name))
        };
        let is_latency = matches!(metric, Metric::Percentile(_) | Metric::Mean | Metric::Min | Metric::Max);
        let mut meant = view.endpoints.iter().filter(is_meant).peekable();
        meant.peek().is_none()
            || meant.any(|line| {
                let is_affected =
                    finding.endpoints.iter().any(|one| *one.method == *line.method && *one.name == *line.name);
                let waiting = view.unanswered.0.get(&EndpointKey::request(&line.method, &line.name));
                let longest_us = line.latency.max_us().max(waiting.and_then(|row| row.select(|_| true).max_us()));
                is_affected && (!is_latency || longest_us >= Some(limit.value))
            })
    };
    depends_on(result, finding.kind) && parse(&result.text, Options::default()).map_or(true, is_involved)
}

/// So many endpoints by their share of the time, each with its figures. One alone needs no ranking.
pub(crate) fn list_slowest(view: &RunView, count: usize) -> Vec<(String, String)> {
    let ranked = Some(view.rank_by_time()).filter(|ranked| ranked.len() > 1).unwrap_or_default();
    ranked.iter().take(count).map(|line| (format!("{} {}", line.method, line.name), describe(view, line))).collect()
}

fn describe(view: &RunView, line: &EndpointView) -> String {
    let p95 = line.latency.quantile_us(0.95).map(|us| format!(", p95 {} ms", ms(us))).unwrap_or_default();
    format!("{} of the total time ({}{p95})", percent(view.time_share(line)), count_of(line.requests, "request"))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use akrida_analysis::findings::{AffectedEndpoint, Evidence};
    use akrida_criteria::threshold::result::Verdict;
    use akrida_model::stats::measurements::{EndpointMeasurements, total_of};
    use akrida_results::notices::ListedNotice;
    use akrida_results::view::analysis::Analysis;

    use super::*;
    use crate::fit::Layout;
    use crate::html::{self, Theme};
    use crate::{console, markdown};

    /// A login that takes 2 s once, and a search that takes 80 ms a hundred times.
    fn view(exit_code: u8, headline: &str) -> RunView {
        let rows = [("/login", 1, 2_000_000), ("/search", 100, 80_000)].map(|(name, count, us)| {
            let mut measured = EndpointMeasurements::default();
            (0..count).for_each(|_| measured.ok_latency.record(us));
            (EndpointKey::request("GET", name), measured)
        });
        let mut view = RunView::before_the_first();
        view.endpoints = rows.iter().map(|(key, measured)| EndpointView::from_total(key, measured, 1.0)).collect();
        view.total = EndpointView::from_total(&EndpointKey::request("", "Aggregated"), &total_of(&rows.into()), 1.0);
        set_periods(&mut view, &[(FindingKind::Drift, "/search", headline)]);
        miss(&mut view, "p95 < 50ms");
        view.verdict.exit_code = Some(exit_code);
        view
    }

    fn set_periods(view: &mut RunView, periods: &[(FindingKind, &str, &str)]) {
        let findings = periods.iter().map(|&(kind, name, headline)| Finding {
            headline: Some(headline.to_owned()),
            endpoints: vec![AffectedEndpoint { method: "GET".to_owned(), name: name.to_owned() }],
            ..Finding::new(kind, "It went wrong.".to_owned(), Evidence::Latency, None)
        });
        let findings = findings.collect();
        view.analysis = Some(Arc::new(Analysis {
            estimates: Default::default(),
            findings,
            comparison: None,
            time_lost: Vec::new(),
        }));
    }

    fn miss(view: &mut RunView, text: &str) {
        let (text, observed) = (text.into(), Some(parse(text, Options::default()).unwrap().limit));
        view.thresholds =
            vec![ThresholdResult { text, verdict: Verdict::Failed, observed, violation: None, reason: None }];
    }

    #[test]
    fn the_opening_has_only_the_periods_that_explain_the_verdict() {
        let mut view = view(1, "");
        let (slow, failing) = (FindingKind::Drift, FindingKind::Errors);
        set_periods(&mut view, &[(failing, "/login", "down"), (slow, "/search", "search"), (slow, "/login", "login")]);
        for (threshold, expected) in [
            ("fail_ratio < 1%", "down"),
            ("p95 < 50ms", "search; login"),
            ("max < 1s", "login"),
            ("p95(GET /search) < 50ms", "search"),
            ("p95(checkout) < 5s", "search; login"),
            ("rps > 500", "down; search; login"),
        ] {
            miss(&mut view, threshold);
            assert_eq!(opening(&view).as_deref(), Some(expected), "{threshold}");
        }
        miss(&mut view, "max < 1s");
        set_periods(&mut view, &[(failing, "/login", "down"), (slow, "/search", "search")]);
        assert!(opening(&view).unwrap().starts_with("no period stands out; GET /search has 80.0 %"));
        view.thresholds.clear();
        for (code, level, expected) in [
            (Code::RequestsFailed, Level::Error, Some("down")),
            (Code::TargetStalled, Level::Error, Some("search")),
            (Code::ArrivalsLost, Level::Degraded, None),
            (Code::TeardownFailed, Level::Error, None),
        ] {
            let notice =
                ListedNotice { code, level, subject: None, message: String::new(), count: 1, workers: Vec::new() };
            view.verdict.notices = Some(vec![notice]);
            assert_eq!(opening(&view).as_deref(), expected, "{code:?}");
        }
    }

    fn render(view: &RunView) -> [String; 3] {
        [console::summary(view, Layout::Pipe), markdown::of_run(view), html::report(view, None, Theme::System).unwrap()]
    }

    #[test]
    fn only_a_failed_run_opens_with_the_endpoint_and_the_time() {
        let headline = "search was slow from 0:12 to 0:32";
        let [console, markdown, html] = render(&view(1, headline));
        assert_eq!(console.lines().next(), Some(&*format!("FAILED: {headline}")));
        assert_eq!(markdown.lines().nth(3), Some(&*format!("- {headline}")));
        assert!(html.contains(&format!("</p>\n<p class=\"reason bad\">{headline}</p>")));
        assert!(render(&view(0, headline)).iter().all(|text| !text.contains(headline)));
    }

    #[test]
    fn names_stay_text_in_the_opening() {
        let [console, markdown, html] = render(&view(1, "<script>\u{1b}[2J"));
        assert!(!console.contains('\u{1b}') && markdown.contains("- `<script> [2J`") && !html.contains("<script>"));
    }

    #[test]
    fn a_slow_request_that_is_sent_once_ranks_below_a_frequent_one() {
        let view = view(0, "");
        let slowest = list_slowest(&view, 5);
        assert_eq!(slowest[0], ("GET /search".into(), "80.0 % of the total time (100 requests, p95 80 ms)".into()));
        for text in render(&view) {
            assert!(text.find("80.0 %").expect("a share") < text.find("20.0 %").expect("a share"), "{text}");
        }
    }
}
