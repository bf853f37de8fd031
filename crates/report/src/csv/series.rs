//! The time series of endpoints and workers as CSV. Rows are in the order of time, and latencies are in milliseconds.

use akrida_model::stats::breakdown::{Counts, Point};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_results::view::RunView;
use akrida_results::view::breakdown::SeriesPoint;

use super::rows::{aggregate_history, cell, header, history_header, text, unknown};
use crate::milliseconds;
use crate::numbers::shortest;
use crate::percentiles::Columns;

const FIGURES: [&str; 9] = [
    "Timestamp",
    "Duration",
    "Warm-up",
    "Request Count",
    "Failure Count",
    "Requests/s",
    "Failures/s",
    "Average Response Time",
    "Max Response Time",
];

const PERCENTILES: [&str; 4] = ["50%", "90%", "95%", "99%"];

/// `PREFIX_endpoint_series.csv`: a row for each point of each endpoint and transaction.
#[must_use]
pub fn endpoint_series(view: &RunView) -> String {
    let series = on_wall_clock(view, view.breakdown.get().endpoint_series(|_| true));
    let rows = by_time(&series).map(|(key, point)| {
        let mut row = vec![cell(&key.method), cell(&key.name)];
        row.extend(figures(point));
        row.extend(point.percentiles_us.map_or([None; 4], |all| all.map(Some)).map(exact_ms));
        row
    });
    header(["Type", "Name"].into_iter().chain(FIGURES).chain(PERCENTILES)) + &text(rows)
}

/// `PREFIX_worker_series.csv`: a row for each point of each worker.
#[must_use]
pub fn worker_series(view: &RunView) -> String {
    let series = on_wall_clock(view, view.breakdown.get().worker_series());
    let rows = by_time(&series).map(|(worker, point)| {
        [cell(&worker.name.0), cell(&worker.tags.join(" "))].into_iter().chain(figures(point)).collect()
    });
    header(["Worker", "Tags"].into_iter().chain(FIGURES)) + &text(rows)
}

/// The history of a run with a row for each endpoint too, in the columns and order of Locust's `--csv-full-history`.
#[must_use]
pub fn full_history(view: &RunView) -> String {
    let series = on_wall_clock(view, view.breakdown.get().endpoint_series(|key| key.kind == EndpointKind::Request));
    let mut totals = vec![Counts::default(); series.len()];
    let mut blocks = Vec::new();
    let mut is_warm_up = true;
    for (index, first) in series.iter().take(1).flat_map(|(_, points)| points).enumerate() {
        if is_warm_up && !first.is_warm_up {
            is_warm_up = false;
            totals.fill(Counts::default());
        }
        let end_ms = first.unix_ms.saturating_add((first.width_s * 1e3) as u64);
        let users = view.history.iter().rfind(|point| point.unix_ms < end_ms).map_or(0, |point| point.users);
        let rows = series.iter().zip(&mut totals).map(|((key, points), total)| {
            total.merge(points[index].counts);
            history_row([end_ms / 1_000, users], key, &points[index], total)
        });
        blocks.push((end_ms / 1_000, text(rows)));
    }
    blocks.extend(aggregate_history(view).map(|(unix_s, row)| (unix_s, text(std::iter::once(row)))));
    // Stable, so the aggregate stays the last row of its second.
    blocks.sort_by_key(|(unix_s, _)| *unix_s);
    blocks.iter().fold(history_header(&Columns::default()), |all, (_, rows)| all + rows)
}

fn history_row([unix_s, users]: [u64; 2], key: &EndpointKey, point: &SeriesPoint, total: &Counts) -> Vec<String> {
    let mut row = vec![unix_s.to_string(), users.to_string(), cell(&key.method), cell(&key.name)];
    row.extend([point.rps(), point.failures_per_s()].map(|rate| format!("{rate:.6}")));
    row.extend(Columns::default().titles().map(|title| {
        let known = match PERCENTILES.iter().position(|kept| *kept == title) {
            Some(index) => point.percentiles_us.map(|all| all[index]),
            None => point.counts.longest_us().filter(|_| title == "100%"),
        };
        known.map_or_else(unknown, |us| milliseconds::whole(us).to_string())
    }));
    let (mean_ms, max_ms) = (total.mean_us().unwrap_or(0.0) / 1e3, milliseconds::exact(total.max_us));
    row.extend([total.requests.to_string(), total.failures.to_string(), unknown(), shortest(mean_ms)]);
    row.extend([unknown(), shortest(max_ms), unknown()]);
    row
}

fn on_wall_clock<K>(view: &RunView, series: Vec<(K, Vec<Point>)>) -> Vec<(K, Vec<SeriesPoint>)> {
    series.into_iter().map(|(key, points)| (key, view.series_points(&points))).collect()
}

/// The first point of each series, then the second of each, and so on.
fn by_time<K>(series: &[(K, Vec<SeriesPoint>)]) -> impl Iterator<Item = (&K, &SeriesPoint)> {
    let length = series.first().map_or(0, |(_, points)| points.len());
    (0..length).flat_map(move |index| series.iter().map(move |(key, points)| (key, &points[index])))
}

fn figures(point: &SeriesPoint) -> [String; FIGURES.len()] {
    [
        format!("{}.{:03}", point.unix_ms / 1_000, point.unix_ms % 1_000),
        format!("{:.3}", point.width_s),
        point.is_warm_up.to_string(),
        point.counts.requests.to_string(),
        point.counts.failures.to_string(),
        format!("{:.6}", point.rps()),
        format!("{:.6}", point.failures_per_s()),
        exact_ms(point.counts.mean_us().map(|us| us.round() as u64)),
        exact_ms(point.counts.longest_us()),
    ]
}

/// Empty without a value, which spreadsheets draw as a gap.
fn exact_ms(us: Option<u64>) -> String {
    us.map(|us| format!("{:.3}", milliseconds::exact(us))).unwrap_or_default()
}
