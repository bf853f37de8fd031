//! The lines after Locust's tables: transactions, exceptions, thresholds, the verdict and its notices.

use std::collections::BTreeSet;

use akrida_analysis::comparison::Comparison;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::plan::arrivals::Distribution;
use akrida_model::stats::metrics::builtin::SENT_BEFORE_RESET;
use akrida_notice::{Code, Level};
use akrida_results::headline::Headline;
use akrida_results::view::{ArrivalsView, RunView};
use akrida_text::excerpt::summary;
use akrida_text::numbers::count_of;

use super::{Extent, Rates, brief, printable, tables};
use crate::failure_groups::{describe, describe_time};
use crate::fit::Layout;
use crate::percentiles::Columns;
use crate::{answer, client_paths, compare, drill_text, load_text, loads, validity_text};

const LABEL_WIDTH: usize = 18;

/// Reasons for leaving the fast path that are printed; the summary file has all.
const FALLBACKS_SHOWN: usize = 5;

/// The same for names with unanswered requests.
const UNANSWERED_SHOWN: usize = 10;

/// The same for the addresses of servers.
const ADDRESSES_SHOWN: usize = 10;

/// The same for groups of failures.
const FAILURE_GROUPS_SHOWN: usize = 10;

const SLOWEST_SHOWN: usize = 3;

pub(super) fn block(view: &RunView, columns: &Columns, layout: Layout, extent: Extent) -> String {
    let mut text = String::new();
    if !view.groups.is_empty() {
        text += "Transactions (not part of the aggregate)\n";
        text += &match extent {
            Extent::Whole => tables::requests(&view.groups, None, Rates::WholeRun, columns, layout),
            Extent::Brief => brief::table(&view.groups, None, columns, layout),
        };
        text += "\n";
    }
    text += &crate::metrics::console(view, layout);
    text += &crate::replay::to_text(view, layout);
    if !view.exceptions.is_empty() {
        let rows = view.exceptions.iter().map(|exception| (exception.count, exception.message.to_string()));
        let rows = if extent == Extent::Brief { brief::select_frequent(rows.collect()) } else { rows.collect() };
        text += &tables::occurrences("Exceptions", "Message", rows, layout);
        text += "\n";
    }
    text += &layout.wrap(&failure_groups(view), 6);
    text.extend(view.search.as_ref().map(|search| crate::search::to_text(search, layout)));
    text += &layout.wrap(&thresholds(view), 4);
    text.extend(view.comparison().map(|result| comparison(result, view, layout)));
    text + &layout.wrap(&labelled_lines(view, layout, extent), LABEL_WIDTH + 3)
}

fn failure_groups(view: &RunView) -> String {
    if view.failure_groups.is_empty() {
        return String::new();
    }
    let mut text = "Failures by cause\n".to_owned();
    for group in view.failure_groups.iter().take(FAILURE_GROUPS_SHOWN) {
        text += &format!("  {}\n", printable(&describe(group, view)));
        for reason in &group.reasons {
            text += &format!("    response {}: {}\n", describe_time(reason), printable(&reason.text));
        }
    }
    if let more @ 1.. = view.failure_groups.len().saturating_sub(FAILURE_GROUPS_SHOWN) {
        text += &format!("  and {more} more, which --html and --summary-json list\n");
    }
    text + "\n"
}

/// The brief form leaves out what its table or the evidence shows as well.
fn labelled_lines(view: &RunView, layout: Layout, extent: Extent) -> String {
    let (mut text, is_whole) = (capacity(view), extent == Extent::Whole);
    let slowest = if is_whole || view.endpoints.len() > SLOWEST_SHOWN { SLOWEST_SHOWN } else { 0 };
    for (at, (name, figures)) in crate::culprits::list_slowest(view, slowest).iter().enumerate() {
        text += &line(if at == 0 { "Slowest endpoints" } else { "" }, &printable(&format!("{name}: {figures}")));
    }
    text += &load_text::warm_up(view).map_or_else(|| reset(view), |warm_up| line("Warm-up", &warm_up));
    let shown_loads = view.loads.iter().filter(|_| is_whole || view.loads.len() > 1);
    text.extend(shown_loads.map(|load| line("Load", &printable(&loads::in_words(load)))));
    for (at, sentence) in crate::replay::summary(view).iter().enumerate() {
        text += &line(if at == 0 { "Replay" } else { "" }, &printable(sentence));
    }
    let is_complete = view.loads.iter().filter_map(|load| load.iterations).all(|all| all.completed == all.planned);
    let iterations = loads::iterations_in_words(view).filter(|_| is_whole || !is_complete);
    text.extend(iterations.map(|counts| line("Iterations", &printable(&counts))));
    let arrivals = view.arrivals.filter(|all| is_whole || [all.late, all.dropped, all.missed] != [0; 3]);
    text.extend(arrivals.map(|arrivals| line("Arrivals", &arrivals_text(arrivals))));
    text.extend(describe_service_time(view).filter(|_| !is_whole).map(|times| line("Service time", &times)));
    let lag = view.schedule_lag.as_ref().and_then(load_text::schedule_lag).filter(|_| is_whole);
    text += &lag.map_or_else(String::new, |lag| line("Schedule lag", &lag));
    text.extend(crate::origin::facts(&view.run.origin).map(|(label, fact)| line(label, &printable(&fact))));
    if is_whole || view.http_exchanges != view.total.requests {
        text += &line("HTTP exchanges", &view.http_exchanges.to_string());
    }
    if is_whole || view.interrupted > 0 {
        text += &line("Interrupted", &view.interrupted.to_string());
    }
    text += &unanswered(view);
    if let count @ 1.. = SENT_BEFORE_RESET.count_in(&view.builtins) {
        text += &line("Left out", &format!("{}, sent before the statistics began", count_of(count, "request")));
    }
    text += &addresses(view);
    text += &locust_client(view);
    text += &generator_errors(view);
    text.extend(crate::hooks::lines(&view.hooks).iter().map(|(label, hook)| line(label, &printable(hook))));
    text += &left_out(view);
    text += &drills(view);
    text.extend(view.seed.map(|seed| line("Seed", &seed.to_string())));
    if let Some(Headline { word, level, .. }) = Headline::from_view(view) {
        text += &line("Result", &layout.paint(&word.to_uppercase(), level));
    }
    text += &line("Verdict", view.verdict.as_str());
    for (at, evidence) in crate::evidence::lines(view).iter().enumerate() {
        text += &line(if at == 0 { "Evidence" } else { "" }, &printable(evidence));
    }
    let verdict = view.validity.verdict;
    text += &line("Validity", &format!("{}: {}", verdict.as_str(), validity_text::meaning(verdict)));
    text += &notices(view);
    for (at, finding) in view.findings().iter().enumerate() {
        text += &line(if at == 0 { "Findings" } else { "" }, &printable(&finding.text));
    }
    text
}

fn describe_service_time(view: &RunView) -> Option<String> {
    let latency = view.total.service_latency.as_ref().filter(|_| view.arrivals.is_some())?;
    let at = |quantile| latency.quantile_us(quantile).map(crate::milliseconds::for_table);
    Some(format!("p50 {} ms, p95 {} ms, p99 {} ms, from sending", at(0.5)?, at(0.95)?, at(0.99)?))
}

fn notices(view: &RunView) -> String {
    let notices = view.notices();
    let hint = notices.first().map(|first| format!("'akrida explain {}' has the remedy", first.code.as_str()));
    let hint = hint.filter(|_| notices[0].level < Level::Note && notices[0].code != Code::Other);
    let lines = notices.iter().map(|notice| printable(&notice.to_string())).chain(hint);
    lines.enumerate().map(|(at, text)| line(if at == 0 { "Notices" } else { "" }, &text)).collect()
}

fn comparison(comparison: &Comparison, view: &RunView, layout: Layout) -> String {
    let sides =
        view.old_side.iter().flat_map(|old| comparison.runs.iter().cloned().chain(crate::old_side::list_failures(old)));
    let caveats = comparison.caveats.iter().skip(1).map(|caveat| format!("Caveat: {caveat}"));
    let remarks: String =
        sides.chain(caveats).chain(compare::remarks(comparison)).map(|line| printable(&line) + "\n").collect();
    format!(
        "Comparison with {}\n{}{}{remarks}\n",
        comparison.name_base(),
        answer::render_headline(&Headline::from_comparison(comparison), layout),
        compare::render_table(comparison, layout)
    )
}

/// The result of a search, or how far it has come.
pub(super) fn capacity(view: &RunView) -> String {
    view.search.as_ref().map_or_else(String::new, |search| line("Capacity", &printable(&search.conclusion())))
}

/// A line for each threshold, with a mark in front of those that were not kept.
fn thresholds(view: &RunView) -> String {
    if view.thresholds.is_empty() {
        return String::new();
    }
    let mark = |kept| if kept { ' ' } else { '!' };
    let results = view.thresholds.iter();
    let lines =
        results.map(|result| format!("{} {}\n", mark(result.verdict.is_kept()), printable(&result.to_string())));
    format!("{}\n{}\n", load_text::thresholds_title(view), lines.chain(explain_unsent(view)).collect::<String>())
}

/// Without this, the share of failures in a threshold contradicts that in the table.
fn explain_unsent(view: &RunView) -> Option<String> {
    let is_of_failures = |text: &str| parse(text, Options::default()).is_ok_and(|one| one.metric.is_of_failures());
    (view.thresholds.iter().any(|result| is_of_failures(&result.text))
        && view.notices().iter().any(|notice| notice.code == Code::RequestsUnsent))
    .then(|| "  Thresholds also count unsent requests as failures; the tables have only sent ones\n".to_owned())
}

/// What was measured before a reset is in no table, and may be what a threshold would have found.
fn reset(view: &RunView) -> String {
    if view.run.statistics_since_unix_ms == view.run.started_unix_ms {
        return String::new();
    }
    line("Reset", &format!("the results cover the last {:.1} s, since the statistics were reset", view.elapsed_s))
}

fn arrivals_text(arrivals: ArrivalsView) -> String {
    let ArrivalsView { due, started, late, dropped, missed, .. } = arrivals;
    let about = match arrivals.distribution {
        Distribution::Uniform => "",
        Distribution::Poisson => "about ",
    };
    format!("{about}{due} due, {started} started, {late} late, {dropped} dropped, {missed} missed")
}

fn unanswered(view: &RunView) -> String {
    let rows = crate::unanswered::rows(view);
    let mut text: String = rows.iter().take(UNANSWERED_SHOWN).map(|row| line("", &printable(&row.to_text()))).collect();
    if rows.len() > UNANSWERED_SHOWN {
        text += &line("", &format!("and {} more; --summary-json has all names", rows.len() - UNANSWERED_SHOWN));
    }
    text
}

fn addresses(view: &RunView) -> String {
    let mut lines = crate::servers::lines(view);
    if lines.len() > ADDRESSES_SHOWN {
        let more = lines.split_off(ADDRESSES_SHOWN).len();
        lines.push(format!("and {more} more; --summary-json has all addresses"));
    }
    lines.iter().enumerate().map(|(at, text)| line(if at == 0 { "Addresses" } else { "" }, &printable(text))).collect()
}

fn locust_client(view: &RunView) -> String {
    let Some(shares) = client_paths::shares(&view.client_paths) else { return String::new() };
    let mut text = line("Locust client", &shares);
    let fallbacks = client_paths::fallbacks(&view.client_paths);
    for fallback in fallbacks.iter().take(FALLBACKS_SHOWN) {
        text += &line("", &format!("{} {}: {}", fallback.path.as_str(), fallback.requests, printable(fallback.reason)));
    }
    if fallbacks.len() > FALLBACKS_SHOWN {
        text += &line("", &format!("and {} more; --summary-json has all reasons", fallbacks.len() - FALLBACKS_SHOWN));
    }
    text
}

fn generator_errors(view: &RunView) -> String {
    let sum = view.generator_errors.iter().map(|(_, count)| *count).fold(0, u64::saturating_add);
    if sum == 0 {
        return String::new();
    }
    let kinds: Vec<_> =
        view.generator_errors.iter().map(|(kind, count)| format!("{} {count}", printable(kind))).collect();
    line("Generator errors", &format!("{sum} ({})", kinds.join(", ")))
}

/// What was done to the cluster on purpose.
fn drills(view: &RunView) -> String {
    let lines = view.incidents.drills.iter().enumerate();
    let text = |drill| printable(&drill_text::cost(drill));
    lines.map(|(number, drill)| line(if number == 0 { "Drills" } else { "" }, &text(drill))).collect()
}

/// A reason of several lines, such as a traceback, is printed in full for the first worker that has it.
fn left_out(view: &RunView) -> String {
    let (mut text, mut printed) = (String::new(), BTreeSet::new());
    for (worker, reason) in &view.incidents.excluded_workers {
        let label = if text.is_empty() { "Excluded" } else { "" };
        let reason = if printed.insert(reason) { reason.clone() } else { summary(reason) };
        let mut lines = reason.lines();
        text += &line(label, &printable(&format!("{worker}: {}", lines.next().unwrap_or_default())));
        text.extend(lines.map(|rest| line("", &format!("  {}", printable(rest)))));
    }
    text
}

fn line(label: &str, value: &str) -> String {
    format!("{label:<LABEL_WIDTH$} {value}\n")
}
