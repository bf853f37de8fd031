//! `akrida runs`: lists, shows, compares, exports and stops the runs of a cluster.

use std::path::Path;

use akrida_api::{MasterUrl, run_id};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::verdict::{Exit, reason_of_others};
use akrida_model::ids::RunId;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::compare::Comparison;
use akrida_report::csv::CsvWriter;
use akrida_report::file::replace;
use akrida_report::html::{self, Theme};
use akrida_report::{json, junit, summary};
use akrida_run::outputs;
use akrida_state::view::RunView;
use anyhow::Context;

use super::{ask, runs_text};
use crate::cli::{ExportTo, RunsCommand};

/// Does what was asked of the runs of a cluster.
pub(super) fn carry_out(masters: Vec<MasterUrl>, command: &RunsCommand) -> anyhow::Result<Exit> {
    ask(masters, RetryPolicy::default(), async |client| done(client, command).await)
}

async fn done(client: &ClusterClient, command: &RunsCommand) -> anyhow::Result<Exit> {
    match command {
        RunsCommand::List { json: true } => print_all(format!("{:#}\n", serde_json::to_value(client.runs().await?)?))?,
        RunsCommand::List { json: false } => print_all(runs_text::list(&client.runs().await?))?,
        RunsCommand::Show { run, json: true } => print_all(summary::to_text(&view(client, run).await?))?,
        RunsCommand::Show { run, json: false } => {
            print_all(outputs::summary_text(&view(client, run).await?))?;
        }
        RunsCommand::Compare { base, new, tolerance, json } => {
            let comparison = Comparison::of(&view(client, base).await?, &view(client, new).await?, *tolerance);
            print_all(if *json { format!("{:#}\n", comparison.to_json()) } else { comparison.to_text() })?;
            if comparison.has_regressed() || comparison.has_no_base() {
                return Ok(Exit::Failed { code: 1 });
            }
        }
        RunsCommand::Export { run, to } => export(&client.view_with_series(named(client, run).await?).await?, to)?,
        RunsCommand::Stop { run } => client.stop(named(client, run).await?).await?,
    }
    Ok(Exit::Passed)
}

async fn view(client: &ClusterClient, name: &str) -> anyhow::Result<RunView> {
    Ok(client.view(named(client, name).await?).await?)
}

/// The run of this id, or the newest or the one before it.
async fn named(client: &ClusterClient, name: &str) -> anyhow::Result<RunId> {
    let back = match name {
        "latest" => 0,
        "previous" => 1,
        id => return run_id(id).with_context(|| format!("{id:?} is no run; allowed: an id, latest, previous")),
    };
    let runs = client.runs().await?;
    let listed = runs.get(back).with_context(|| format!("there is no {name} run"))?;
    run_id(&listed.id).with_context(|| format!("the cluster calls a run {:?}", listed.id))
}

fn export(view: &RunView, to: &ExportTo) -> anyhow::Result<()> {
    let write = |file: Option<&Path>, content: &dyn Fn() -> anyhow::Result<String>| match file {
        Some(file) => Ok(replace(file, content()?.as_bytes())?),
        None => anyhow::Ok(()),
    };
    if let Some(prefix) = &to.csv {
        CsvWriter::write_past(prefix, view, to.csv_full_history)?;
        view.series_unavailable().into_iter().for_each(|reason| print_to_stderr(&format!("{reason}\n")));
    }
    write(to.summary_json.as_deref(), &|| Ok(summary::to_text(view)))?;
    write(to.json_file.as_deref(), &|| Ok(json::to_text(view)))?;
    write(to.junit.as_deref(), &|| Ok(junit::to_text(view, reason_of_others(view).as_deref())))?;
    write(to.html.as_deref(), &|| Ok(html::report(view, None, Theme::default())?))
}
