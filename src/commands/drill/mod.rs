//! `akrida drill`: injects faults into a cluster's masters and workers, one kind after another, and measures their
//! impact from the outside.
//!
//! - `runner`: one drill: a control window, the fault, and the time until the cluster has recovered
//! - `leader_probe`: continuously polls which master is leader and which workers are attached
//! - `listener`: follows the live feed as the web UI does
//! - `local`: a local cluster, target and run for the drill
//! - `plan`: which nodes a drill takes down
//! - `roster`: which master is at which address

mod leader_probe;
mod listener;
mod local;
mod plan;
mod roster;
mod runner;

use std::rc::Rc;

use akrida_api::{Drill, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_kind::logging;
use akrida_kind::options::Log;
use akrida_os::shutdown::unless_interrupted;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::file::{check_writable, replace};
use anyhow::Context;

use self::runner::DrillRunner;
use crate::cli::DrillCommand;
use crate::drill::{DrillOutcome, Goals, json, table};

/// Does the drills, prints a line for each, and judges them.
pub(super) fn run(command: DrillCommand) -> anyhow::Result<Exit> {
    logging::start(&Log::default(), std::io::stderr())?;
    let goals = Goals { leader_within: command.leader_within, load_at_least: command.load_at_least };
    if let Some(file) = &command.json {
        check_writable(file).context("--json")?;
    }
    let mut outcomes = Vec::new();
    let done = actix_rt::System::new().block_on(unless_interrupted(async {
        match &command.masters {
            Some(masters) => on_cluster(masters.clone(), &command, &goals, &mut outcomes).await,
            None => local::drill(&command, &goals, &mut outcomes).await,
        }
    }));
    let error = done.err().map(|error| format!("{error:#}"));
    let printed = match &error {
        None => print_all(table::summary(&outcomes, &goals)),
        Some(error) => {
            print_to_stderr(&format!("akrida: {error}\n"));
            Ok(())
        }
    };
    if let Some(file) = &command.json {
        let report = format!("{:#}\n", json::report(&outcomes, &goals, error.as_deref()));
        replace(file, report.as_bytes()).with_context(|| format!("{} was not written", file.display()))?;
    }
    printed?;
    let passed = error.is_none() && outcomes.iter().all(|outcome| goals.missed_by(outcome).is_empty());
    Ok(if passed { Exit::Passed } else { Exit::Failed { code: 1 } })
}

/// Drills on a cluster that others run. What they cost is noted in the run that goes on, if there is one.
async fn on_cluster(
    masters: Vec<MasterUrl>,
    command: &DrillCommand,
    goals: &Goals,
    outcomes: &mut Vec<DrillOutcome>,
) -> anyhow::Result<()> {
    let client = Rc::new(ClusterClient::new(masters.clone(), RetryPolicy::default()));
    let run = plan::choose_run(&client.status().await?, command.run)?;
    let drills = turns(command).map(|(_, drill)| drill);
    let runner = DrillRunner::prepare(Rc::clone(&client), masters, drills, run).await?;
    print_all(table::head())?;
    for (round, drill) in turns(command) {
        let context = || format!("{drill}, round {round}");
        if run.is_some() {
            plan::choose_run(&client.status().await?, run).with_context(context)?;
        }
        let outcome = runner.drill(drill, round, run).await.with_context(context)?;
        let note = outcome.note(goals.missed_by(&outcome).is_empty());
        record(outcome, goals, outcomes)?;
        if let Some(run) = run
            && let Err(error) = client.note_drill(run, &note).await
        {
            tracing::warn!(%run, "cannot record the drill in the run: {error}");
        }
    }
    Ok(())
}

/// Keeps a finished drill, whatever becomes of the later ones, and prints its line.
fn record(outcome: DrillOutcome, goals: &Goals, outcomes: &mut Vec<DrillOutcome>) -> anyhow::Result<()> {
    let row = table::row(&outcome, goals);
    outcomes.push(outcome);
    print_all(row)
}

fn turns(command: &DrillCommand) -> impl Iterator<Item = (u32, Drill)> {
    (1..=command.rounds).flat_map(move |round| command.drills.iter().map(move |drill| (round, *drill)))
}
