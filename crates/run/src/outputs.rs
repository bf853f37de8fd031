//! The files of a run, and what is printed at its end.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use akrida_kind::Test;
use akrida_kind::options::{RunOptions, SPAN_MAX};
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_push::otlp::Exporter;
use akrida_report::csv::CsvWriter;
use akrida_report::file::{check_writable, replace};
use akrida_report::fit::Layout;
use akrida_report::html::{self, Theme};
use akrida_report::percentiles::Columns;
use akrida_report::{console, json, junit, markdown, summary};
use akrida_results::view::{RunInfo, RunView};
use akrida_scenario::model::Scenario;
use akrida_scenario::ratio::Ratios;

use crate::run_group::RunGroup;

/// How often a table is printed and the CSV files are written, as in Locust.
pub(crate) const TABLE_EVERY: Duration = Duration::from_secs(2);
const CSV_EVERY: Duration = Duration::from_secs(1);

/// Writes what the options ask for.
pub struct Outputs {
    /// It may write reports of its own.
    test: Arc<dyn Test>,
    csv: Option<CsvWriter>,
    /// Dropping it waits for the final export.
    otlp: Option<Exporter>,
    pub(crate) columns: Columns,
    pub(crate) table_every: Duration,
    pub(crate) csv_every: Duration,
}

impl Outputs {
    /// Creates the files that grow with the run, and makes sure that the others can be written at its end.
    pub fn open(test: &Arc<dyn Test>, options: &RunOptions) -> anyhow::Result<Self> {
        let wanted = &options.outputs;
        let otlp = Exporter::start(&wanted.otlp)?;
        // A directory whose name has placeholders for the run's values is not known yet.
        let html = wanted.html.as_ref().filter(|file| file.parent().is_none_or(|directory| !has_gaps(directory)));
        let at_the_end = [
            html,
            wanted.json_file.as_ref(),
            wanted.summary_json.as_ref(),
            wanted.junit.as_ref(),
            wanted.markdown.as_ref(),
        ];
        at_the_end.into_iter().flatten().try_for_each(|file| check_writable(file))?;
        let csv = wanted.csv_prefix.as_deref();
        let settings = &options.locust.stats_settings;
        let quantiles = settings.percentiles.clone().unwrap_or(Columns::default().quantiles);
        let columns = Columns { quantiles, is_as_in_locust: options.locust.is_drop_in };
        let csv = csv.map(|prefix| CsvWriter::create(prefix, wanted.csv_full_history, columns.clone())).transpose()?;
        let to_interval = |seconds: f64| Duration::from_secs_f64(seconds.clamp(1.0, SPAN_MAX.as_secs_f64()));
        Ok(Self {
            test: Arc::clone(test),
            csv,
            otlp,
            columns,
            table_every: settings.console_interval_s.map_or(TABLE_EVERY, to_interval),
            csv_every: settings.csv_interval_s.map_or(CSV_EVERY, to_interval),
        })
    }

    /// Whether anything is written or exported while the run is active.
    #[must_use]
    pub fn follows_figures(&self) -> bool {
        self.csv.is_some() || self.otlp.is_some()
    }

    /// Hands a view to the OTLP exporter, without waiting for it.
    pub fn export(&mut self, view: &Arc<RunView>, group: &impl RunGroup) {
        if let Some(exporter) = self.otlp.as_ref().filter(|_| group.is_exporter()) {
            exporter.submit(view);
        }
    }

    /// Exports no further run.
    pub fn stop_exporting(&mut self) {
        self.otlp = None;
    }

    /// Brings the growing files up to date. A disk that fails in mid-run is reported, and the run goes on.
    pub fn update(&mut self, view: &RunView) {
        if let Some(Err(error)) = self.csv.as_mut().map(|csv| csv.write(view)) {
            tracing::error!(%error, "statistics were not written");
        }
    }

    /// Writes the reports that Locust has while a locustfile ends. [`Self::finish`] writes them again, with the verdict,
    /// and reports any error.
    pub(crate) fn write_for_listeners(&mut self, view: &RunView, scenario: &Scenario, options: &RunOptions) {
        self.update(view);
        let _ = write(options.outputs.json_file.as_deref(), || Ok(json::to_text(view)));
        let _ = write_html(view, scenario, options);
    }

    /// Writes everything of a finished run. What fails does not keep the rest from being written; the error names all
    /// of it. Locust's CSV and JSON are made of `tables`.
    pub(crate) fn finish(
        &mut self,
        view: &RunView,
        tables: &RunView,
        scenario: &Scenario,
        options: &RunOptions,
    ) -> anyhow::Result<()> {
        // As in the script's own program, a failure of these changes no exit code.
        if let Err(error) = self.test.write_reports(view, options) {
            print_to_stderr(&format!("akrida: {error:#}\n"));
        }
        let wanted = &options.outputs;
        let written = [
            if wanted.json_stdout { print_all(json::to_text(tables)) } else { Ok(()) },
            self.csv.as_mut().map_or(Ok(()), |csv| Ok(csv.write(tables)?)),
            write(wanted.summary_json.as_deref(), || Ok(summary::to_text(view))),
            write(wanted.junit.as_deref(), || Ok(junit::to_text(view))),
            write(wanted.markdown.as_deref(), || Ok(markdown::of_run(view))),
            write(wanted.json_file.as_deref(), || Ok(json::to_text(tables))),
            write_html(view, scenario, options),
        ];
        let failed = written.into_iter().filter_map(|written| Some(format!("{:#}", written.err()?)));
        let failed = failed.collect::<Vec<_>>().join("\n");
        anyhow::ensure!(failed.is_empty(), failed);
        Ok(())
    }
}

impl std::fmt::Debug for Outputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Outputs").finish_non_exhaustive()
    }
}

/// Writes a file if it is wanted.
///
/// # Errors
/// It cannot be made or written.
pub fn write(file: Option<&Path>, content: impl FnOnce() -> anyhow::Result<String>) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    Ok(replace(file, content()?.as_bytes())?)
}

fn write_html(view: &RunView, scenario: &Scenario, options: &RunOptions) -> anyhow::Result<()> {
    let file = options.outputs.html.as_deref().map(|name| report_name(name, &view.run));
    let ratios = ratios(view, scenario).map(|ratios| ratios.to_json());
    write(file.as_deref(), || Ok(html::report(view, ratios.as_ref(), Theme::default())?))
}

/// Placeholders for the run's values in the file name of its report.
const GAPS: [&str; 3] = ["{u}", "{r}", "{t}"];

fn has_gaps(name: &Path) -> bool {
    GAPS.iter().any(|gap| name.to_string_lossy().contains(gap))
}

/// The name of a report: with users, spawn rate and run time in seconds, if there is one, where gaps are.
fn report_name(name: &Path, run: &RunInfo) -> PathBuf {
    if !has_gaps(name) {
        return name.to_owned();
    }
    let figures = [Some(run.users_max as f64), Some(run.spawn_rate_per_s), run.run_time_s];
    let known = GAPS.into_iter().zip(figures).filter_map(|(gap, figure)| Some((gap, figure?.to_string())));
    known.fold(name.to_string_lossy().into_owned(), |name, (gap, figure)| name.replace(gap, &figure)).into()
}

/// The ratios of the users that existed, or of the weights when none did; `None` if they are not known.
pub fn ratios(view: &RunView, scenario: &Scenario) -> Option<Ratios> {
    if !scenario.classes.iter().map(|class| &class.name).eq(&view.run.classes) {
        return None;
    }
    let users = scenario.classes.iter().map(|class| {
        let of_class = view.users_per_class.iter().find(|(name, _)| *name == class.name);
        of_class.map_or(0.0, |(_, users)| *users as f64)
    });
    let users: Vec<f64> = users.collect();
    if users.iter().any(|users| *users > 0.0) {
        return Some(Ratios::compute(scenario, &users));
    }
    // Weights say nothing of classes that have their own loads.
    (view.loads.len() <= 1).then(|| Ratios::compute(scenario, &akrida_scenario::ratio::shares_by_weight(scenario)))
}

/// The table that is printed while a run lasts.
pub(crate) fn print_progress(view: &RunView, columns: &Columns) {
    print_to_stderr(&console::periodic(view, columns, Layout::of_stderr()));
}

/// The tables that are printed at the end.
pub fn print_summary(view: &RunView, columns: &Columns) {
    print_to_stderr(&console::render(view, columns, Layout::of_stderr()));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_report_has_the_figures_of_its_run() {
        let mut run = RunView::before_the_first().run;
        (run.users_max, run.spawn_rate_per_s, run.run_time_s) = (5, 0.5, Some(60.0));
        let name = |name: &str, run: &RunInfo| report_name(Path::new(name), run).display().to_string();
        assert_eq!(name("{u}_{r}_{t}.html", &run), "5_0.5_60.html");
        run.run_time_s = None;
        assert_eq!(name("{t}/{u}.html", &run), "{t}/5.html", "what is unknown stays");
        assert_eq!(name("report.html", &run), "report.html");
    }
}
