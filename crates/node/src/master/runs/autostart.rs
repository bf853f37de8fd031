//! Polls the [`Starter`] of a master that is configured to start a run, and starts or cancels the run as it decides.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::autostart::{Observation, StartOutcome, StartStep, Starter, may_retry};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_kind::bundle_file::Packed;
use akrida_model::ids::RunId;
use akrida_run::{awaited_workers, locust_log};
use akrida_state::command::{Command, RunSpec};
use akrida_web::{ControlError, MasterControl};
use tokio::time::{Instant, sleep};

use crate::master::control::Control;

const POLL_EVERY: Duration = Duration::from_millis(100);

/// The run that a master is configured to start.
#[derive(Debug)]
pub(crate) struct AutostartRequest {
    pub(crate) spec: RunSpec,
    /// If its files are encrypted: the same with plain ones, for a cluster that cannot read those.
    pub(crate) plain: Option<(RunSpec, Packed)>,
    /// A hash of it.
    pub(crate) command: u64,
    pub(crate) expect_workers: usize,
    /// Whether it follows Locust, where each process of a worker counts as one.
    pub(crate) is_drop_in: bool,
    /// How long to wait for them; without end if `None`.
    pub(crate) max_wait: Option<Duration>,
}

/// Waits until the run is started or given up, and does its part for that.
pub(crate) async fn await_start(request: &AutostartRequest, control: &Arc<Control>) -> StartOutcome {
    let (master, incarnation) = control.identity();
    let mut starter = Starter::new(request.command, master, incarnation, request.expect_workers, request.max_wait);
    let (since, mut logged) = (Instant::now(), None);
    let observe = if request.is_drop_in { Observation::counting_processes } else { Observation::new };
    loop {
        // A coordinator that does not answer is asked again.
        let observation = control.inspect(move |snapshot| observe(snapshot.state, snapshot.core)).await;
        match observation.map_or(StartStep::Idle, |observation| starter.poll(&observation, since.elapsed())) {
            StartStep::Idle => {}
            StartStep::AwaitWorkers { connected, cancel: overdue } => {
                let (connected, expected) = (connected as u64, request.expect_workers as u64);
                let reword = |text: String| {
                    if request.is_drop_in {
                        locust_log::capitalize(&text)
                    } else {
                        text + awaited_workers::hint(connected)
                    }
                };
                if logged.replace(connected) != Some(connected) {
                    tracing::info!("{}", reword(awaited_workers::waiting(connected, expected, &[])));
                }
                if let Some(run) = overdue {
                    cancel(run, reword(awaited_workers::given_up(connected, expected, &[])), control).await;
                }
            }
            StartStep::Start(run) => start(run, request, control).await,
            StartStep::Finish(outcome) => return outcome,
        }
        if let Some(outcome) = starter.check_timeout(since.elapsed()) {
            return outcome;
        }
        sleep(POLL_EVERY).await;
    }
}

/// Logs each process of a worker that connects, as Locust does.
pub(crate) async fn log_ready_workers(control: &Control) -> Infallible {
    let mut known = 0;
    loop {
        let observed = control.inspect(|snapshot| Observation::counting_processes(snapshot.state, snapshot.core)).await;
        if let Ok(Observation { workers, .. }) = observed {
            locust_log::log_ready_workers(std::mem::replace(&mut known, workers)..workers);
        }
        sleep(POLL_EVERY).await;
    }
}

async fn start(run: RunId, request: &AutostartRequest, control: &Control) {
    let order = async {
        let spec = match &request.plain {
            Some((spec, plain)) if control.falls_back_to(plain).await? => spec,
            _ => &request.spec,
        };
        control.order(OperatorCommand::Start(run, Box::new(spec.clone())), None).await
    };
    match order.await {
        Ok(_) => tracing::info!(%run, "the run starts"),
        Err(ControlError::Refused(refusal)) if may_retry(&refusal) => {}
        Err(error) if error.may_pass() => {}
        Err(error) => cancel(run, error.to_string(), control).await,
    }
}

async fn cancel(run: RunId, reason: String, control: &Control) {
    // The next poll shows what has become of it.
    if let Err(error) = control.propose(Command::CancelIntended { run, reason: reason.into() }).await {
        tracing::debug!(%error, "retrying");
    }
}
