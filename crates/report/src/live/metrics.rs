//! Custom metrics in the live view: a line for each.

use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics};
use akrida_text::numbers::percent;
use unicode_width::UnicodeWidthStr;

use super::figures::{count, max_ms, quantile_ms};
use super::line::{Line, Style, left_aligned};

/// At most `rows` lines; the last one counts the metrics that do not fit.
pub(super) fn lines(metrics: &Metrics, columns: usize, rows: usize) -> Vec<Line> {
    let shown = if metrics.0.len() > rows { rows.saturating_sub(1) } else { metrics.0.len() };
    let name_columns = metrics.0.keys().take(shown).map(|name| name.width()).max().unwrap_or(0).min(columns / 2);
    let lines = metrics.0.iter().take(shown).map(|(name, values)| {
        Line::styled(Style::Dim, &left_aligned(name, name_columns))
            .and(Style::Plain, &format!("  {}", summarize(values)))
    });
    let hidden = metrics.0.len() - shown;
    let rest = (hidden > 0).then(|| Line::styled(Style::Dim, &format!("{hidden} metrics not shown")));
    lines.chain(rest).take(rows).collect()
}

fn summarize(values: &MetricValues) -> String {
    let number = |value: Option<Fixed>| value.map_or_else(|| "-".to_owned(), |value| value.to_string());
    match values.kind() {
        MetricKind::Counter => values.sum().to_string(),
        _ if values.count() == 0 => "-".to_owned(),
        MetricKind::Rate => {
            format!("{} of {}", percent(values.sum().to_f64() / values.count() as f64), count(values.count()))
        }
        MetricKind::Gauge => {
            let [last, min, max] = [values.last(), values.min(), values.max()].map(number);
            format!("{last}  min {min}  max {max}")
        }
        MetricKind::Trend => {
            let [p50, p95, max] = [values.percentile(50_000), values.percentile(95_000), values.max()].map(number);
            format!("p50 {p50}  p95 {p95}  max {max}")
        }
        MetricKind::Time => {
            let [p50, p95] = [0.5, 0.95].map(|quantile| quantile_ms(values.times(), quantile));
            format!("p50 {p50}  p95 {p95}  max {} ms", max_ms(values.times()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::frame::{Moment, frame, tests::view};

    fn screen(rows: u16) -> String {
        let mut view = view();
        for (name, kind, numbers) in [
            ("balance", MetricKind::Gauge, &["5", "-0.25"][..]),
            ("first_event /", MetricKind::Time, &["0.25", "0.5"]),
            ("in_stock", MetricKind::Rate, &["1", "0", "1", "1"]),
            ("items", MetricKind::Trend, &["3"]),
            ("revenue", MetricKind::Counter, &["19.99", "0.01"]),
            ("unused", MetricKind::Rate, &[]),
        ] {
            let mut values = MetricValues::new(kind);
            numbers.iter().for_each(|number| values.record(number.parse().expect(number), 0));
            view.metrics.0.insert(name.into(), values);
        }
        frame(&view, Moment::default(), (80, rows))
            .iter()
            .map(|line| line.text().trim_end().to_owned() + "\n")
            .collect()
    }

    #[test]
    fn each_kind_has_its_own_statistics() {
        let expected = "
balance        -0.25  min -0.25  max 5
first_event /  p50 250  p95 500  max 500 ms
in_stock       75.0 % of 4
items          p50 3  p95 3  max 3
revenue        20
unused         -
";
        assert!(screen(25).contains(expected), "{}", screen(25));
    }

    #[test]
    fn metrics_leave_room_for_endpoints_and_errors() {
        let screen = screen(22);
        for part in ["balance", "4 metrics not shown", "POST    /cart", "connection reset"] {
            assert!(screen.contains(part), "{part}: {screen}");
        }
    }
}
