//! Statistics, percentiles and errors as aligned text.

use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{EndpointView, ErrorView};

use super::{Rates, printable};
use crate::fit::{Fit, Layout};
use crate::milliseconds;
use crate::numbers::finite;
use crate::percentiles::Columns;
use crate::table::Column;

/// Locust's width of the type column.
const TYPE_WIDTH: usize = 8;
/// Locust's width of the name column of the requests table.
const REQUESTS_NAME_WIDTH: usize = 76;
/// Locust's width of the name column of the percentiles table.
const PERCENTILES_NAME_WIDTH: usize = 80;
/// The longest line of the error report in Locust's layout without a terminal.
const ERRORS_LINE_WIDTH: usize = 160;

const REQUESTS_FIT: Fit =
    Fit { dropped: &["failures/s", "Min", "Avg", "Max", "Type"], shortened: &["Type", "Name"], wrapped: &[] };

const PERCENTILES_FIT: Fit =
    Fit { dropped: &["66%", "80%", "98%", "99.99%", "75%", "# reqs", "99.9%", "90%", "100%", "Type"], ..REQUESTS_FIT };

const COMBINED_FIT: Fit =
    Fit { dropped: &["66%", "80%", "98%", "99.99%", "75%", "Min", "99.9%", "90%", "Avg", "Type"], ..REQUESTS_FIT };

/// What [`requests`] and [`percentiles`] have, in one compact table.
pub(super) fn combined(
    lines: &[EndpointView],
    total: Option<&EndpointView>,
    columns: &Columns,
    layout: Layout,
) -> String {
    let first = ["# reqs", "# fails", "Avg", "Min"].map(str::to_owned);
    let titles = first.into_iter().chain(columns.titles()).chain(["req/s".to_owned()]).collect();
    let cells = |line: &EndpointView| {
        let [requests, failures, mean, min, _, _, rps, _] = request_cells(line, Rates::WholeRun, columns);
        let times = columns.values_us(&line.latency).map(milliseconds::for_table);
        [requests, failures, mean, min].into_iter().chain(times).chain([rps]).collect()
    };
    Table::from_lines(lines.iter(), total, titles, Vec::new(), cells).to_compact_text(COMBINED_FIT, layout)
}

/// Requests, failures, times and rates of each line, and of all together if there is a total.
pub(super) fn requests(
    lines: &[EndpointView],
    total: Option<&EndpointView>,
    rates: Rates,
    columns: &Columns,
    layout: Layout,
) -> String {
    const TITLES: [&str; 8] = ["# reqs", "# fails", "Avg", "Min", "Max", "Med", "req/s", "failures/s"];
    const WIDTHS: [usize; 8] = [7, 12, 7, 7, 7, 7, 7, 11];
    let cells = |line: &EndpointView| request_cells(line, rates, columns).into();
    let table = Table::from_lines(lines.iter(), total, TITLES.map(str::to_owned).into(), WIDTHS.into(), cells);
    let widths = table.widths();
    let [kind, reqs, fails, avg, min, max, med, rps, failed] = std::array::from_fn(|at| widths[at]);
    let others = kind + reqs + fails + avg + min + max + med + rps + failed + 11;
    let name = table.name_width(others, REQUESTS_NAME_WIDTH, layout);
    let separator = [kind, name, reqs, fails + 1, avg, min, max, med, rps + 1, failed].map(|width| "-".repeat(width));
    let text = table.to_text(name, &separator.join("|"), |label, cells| {
        let [c_reqs, c_fails, c_avg, c_min, c_max, c_med, c_rps, c_failed] = std::array::from_fn(|at| &cells[at]);
        format!(
            "{label} {c_reqs:>reqs$} {c_fails:>fails$} |{c_avg:>avg$} {c_min:>min$} {c_max:>max$}{c_med:>med$} | \
             {c_rps:>rps$} {c_failed:>failed$}"
        )
    });
    if layout.fits(&text) { text } else { table.to_compact_text(REQUESTS_FIT, layout) }
}

/// Percentiles of a latency of each line that has samples of it, and of all together if there is a total.
pub(super) fn percentiles(
    title: &str,
    lines: &[EndpointView],
    total: Option<&EndpointView>,
    latency: impl Fn(&EndpointView) -> Option<&Histogram>,
    columns: &Columns,
    layout: Layout,
) -> String {
    let titles = Vec::from_iter(columns.titles().chain(["# reqs".to_owned()]));
    let mut widths = vec![6; titles.len()];
    widths[0] = 8;
    let sampled = |line: &&EndpointView| latency(line).is_some_and(|latency| !latency.is_empty());
    let cells = |line: &EndpointView| {
        let times = latency(line).into_iter().flat_map(|latency| columns.values_us(latency));
        times.map(milliseconds::for_table).chain([line.requests.to_string()]).collect()
    };
    let table = Table::from_lines(lines.iter().filter(sampled), total.filter(sampled), titles, widths, cells);
    let all = table.widths();
    let others = all.iter().map(|width| width + 1).sum::<usize>();
    let name = table.name_width(others, PERCENTILES_NAME_WIDTH, layout);
    let (kind, figures) = (all[0], &all[1..]);
    let separator: Vec<_> = [kind, name].iter().chain(figures).map(|width| "-".repeat(*width)).collect();
    let body = table.to_text(name, &separator.join("|"), |label, cells| {
        let cells = cells.iter().zip(figures).map(|(cell, width)| format!(" {cell:>width$}"));
        label.to_owned() + &cells.collect::<String>()
    });
    let body = if layout.fits(&body) { body } else { table.to_compact_text(PERCENTILES_FIT, layout) };
    format!("{title}\n{body}")
}

/// What went wrong, and how often.
pub(super) fn list_errors<'e>(errors: impl Iterator<Item = &'e ErrorView>) -> Vec<(u64, String)> {
    let rows = errors.map(|error| {
        let method = if error.method.is_empty() { String::new() } else { format!("{} ", error.method) };
        (error.occurrences, format!("{method}{}: {}", error.name, error.error))
    });
    rows.collect()
}

/// A table of counts and texts.
pub(super) fn occurrences(title: &str, column: &str, rows: Vec<(u64, String)>, layout: Layout) -> String {
    let line_width = match layout {
        Layout::Pipe => ERRORS_LINE_WIDTH,
        Layout::Terminal { columns } => columns.clamp(40, ERRORS_LINE_WIDTH),
    };
    let separator = format!("{}|{}\n", "-".repeat(18), "-".repeat(line_width - 19));
    let rows = rows.iter().map(|(count, text)| format!("{count:<18} {}\n", printable(text))).collect::<String>();
    format!("{title}\n{:<18} {column}\n{separator}{rows}{separator}", "# occurrences")
}

fn request_cells(line: &EndpointView, rates: Rates, columns: &Columns) -> [String; 8] {
    let time = |us: Option<u64>| milliseconds::for_table(us.unwrap_or(0));
    let (rps, failures_per_s) = match rates {
        Rates::Current => (line.current_rps, line.current_failures_per_s),
        Rates::WholeRun => (line.total_rps, line.total_failures_per_s),
    };
    [
        line.requests.to_string(),
        format!("{}({:.2}%)", line.failures, line.fail_ratio() * 100.0),
        time(mean_us(&line.latency)),
        time(line.latency.min_us()),
        time(line.latency.max_us()),
        time(columns.value_us(&line.latency, 0.5)),
        format!("{:.2}", finite(rps)),
        format!("{:.2}", finite(failures_per_s)),
    ]
}

fn mean_us(histogram: &Histogram) -> Option<u64> {
    histogram.mean_us().map(|us| us.round() as u64)
}

/// Rows of a type, a name and values.
struct Table {
    titles: Vec<String>,
    rows: Vec<Row>,
    total: Option<Row>,
    least_widths: Vec<usize>,
}

struct Row {
    kind: String,
    name: String,
    cells: Vec<String>,
}

impl Table {
    fn from_lines<'a>(
        lines: impl Iterator<Item = &'a EndpointView>,
        total: Option<&EndpointView>,
        titles: Vec<String>,
        least_widths: Vec<usize>,
        cells: impl Fn(&EndpointView) -> Vec<String>,
    ) -> Self {
        let row = |line: &EndpointView| Row {
            kind: printable(&line.method),
            name: printable(&line.name),
            cells: cells(line),
        };
        Self { titles, rows: lines.map(row).collect(), total: total.map(row), least_widths }
    }

    fn all_rows(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().chain(&self.total)
    }

    /// The width of the name column, beside which a line needs `others` characters and which Locust makes `usual` wide.
    fn name_width(&self, others: usize, usual: usize, layout: Layout) -> usize {
        let least = match layout {
            Layout::Pipe => usual,
            Layout::Terminal { columns } => columns.saturating_sub(others).clamp("Name".len(), usual),
        };
        self.all_rows().map(|row| row.name.chars().count()).fold(least, usize::max)
    }

    /// The same parts as [`Self::to_text`], in columns that are no wider than they need be.
    fn to_compact_text(&self, fit: Fit, layout: Layout) -> String {
        let cells = |kind: &str, name: &str, cells: &[String]| -> Vec<String> {
            [kind.to_owned(), name.to_owned()].into_iter().chain(cells.iter().cloned()).collect()
        };
        let rows = self.all_rows().map(|row| cells(&row.kind, &row.name, &row.cells));
        let rows: Vec<_> = std::iter::once(cells("Type", "Name", &self.titles)).chain(rows).collect();
        let columns = [[Column::TEXT; 2].as_slice(), &vec![Column::right(0, 2); self.titles.len()]].concat();
        let text = fit.render(&columns, &rows, layout);
        let mut lines: Vec<_> = text.lines().collect();
        let separator = "-".repeat(lines[0].len());
        if self.total.is_some() {
            lines.insert(lines.len() - 1, &separator);
        }
        lines.insert(1, &separator);
        lines.join("\n") + "\n"
    }

    /// The width of the type column and of each value column: Locust's, or what the longest cell needs.
    fn widths(&self) -> Vec<usize> {
        let kind = self.all_rows().map(|row| row.kind.chars().count()).max().unwrap_or(0);
        let mut widths = vec![kind.max(TYPE_WIDTH); self.titles.len() + 1];
        for (at, width) in widths.iter_mut().skip(1).enumerate() {
            let longest = self.all_rows().map(|row| row.cells[at].len()).max().unwrap_or(0);
            *width = longest.max(self.least_widths[at]);
        }
        widths
    }

    /// Title, separator, rows, separator, total.
    fn to_text(&self, name_width: usize, separator: &str, figures: impl Fn(&str, &[String]) -> String) -> String {
        let kind_width = self.widths()[0];
        let line = |kind: &str, name: &str, cells: &[String]| {
            figures(&format!("{kind:<kind_width$} {name:<name_width$}"), cells) + "\n"
        };
        let mut text = line("Type", "Name", &self.titles);
        text += &format!("{separator}\n");
        self.rows.iter().for_each(|row| text += &line(&row.kind, &row.name, &row.cells));
        if let Some(total) = &self.total {
            text += &format!("{separator}\n{}", line(&total.kind, &total.name, &total.cells));
        }
        text
    }
}
