//! The documents of a run that the web port serves, made by the code that writes them as files.

use std::sync::Arc;

use akrida_kind::bundle_file::ReadLarge;
use akrida_model::bundle::Bundle;
use akrida_report::{csv, exceptions, html, junit, markdown};
use akrida_results::view::RunView;
use akrida_run::{kinds, outputs};
use akrida_scenario::model::{Scenario, TaskBody, TaskSet};
use akrida_scenario::ratio::Ratios;
use akrida_text::url_credentials::without_login;
use akrida_web::{Document, DocumentSource, MakeDocument, RenderedDocument, Theme};
use jiff::Timestamp;
use serde_json::Value;

use super::scenario_cache::ScenarioCache;

/// The scenario that a bundle holds.
type Bundled<'a> = dyn Fn(&Bundle) -> anyhow::Result<Arc<Scenario>> + 'a;

/// Makes documents on a master that has large data files.
pub(crate) fn make_document_of(read_large: ReadLarge) -> MakeDocument {
    let kept = ScenarioCache::default();
    Arc::new(move |document, shown| {
        let bundled = |bundle: &Bundle| -> anyhow::Result<Arc<Scenario>> {
            if let Some(known) = kept.get(bundle) {
                return Ok(known);
            }
            let scenario = without_data(kinds::unpack(bundle, &read_large)?);
            kept.keep(bundle, &scenario);
            Ok(scenario)
        };
        let text = text_of(document, shown, &bundled).map_err(|error| format!("{error:#}"))?;
        Ok(RenderedDocument { text, file_name: file_name(document, shown, Timestamp::now()) })
    })
}

/// A scenario without its rows and the files that it sends, which may take much memory: ratios need only its tasks.
fn without_data(scenario: Arc<Scenario>) -> Arc<Scenario> {
    let mut scenario = Arc::unwrap_or_clone(scenario);
    scenario.feeders.clear();
    scenario.hooks.steps = Default::default();
    for class in &mut scenario.classes {
        [&mut class.on_start, &mut class.on_stop, &mut class.on_unauthorized].into_iter().for_each(Vec::clear);
        forget_steps(&mut class.tasks);
    }
    Arc::new(scenario)
}

fn forget_steps(set: &mut TaskSet) {
    for task in &mut set.tasks {
        match &mut task.body {
            TaskBody::Steps(steps) => steps.clear(),
            TaskBody::Set(set) => forget_steps(set),
            TaskBody::Native(_) => {}
        }
    }
}

fn text_of(document: Document, shown: &DocumentSource, bundled: &Bundled<'_>) -> anyhow::Result<String> {
    let before = shown.view.is_none().then(RunView::before_the_first);
    let view = shown.view.as_deref().or(before.as_ref()).expect("one of them is there");
    Ok(match document {
        Document::RequestsCsv => csv::stats(view, &akrida_report::percentiles::Columns::default()),
        Document::HistoryCsv => csv::history(view),
        Document::EndpointSeriesCsv => csv::endpoint_series(view),
        Document::WorkerSeriesCsv => csv::worker_series(view),
        Document::FailuresCsv => csv::failures(view),
        Document::ExceptionsCsv => csv::exceptions(view),
        Document::MetricsCsv => csv::metrics(view),
        Document::Exceptions => exceptions::exceptions(view).to_string(),
        Document::Tasks => tasks(shown, bundled)?.to_string(),
        Document::Ratios => {
            let ratios = ratios(view, shown.bundle.as_deref(), bundled)?;
            ratios.unwrap_or(Ratios { per_class: Vec::new(), total: Vec::new() }).to_json().to_string()
        }
        Document::Markdown => markdown::of_run(view),
        Document::Junit => junit::to_text(view),
        Document::Report(theme) => {
            let ratios = ratios(view, shown.bundle.as_deref(), bundled)?.map(|ratios| ratios.to_json());
            html::report(view, ratios.as_ref(), theme_of(theme))?
        }
    })
}

fn theme_of(theme: Theme) -> html::Theme {
    match theme {
        Theme::System => html::Theme::System,
        Theme::Light => html::Theme::Light,
        Theme::Dark => html::Theme::Dark,
    }
}

/// The ratios of the users that exist, as Locust has them: without users all classes have 0.
fn tasks(shown: &DocumentSource, bundled: &Bundled<'_>) -> anyhow::Result<Value> {
    let nothing = || Ratios { per_class: Vec::new(), total: Vec::new() };
    let Some(bundle) = &shown.bundle else { return Ok(nothing().to_json()) };
    let scenario = bundled(bundle)?;
    let is_known = |name: &Arc<str>| scenario.classes.iter().any(|class| class.name == *name);
    // Masters may have another scenario by now under the name of that of a run that is over.
    if shown.view.as_ref().is_some_and(|view| !view.run.classes.iter().all(is_known)) {
        return Ok(nothing().to_json());
    }
    let users = shown.view.as_ref().map_or_else(Vec::new, |view| view.users_per_class.clone());
    let shares: Vec<_> = scenario
        .classes
        .iter()
        .map(|class| users.iter().find(|(name, _)| *name == class.name).map_or(0.0, |(_, users)| *users as f64))
        .collect();
    Ok(Ratios::compute(&scenario, &shares).to_json())
}

/// The ratios for a report, if the scenario is still known.
fn ratios(view: &RunView, bundle: Option<&Bundle>, bundled: &Bundled<'_>) -> anyhow::Result<Option<Ratios>> {
    let Some(bundle) = bundle else { return Ok(None) };
    let scenario = bundled(bundle)?;
    Ok(outputs::ratios(view, &scenario))
}

/// Locust's file name for a saved document. It contains the start time of the statistics, or `now` if there are none.
/// Characters that would need quoting in a header, or are invalid in a file name, become `_`.
fn file_name(document: Document, shown: &DocumentSource, now: Timestamp) -> String {
    let (of_run, of_masters) = (shown.view.as_ref().map(|view| &view.run), shown.bundle.as_ref());
    let scenario = of_run.map(|run| &run.scenario).or(of_masters.map(|bundle| &bundle.name));
    let scenario = scenario.map_or("", |name| name.rsplit('/').next().unwrap_or(name));
    let host = of_run.and_then(|run| run.host.as_deref());
    let host = host.or(of_masters.and_then(|bundle| bundle.selection.host.as_deref()));
    let host = host.map(|host| format!("_{}", without_login(host))).unwrap_or_default();
    let since = of_run.and_then(|run| Timestamp::from_millisecond(run.statistics_since_unix_ms.cast_signed()).ok());
    let ending = match document {
        Document::RequestsCsv => "_requests.csv",
        Document::HistoryCsv => "_requests_full_history.csv",
        Document::EndpointSeriesCsv => "_endpoint_series.csv",
        Document::WorkerSeriesCsv => "_worker_series.csv",
        Document::FailuresCsv => "_failures.csv",
        Document::ExceptionsCsv => "_exceptions.csv",
        Document::MetricsCsv => "_metrics.csv",
        Document::Exceptions => "_exceptions.json",
        Document::Tasks | Document::Ratios => "_tasks.json",
        Document::Markdown => ".md",
        Document::Junit => "_junit.xml",
        Document::Report(_) => ".html",
    };
    let name = format!("Locust_{}_{scenario}{host}{ending}", since.unwrap_or(now).strftime("%Y-%m-%d-%Hh%M"));
    name.chars().map(|c| if c.is_ascii_alphanumeric() || ".-_".contains(c) { c } else { '_' }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_nothing_in_it_that_a_header_or_a_folder_would_mind() {
        let mut view = RunView::before_the_first();
        view.run.scenario = "dir/shop \"1\".yml".into();
        view.run.host = Some("http://127.0.0.1:9\r\nx: y".into());
        view.run.statistics_since_unix_ms = 1_795_557_476_700;
        let shown = DocumentSource { view: Some(view.into()), bundle: None };
        let at = "2026-11-26T00:53:28Z".parse().expect("a time");
        let expected = "Locust_2026-11-24-21h57_shop__1_.yml_http___127.0.0.1_9__x__y_requests.csv";
        assert_eq!(file_name(Document::RequestsCsv, &shown, at), expected);
        assert_eq!(
            file_name(Document::Report(Theme::Dark), &DocumentSource { view: None, bundle: None }, at),
            "Locust_2026-11-26-00h53_.html"
        );
    }
}
