//! The leader's work on schedules: it queues the occurrences that are due, and reports those that it cannot.

use std::sync::Arc;
use std::time::Duration;

use actix_rt::task::spawn_blocking;
use akrida_api::schedules::{check_end, start_of};
use akrida_cluster::schedules::{Due, find_due};
use akrida_model::ids::RunId;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::command::{Command, RunSpec};
use akrida_state::schedules::{ScheduleChange, ScheduleSpec};
use akrida_text::one_line::one_line;
use akrida_web::{BuildSpec, ControlError, LibraryControl};
use tokio::time::sleep;

use crate::master::control::Control;
use crate::master::status::steady_clock::Steadiness;

const POLL: Duration = Duration::from_millis(500);

pub(super) async fn follow(build: BuildSpec, control: Arc<Control>) {
    loop {
        sleep(POLL).await;
        // A master that has just started must not miss occurrences.
        if !control.raft_status().borrow().leads() || !control.trusts_clock(Steadiness::Unproven) {
            continue;
        }
        let schedules = control.inspect(|snapshot| snapshot.core.map(|_| snapshot.state.schedules().clone())).await;
        for (name, schedule) in schedules.ok().flatten().unwrap_or_default() {
            if let Some(due) = find_due(&schedule, now_unix_ms())
                && let Err(error) = settle(&name, &schedule.spec, due, &build, &control).await
            {
                tracing::debug!(schedule = &*name, %error, "retrying");
            }
        }
    }
}

async fn settle(
    name: &Arc<str>,
    schedule: &ScheduleSpec,
    due: Due,
    build: &BuildSpec,
    control: &Control,
) -> Result<(), ControlError> {
    let start = match due.missed {
        Some(reason) => Err(reason),
        None => match prepare(schedule, Arc::clone(build), control).await {
            Err(error) if error.may_pass() => return Err(error),
            prepared => prepared.map_err(|error| one_line(&error.to_string())),
        },
    };
    let run = RunId(fastrand::u64(..));
    let change = ScheduleChange::Settle { span: due.span, run, start };
    control.propose(Command::Schedule { name: Arc::clone(name), change }).await?;
    match control.inspect(move |snapshot| snapshot.state.find_unstarted(run).cloned()).await? {
        Some(missed) => tracing::warn!(schedule = &**name, "occurrence missed: {}", missed.reason),
        None => tracing::info!(schedule = &**name, %run, "occurrence submitted"),
    }
    Ok(())
}

async fn prepare(schedule: &ScheduleSpec, build: BuildSpec, control: &Control) -> Result<Box<RunSpec>, ControlError> {
    control.may_start().await?;
    let (named, _) = control.named_scenario(Arc::clone(&schedule.scenario)).await?;
    control.files().secure(&named.saved.bundle.chunks().collect::<Vec<_>>()).await?;
    let start = start_of(schedule, named.saved).map_err(ControlError::Impossible)?;
    let built = spawn_blocking(move || build(&start)).await.map_err(|_| ControlError::Unavailable)?;
    let mut spec = built.and_then(check_end).map_err(ControlError::Impossible)?;
    spec.provenance.iter_mut().for_each(|provenance| provenance.owner = Some(schedule.owner.clone()));
    let mut spec = control.with_pinned_baseline(control.encrypt_run(Box::new(spec)).await?).await?;
    if control.inspect(|snapshot| snapshot.state.cluster_version()).await? < RELEASE_0_5 {
        spec.downgrade_notices();
    }
    Ok(spec)
}
