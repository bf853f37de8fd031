//! Polls the [`IntentKeeper`] of a master that is configured to start a run, and proposes the commands it returns.

use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::autostart::{ABSENT_MAX, IntentKeeper, IntentStep, Observation};
use akrida_model::ids::RunId;
use akrida_state::command::Command;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::master::control::Control;

const POLL_EVERY: Duration = Duration::from_millis(100);

/// Writes down what is to be started, until it is dropped.
#[derive(Debug)]
pub(crate) struct Intent(JoinHandle<()>);

impl Intent {
    /// Starts on the calling thread's runtime. `command` is a hash of what is to be run.
    pub(crate) fn keep(command: u64, control: &Arc<Control>) -> Self {
        Self(actix_rt::spawn(keep(command, Arc::clone(control))))
    }
}

impl Drop for Intent {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn keep(command: u64, control: Arc<Control>) {
    let (master, incarnation) = control.identity();
    let mut keeper = IntentKeeper::new(command, master, incarnation);
    let (since, mut has_logged) = (Instant::now(), false);
    loop {
        // A coordinator that does not answer is asked again.
        if let Ok(observation) = control.inspect(|snapshot| Observation::new(snapshot.state, snapshot.core)).await {
            let (connected, now_us) = (control.there(), since.elapsed().as_micros() as u64);
            let step = keeper.poll(&observation, &connected, control.raft_status().borrow().group.as_ref(), now_us);
            match step {
                IntentStep::Record(present) => {
                    let record = Command::IntendRun { run: RunId(fastrand::u64(..)), command, present };
                    if let Err(error) = control.propose(record).await {
                        tracing::debug!(%error, "retrying");
                    }
                }
                IntentStep::AwaitAbsent if !has_logged => {
                    has_logged = true;
                    tracing::info!(
                        most_s = ABSENT_MAX.as_secs(),
                        "the run was started before; masters that are not there may have taken part and are awaited"
                    );
                }
                IntentStep::AwaitAbsent | IntentStep::Idle => {}
            }
        }
        sleep(POLL_EVERY).await;
    }
}
