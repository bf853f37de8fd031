//! The rows of the CSV files.
//!
//! Number formats are Locust's: averages, extremes and sizes as the shortest exact fraction, percentiles as whole
//! milliseconds, rates of the history with six decimals. The median is the one percentile that Locust does not force to
//! be whole, so it has two decimals below 10 ms.

use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{EndpointView, RunView};

use crate::numbers::{finite, shortest};
use crate::percentiles::Columns;
use crate::{milliseconds, utc};

/// `PREFIX_stats.csv`: a row for each endpoint, and the aggregate.
#[must_use]
pub fn stats(view: &RunView, columns: &Columns) -> String {
    let rows = view.endpoints.iter().chain([&view.total]).map(|line| {
        let mut row = vec![cell(&line.method), cell(&line.name)];
        row.extend(totals(line, columns));
        row.extend([shortest(line.total_rps), shortest(line.total_failures_per_s)]);
        row.extend(percentiles(line.requests, &line.latency, columns));
        row
    });
    stats_header(columns) + &text(rows)
}

/// The column titles of [`stats`].
pub(super) fn stats_header(columns: &Columns) -> String {
    let titles = ["Type", "Name"].into_iter().chain(TOTALS).chain(["Requests/s", "Failures/s"]);
    header(titles.map(str::to_owned).chain(columns.titles()))
}

/// `PREFIX_failures.csv`: a row for each kind of failure of requests.
#[must_use]
pub fn failures(view: &RunView) -> String {
    let rows = view.request_errors().map(|error| {
        vec![
            cell(&error.method),
            cell(&error.name),
            cell(&error.error),
            error.occurrences.to_string(),
            utc::to_seconds(error.first_seen_unix_ms),
            utc::to_seconds(error.last_seen_unix_ms),
        ]
    });
    failures_header() + &text(rows)
}

/// The column titles of [`failures`].
pub(super) fn failures_header() -> String {
    header(["Method", "Name", "Error", "Occurrences", "First Seen", "Last Seen"])
}

/// `PREFIX_metrics.csv`: a row for each custom metric. Their names start with a letter or `_`, so none is a formula.
#[must_use]
pub fn metrics(view: &RunView) -> String {
    header(crate::metrics::TITLES) + &text(crate::metrics::rows(&view.metrics).into_iter())
}

/// `PREFIX_exceptions.csv`: a row for each kind of exception.
#[must_use]
pub fn exceptions(view: &RunView) -> String {
    let rows = view.exceptions.iter().map(|exception| {
        let (count, nodes) = (exception.count.to_string(), exception.nodes.join(", "));
        vec![count, cell(&exception.message), cell(&exception.traceback), cell(&nodes)]
    });
    exceptions_header() + &text(rows)
}

/// The column titles of [`exceptions`].
pub(super) fn exceptions_header() -> String {
    header(["Count", "Message", "Traceback", "Nodes"])
}

/// The column titles of `PREFIX_stats_history.csv`.
#[must_use]
pub fn history_header(columns: &Columns) -> String {
    let titles = ["Timestamp", "User Count", "Type", "Name", "Requests/s", "Failures/s"].into_iter();
    let totals = TOTALS.iter().map(|title| format!("Total {title}"));
    header(titles.map(str::to_owned).chain(columns.titles()).chain(totals))
}

/// The rows of one moment: the aggregate, preceded by one for each endpoint if the history is full. As in Locust,
/// percentiles are then those of the current window, and otherwise of the whole run.
#[must_use]
pub fn history_rows(view: &RunView, full: bool, columns: &Columns) -> String {
    let endpoints = if full { &view.endpoints[..] } else { &[] };
    let rows = endpoints.iter().chain([&view.total]).map(|line| {
        let mut row = vec![
            (utc::moment_unix_ms(view) / 1_000).to_string(),
            view.user_count.to_string(),
            cell(&line.method),
            cell(&line.name),
            format!("{:.6}", finite(line.current_rps)),
            format!("{:.6}", finite(line.current_failures_per_s)),
        ];
        row.extend(percentiles(line.requests, if full { &line.current_latency } else { &line.latency }, columns));
        row.extend(totals(line, columns));
        row
    });
    text(rows)
}

/// The whole history of a run from its time series, in the columns of `PREFIX_stats_history.csv`: one aggregate row per
/// second, and fewer in the older half of a long run. A row is stamped with its end time, like those written during the
/// run, and totals restart after a warm-up. Percentiles are those of the row's second, and only three are stored;
/// values that are no longer available are `N/A`.
#[must_use]
pub fn history(view: &RunView) -> String {
    history_header(&Columns::default()) + &text(aggregate_history(view).map(|(_, row)| row))
}

/// The rows of [`history`], each with its timestamp.
pub(super) fn aggregate_history(view: &RunView) -> impl Iterator<Item = (u64, Vec<String>)> {
    let (mut requests, mut failures, mut timed, mut sum_us) = (0_u64, 0_u64, 0_u64, 0.0);
    let mut is_warm_up = true;
    view.history.iter().map(move |point| {
        if is_warm_up && point.unix_ms >= view.run.statistics_since_unix_ms {
            (is_warm_up, requests, failures, timed, sum_us) = (false, 0, 0, 0, 0.0);
        }
        requests += point.requests;
        failures += point.failures;
        timed += point.timed();
        sum_us += point.mean_us.map_or(0.0, |mean| finite(mean) * point.timed() as f64);
        let mean_ms = if timed == 0 { 0.0 } else { sum_us / timed as f64 / 1e3 };
        let end_ms = point.unix_ms.saturating_add((finite(point.width_s) * 1e3) as u64);
        let mut row = vec![
            (end_ms / 1_000).to_string(),
            point.users.to_string(),
            String::new(),
            "Aggregated".to_owned(),
            format!("{:.6}", finite(point.rps)),
            format!("{:.6}", finite(point.failures_per_s)),
        ];
        row.extend(Columns::default().titles().map(|title| {
            let known = match title.as_str() {
                "50%" => point.p50_us,
                "95%" => point.p95_us,
                "99%" => point.p99_us,
                _ => None,
            };
            known.map_or_else(unknown, |us| milliseconds::whole(us).to_string())
        }));
        row.extend([requests.to_string(), failures.to_string(), unknown(), shortest(mean_ms)]);
        row.extend([unknown(), unknown(), unknown()]);
        (end_ms / 1_000, row)
    })
}

/// Escapes a text for a cell. The target controls some texts, and spreadsheets execute what begins like a formula.
pub(super) fn cell(text: &str) -> String {
    let apostrophe = if text.starts_with(['=', '+', '-', '@', '\t', '\r']) { "'" } else { "" };
    format!("{apostrophe}{text}")
}

pub(super) fn unknown() -> String {
    "N/A".to_owned()
}

const TOTALS: [&str; 7] = [
    "Request Count",
    "Failure Count",
    "Median Response Time",
    "Average Response Time",
    "Min Response Time",
    "Max Response Time",
    "Average Content Size",
];

fn totals(line: &EndpointView, columns: &Columns) -> [String; 7] {
    let exact = |us: Option<u64>| us.map_or_else(|| "0".to_owned(), |us| shortest(milliseconds::exact(us)));
    let content = if line.requests == 0 { "0".to_owned() } else { shortest(line.mean_content_bytes()) };
    [
        line.requests.to_string(),
        line.failures.to_string(),
        columns.value_us(&line.latency, 0.5).map_or_else(|| "0".to_owned(), |us| milliseconds::as_json(us).to_string()),
        shortest(line.latency.mean_us().unwrap_or(0.0) / 1e3),
        exact(line.latency.min_us()),
        exact(line.latency.max_us()),
        content,
    ]
}

fn percentiles(requests: u64, latency: &Histogram, columns: &Columns) -> impl Iterator<Item = String> {
    columns
        .values_us(latency)
        .map(move |us| if requests == 0 { unknown() } else { milliseconds::whole(us).to_string() })
}

pub(super) fn header<T: Into<String>>(titles: impl IntoIterator<Item = T>) -> String {
    text(std::iter::once(titles.into_iter().map(T::into).collect()))
}

/// Rows as text with CRLF, quoted where a field needs it.
pub(super) fn text(rows: impl Iterator<Item = Vec<String>>) -> String {
    let mut writer = ::csv::WriterBuilder::new().terminator(::csv::Terminator::CRLF).from_writer(Vec::new());
    for row in rows {
        writer.write_record(&row).expect("rows are of equal length and memory takes all of them");
    }
    let bytes = writer.into_inner().expect("memory takes all rows");
    String::from_utf8(bytes).expect("fields are UTF-8, and so are quotes and commas")
}
