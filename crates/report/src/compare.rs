//! A comparison as text, and the rows that its other forms share.

use akrida_analysis::comparison::Comparison;
use akrida_analysis::figure_change::{FigureChange, Outcome};
use akrida_analysis::findings::FindingKind;

use crate::console::printable;
use crate::fit::{Fit, Layout};
use crate::table::Column;

const COLUMNS: usize = 7;

/// With more statistics than this, the console shows only the notable ones.
const ROWS_MAX: usize = 60;

const NAMES_MAX: usize = 20;

const FIT: Fit = Fit { dropped: &["INTERVAL"], shortened: &["NAME", "NOT JUDGED"], wrapped: &[] };

/// For the console: caveats first, and the result last.
#[must_use]
pub fn to_text(comparison: &Comparison, layout: Layout) -> String {
    let lines = |lines: Vec<String>| lines.iter().map(|line| printable(line) + "\n").collect::<String>();
    let caveats = comparison.caveats.iter().map(|caveat| format!("Caveat: {caveat}"));
    let metrics = comparison.metrics.iter().map(|metric| {
        let [base, new] = [metric.base, metric.new]
            .map(|value| value.map_or_else(|| "-".to_owned(), |value| ((value * 1e6).round() / 1e6).to_string()));
        vec![metric.name.clone(), metric.figure.clone(), base, new]
    });
    let metrics: Vec<_> = metrics.collect();
    // The headline has the regression.
    let explanations = comparison.findings.iter().filter(|finding| finding.kind != FindingKind::Regression);
    let findings = explanations.map(|finding| finding.text.clone());
    let parts = [
        lines(caveats.chain(comparison.runs.clone()).collect()),
        render_table(comparison, layout),
        if metrics.is_empty() {
            String::new()
        } else {
            FIT.render_with_headers(&["NOT JUDGED", "FIGURE", "BASELINE", "NEW"], &metrics, layout)
        },
        lines(remarks(comparison)),
        lines([headline(comparison)].into_iter().chain(findings).collect()),
    ];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n")
}

pub(crate) fn titles(comparison: &Comparison) -> [&'static str; COLUMNS] {
    ["Name", "Figure", if comparison.is_paired { "Old" } else { "Baseline" }, "New", "Change", "Interval", "Result"]
}

pub(crate) fn headline(comparison: &Comparison) -> String {
    format!("{}: {}", comparison.result.as_str().to_uppercase(), comparison.message)
}

/// Returns an empty string if the comparison has no statistics.
pub(crate) fn render_table(comparison: &Comparison, layout: Layout) -> String {
    let shown: Vec<_> = match comparison.figures.len() {
        0 => return String::new(),
        1..=ROWS_MAX => comparison.figures.iter().collect(),
        _ => comparison.notable().into_iter().take(ROWS_MAX).collect(),
    };
    let more = Some(comparison.figures.len() - shown.len())
        .filter(|more| *more > 0)
        .map(|more| format!("and {more} more figures, which --html has\n"));
    let columns: [_; COLUMNS] =
        std::array::from_fn(|at| if (2..6).contains(&at) { Column::right(0, 2) } else { Column::TEXT });
    let rows = [titles(comparison).map(str::to_uppercase)].into_iter().chain(shown.into_iter().map(cells));
    FIT.render(&columns, &rows.map(Vec::from).collect::<Vec<_>>(), layout) + &more.unwrap_or_default()
}

pub(crate) fn cells(figure: &FigureChange) -> [String; COLUMNS] {
    let [base, new] =
        [figure.base, figure.new].map(|value| value.map_or_else(|| "-".to_owned(), |value| figure.format_value(value)));
    let change = match (figure.change, figure.base) {
        (Some(change), _) => figure.format_change(change),
        (None, None) => "new".to_owned(),
        (None, Some(_)) => "gone".to_owned(),
    };
    let bounds = figure.interval.map(|bound| {
        bound.filter(|bound| !figure.is_relative || *bound > -1.0).map(|bound| figure.format_change(bound))
    });
    let interval = match bounds {
        [Some(lower), Some(upper)] => format!("{lower} to {upper}"),
        [Some(lower), None] => format!("{lower} or more"),
        [None, Some(upper)] => format!("up to {upper}"),
        [None, None] => "-".to_owned(),
    };
    let result = if figure.regression { "REGRESSED" } else { figure.result.map_or("not judged", Outcome::as_str) };
    [figure.endpoint.clone(), figure.figure.as_str().to_owned(), base, new, change, interval, result.to_owned()]
}

/// The names that came or went, and the notes.
pub(crate) fn remarks(comparison: &Comparison) -> Vec<String> {
    let names = [("Added", &comparison.added), ("Removed", &comparison.removed)]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(label, names)| {
            let (first, rest) = names.split_at(names.len().min(NAMES_MAX));
            let more = if rest.is_empty() { "" } else { ", …" };
            format!("{label} ({}): {}{more}", names.len(), first.join(", "))
        });
    names.chain(comparison.notes.iter().map(|note| format!("Note: {note}"))).collect()
}
