//! Submits a run to a cluster, and waits in the queue for its start.

use std::cell::Cell;
use std::time::Duration;

use akrida_api::StartRun;
use akrida_client::{ClientError, ClusterClient};
use akrida_cluster::verdict::Exit;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use akrida_run::bundle_file::LargeFile;
use akrida_state::command::Refusal;
use tokio::sync::Notify;

use super::{exit_of, upload, wait_for_idle};
use crate::commands::queue::await_turn;

/// A run that was started, or queued if it is detached.
pub(super) struct SubmittedRun {
    pub(super) run: RunId,
    /// Whether the operator has wished it to stop meanwhile.
    pub(super) is_unwanted: bool,
}

/// Why a run was not started.
enum SubmitError {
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
struct Interrupt {
    is_set: Cell<bool>,
    notify: Notify,
}

/// Submits a run after its data files were sent; the error is how the program ends, and has been printed. Once that is under
/// way nobody knows whether it was done, so a first signal is remembered until it is known; a second one leaves at once.
pub(super) async fn submit(
    client: &ClusterClient,
    start: &StartRun,
    files: &[LargeFile],
    signals: &mut Signals,
) -> Result<SubmittedRun, Exit> {
    let interrupt = Interrupt::default();
    let mut starting = std::pin::pin!(start_in_turn(client, start, files, &interrupt));
    let (reason, exit) = loop {
        tokio::select! {
            run = &mut starting => match run {
                Ok(run) => return Ok(SubmittedRun { run, is_unwanted: interrupt.is_set.get() }),
                Err(SubmitError::Client(error)) => break (error.to_string(), exit_of(&error)),
                Err(SubmitError::Other(reason)) => break (reason, Exit::Failed { code: 1 }),
            },
            () = signals.next() => {
                if interrupt.is_set.replace(true) {
                    print_to_stderr("akrida: exiting; the run may have started, see 'akrida runs list'\n");
                    return Err(Exit::Failed { code: 1 });
                }
                interrupt.notify.notify_one();
                tracing::info!("stopping the run as soon as it has started; interrupt again to exit immediately");
            }
        }
    };
    print_to_stderr(&format!("akrida: the run was not started: {reason}\n"));
    Err(exit)
}

async fn start_in_turn(
    client: &ClusterClient,
    start: &StartRun,
    files: &[LargeFile],
    interrupt: &Interrupt,
) -> Result<RunId, SubmitError> {
    if start.shares_cluster() && !client.can_be_shared().await? {
        if start.workers.is_some() || start.detach {
            let flag = if start.workers.is_some() { "--workers" } else { "--detach" };
            return Err(SubmitError::Other(format!("{flag}: {}", Refusal::NotKnownToAll)));
        }
        let max_wait = Duration::from_millis(start.wait_for_turn_ms.unwrap_or(0));
        let start = StartRun { wait_for_turn_ms: None, ..start.clone() };
        return Ok(wait_for_idle::start(client, &start, files, max_wait, &interrupt.is_set).await?);
    }
    let run = upload::start(client, start, files).await?;
    if start.detach || start.queue_policy().is_none() {
        return Ok(run);
    }
    tokio::select! {
        turn = await_turn(run, async || client.renew_queued(run).await) => turn?.map(|()| run).map_err(SubmitError::Other),
        () = interrupt.notify.notified() => match client.cancel(run).await {
            Ok(()) => Err(SubmitError::Other("it was taken out of the queue".to_owned())),
            Err(error) if error.is_run_started() => Ok(run),
            Err(error) => Err(error.into()),
        },
    }
}
