//! Submits a run to a cluster and waits for its start, whatever signals come meanwhile.

use std::cell::Cell;

use akrida_client::{ClientError, ClusterClient};
use akrida_cluster::exit::Exit;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use tokio::sync::Notify;

use super::follow::fail;
use super::queue::await_turn;
use super::run::exit_of;

/// A run that was started, or queued if it is detached.
pub(super) struct SubmittedRun {
    pub(super) run: RunId,
    /// Whether the operator has asked it to stop meanwhile.
    pub(super) is_unwanted: bool,
}

/// Why a run was not started.
pub(super) enum SubmitError {
    Client(ClientError),
    Other(String),
}

impl From<ClientError> for SubmitError {
    fn from(error: ClientError) -> Self {
        Self::Client(error)
    }
}

/// The operator's first signal.
#[derive(Default)]
pub(super) struct Interrupt {
    pub(super) is_set: Cell<bool>,
    notify: Notify,
}

/// Submits a run; an error is the exit status, and has already been printed. While the request is in flight its outcome
/// is unknown, so a first signal is deferred until the outcome is known; a second one exits at once.
pub(super) async fn submit(
    signals: &mut Signals,
    start: impl AsyncFnOnce(&Interrupt) -> Result<RunId, SubmitError>,
) -> Result<SubmittedRun, Exit> {
    let interrupt = Interrupt::default();
    let mut starting = std::pin::pin!(start(&interrupt));
    let (reason, exit) = loop {
        tokio::select! {
            run = &mut starting => match run {
                Ok(run) => return Ok(SubmittedRun { run, is_unwanted: interrupt.is_set.get() }),
                Err(SubmitError::Client(error)) => break (error.to_string(), exit_of(&error)),
                Err(SubmitError::Other(reason)) => break (reason, Exit::Failed { code: 1 }),
            },
            () = signals.next() => {
                if interrupt.is_set.replace(true) {
                    return Err(fail("exiting; the run may have started, see 'akrida runs list'"));
                }
                interrupt.notify.notify_one();
                tracing::info!("stopping the run as soon as it has started; interrupt again to exit immediately");
            }
        }
    };
    print_to_stderr(&format!("akrida: the run was not started: {reason}\n"));
    Err(exit)
}

/// Keeps a run's place in the queue until it starts. A signal cancels it.
pub(super) async fn await_start(
    client: &ClusterClient,
    run: RunId,
    interrupt: &Interrupt,
) -> Result<RunId, SubmitError> {
    let renew = async || client.renew_queued(run).await;
    tokio::select! {
        turn = await_turn(client, run, renew) => turn?.map(|()| run).map_err(SubmitError::Other),
        () = interrupt.notify.notified() => match client.cancel(run).await {
            Ok(()) => Err(SubmitError::Other("it was taken out of the queue".to_owned())),
            Err(error) if error.is_run_started() => Ok(run),
            Err(error) => Err(error.into()),
        },
    }
}
