//! Drills on a cluster that others run.

use std::rc::Rc;

use akrida_api::{Drill, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_os::stdio::print_all;
use anyhow::Context;

use crate::command::DrillCommand;
use crate::report::{DrillReport, Outcome, table};
use crate::runner::DrillRunner;
use crate::{plan, restore};

/// Does the drills. What they cost is noted in the run that goes on, if there is one. The runner is the caller's,
/// which cleans up after an interrupt too.
pub(crate) async fn drill(
    masters: &[MasterUrl],
    balancer: Option<MasterUrl>,
    command: &DrillCommand,
    runner: &mut Option<DrillRunner>,
    report: &mut DrillReport,
) -> anyhow::Result<()> {
    let client = Rc::new(ClusterClient::new(masters.to_vec(), RetryPolicy::default()));
    let mut run = None;
    if command.has_faults() {
        let status = client.status().await?;
        run = plan::choose_run(&status, command.run)?;
        *runner =
            Some(DrillRunner::prepare(Rc::clone(&client), masters.to_vec(), balancer, command.faults(), run).await?);
        let readiness = status.readiness.map(|readiness| readiness.to_text() + "\n");
        print_all(readiness.unwrap_or_default() + &table::head())?;
    }
    for (round, drill) in command.turns() {
        let context = || format!("{drill}, round {round}");
        let Some(runner) = runner.as_ref().filter(|_| drill != Drill::Restore) else {
            let outcome =
                restore::drill(command.backup.as_deref(), Some(&client), round).await.with_context(context)?;
            report.record(Outcome::Restore(outcome))?;
            continue;
        };
        let outcome = runner.drill(drill, round, run).await.with_context(context)?;
        let note = outcome.note(&report.goals);
        report.record(Outcome::Fault(Box::new(outcome)))?;
        if let Some(run) = run
            && let Err(error) = client.note_drill(run, &note).await
        {
            tracing::warn!(%run, "cannot record the drill in the run: {error}");
        }
    }
    Ok(())
}
