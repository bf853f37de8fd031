//! `--otlp` on a master: the leader exports the runs that no client follows.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actix_rt::task::spawn_blocking;
use akrida_model::ids::RunId;
use akrida_os::wall_clock::now_unix_ms;
use akrida_push::otlp::{Exporter, Otlp};
use akrida_results::view::Status;
use akrida_web::MasterControl;
use tokio::time::sleep;

use crate::master::control::Control;

const POLL: Duration = Duration::from_secs(1);

/// A new leader repeats the final export of a run that has just ended. Values are cumulative, so that is harmless.
pub(super) async fn export(otlp: Otlp, control: Arc<Control>) {
    if !matches!(otlp, Otlp::On(_)) {
        return;
    }
    // `None` after the final export.
    let mut exporters: BTreeMap<RunId, Option<Exporter>> = BTreeMap::new();
    let start = || Exporter::start(&otlp).inspect_err(|error| tracing::error!("{error:#}")).ok().flatten();
    loop {
        sleep(POLL).await;
        let detached = control.inspect(|snapshot| {
            let runs = snapshot.state.recent_runs(now_unix_ms()).filter(|run| run.spec().distribution.is_detached);
            runs.filter(|_| snapshot.core.is_some()).map(|run| run.id()).collect::<Vec<_>>()
        });
        let Ok(detached) = detached.await else { continue };
        let mut done: Vec<_> =
            exporters.extract_if(.., |run, _| !detached.contains(run)).filter_map(|(_, exporter)| exporter).collect();
        for run in detached {
            let slot = exporters.entry(run).or_insert_with(start);
            if let Some(exporter) = slot
                && let Ok(Some(view)) = control.run_view(run).await
            {
                exporter.submit(&view);
                done.extend(slot.take_if(|_| view.status == Status::Stopped));
            }
        }
        // Dropping waits for the collector.
        done.into_iter().for_each(|exporter| drop(spawn_blocking(move || drop(exporter))));
    }
}
