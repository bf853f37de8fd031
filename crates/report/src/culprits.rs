//! Which endpoints to look at first: the opening line of a failed run, and those that took the most time.

use akrida_analysis::findings::Finding;
use akrida_notice::Code;
use akrida_results::view::{EndpointView, RunView};
use akrida_text::numbers::{count_of, ms, percent};

const HEADLINES_MAX: usize = 3;

/// Where and when a failed run went wrong. A missed threshold without any period points to the endpoint with the most time.
pub(crate) fn opening(view: &RunView) -> Option<String> {
    view.verdict.exit_code.filter(|code| *code != 0)?;
    let headlines = view.findings().iter().filter_map(|Finding { headline, .. }| headline.as_deref());
    let headlines = Vec::from_iter(headlines.take(HEADLINES_MAX));
    if !headlines.is_empty() {
        return Some(headlines.join("; "));
    }
    view.notices().iter().find(|notice| notice.code == Code::ThresholdMissed)?;
    let first = *view.rank_by_time().first().filter(|_| view.search.is_none())?;
    Some(format!("no period stands out; {} {} has {}", first.method, first.name, describe(view, first)))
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

    use akrida_analysis::findings::{Evidence, FindingKind};
    use akrida_model::stats::endpoint::EndpointKey;
    use akrida_model::stats::measurements::{EndpointMeasurements, total_of};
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
        let finding = Finding::new(FindingKind::Drift, "It was slow.".to_owned(), Evidence::Latency, None);
        let findings = vec![Finding { headline: Some(headline.to_owned()), ..finding }];
        view.analysis = Some(Arc::new(Analysis { estimates: Default::default(), findings, comparison: None }));
        view.verdict.exit_code = Some(exit_code);
        view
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
        assert!(html.contains(&format!("</h1>\n<p class=\"reason bad\">{headline}</p>")));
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
