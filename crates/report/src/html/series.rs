//! The sections on endpoints and workers over time. They show the most conspicuous ones, so that the report stays small.

use std::collections::BTreeMap;

use akrida_model::stats::breakdown::{Counts, Point};
use akrida_results::view::breakdown::{SeriesPoint, WorkerOrder};
use akrida_results::view::{EndpointView, HistoryPoint, RunView};
use akrida_text::numbers::grouped;
use minijinja::{Value, context};

use super::charts::{self, Series};
use super::format::{mean_ms, ms, optional_ms, percent, rate};
use super::svg_chart::{Chart, figure};

/// Endpoints that have charts.
const ENDPOINTS_MAX: usize = 20;

/// Rows in the table of workers, and in that of tags.
const ROWS_MAX: usize = 20;

/// Workers that have charts.
const CHARTED_WORKERS_MAX: usize = 6;

/// Tooltips of each chart. They are most of its size.
const TOOLTIPS_MAX: usize = 40;

/// What the template shows of the series.
pub(super) fn section(view: &RunView) -> Value {
    let breakdown = view.breakdown.get();
    context! {
        unavailable => view.series_unavailable(),
        endpoints => endpoints(view),
        endpoint_count => view.endpoints.len() + view.groups.len(),
        width_s => breakdown.endpoint_width_s(),
        percentile_width_s => breakdown.percentile_width_s(),
        workers => workers(view),
    }
}

/// The endpoints that findings name, the most failing, those with the most time, and the busiest.
fn endpoints(view: &RunView) -> Vec<Value> {
    let p95_us = |line: &EndpointView| line.latency.quantile_us(0.95);
    let ranked = |key: &dyn Fn(&EndpointView) -> u64| {
        let mut lines: Vec<_> = view.endpoints.iter().chain(&view.groups).filter(|line| key(line) > 0).collect();
        lines.sort_by_cached_key(|line| std::cmp::Reverse(key(line)));
        lines
    };
    let named = view.findings().iter().filter_map(|finding| finding.endpoints.first()).filter_map(|one| {
        view.endpoints.iter().find(|line| (&*line.method, &*line.name) == (&*one.method, &*one.name))
    });
    let rankings = [
        named.collect(),
        ranked(&|line| line.failures),
        ranked(&|line| line.latency.sum_us()),
        ranked(&|line| line.requests),
    ];
    let chosen = take_in_turns(&rankings, ENDPOINTS_MAX, |line| (line.method.clone(), line.name.clone()));
    let position =
        |method: &str, name: &str| chosen.iter().position(|line| (&*line.method, &*line.name) == (method, name));
    let series = view.breakdown.get().endpoint_series(|key| position(&key.method, &key.name).is_some());
    let sections = chosen.iter().filter_map(|line| {
        let (_, points) = series.iter().find(|(key, _)| (&key.method, &key.name) == (&line.method, &line.name))?;
        let series = chart_series(view, points);
        let p95 = p95_us(line).map(|us| format!(", p95 {} ms", ms(us))).unwrap_or_default();
        Some(context! {
            method => &*line.method,
            name => &*line.name,
            figures => format!("{} requests, {} failed{p95}", grouped(line.requests), grouped(line.failures)),
            charts => figures([charts::rates(&series), charts::percentiles(&series, view, Some(line))]),
        })
    });
    sections.collect()
}

/// The slowest workers, the most failing, and those with the fewest requests. One alone would repeat the totals.
fn workers(view: &RunView) -> Option<Value> {
    let [slowest, mut failing, idlest] = [WorkerOrder::Latency, WorkerOrder::Failures, WorkerOrder::Requests]
        .map(|order| view.rank_workers(order, None));
    let count = Some(slowest.workers.len()).filter(|count| *count > 1)?;
    failing.workers.retain(|(_, counts)| counts.failures > 0);
    failing.tags.retain(|(_, _, counts)| counts.failures > 0);
    let chosen =
        take_in_turns(&[slowest.workers, failing.workers, idlest.workers], ROWS_MAX, |(worker, _)| worker.name);
    let rows = chosen.iter().map(|(worker, counts)| row(view, &worker.name.0, &worker.tags.join(", "), counts));
    let tags = take_in_turns(&[slowest.tags, failing.tags], ROWS_MAX, |(tag, ..)| *tag);
    let tags = tags.iter().map(|(tag, workers, counts)| row(view, tag, &grouped(*workers), counts));
    let breakdown = view.breakdown.get();
    let all = view.series_points(&breakdown.combined_worker_series(|_| true)?);
    let all_means_us = all.iter().filter_map(|point| Some((point.unix_ms, point.counts.mean_us()?))).collect();
    let charted = chosen.iter().take(CHARTED_WORKERS_MAX).filter_map(|(worker, _)| {
        let series = chart_series(view, &breakdown.combined_worker_series(|other| other.name == worker.name)?);
        let charts = figures([charts::rates(&series), mean_latency(&series, &all_means_us)]);
        Some(context! { name => &*worker.name.0, figures => worker.tags.join(", "), charts })
    });
    let (rows, tags, charted): (Vec<_>, Vec<_>, Vec<_>) = (rows.collect(), tags.collect(), charted.collect());
    Some(context! { count, rows, tags, charted })
}

/// The first of each ranking, then the second of each, and so on, without repetitions.
fn take_in_turns<T: Copy, K: PartialEq>(rankings: &[Vec<T>], limit: usize, key: impl Fn(&T) -> K) -> Vec<T> {
    let mut chosen = Vec::new();
    for item in (0..limit).flat_map(|rank| rankings.iter().filter_map(move |ranking| ranking.get(rank))) {
        if chosen.len() < limit && chosen.iter().all(|known| key(known) != key(item)) {
            chosen.push(*item);
        }
    }
    chosen
}

fn row(view: &RunView, name: &str, detail: &str, counts: &Counts) -> Value {
    let figures = vec![
        grouped(counts.requests),
        grouped(counts.failures),
        percent(counts.fail_ratio()),
        mean_ms(counts.mean_us()),
        optional_ms(counts.longest_us()),
        rate(view.rps_of(counts)),
    ];
    context! { name, detail, figures }
}

fn mean_latency(series: &Series, all_means_us: &BTreeMap<u64, f64>) -> Chart<'static> {
    let means_us = |point: &HistoryPoint| [point.mean_us, all_means_us.get(&point.unix_ms).copied()];
    let text = |us: Option<f64>| mean_ms(us) + " ms";
    series.chart(
        ("Mean response time", "ms"),
        [("This worker", "p95"), ("All workers", "all")],
        |point| means_us(point).map(|us| us.map(|us| us / 1e3)),
        |point| {
            let [own, all] = means_us(point).map(text);
            format!("This worker {own}\nAll workers {all}")
        },
    )
}

fn figures(charts: [Chart; 2]) -> Vec<Value> {
    charts.iter().map(|chart| Value::from_safe_string(figure(chart))).collect()
}

fn chart_series(view: &RunView, points: &[Point]) -> Series {
    Series::of_points(view, view.series_points(points).iter().map(history_point).collect(), TOOLTIPS_MAX)
}

fn history_point(point: &SeriesPoint) -> HistoryPoint {
    let [p50_us, _, p95_us, p99_us] = point.percentiles_us.map_or([None; 4], |all| all.map(Some));
    let Counts { requests, failures, timed, .. } = point.counts;
    HistoryPoint {
        second: 0,
        unix_ms: point.unix_ms,
        width_s: point.width_s,
        users: 0,
        requests,
        failures,
        rps: point.rps(),
        failures_per_s: point.failures_per_s(),
        mean_us: point.counts.mean_us(),
        p50_us,
        p95_us,
        p99_us,
        untimed: requests.saturating_sub(timed),
    }
}
