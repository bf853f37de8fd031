//! Internal to Akrida: its interface may change in any release.
//!
//! `akrida drill`: injects faults into a cluster's masters and workers, one kind after another, and measures their
//! impact from the outside. `akrida-drill` judges the measurements.
//!
//! - [`local`], `deployed`: drills on a cluster that is started for them, and on one that others run
//! - `runner`: one drill: a control window, the fault, and the time until the cluster has recovered
//! - `plan`: which nodes a drill takes down
//! - `roster`: which master is at which address
//! - `probe`: what observes the cluster meanwhile
//! - `restore`: the drill that restores a backup
//! - `report`: the table, and the report files

mod command;
mod deployed;
pub mod local;
mod plan;
mod probe;
mod report;
mod restore;
mod roster;
mod runner;

use akrida_cluster::exit::Exit;
use akrida_kind::logging;
use akrida_kind::options::Log;
use akrida_os::shutdown::unless_interrupted;
use akrida_os::stdio::{print_all, print_to_stderr};

pub use self::command::{DrillCommand, DrillSite};
use self::report::{DrillReport, files, table};

/// Does the drills, prints a line for each, and judges them.
///
/// # Errors
/// A report cannot be written.
pub fn run(command: DrillCommand) -> anyhow::Result<Exit> {
    logging::start(&Log::default(), std::io::stderr())?;
    files::check(&command)?;
    let mut report = DrillReport { goals: command.goals, outcomes: Vec::new(), error: None };
    let done = actix_rt::System::new().block_on(async {
        match &command.site {
            DrillSite::Local(balancer) => unless_interrupted(local::drill(&command, *balancer, &mut report)).await,
            DrillSite::Cluster { masters, balancer } => {
                let mut runner = None;
                let drills = deployed::drill(masters, balancer.clone(), &command, &mut runner, &mut report);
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
    files::write(&command, &report).and(printed)?;
    Ok(if report.has_passed() { Exit::Passed } else { Exit::Failed { code: 1 } })
}
