//! The console output for a person at a terminal: one table, and of many names only the worst.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use akrida_results::view::{EndpointView, ErrorView, RunView};
use akrida_text::numbers::grouped;
use akrida_text::path_ids::collapse_name;

use super::{Extent, Rates, closing, opening, printable, tables};
use crate::fit::Layout;
use crate::load_text::LATENCY_FROM_DUE;
use crate::percentiles::Columns;

/// A table with more rows has only the worst.
const ROWS_MAX: usize = 20;
const WORST_SHOWN: usize = 10;

/// Names that differ only in an id, from which on they are an example of what to group.
const ALIKE_MIN: usize = 5;

pub(super) fn periodic(view: &RunView, columns: &Columns, layout: Layout) -> String {
    let lines = select_worst(&view.endpoints);
    tables::requests(&lines, Some(&view.total), Rates::Current, columns, layout)
        + &describe_selection(view.endpoints.len(), layout)
}

pub(super) fn summary(view: &RunView, columns: &Columns, layout: Layout) -> String {
    let due = view.arrivals.map(|_| format!(". {LATENCY_FROM_DUE}")).unwrap_or_default();
    let mut text = opening(view, layout) + &format!("Response times in ms{due}\n");
    text += &table(&view.endpoints, Some(&view.total).filter(|_| view.endpoints.len() != 1), columns, layout);
    text.extend(advise_grouping(&view.endpoints).map(|advice| layout.wrap(&advice, 0)));
    text += "\n";
    let has_cause = |error: &&ErrorView| {
        view.failure_groups.iter().any(|group| (&group.total.method, &group.total.name) == (&error.method, &error.name))
    };
    let errors = tables::list_errors(view.errors.iter().filter(|error| !has_cause(error)));
    if !errors.is_empty() {
        text += &(tables::occurrences("Error report", "Error", select_frequent(errors), layout) + "\n");
    }
    text + &closing::block(view, columns, layout, Extent::Brief)
}

pub(super) fn table(lines: &[EndpointView], total: Option<&EndpointView>, columns: &Columns, layout: Layout) -> String {
    tables::combined(&select_worst(lines), total, columns, layout) + &describe_selection(lines.len(), layout)
}

fn select_worst(lines: &[EndpointView]) -> Vec<EndpointView> {
    let mut ranked = Vec::from_iter(lines);
    if lines.len() > ROWS_MAX {
        ranked.sort_by_key(|line| Reverse((line.failures, line.latency.sum_us())));
        ranked.truncate(WORST_SHOWN);
    }
    ranked.into_iter().cloned().collect()
}

fn describe_selection(names: usize, layout: Layout) -> String {
    if names <= ROWS_MAX {
        return String::new();
    }
    let names = grouped(names);
    layout.wrap(
        &format!("The {WORST_SHOWN} of {names} names with most failures, then most time. --html and --csv have all.\n"),
        0,
    )
}

/// Of many rows the most frequent ones, and one for the rest.
pub(super) fn select_frequent(mut rows: Vec<(u64, String)>) -> Vec<(u64, String)> {
    if rows.len() > ROWS_MAX {
        rows.sort_by_key(|(count, _)| Reverse(*count));
        let rest = rows.split_off(WORST_SHOWN);
        let count = rest.iter().map(|(count, _)| *count).fold(0, u64::saturating_add);
        rows.push((count, format!("{} others, which --html and --csv list", grouped(rest.len()))));
    }
    rows
}

/// A test whose many names are deliberate needs no advice, unless they are hundreds.
fn advise_grouping(lines: &[EndpointView]) -> Option<String> {
    const HOW: &str = "name= in a locustfile, `name` in a scenario, the tag `name` in k6";
    let mut counts = BTreeMap::<String, usize>::new();
    lines.iter().for_each(|line| *counts.entry(collapse_name(&line.name)).or_default() += 1);
    match counts.into_iter().max_by_key(|(_, count)| *count).filter(|_| lines.len() > ROWS_MAX)? {
        (name, count @ ALIKE_MIN..) if name.contains('[') => Some(format!(
            "{} names are like {}. Give such requests one name: {HOW}.\n",
            grouped(count),
            printable(&name)
        )),
        _ if lines.len() >= 100 => Some(format!("Give requests that differ only in an id one name: {HOW}.\n")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::render;
    use crate::sample_view::{self, endpoint};

    const TERMINAL: Layout = Layout::Terminal { columns: 80 };

    fn with_products(count: u64) -> RunView {
        let product = |id| endpoint("GET", &format!("/products/{id}"), &[1_000 * id], usize::from(id == 3), 4.0);
        RunView { endpoints: (1..=count).map(product).collect(), errors: Vec::new(), ..sample_view::small() }
    }

    fn list_names(text: &str) -> Vec<&str> {
        text.lines().filter_map(|line| line.strip_prefix("GET ")?.split_whitespace().next()).collect()
    }

    #[test]
    fn one_table_has_counts_and_percentiles() {
        let text = summary(&sample_view::small(), &Columns::default(), TERMINAL);
        let row = |start: &str| {
            let line = text.lines().find(|line| line.starts_with(start)).expect(start);
            Vec::from_iter(line.split_whitespace()).join(" ")
        };
        assert_eq!(row("Type"), "Type Name # reqs # fails Avg 50% 90% 95% 99% 100% req/s");
        assert_eq!(row("POST"), "POST /slow/endpoint 3 2(66.67%) 217 220 331 331 331 331 0.75");
        assert!(TERMINAL.fits(&text) && text.contains("POST /slow/endpoint: timeout after 330 ms"), "{text}");
    }

    #[test]
    fn of_many_names_the_failing_and_the_slow_ones_are_shown_with_advice() {
        let text = summary(&with_products(350), &Columns::default(), TERMINAL);
        let names = list_names(&text);
        assert_eq!((names.len(), &names[..3]), (10, &["/products/3", "/products/350", "/products/349"][..]));
        assert!(text.contains("The 10 of 350 names") && text.contains("350 names are like /products/[id]."), "{text}");
        assert_eq!(list_names(&periodic(&with_products(350), &Columns::default(), TERMINAL)), names);

        let few = summary(&with_products(20), &Columns::default(), TERMINAL);
        assert!(list_names(&few).len() == 20 && !few.contains(" names"), "{few}");
    }

    #[test]
    fn pipes_and_the_name_locust_get_whole_tables() {
        let as_locust = Columns { is_as_in_locust: true, ..Columns::default() };
        for (columns, layout) in [(Columns::default(), Layout::Pipe), (as_locust, TERMINAL)] {
            assert_eq!(list_names(&render(&with_products(350), &columns, layout)).len(), 700);
        }
    }

    #[test]
    fn rare_errors_are_summed_up() {
        let rows = select_frequent((1..=30).map(|count| (count, format!("error {count}"))).collect());
        assert_eq!((rows.len(), rows[0].0), (11, 30));
        assert_eq!(rows[10], (210, "20 others, which --html and --csv list".to_owned()));
    }
}
