//! The section of a capacity search: its result, its steps, and the curve of latency over throughput.

use akrida_criteria::search::step::{Step, StepVerdict};
use akrida_results::view::search::SearchView;
use minijinja::value::Serde;
use minijinja::{Value, context};

use super::axis::{self, Tick};
use super::svg_chart::{Chart, Line, Tooltip, dotted_figure};
use crate::search::{self, achieved_per_s};

/// What the template shows of a search.
pub(super) fn section(view: &SearchView) -> Value {
    let class = |step: &Step| match step.verdict {
        StepVerdict::Passed => "good",
        StepVerdict::Failed(_) => "bad",
        StepVerdict::Limited(_) | StepVerdict::Disturbed(_) => "warning",
    };
    let rows: Vec<_> = view.steps.iter().enumerate().map(|row| (class(row.1), search::row(row))).collect();
    let steps = search::curve(view);
    let charts = if steps.is_empty() { Vec::new() } else { vec![latency(&steps), throughput(&steps)] };
    let charts: Vec<_> = charts.iter().map(|chart| Value::from_safe_string(dotted_figure(chart))).collect();
    let (conclusion, parameters) = (view.conclusion(), search::parameters(view));
    context! { conclusion, parameters, titles => Serde(search::TITLES), rows => Serde(rows), charts }
}

/// Latency has a logarithmic axis: under overload it is thousands of times what it was before.
fn latency(steps: &[&Step]) -> Chart<'static> {
    let (right, x_ticks) = axis::linear(steps.iter().map(|step| achieved_per_s(step)).fold(0.0, f64::max));
    let decades = |step: &Step| step.percentiles_us.unwrap_or_default().map(|us| (us.max(1) as f64).log10());
    let low = steps.iter().flat_map(|step| decades(step)).fold(f64::MAX, f64::min).floor();
    let high = steps.iter().flat_map(|step| decades(step)).fold(low + 1.0, f64::max).ceil();
    let y_ticks = (low as u32..=high as u32).map(|decade| Tick {
        at: (f64::from(decade) - low) / (high - low),
        label: (10_f64.powi(decade as i32) / 1e3).to_string(),
    });
    let names = [("Median", "p50"), ("p95", "p95"), ("p99", "p99")];
    let lines = names.into_iter().enumerate().map(|(index, (name, class))| {
        let point = |step: &&Step| (achieved_per_s(step) / right, Some((decades(step)[index] - low) / (high - low)));
        Line { name, class, points: steps.iter().map(point).collect() }
    });
    Chart {
        title: "Latency by achieved rate (per second)",
        unit: "ms",
        x_ticks,
        y_ticks: y_ticks.collect(),
        warm_up_until: 0.0,
        lines: lines.collect(),
        tooltips: tooltips(steps, |step| achieved_per_s(step) / right),
    }
}

fn throughput(steps: &[&Step]) -> Chart<'static> {
    let (right, x_ticks) = axis::linear(steps.iter().map(|step| step.rate.as_per_second()).fold(0.0, f64::max));
    let (top, y_ticks) = axis::linear(steps.iter().map(|step| achieved_per_s(step)).fold(0.0, f64::max));
    let points = steps.iter().map(|step| (step.rate.as_per_second() / right, Some(achieved_per_s(step) / top)));
    Chart {
        title: "Achieved rate by planned rate (per second)",
        unit: "per s",
        x_ticks,
        y_ticks,
        warm_up_until: 0.0,
        lines: vec![Line { name: "Achieved", class: "requests", points: points.collect() }],
        tooltips: tooltips(steps, |step| step.rate.as_per_second() / right),
    }
}

fn tooltips(steps: &[&Step], place: impl Fn(&Step) -> f64) -> Vec<Tooltip> {
    let tooltip = |step: &&Step| {
        let cells = search::TITLES.into_iter().zip(search::row((0, step))).skip(1);
        let lines = cells.filter(|(_, cell)| !cell.is_empty()).map(|(title, cell)| format!("{title}: {cell}"));
        Tooltip { at: place(step), text: lines.collect::<Vec<_>>().join("\n") }
    };
    let mut tooltips: Vec<_> = steps.iter().map(tooltip).collect();
    tooltips.sort_by(|one, other| one.at.total_cmp(&other.at));
    tooltips
}
