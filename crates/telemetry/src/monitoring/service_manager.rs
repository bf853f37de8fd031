//! Notifies systemd of the readiness, liveness and status of a process that it started as `Type=notify`.

use std::sync::Arc;
use std::time::Duration;

use sd_notify::NotifyState;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::{NodeMetrics, Watched};
use crate::limits;

/// Reports to the service manager until it is dropped, and then notifies it that the process is stopping.
#[derive(Debug)]
pub struct ServiceReports(Option<JoinHandle<()>>);

impl ServiceReports {
    /// Starts on the calling thread's runtime. Does nothing when no service manager listens.
    #[must_use = "the reports end when this is dropped"]
    pub fn start(watched: Arc<dyn Watched>) -> Self {
        let is_heard = std::env::var_os("NOTIFY_SOCKET").is_some();
        Self(is_heard.then(|| actix_rt::spawn(report(watched, sd_notify::watchdog_enabled()))))
    }
}

impl Drop for ServiceReports {
    fn drop(&mut self) {
        if let Some(reports) = &self.0 {
            reports.abort();
            send_state(NotifyState::Stopping);
        }
    }
}

/// The watchdog is fed only while the process passes its own liveness check, which requires all of its loops to run.
async fn report(watched: Arc<dyn Watched>, watchdog: Option<Duration>) {
    let every = watchdog.map_or(limits::SERVICE_REPORT_EVERY, |limit| limits::SERVICE_REPORT_EVERY.min(limit / 3));
    let latest_start = Instant::now() + limits::SERVICE_START_WAIT;
    let (mut is_up, mut said) = (false, "");
    loop {
        if timeout(limits::MONITORING_ANSWER_WAIT, watched.is_alive()).await == Ok(true) {
            send_state(NotifyState::Watchdog);
            let is_ready = timeout(limits::MONITORING_ANSWER_WAIT, watched.is_ready()).await == Ok(true);
            let figures = timeout(limits::MONITORING_ANSWER_WAIT, watched.figures()).await.ok().flatten();
            let state = figures.as_ref().map_or(said, state_of);
            if state != said {
                said = state;
                send_state(NotifyState::Status(state));
            }
            // Last, so that the status is current when `systemctl start` returns.
            if !is_up && (is_ready || Instant::now() >= latest_start) {
                is_up = true;
                send_state(NotifyState::Ready);
            }
        }
        sleep(every).await;
    }
}

fn state_of(figures: &NodeMetrics) -> &'static str {
    match figures {
        NodeMetrics::Master(master) if master.is_elected => "leads",
        NodeMetrics::Master(master) if master.has_leader => "follows",
        NodeMetrics::Master(_) => "waiting for other masters",
        NodeMetrics::Worker(worker) if worker.is_connected => "connected to the masters",
        NodeMetrics::Worker(_) => "looking for a leader",
    }
}

fn send_state(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::debug!(%error, "the service manager does not listen");
    }
}
