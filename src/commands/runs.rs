//! `akrida runs`: lists, shows, compares, exports, follows and stops the runs of a cluster.

use std::rc::Rc;

use akrida_api::RunParams;
use akrida_api::scenarios::{BASELINE, RepeatRun};
use akrida_api::{MasterUrl, RunListed, run_id};
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_model::ids::RunId;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::csv::CsvWriter;
use akrida_report::fit::Layout;
use akrida_report::html::{self, Theme};
use akrida_report::percentiles::Columns;
use akrida_report::{console, json, junit, markdown, summary};
use akrida_results::view::{RunView, Status};
use akrida_run::outputs::write;
use anyhow::{Context, bail, ensure};

use super::attend::{attend, require_gate};
use super::follow::follow;
use super::{ask, compare, runs_text, trend_text};
use crate::cli::{ExportTo, RunsCommand};

/// Does what was asked of the runs of a cluster.
pub(super) fn execute(masters: Vec<MasterUrl>, command: &RunsCommand) -> anyhow::Result<Exit> {
    ask(masters, RetryPolicy::default(), async |client| done(client, command).await)
}

async fn done(client: &Rc<ClusterClient>, command: &RunsCommand) -> anyhow::Result<Exit> {
    let layout = Layout::of_stdout();
    match command {
        RunsCommand::List { json: true } => print_all(format!("{:#}\n", serde_json::to_value(client.runs().await?)?))?,
        RunsCommand::List { json: false } => {
            let (runs, queue) = (client.runs().await?, client.queue().await?);
            print_all(runs_text::list(&runs, layout) + &runs_text::queue_section(&queue, layout))?;
        }
        RunsCommand::Queue { json: true } => {
            print_all(format!("{:#}\n", serde_json::to_value(client.queue().await?)?))?
        }
        RunsCommand::Queue { json: false } => print_all(runs_text::queue(&client.queue().await?, layout))?,
        RunsCommand::Cancel { run } => {
            let id =
                run_id(run).with_context(|| format!("invalid run {run:?}: expected an id from 'akrida runs queue'"))?;
            client.cancel(id).await?;
        }
        RunsCommand::Follow(arguments) => return follow(client, named(client, &arguments.run).await?, arguments).await,
        RunsCommand::Show { run, json: true } => print_all(summary::to_text(&view(client, run).await?))?,
        RunsCommand::Show { run, json: false } => {
            print_all(console::render(&view(client, run).await?, &Columns::default(), layout))?;
        }
        RunsCommand::Compare { base, new, options } => {
            let new = view(client, new).await?;
            let base = if base == BASELINE { baseline(client, &new).await? } else { view(client, base).await? };
            for active in [&base, &new].into_iter().filter(|view| view.status != Status::Stopped) {
                print_to_stderr(&format!(
                    "warning: run {} is still active; its results are incomplete\n",
                    active.run.id
                ));
            }
            let lacks_base = base.total.requests == 0 && new.total.requests > 0;
            return compare::report(&base.estimates(), &new.estimates(), options, lacks_base);
        }
        RunsCommand::Trend { scenario, run, json } => {
            let run = match run {
                Some(name) => Some(named(client, name).await?),
                None => None,
            };
            let trend = client.trend(scenario, run).await?;
            let has_runs = !trend.runs.is_empty() || !trend.evicted.is_empty();
            ensure!(has_runs, "no run of {scenario:?} has ended; 'akrida runs list' shows the scenarios");
            print_all(if *json {
                format!("{:#}\n", serde_json::to_value(&trend)?)
            } else {
                trend_text::table(&trend, layout)
            })?;
        }
        RunsCommand::Again { run, turn } => {
            let wait_for_turn_ms = turn.wait_for_turn.map(|time| time.as_millis() as u64);
            require_gate(client, &turn.gate).await?;
            let RunParams { exit_code_on_error, fail_on_invalid, strict, accept_gaps, fail_on, .. } =
                turn.gate.add_to(RunParams::default());
            let repeat = RepeatRun {
                wait_for_turn_ms,
                detach: turn.detach,
                user: super::local_user(),
                exit_code_on_error,
                fail_on_invalid,
                strict,
                accept_gaps,
                fail_on,
                may_be_stopped: false,
            };
            return attend(client, client.repeat(named(client, run).await?, &repeat), turn).await;
        }
        RunsCommand::Delete { run } => {
            // Not `latest`, which may be another team's by now.
            let id =
                run_id(run).with_context(|| format!("invalid run {run:?}: expected an id from 'akrida runs list'"))?;
            client.delete_run(id).await?;
        }
        RunsCommand::Pin { run } => client.set_baseline(named(client, run).await?, true).await?,
        RunsCommand::Unpin { run } => client.set_baseline(named(client, run).await?, false).await?,
        RunsCommand::Export { run, to } => {
            export(&client.view(named(client, run).await?, Detail::WithSeries).await?, to)?
        }
        RunsCommand::Stop { run } => client.stop(to_be_stopped(client, run.as_deref()).await?).await?,
    }
    Ok(Exit::Passed)
}

async fn view(client: &ClusterClient, name: &str) -> anyhow::Result<RunView> {
    let id = named(client, name).await?;
    let error = match client.view(id, Detail::Full).await {
        Ok(view) => return Ok(view),
        Err(error) => error,
    };
    let queue = client.queue().await.unwrap_or_default();
    match queue.iter().position(|entry| run_id(&entry.id) == Some(id)) {
        Some(ahead) => bail!("run {id} is queued at position {}; 'akrida runs follow {id}' waits for it", ahead + 1),
        None => Err(error.into()),
    }
}

/// The run to stop. With several active runs, an id is required.
async fn to_be_stopped(client: &ClusterClient, name: Option<&str>) -> anyhow::Result<RunId> {
    if let None | Some("latest" | "previous") = name {
        let runs = client.runs().await?;
        let active: Vec<_> = runs.iter().filter(|run| run.status != Status::Stopped.as_str()).collect();
        if let [_, _, ..] = active[..] {
            let listed: Vec<_> = active.iter().map(|run| format!("{} ({:?})", run.id, run.scenario)).collect();
            bail!("several runs are active; name the one to stop by its id: {}", listed.join(", "));
        }
        // From this list: another run may have started by the next one.
        if let (None, Some(listed)) = (name, active.first().copied().or(runs.first())) {
            return id_of(listed);
        }
        return find_back(&runs, name.unwrap_or("latest"));
    }
    named(client, name.unwrap_or_default()).await
}

/// The baseline of a run's scenario.
async fn baseline(client: &ClusterClient, run: &RunView) -> anyhow::Result<RunView> {
    let scenario = &run.run.scenario;
    let pinned = client.baseline_for(run.run.id).await?;
    view(client, &pinned.with_context(|| format!("{scenario} has no baseline; 'akrida runs pin RUN' sets one"))?).await
}

/// The run of this id, or the newest or the one before it.
async fn named(client: &ClusterClient, name: &str) -> anyhow::Result<RunId> {
    match name {
        "latest" | "previous" => find_back(&client.runs().await?, name),
        id => run_id(id).with_context(|| format!("invalid run {id:?}; allowed: an id, latest, previous")),
    }
}

/// The latest or the previous run of a list.
fn find_back(runs: &[RunListed], name: &str) -> anyhow::Result<RunId> {
    id_of(runs.get(usize::from(name == "previous")).with_context(|| format!("there is no {name} run"))?)
}

fn id_of(listed: &RunListed) -> anyhow::Result<RunId> {
    run_id(&listed.id).with_context(|| format!("the cluster returned an invalid run id {:?}", listed.id))
}

fn export(view: &RunView, to: &ExportTo) -> anyhow::Result<()> {
    if let Some(prefix) = &to.csv {
        CsvWriter::write_past(prefix, view, to.csv_full_history)?;
        view.series_unavailable().into_iter().for_each(|reason| print_to_stderr(&format!("{reason}\n")));
    }
    write(to.summary_json.as_deref(), || Ok(summary::to_text(view)))?;
    write(to.json_file.as_deref(), || Ok(json::to_text(view)))?;
    write(to.junit.as_deref(), || Ok(junit::to_text(view)))?;
    write(to.markdown.as_deref(), || Ok(markdown::of_run(view)))?;
    write(to.html.as_deref(), || Ok(html::report(view, None, Theme::default())?))
}
