//! The leader's work on the history: it sets the limits of retention, and records ended runs in their trends.

use std::sync::Arc;
use std::time::Duration;

use actix_rt::task::spawn_blocking;
use akrida_api::RetentionStatus;
use akrida_config::master::retention::RetentionConfig;
use akrida_results::view::trend::TrendPoint;
use akrida_state::cluster_version::RELEASE_0_4;
use akrida_state::command::Command;
use akrida_state::library::LibraryChange;
use tokio::time::sleep;

use crate::master::control::Control;

const POLL: Duration = Duration::from_millis(500);

pub(super) async fn maintain(control: Arc<Control>) {
    loop {
        sleep(POLL).await;
        while control.raft_status().borrow().leads()
            && let Some(change) = find_change(&control).await
            && control.propose(Command::Library(change)).await.is_ok()
        {}
    }
}

/// The warning of a master whose limits are not those in effect.
pub(crate) fn warn_of_retention(name: &str, configured: RetentionConfig, status: RetentionStatus) -> Option<String> {
    let pairs = [
        (configured.runs.map(u64::from), status.runs_max),
        (configured.bytes, status.bytes_max),
        (configured.trend_runs.map(u64::from), status.trend_runs_max),
    ];
    let differs = pairs.iter().any(|(wanted, current)| wanted.is_some_and(|wanted| wanted != *current));
    differs.then(|| {
        format!(
            "master.retention of {name} differs from the limits in effect; it applies, and may evict runs, when {name} \
             leads a cluster of release 0.4.0 or later"
        )
    })
}

async fn find_change(control: &Control) -> Option<LibraryChange> {
    let settings = control.settings.current();
    let found = control.inspect(move |snapshot| {
        let state = snapshot.core.map(|_| snapshot.state).filter(|state| state.cluster_version() >= RELEASE_0_4)?;
        let retention = settings.config.retention.find_change(state.retention());
        Some((retention.filter(|_| settings.version == state.settings().version), state.find_unrecorded_run().cloned()))
    });
    match found.await.ok()?? {
        (Some(retention), _) => Some(LibraryChange::SetRetention(retention)),
        (None, run) => {
            let run = run?;
            let record = spawn_blocking(move || TrendPoint::from_run(&run).to_record()).await.ok()??;
            Some(LibraryChange::RecordRun(Box::new(record)))
        }
    }
}
