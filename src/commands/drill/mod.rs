//! `akrida drill`: injects faults into a cluster's masters and workers, one kind after another, and measures their
//! impact from the outside.
//!
//! - `runner`: one drill: a control window, the fault, and the time until the cluster has recovered
//! - `leader_probe`: continuously polls which master is leader and which workers are attached
//! - `balancer_probe`: sends requests through a load balancer
//! - `listener`: follows the live feed as the web UI does
//! - `local`: a local cluster, target and run for the drill; `local_balancer` stands in front of it
//! - `plan`: which nodes a drill takes down
//! - `restore`: the drill that restores a backup
//! - `roster`: which master is at which address

mod balancer_probe;
mod leader_probe;
mod listener;
mod local;
mod local_balancer;
mod plan;
mod restore;
mod roster;
mod runner;

use std::path::{Path, PathBuf};
use std::rc::Rc;

use akrida_api::{Drill, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_kind::logging;
use akrida_kind::options::Log;
use akrida_os::shutdown::unless_interrupted;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::file::{check_writable, replace};
use anyhow::{Context, bail};

use self::runner::DrillRunner;
use crate::cli::{DrillCommand, DrillSite};
use crate::drill::report::{DrillReport, Outcome};
use crate::drill::{html, json, table};

/// Does the drills, prints a line for each, and judges them.
pub(super) fn run(command: DrillCommand) -> anyhow::Result<Exit> {
    logging::start(&Log::default(), std::io::stderr())?;
    check_report_files(&command)?;
    let mut report = DrillReport { goals: command.goals, outcomes: Vec::new(), error: None };
    let done = actix_rt::System::new().block_on(async {
        match &command.site {
            DrillSite::Local(balancer) => unless_interrupted(local::drill(&command, *balancer, &mut report)).await,
            DrillSite::Cluster { masters, balancer } => {
                let mut runner = None;
                let drills = drill_cluster(masters, balancer.clone(), &command, &mut runner, &mut report);
                let done = unless_interrupted(drills).await;
                let Some(runner) = runner else { return done };
                done.and(unless_interrupted(runner.clean_up()).await)
            }
        }
    });
    report.error = done.err().map(|error| format!("{error:#}"));
    let printed = match &report.error {
        None => print_all(table::summary(&report)),
        Some(error) => {
            print_to_stderr(&format!("akrida: {error}\n"));
            Ok(())
        }
    };
    let written = [
        write(command.json.as_deref(), || Ok(format!("{:#}\n", json::report(&report)))),
        write(command.junit.as_deref(), || Ok(report.to_junit())),
        write(command.html.as_deref(), || Ok(html::render(&report)?)),
    ];
    written.into_iter().chain([printed]).collect::<anyhow::Result<()>>()?;
    Ok(if report.has_passed() { Exit::Passed } else { Exit::Failed { code: 1 } })
}

/// Fails if a report could not be written, or would replace the backup or another report.
fn check_report_files(command: &DrillCommand) -> anyhow::Result<()> {
    let mut taken = Vec::from_iter(command.backup.as_deref().and_then(resolve).map(|backup| ("--backup", backup)));
    for (flag, file) in [("--json", &command.json), ("--html", &command.html), ("--junit", &command.junit)] {
        let Some(file) = file else { continue };
        check_writable(file).context(flag)?;
        let Some(resolved) = resolve(file) else { continue };
        if let Some((other, _)) = taken.iter().find(|(_, known)| *known == resolved) {
            bail!("{flag} and {other} name the same file, {}", file.display());
        }
        taken.push((flag, resolved));
    }
    Ok(())
}

/// The path of a plain file without links, whether or not it exists yet. `None` for a device or a pipe.
fn resolve(file: &Path) -> Option<PathBuf> {
    if file.exists() {
        return file.canonicalize().ok().filter(|found| found.is_file());
    }
    let mut file = std::path::absolute(file).ok()?;
    if let Ok(target) = file.read_link() {
        file = file.parent()?.join(target);
    }
    Some(file.parent()?.canonicalize().ok()?.join(file.file_name()?))
}

fn write(file: Option<&Path>, render: impl FnOnce() -> anyhow::Result<String>) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    replace(file, render()?.as_bytes()).with_context(|| format!("{} was not written", file.display()))
}

/// Drills on a cluster that others run. What they cost is noted in the run that goes on, if there is one. The runner is
/// the caller's, which cleans up after an interrupt too.
async fn drill_cluster(
    masters: &[MasterUrl],
    balancer: Option<MasterUrl>,
    command: &DrillCommand,
    runner: &mut Option<DrillRunner>,
    report: &mut DrillReport,
) -> anyhow::Result<()> {
    let client = Rc::new(ClusterClient::new(masters.to_vec(), RetryPolicy::default()));
    let mut run = None;
    if command.has_faults() {
        run = plan::choose_run(&client.status().await?, command.run)?;
        *runner =
            Some(DrillRunner::prepare(Rc::clone(&client), masters.to_vec(), balancer, command.faults(), run).await?);
        print_all(table::head())?;
    }
    for (round, drill) in turns(command) {
        let context = || format!("{drill}, round {round}");
        let Some(runner) = runner.as_ref().filter(|_| drill != Drill::Restore) else {
            let outcome =
                restore::drill(command.backup.as_deref(), Some(&client), round).await.with_context(context)?;
            record(Outcome::Restore(outcome), report)?;
            continue;
        };
        let outcome = runner.drill(drill, round, run).await.with_context(context)?;
        let note = outcome.note(report.goals.missed_by(&outcome).is_empty());
        record(Outcome::Fault(Box::new(outcome)), report)?;
        if let Some(run) = run
            && let Err(error) = client.note_drill(run, &note).await
        {
            tracing::warn!(%run, "cannot record the drill in the run: {error}");
        }
    }
    Ok(())
}

/// Keeps a finished drill, whatever becomes of the later ones, and prints its line.
fn record(outcome: Outcome, report: &mut DrillReport) -> anyhow::Result<()> {
    let row = table::row(&outcome, &report.goals);
    report.outcomes.push(outcome);
    print_all(row)
}

fn turns(command: &DrillCommand) -> impl Iterator<Item = (u32, Drill)> {
    (1..=command.rounds).flat_map(move |round| command.drills.iter().map(move |drill| (round, *drill)))
}
