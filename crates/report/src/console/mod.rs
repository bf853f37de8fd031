//! The console tables, in Locust's layout.
//!
//! Periodic tables show current rates, the final ones those of the whole run. Unlike in Locust, percentiles come from
//! the full histogram, times below 10 ms have decimals, columns widen to fit their content, and a closing block reports
//! the validity of the results. In an open model, where latency is measured from when a request was due, a second table
//! of percentiles measures from when it was sent.
//!
//! A terminal that is too narrow for Locust's layout gets compact tables, with fewer columns and shortened names. Where a
//! person reads it, [`render`] gives a brief form.

mod brief;
mod closing;
mod tables;
#[cfg(test)]
mod tests;

use akrida_results::headline::Headline;
use akrida_results::view::RunView;

use crate::answer;
use crate::fit::Layout;
use crate::load_text::{LATENCY_FROM_DUE, SERVICE_TIME};
use crate::percentiles::Columns;

/// Which rates a table shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rates {
    Current,
    WholeRun,
}

/// How much is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Extent {
    Whole,
    Brief,
}

impl Extent {
    /// The terminal of a CI job writes a log, which programs parse.
    fn choose(columns: &Columns, layout: Layout) -> Self {
        let is_watched = layout != Layout::Pipe && crate::live::is_wanted(|name| std::env::var(name).ok());
        if is_watched && !columns.is_as_in_locust { Self::Brief } else { Self::Whole }
    }
}

/// What is printed at the end of a run: the [`summary`], or its brief form.
#[must_use]
pub fn render(view: &RunView, columns: &Columns, layout: Layout) -> String {
    match Extent::choose(columns, layout) {
        Extent::Whole => summary_with(view, columns, layout),
        Extent::Brief => brief::summary(view, columns, layout),
    }
}

/// The table that is printed every few seconds while a run lasts.
#[must_use]
pub fn periodic(view: &RunView, columns: &Columns, layout: Layout) -> String {
    let table = match Extent::choose(columns, layout) {
        Extent::Whole => tables::requests(&view.endpoints, Some(&view.total), Rates::Current, columns, layout),
        Extent::Brief => brief::periodic(view, columns, layout),
    };
    table + &closing::capacity(view) + "\n" + &crate::metrics::console(view, layout)
}

/// All tables of an ended run, and its verdict.
#[must_use]
pub fn summary(view: &RunView, layout: Layout) -> String {
    summary_with(view, &Columns::default(), layout)
}

/// The same with other percentiles.
fn summary_with(view: &RunView, columns: &Columns, layout: Layout) -> String {
    let mut text = opening(view, layout);
    text += &tables::requests(&view.endpoints, Some(&view.total), Rates::WholeRun, columns, layout);
    text += "\n";
    text += &percentiles(view, columns, layout);
    text += "\n";
    if !view.errors.is_empty() {
        text += &tables::occurrences("Error report", "Error", tables::list_errors(view.errors.iter()), layout);
        text += "\n";
    }
    text + &closing::block(view, columns, layout, Extent::Whole)
}

/// The answer of a compared run, and where a failed run went wrong.
fn opening(view: &RunView, layout: Layout) -> String {
    let periods = crate::culprits::opening(view).map(|periods| printable(&periods));
    let Some(headline) = Headline::from_view(view) else {
        return periods.map_or_else(String::new, |periods| layout.wrap(&format!("FAILED: {periods}\n\n"), 8));
    };
    let periods = periods.map_or_else(String::new, |periods| layout.wrap(&format!("  {periods}\n"), 2));
    let time_lost = answer::render_time_lost(view.time_lost(), view.old_side.is_some(), layout);
    let parts = [answer::render_headline(&headline, layout) + &periods, time_lost];
    parts.into_iter().filter(|part| !part.is_empty()).map(|part| part + "\n").collect()
}

fn percentiles(view: &RunView, columns: &Columns, layout: Layout) -> String {
    let (lines, total) = (&view.endpoints, Some(&view.total));
    let from_due =
        tables::percentiles("Response time percentiles", lines, total, |line| Some(&line.latency), columns, layout);
    if view.arrivals.is_none() {
        return from_due;
    }
    let from_sent =
        tables::percentiles(SERVICE_TIME, lines, total, |line| line.service_latency.as_ref(), columns, layout);
    format!("{from_due}{LATENCY_FROM_DUE}\n\n{from_sent}")
}

/// The text with control characters made visible, since names and errors come from outside and could otherwise steer
/// the terminal or break the table.
pub(crate) fn printable(text: &str) -> String {
    let visible = |c: char| if c.is_control() { c.escape_default().to_string() } else { c.to_string() };
    text.chars().map(visible).collect()
}
