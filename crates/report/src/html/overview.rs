//! The top of the report, after the web UI's Overview: the verdict, the tiles and the thresholds.

use akrida_analysis::comparison::Comparison;
use akrida_analysis::estimates::{Figure, SubjectKind};
use akrida_criteria::search::step::Step;
use akrida_criteria::threshold::result::{ThresholdResult, Verdict};
use akrida_model::plan::arrivals::Distribution;
use akrida_notice::{Level, Row};
use akrida_results::headline::Headline;
use akrida_results::notices::ListedNotice;
use akrida_results::view::{ArrivalsView, EndpointView, RunView, Status};
use akrida_text::numbers::grouped;
use serde::Serialize;

use super::format::{mean_ms, optional_ms, percent, rate};
use crate::{answer, culprits, validity_text};

const SLOWEST_SHOWN: usize = 5;

#[derive(Serialize)]
pub(super) struct Overview {
    /// The word of its result.
    verdict: Badge,
    /// Its sentence.
    answer: String,
    /// Where and when a failed run went wrong.
    opening: Option<String>,
    /// Why the run has failed, or is failing.
    notices: Vec<Notice>,
    comparison_notices: Vec<Notice>,
    evidence: Vec<String>,
    /// The exit code, or why there is none yet.
    ending: String,
    validity: &'static str,
    validity_meaning: &'static str,
    tiles: Vec<Tile>,
    /// What became of the arrivals of an open model.
    arrivals: Vec<Tile>,
    thresholds: Vec<Threshold>,
    /// Names and figures, by share of the total time.
    slowest: Vec<(String, String)>,
}

#[derive(Serialize)]
struct Badge {
    word: &'static str,
    /// A CSS class: good, warning, bad, or any other for none.
    tone: &'static str,
}

#[derive(Default, Serialize)]
struct Tile {
    name: &'static str,
    value: String,
    unit: &'static str,
    detail: String,
    is_bad: bool,
    /// The same figure of what the run is compared with, which it is named after.
    base: Option<Box<Tile>>,
}

#[derive(Serialize)]
struct Threshold {
    verdict: Badge,
    text: String,
    remark: String,
}

#[derive(Serialize)]
struct Notice {
    level: Badge,
    message: String,
    code: &'static str,
    meaning: &'static str,
    remedy: &'static str,
}

impl Notice {
    fn new(ListedNotice { code, level, message, .. }: ListedNotice) -> Self {
        let tone = match level {
            Level::Error | Level::Invalid => "bad",
            Level::Gap | Level::Degraded | Level::Warning => "warning",
            Level::Note => "calm",
        };
        let Row { name, meaning, remedy, .. } = *code.row();
        Self { level: Badge { word: level.label(), tone }, message, code: name, meaning, remedy }
    }
}

pub(super) fn content(view: &RunView) -> Overview {
    let RunView { verdict, validity, .. } = view;
    let Headline { word, level, sentence } = Headline::conclude(view);
    let (of_comparison, notices) = answer::split_notices(view);
    Overview {
        verdict: Badge { word, tone: level.as_str() },
        answer: sentence,
        opening: culprits::opening(view),
        slowest: culprits::list_slowest(view, SLOWEST_SHOWN),
        notices: notices.into_iter().map(Notice::new).collect(),
        comparison_notices: of_comparison.into_iter().map(Notice::new).collect(),
        evidence: crate::evidence::lines(view),
        ending: verdict.exit_code.map_or_else(|| verdict.message.clone(), |code| format!("exit code {code}")),
        validity: validity.verdict.as_str(),
        validity_meaning: validity_text::meaning(validity.verdict),
        tiles: view
            .search
            .as_ref()
            .and_then(|search| search.bracket().held)
            .map_or_else(|| compared_tiles(view), capacity_tiles),
        arrivals: view.arrivals.map(arrivals).unwrap_or_default(),
        thresholds: view.thresholds.iter().map(|result| threshold(result, view.status == Status::Stopped)).collect(),
    }
}

/// Each with the figure of the old side or the baseline, if there is one.
fn compared_tiles(view: &RunView) -> Vec<Tile> {
    let mut own = tiles(&view.total);
    let (name, bases) = match (&view.old_side, view.comparison()) {
        (Some(old), _) => ("old", old.total.iter().flat_map(tiles).collect()),
        (None, Some(comparison)) => ("baseline", baseline_tiles(comparison)),
        (None, None) => return own,
    };
    for base in bases {
        if let Some(tile) = own.iter_mut().find(|tile| tile.name == base.name) {
            tile.base = Some(Box::new(Tile { name, ..base }));
        }
    }
    own
}

fn baseline_tiles(comparison: &Comparison) -> Vec<Tile> {
    let of_all = comparison.figures.iter().filter(|one| one.kind == SubjectKind::Aggregate);
    let tiles = of_all.filter_map(|one| {
        let base = one.base?;
        let (name, value) = match one.figure {
            Figure::P50Us => ("Median", mean_ms(Some(base))),
            Figure::P95Us => ("p95", mean_ms(Some(base))),
            Figure::P99Us => ("p99", mean_ms(Some(base))),
            Figure::Rps => ("Throughput", rate(base)),
            Figure::FailRatio => ("Failures", percent(base)),
            _ => return None,
        };
        Some(Tile { name, value, ..Tile::default() })
    });
    tiles.collect()
}

fn tiles(total: &EndpointView) -> Vec<Tile> {
    let latency = &total.latency;
    let percentile = |name, quantile, detail| {
        let value = optional_ms(latency.quantile_us(quantile));
        Tile { name, value, unit: "ms", detail, ..Tile::default() }
    };
    vec![
        percentile("Median", 0.5, format!("mean {} ms", mean_ms(latency.mean_us()))),
        percentile("p95", 0.95, String::new()),
        percentile("p99", 0.99, format!("max {} ms", optional_ms(latency.max_us()))),
        Tile { name: "Throughput", value: rate(total.total_rps), unit: "/s", ..Tile::default() },
        Tile { name: "Requests", value: grouped(total.requests), ..Tile::default() },
        Tile {
            name: "Failures",
            value: percent(total.fail_ratio()),
            unit: "",
            detail: format!("{} failed", grouped(total.failures)),
            is_bad: total.failures > 0,
            base: None,
        },
    ]
}

/// The totals of a search include its overload, so its tiles show the highest step that passed.
fn capacity_tiles(step: &Step) -> Vec<Tile> {
    let tile = |name, value, unit| Tile { name, value, unit, detail: "at the capacity".to_owned(), ..Tile::default() };
    let latency = |name, at: usize| tile(name, optional_ms(step.percentiles_us.map(|us| us[at])), "ms");
    let fail_ratio = step.failures as f64 / step.requests.max(1) as f64;
    vec![
        Tile {
            detail: "the highest rate that passed".to_owned(),
            ..tile("Capacity", rate(step.rate.as_per_second()), "/s")
        },
        latency("Median", 0),
        latency("p95", 1),
        latency("p99", 2),
        tile("Requests", grouped(step.requests), ""),
        Tile { is_bad: step.failures > 0, ..tile("Failures", percent(fail_ratio), "") },
    ]
}

fn arrivals(arrivals: ArrivalsView) -> Vec<Tile> {
    let expected = match arrivals.distribution {
        Distribution::Uniform => "",
        Distribution::Poisson => "expected",
    };
    let tile =
        |name, count, detail: &str| Tile { name, value: grouped(count), detail: detail.into(), ..Tile::default() };
    vec![
        tile("Due", arrivals.due, expected),
        tile("Started", arrivals.started, "taken up by a user"),
        tile("Late", arrivals.late, "no user was free"),
        tile("Dropped", arrivals.dropped, "given up"),
        tile("Missed", arrivals.missed, "neither started nor dropped"),
    ]
}

fn threshold(result: &ThresholdResult, is_over: bool) -> Threshold {
    let (word, tone) = match result.verdict {
        Verdict::Passed => (if is_over { "passed" } else { "passing" }, "good"),
        Verdict::Failed if !is_over => ("failing", "bad"),
        Verdict::NoData if !is_over => (result.verdict.as_str(), "calm"),
        verdict => (verdict.as_str(), "bad"),
    };
    let remarks = [
        result.format_observed().map(|value| format!("{} {value}", if is_over { "was" } else { "is" })),
        result.violation.map(|span| format!("violated from {} s to {} s", span.since_s, span.failed_at_s)),
        result.reason.as_ref().map(ToString::to_string),
    ];
    let remark = remarks.into_iter().flatten().collect::<Vec<_>>().join(", ");
    Threshold { verdict: Badge { word, tone }, text: result.text.to_string(), remark }
}
