//! `akrida drill`: takes masters and workers of a cluster away, one way after the other, and measures from the outside what
//! that costs.
//!
//! - `course`: one drill: a control window, the fault, and the time until the cluster is whole again
//! - `leader_probe`: who leads and which workers are attached, looked at all the time
//! - `listener`: a page that follows the live feed
//! - `local`: a cluster, a target and a run of its own

mod course;
mod leader_probe;
mod listener;
mod local;

use std::rc::Rc;

use akrida_api::{Drill, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::verdict::Exit;
use akrida_os::shutdown::unless_told_to_end;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::file::replace;
use akrida_run::logging;
use akrida_run::options::Log;
use anyhow::Context;

use self::course::Course;
use crate::cli::DrillCommand;
use crate::drill::{Goals, Outcome, json, table};

/// Does the drills, prints a line for each, and judges them.
pub(super) fn run(command: DrillCommand) -> anyhow::Result<Exit> {
    logging::start(&Log::default(), std::io::stderr())?;
    let goals = Goals { leader_within: command.leader_within, load_at_least: command.load_at_least };
    let done = actix_rt::System::new().block_on(unless_told_to_end(async {
        match &command.masters {
            Some(masters) => on_cluster(masters.clone(), &command, &goals).await,
            None => local::drill(&command, &goals).await,
        }
    }));
    let outcomes = match done {
        Ok(outcomes) => outcomes,
        Err(error) => {
            print_to_stderr(&format!("akrida: {error:#}\n"));
            return Ok(Exit::Failed { code: 1 });
        }
    };
    print_all(table::summary(&outcomes, &goals))?;
    if let Some(file) = &command.json {
        let report = format!("{:#}\n", json::report(&outcomes, &goals));
        replace(file, report.as_bytes()).with_context(|| format!("{} was not written", file.display()))?;
    }
    let passed = outcomes.iter().all(|outcome| goals.missed_by(outcome).is_empty());
    Ok(if passed { Exit::Passed } else { Exit::Failed { code: 1 } })
}

/// Drills on a cluster that others run. What they cost is noted in the run that goes on, if there is one.
async fn on_cluster(masters: Vec<MasterUrl>, command: &DrillCommand, goals: &Goals) -> anyhow::Result<Vec<Outcome>> {
    let client = Rc::new(ClusterClient::new(masters.clone(), RetryPolicy::default()));
    let course = Course::new(Rc::clone(&client), masters);
    let mut outcomes = Vec::new();
    print_all(table::head())?;
    for (round, drill) in turns(command) {
        let run = course.active_run().await?;
        let outcome = course.drill(drill, round, run).await?;
        if let Some(run) = run
            && let Err(error) = client.note_drill(run, &outcome.note(goals.missed_by(&outcome).is_empty())).await
        {
            tracing::warn!(%run, "the run has no note of the drill: {error}");
        }
        print_all(table::row(&outcome, goals))?;
        outcomes.push(outcome);
    }
    Ok(outcomes)
}

fn turns(command: &DrillCommand) -> impl Iterator<Item = (u32, Drill)> {
    (1..=command.rounds).flat_map(move |round| command.drills.iter().map(move |drill| (round, *drill)))
}
