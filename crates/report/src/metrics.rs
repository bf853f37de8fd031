//! Custom and built-in metrics, as the console and the CSV files show them.

use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics};
use akrida_results::view::RunView;

use crate::fit::{Fit, Layout};
use crate::table::Column;

/// The columns of [`rows`].
pub(crate) const TITLES: [&str; 13] =
    ["Name", "Type", "Unit", "Count", "Value", "Sum", "Min", "Mean", "50%", "90%", "95%", "99%", "Max"];

/// Columns of text, before those of numbers.
const TEXT_COLUMNS: usize = 3;

const FIT: Fit =
    Fit { dropped: &["Sum", "90%", "Type", "Min", "99%", "50%", "Max", "Count"], shortened: &["Name"], wrapped: &[] };

/// The statistics that a metric has, depending on its kind.
pub(crate) struct Figures {
    /// A counter's total, a rate's share or a gauge's last value.
    pub(crate) value: Option<Fixed>,
    pub(crate) sum: Option<Fixed>,
    pub(crate) min: Option<Fixed>,
    pub(crate) mean: Option<Fixed>,
    pub(crate) max: Option<Fixed>,
}

impl Figures {
    pub(crate) fn from_values(values: &MetricValues) -> Self {
        let (sum, min, mean, max) = (Some(values.sum()), values.min(), values.mean(), values.max());
        let none = Self { value: None, sum: None, min: None, mean: None, max: None };
        match values.kind() {
            MetricKind::Counter => Self { value: sum, ..none },
            MetricKind::Rate => Self { value: mean, sum, ..none },
            MetricKind::Gauge => Self { value: values.last(), min, max, ..none },
            MetricKind::Trend | MetricKind::Time => Self { value: None, sum, min, mean, max },
        }
    }
}

/// A row for each metric, with exact numbers: times in milliseconds, shares in percent.
pub(crate) fn rows(metrics: &Metrics) -> Vec<Vec<String>> {
    let row = |name: &str, values: &MetricValues| {
        let (unit, value_scale, scale) = match values.kind() {
            MetricKind::Time => ("ms", 1, 1_000),
            MetricKind::Rate => ("%", 100, 1),
            _ => ("", 1, 1),
        };
        let text = |number: Option<Fixed>, scale: i128| {
            number.map_or_else(String::new, |number| Fixed(number.0.saturating_mul(scale)).to_string())
        };
        let Figures { value, sum, min, mean, max } = Figures::from_values(values);
        let [p50, p90, p95, p99] = [50_000, 90_000, 95_000, 99_000].map(|at| values.percentile(at));
        let mut row = [name, values.kind().as_str(), unit].map(str::to_owned).to_vec();
        row.extend([values.count().to_string(), text(value, value_scale)]);
        row.extend([sum, min, mean, p50, p90, p95, p99, max].map(|number| text(number, scale)));
        row
    };
    metrics.0.iter().map(|(name, values)| row(name, values)).collect()
}

/// The table on the console; nothing without metrics.
pub(crate) fn console(view: &RunView, layout: Layout) -> String {
    if view.metrics.is_empty() {
        return String::new();
    }
    let columns: [Column; TITLES.len()] =
        std::array::from_fn(|at| if at < TEXT_COLUMNS { Column::TEXT } else { Column::right(0, 2) });
    let titles = TITLES.map(str::to_owned).to_vec();
    let mut rows: Vec<_> = std::iter::once(titles).chain(rows(&view.metrics)).collect();
    rows.iter_mut().flat_map(|row| &mut row[TEXT_COLUMNS..]).for_each(round);
    format!("Metrics\n{}\n", FIT.render(&columns, &rows, layout))
}

/// To two decimals, from 1 on. Smaller numbers have few enough digits.
fn round(cell: &mut String) {
    let has_more = cell.split_once('.').is_some_and(|(_, decimals)| decimals.len() > 2);
    if let Some(number) = cell.parse::<f64>().ok().filter(|number| has_more && (1.0..1e12).contains(&number.abs())) {
        *cell = ((number * 100.0).round() / 100.0).to_string();
    }
}

#[cfg(test)]
mod tests {
    use akrida_criteria::threshold::quantity::Quantity;
    use akrida_criteria::threshold::result::{ThresholdResult, Verdict};
    use serde_json::json;

    use super::*;
    use crate::{console, csv, html, sample_view, summary};

    #[test]
    fn the_console_rounds_long_fractions() {
        let mut cells = ["185.333333", "19.99", "0.000125", "-1.999", "Mean"].map(str::to_owned);
        cells.iter_mut().for_each(round);
        assert_eq!(cells, ["185.33", "19.99", "0.000125", "-2", "Mean"]);
    }

    fn view() -> RunView {
        let mut view = sample_view::small();
        for (name, kind, numbers) in [
            ("balance", MetricKind::Gauge, &["5", "-0.25"][..]),
            ("first_event <b>,x", MetricKind::Time, &["0.25", "0.5"]),
            ("in_stock", MetricKind::Rate, &["1", "0", "1", "1"]),
            ("revenue", MetricKind::Counter, &["19.99", "0.01"]),
            ("unused", MetricKind::Trend, &[]),
        ] {
            let mut values = MetricValues::new(kind);
            numbers.iter().for_each(|number| values.record(number.parse().expect(number), 0));
            view.metrics.0.insert(name.into(), values);
        }
        let (text, observed) = ("value(balance) > -1".into(), Some(Quantity::decimal(Fixed(-250_000))));
        view.thresholds =
            vec![ThresholdResult { text, verdict: Verdict::Passed, observed, violation: None, reason: None }];
        view
    }

    #[test]
    fn tables_have_the_figures_of_each_kind() {
        let expected = "Name,Type,Unit,Count,Value,Sum,Min,Mean,50%,90%,95%,99%,Max\r\n\
                        balance,gauge,,2,-0.25,,-0.25,,,,,,5\r\n\
                        \"first_event <b>,x\",trend,ms,2,,750,250,375,250,500,500,500,500\r\n\
                        in_stock,rate,%,4,75,3,,,,,,,\r\n\
                        revenue,counter,,2,20,,,,,,,,\r\n\
                        unused,trend,,0,,0,,,,,,,\r\n";
        assert_eq!(csv::metrics(&view()), expected);
        let printed = console::summary(&view(), Layout::Pipe);
        assert!(printed.lines().any(|line| line.split_whitespace().eq(["revenue", "counter", "2", "20"])), "{printed}");
        let narrow = Layout::Terminal { columns: 60 };
        assert!(narrow.fits(&console::periodic(&view(), &Default::default(), narrow)));
        let page = html::report(&view(), None, html::Theme::default()).expect("renders");
        assert!(page.contains("<h2>Metrics</h2>") && page.contains("first_event &lt;b&gt;,x"), "{page}");
        assert!([">375 ms<", ">75.0 %<", ">-0.25<"].iter().all(|cell| page.contains(cell)), "{page}");
    }

    #[test]
    fn the_summary_has_them_as_its_schema_describes() {
        let summary = summary::summary(&view());
        assert_eq!(summary::tests::problems(&summary), [""; 0]);
        assert_eq!(crate::live_run::live_run(&view())["metrics"], summary["metrics"]);
        let of = |at: usize, key: &str| summary["metrics"][at][key].as_f64();
        assert_eq!(
            [of(0, "value"), of(1, "p50"), of(2, "value"), of(3, "per_s")],
            [-0.25, 250_000.0, 0.75, 5.0].map(Some)
        );
        let threshold = &summary["thresholds"][0];
        assert_eq!([&threshold["observed"], &threshold["limit"]["value"]], [&json!(-0.25), &json!(-1.0)]);
    }
}
