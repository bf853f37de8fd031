//! A capacity search as reports show it: its result, and a row for each step.

use akrida_criteria::search::step::{Step, StepVerdict};
use akrida_results::view::search::{SearchView, cause};
use akrida_text::numbers::{grouped, ms, rate};

use crate::fit::{Fit, Layout};
use crate::milliseconds;
use crate::table::Column;

/// The titles of the cells of a [`row`].
pub(crate) const TITLES: [&str; 10] =
    ["Step", "Planned/s", "Achieved/s", "p50 (ms)", "p95 (ms)", "p99 (ms)", "Requests", "Failures", "Verdict", "Cause"];

const FIT: Fit = Fit {
    dropped: &["Requests", "p50 (ms)", "p99 (ms)", "Failures", "Step", "Achieved/s"],
    shortened: &[],
    wrapped: &["Cause"],
};

/// Tasks that finished per second.
pub(crate) fn achieved_per_s(step: &Step) -> f64 {
    step.finished_tasks as f64 / step.measured_s.max(1) as f64
}

pub(crate) fn verdict(step: &Step) -> &'static str {
    match step.verdict {
        StepVerdict::Passed => "passed",
        StepVerdict::Failed(_) => "failed",
        StepVerdict::Limited(_) => "generator_limited",
        StepVerdict::Disturbed(_) => "disturbed",
    }
}

pub(crate) fn row((index, step): (usize, &Step)) -> [String; 10] {
    let [p50, p95, p99] = step.percentiles_us.map_or(["N/A"; 3].map(Into::into), |us| us.map(milliseconds::for_table));
    let early = if step.ended_early { format!("; ended after {}s", step.measured_s) } else { String::new() };
    [
        (index + 1).to_string(),
        step.rate.as_per_second().to_string(),
        rate(achieved_per_s(step)),
        p50,
        p95,
        p99,
        grouped(step.requests),
        grouped(step.failures),
        verdict(step).replace('_', " "),
        cause(step).unwrap_or_default() + &early,
    ]
}

/// "Step 2 at 100.0/s: passed, p95 2.00 ms"
pub(crate) fn describe((index, step): (usize, &Step)) -> String {
    let p95 = step.percentiles_us.map(|us| format!(", p95 {} ms", ms(us[1]))).unwrap_or_default();
    let cause = cause(step).map(|cause| format!("; {cause}")).unwrap_or_default();
    let (planned, verdict) = (rate(step.rate.as_per_second()), verdict(step).replace('_', " "));
    format!("Step {} at {planned}/s: {verdict}{p95}{cause}", index + 1)
}

/// "from 10/s to 5000/s, in steps of 30s, to within 5 %"
pub(crate) fn parameters(search: &SearchView) -> String {
    let spec = search.spec;
    let percent = spec.precision_ppm as f64 / 1e4;
    format!("from {} to {}, in steps of {}s, to within {percent} %", spec.lowest, spec.highest, spec.step_s)
}

/// The steps as a table for the console.
pub(crate) fn to_text(search: &SearchView, layout: Layout) -> String {
    let columns = [[Column::right(0, 2); 8].as_slice(), &[Column::TEXT; 2]].concat();
    let rows = std::iter::once(TITLES.map(String::from)).chain(search.steps.iter().enumerate().map(row));
    let rows: Vec<_> = rows.map(Vec::from).collect();
    format!("Capacity search {}\n{}\n", parameters(search), FIT.render(&columns, &rows, layout))
}

/// The steps of the curve of latency over throughput, by planned rate: of several attempts the last that counts.
pub(crate) fn curve(search: &SearchView) -> Vec<&Step> {
    let counts = |step: &&Step| !matches!(step.verdict, StepVerdict::Disturbed(_)) && step.percentiles_us.is_some();
    let mut steps: Vec<_> = search.steps.iter().rev().filter(counts).collect();
    steps.sort_by_key(|step| step.rate);
    steps.dedup_by_key(|step| step.rate);
    steps
}

#[cfg(test)]
mod tests {
    use akrida_criteria::search::spec::SearchSpec;
    use akrida_criteria::search::step::{Disturbance, TargetLimit};
    use akrida_model::plan::arrivals::ArrivalRate;
    use akrida_results::view::RunView;
    use akrida_results::view::search::Outcome;
    use serde_json::{Value, json};

    use super::*;
    use crate::html::{self, Theme};
    use crate::{console, sample_view, summary};

    fn view() -> RunView {
        let rate = |per_s| ArrivalRate::per_second(per_s).expect("valid");
        let mut view = sample_view::open();
        view.thresholds.retain(|result| !result.verdict.is_kept());
        view.thresholds[0].text = "p95(<b>) < 1ms".into();
        let step = |per_s, percentiles_us, verdict| Step {
            rate: rate(per_s),
            from_s: 0,
            measured_s: 10,
            ended_early: false,
            finished_tasks: 1_000,
            requests: 2_000,
            failures: 0,
            percentiles_us,
            service_mean_us: 0,
            thresholds: view.thresholds.clone(),
            verdict,
            silent_endpoint: None,
        };
        let steps = vec![
            step(100.0, None, StepVerdict::Disturbed(Disturbance::WorkerLost)),
            step(100.0, Some([900, 2_000, 3_000]), StepVerdict::Passed),
            step(104.0, Some([20_000, 30_000, 40_000]), StepVerdict::Failed(TargetLimit::Thresholds)),
        ];
        let (lowest, highest) = (rate(100.0), rate(104.0));
        let spec = SearchSpec {
            lowest,
            highest,
            step_s: 10,
            settle_s: 1,
            precision_ppm: 50_000,
            recovery_s: 60,
            is_strict: false,
        };
        RunView { search: Some(SearchView { spec, steps, outcome: Outcome::Found, is_out_of_data: false }), ..view }
    }

    #[test]
    fn the_summary_of_a_search_follows_the_published_schema() {
        let summary = summary::summary(&view());
        assert_eq!(summary::tests::problems(&summary), [""; 0]);
        let search = &summary["search"];
        assert_eq!((&search["rate_per_s"], &search["limit_per_s"]), (&json!(100.0), &json!(104.0)));
        assert_eq!(
            (&search["steps"][0]["p95_us"], &search["steps"][2]["achieved_per_s"]),
            (&Value::Null, &json!(100.0))
        );
    }

    #[test]
    fn console_and_page_show_the_result_and_every_step() {
        let (text, page) = (console::summary(&view(), Layout::Pipe), html::report(&view(), None, Theme::System));
        let page = page.expect("renders");
        for part in ["the target fails at 104", "Thresholds at 100", "a worker was lost", "2,000"] {
            assert!(text.contains(part) && page.contains(part), "{part}: {text}");
        }
        assert!(page.contains("p95(&lt;b&gt;)") && !page.contains("p95(<b>)"));
        assert_eq!(page.matches("class=\"line dots").count(), 4);
        let [tile, link, curve, totals] = ["<dt>Capacity", "href=\"#statistics\"", "id=\"capacity\"", "id=\"charts\""];
        assert!([tile, link, curve, totals].map(|part| page.find(part).expect(part)).is_sorted());
        assert!(crate::markdown::of_run(&view()).contains("- Step 2 at 100.0/s: passed, p95 2.00 ms\n"));
    }
}
