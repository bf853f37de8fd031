//! Compares two runs: which figures have become worse by more than a tolerance.
//!
//! Percentiles are those of all requests. Differences that are too small to mean anything (less than a millisecond, less
//! than a thousandth of the requests) never count, whatever the tolerance. Nor do percentiles of so few requests that
//! chance can account for the difference: the p99 of fifty is their slowest one.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;

use akrida_state::view::{EndpointView, RunView};
use serde_json::{Value, json};

use crate::metrics::select_main_figure;
use crate::table::{self, Column};
use crate::{milliseconds, utc};

/// Less than this much more latency is noise, in microseconds.
const LATENCY_NOISE_US: f64 = 1_000.0;

/// Less than this much larger a share of failures is noise.
const RATIO_NOISE: f64 = 0.001;

/// As many standard deviations more slow requests than expected are still chance: a comparison looks at many percentiles,
/// and one of them is enough to fail it.
const CHANCE_DEVIATIONS: f64 = 3.0;

/// The probability of exceeding them.
const CHANCE_MAX: f64 = 0.001_35;

/// A comparison of two runs.
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    head: String,
    tolerance: f64,
    runs: [String; 2],
    lines: Vec<Line>,
    /// The main figure of each metric in both runs. None is judged: more may be better or worse.
    metrics: BTreeMap<(Arc<str>, &'static str), [Option<f64>; 2]>,
}

/// One figure of one endpoint.
#[derive(Clone, Debug, PartialEq)]
struct Line {
    endpoint: String,
    figure: Figure,
    /// In the first run and in the second; `None` where there were no requests.
    values: [Option<f64>; 2],
    is_regression: bool,
    /// Worse beyond the tolerance, and yet too little to mean anything.
    is_noise: bool,
}

/// What is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Figure {
    P50,
    P95,
    P99,
    FailRatio,
    RequestsPerSecond,
}

impl Comparison {
    /// Compares a run with one before it. `tolerance` is a share: 0.1 lets figures be a tenth worse.
    #[must_use]
    pub fn between(base: &RunView, new: &RunView, tolerance: f64) -> Self {
        let mut lines = lines(Some(&base.total), Some(&new.total), tolerance);
        for line in &base.endpoints {
            lines.extend(self::lines(Some(line), same(&new.endpoints, line), tolerance));
        }
        for line in new.endpoints.iter().filter(|line| same(&base.endpoints, line).is_none()) {
            lines.extend(self::lines(None, Some(line), tolerance));
        }
        let head = [("A", base), ("B", new)].map(|(name, view)| run_head(name, view)).concat();
        let mut metrics: BTreeMap<_, [Option<f64>; 2]> = BTreeMap::new();
        for (at, view) in [base, new].into_iter().enumerate() {
            for (name, values) in view.builtins.0.iter().chain(&view.metrics.0) {
                let (figure, value) = select_main_figure(values);
                metrics.entry((Arc::clone(name), figure)).or_default()[at] = value;
            }
        }
        Self { head, tolerance, runs: [base.run.id.to_string(), new.run.id.to_string()], lines, metrics }
    }

    /// Whether anything has become worse beyond the tolerance. An endpoint that got no requests any more has.
    #[must_use]
    pub fn has_regressed(&self) -> bool {
        self.lines.iter().any(|line| line.is_regression)
    }

    /// Whether the first run has no requests that those of the second could be compared with.
    #[must_use]
    pub fn has_no_base(&self) -> bool {
        self.lines.first().is_some_and(|aggregate| matches!(aggregate.values, [None, Some(_)]))
    }

    /// For people.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut rows = vec![["ENDPOINT", "FIGURE", "A", "B", "CHANGE", ""].map(str::to_owned)];
        let mut before = "";
        for line in &self.lines {
            let endpoint = if line.endpoint == before { "" } else { &line.endpoint };
            before = &line.endpoint;
            let [base, new] = line.values.map(|value| line.figure.shown(value));
            let worse = match (line.is_regression, line.is_noise) {
                (true, _) => "WORSE",
                (false, true) => "noise",
                (false, false) => "",
            };
            rows.push([endpoint.to_owned(), line.figure.name().to_owned(), base, new, line.change(), worse.to_owned()]);
        }
        let value = Column::right(12, 1);
        let columns = [Column::TEXT, Column::left(9, 1), value, value, Column::right(10, 2), Column::TEXT];
        let mut text = format!("{}\n{}", self.head, table::render(&columns, rows));
        if !self.metrics.is_empty() {
            let rows = self.metrics.iter().map(|((name, figure), values)| {
                let [base, new] = values.map(|value| value.map_or_else(|| "-".to_owned(), |value| value.to_string()));
                [name.replace(char::is_control, "?"), (*figure).to_owned(), base, new]
            });
            let titles = ["NOT JUDGED", "FIGURE", "A", "B"].map(str::to_owned);
            let _ = write!(text, "\n{}", table::render(&columns[..4], std::iter::once(titles).chain(rows)));
        }
        let worse = self.lines.iter().filter(|line| line.is_regression).count();
        // Without the error of binary fractions, by which 0.07 is 7.000000000000001 %.
        let percent = (self.tolerance * 1e6).round() / 1e4;
        let _ = match worse {
            _ if self.has_no_base() => writeln!(text, "\nA has no requests: there is nothing to compare B with"),
            0 => writeln!(text, "\nNothing is worse by more than {percent} %"),
            1 => writeln!(text, "\n1 metric is worse by more than {percent} %"),
            count => writeln!(text, "\n{count} metrics are worse by more than {percent} %"),
        };
        text
    }

    /// For programs.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let lines = self.lines.iter().map(|line| {
            json!({
                "endpoint": line.endpoint,
                "figure": line.figure.key(),
                "base": line.values[0],
                "new": line.values[1],
                "regression": line.is_regression,
            })
        });
        let metrics = self
            .metrics
            .iter()
            .map(|((name, figure), [base, new])| json!({"name": name, "figure": figure, "base": base, "new": new}));
        json!({
            "base": self.runs[0],
            "new": self.runs[1],
            "tolerance": self.tolerance,
            "regressed": self.has_regressed(),
            "figures": lines.collect::<Vec<_>>(),
            "metrics": metrics.collect::<Vec<_>>(),
        })
    }
}

fn run_head(name: &str, view: &RunView) -> String {
    let (run, started) = (&view.run, utc::to_seconds(view.run.started_unix_ms));
    let validity = view.validity.verdict.as_str();
    let requests = view.total.requests;
    format!("{name}: run {} of {}, {started}, {requests} requests, {validity}\n", run.id, run.scenario)
}

fn same<'a>(endpoints: &'a [EndpointView], line: &EndpointView) -> Option<&'a EndpointView> {
    endpoints.iter().find(|other| other.name == line.name && other.method == line.method)
}

fn lines(base: Option<&EndpointView>, new: Option<&EndpointView>, tolerance: f64) -> Vec<Line> {
    let name = base.or(new).map(|line| format!("{} {}", line.method, line.name)).unwrap_or_default();
    let endpoint = name.trim().replace(char::is_control, "?");
    let line = |figure: Figure| {
        let values = [base, new].map(|line| line.and_then(|line| figure.measure(line)));
        let is_chance = base.zip(new).is_some_and(|(base, new)| figure.may_be_chance(base, new, tolerance));
        let is_worse = figure.is_worse(values, tolerance);
        let is_regression = is_worse && !is_chance && !figure.is_small(values);
        Line { endpoint: endpoint.clone(), figure, values, is_regression, is_noise: is_worse && !is_regression }
    };
    [Figure::P50, Figure::P95, Figure::P99, Figure::FailRatio, Figure::RequestsPerSecond].map(line).into()
}

/// Whether every request of the second run is slower than all of the first, and they are too many for that to be chance.
/// With a dozen requests no share of them is three deviations away, so this is the exact test for the extreme case.
fn is_separated(base: &EndpointView, new: &EndpointView, tolerance: f64) -> bool {
    let Some((slowest_us, fastest_us)) = base.latency.max_us().zip(new.latency.min_us()) else { return false };
    let (few, many) = (base.latency.count().min(new.latency.count()), base.latency.count().max(new.latency.count()));
    // One of all orders of the requests is such: the product is the reciprocal of a binomial coefficient.
    let mut chances = (1..=few).scan(1.0, |chance, at| {
        *chance *= at as f64 / (many as f64 + at as f64);
        Some(*chance)
    });
    fastest_us as f64 > slowest_us as f64 * (1.0 + tolerance) && few > 1 && chances.any(|chance| chance < CHANCE_MAX)
}

impl Line {
    fn change(&self) -> String {
        match self.values {
            [Some(base), Some(new)] if base != 0.0 => format!("{:+.1} %", (new - base) / base * 100.0),
            [Some(_), Some(0.0)] => "+0.0 %".to_owned(),
            [None, Some(_)] => "new".to_owned(),
            [Some(_), None] => "gone".to_owned(),
            _ => String::new(),
        }
    }
}

impl Figure {
    fn measure(self, line: &EndpointView) -> Option<f64> {
        match self {
            Self::P50 | Self::P95 | Self::P99 => line.latency.quantile_us(self.quantile()?).map(|us| us as f64),
            Self::FailRatio => (line.requests > 0).then(|| line.fail_ratio()),
            Self::RequestsPerSecond => (line.requests > 0).then_some(line.total_rps),
        }
    }

    fn quantile(self) -> Option<f64> {
        match self {
            Self::P50 => Some(0.5),
            Self::P95 => Some(0.95),
            Self::P99 => Some(0.99),
            Self::FailRatio | Self::RequestsPerSecond => None,
        }
    }

    /// Whether two runs of the same target may well differ as much in a percentile. Beyond the percentile of the first run,
    /// with the tolerance, the second one is expected to have no greater share of its requests than the first.
    fn may_be_chance(self, base: &EndpointView, new: &EndpointView, tolerance: f64) -> bool {
        let Some((quantile, base_us)) = self.quantile().zip(self.measure(base)) else { return false };
        let limit_us = base_us * (1.0 + tolerance);
        let slower = new.latency.buckets().filter(|(_, highest_us, _)| *highest_us as f64 > limit_us);
        let slower = slower.map(|(_, _, count)| count as f64).sum::<f64>();
        let [of_base, of_new] = [base, new].map(|line| line.latency.count() as f64);
        let deviation = (quantile * (1.0 - quantile) * (1.0 / of_base + 1.0 / of_new)).sqrt();
        slower / of_new <= 1.0 - quantile + CHANCE_DEVIATIONS * deviation && !is_separated(base, new, tolerance)
    }

    fn is_worse(self, values: [Option<f64>; 2], tolerance: f64) -> bool {
        let [Some(base), new] = values else { return false };
        let Some(new) = new else { return self == Self::RequestsPerSecond };
        match self {
            Self::P50 | Self::P95 | Self::P99 | Self::FailRatio => new > base * (1.0 + tolerance),
            Self::RequestsPerSecond => new < base * (1.0 - tolerance),
        }
    }

    /// Whether the difference is too small to mean anything, whatever the tolerance.
    fn is_small(self, values: [Option<f64>; 2]) -> bool {
        let [Some(base), Some(new)] = values else { return false };
        match self {
            Self::P50 | Self::P95 | Self::P99 => new - base < LATENCY_NOISE_US,
            Self::FailRatio => new - base < RATIO_NOISE,
            Self::RequestsPerSecond => false,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::P50 => "p50",
            Self::P95 => "p95",
            Self::P99 => "p99",
            Self::FailRatio => "failed",
            Self::RequestsPerSecond => "requests",
        }
    }

    fn key(self) -> &'static str {
        match self {
            Self::P50 => "p50_us",
            Self::P95 => "p95_us",
            Self::P99 => "p99_us",
            Self::FailRatio => "fail_ratio",
            Self::RequestsPerSecond => "rps",
        }
    }

    fn shown(self, value: Option<f64>) -> String {
        let Some(value) = value else { return "-".to_owned() };
        match self {
            Self::P50 | Self::P95 | Self::P99 => format!("{} ms", milliseconds::for_table(value as u64)),
            Self::FailRatio => format!("{:.2} %", value * 100.0),
            Self::RequestsPerSecond => format!("{value:.1}/s"),
        }
    }
}

#[cfg(test)]
#[path = "compare_tests.rs"]
mod tests;
