//! Builds the views of a named run for its feeds. The coordinator publishes only those of the default run, so that an
//! unwatched run costs no views.

use akrida_coordinator::{PlacedView, PlacedViewReceiver};
use akrida_model::ids::RunId;
use tokio::sync::watch::{Sender, channel};
use tokio::time::sleep;

use crate::cluster_handle::ClusterHandle;
use crate::limits;

/// The views of a run, until the receiver is dropped. There is none while the run is queued or unknown.
pub(super) fn watch(cluster: ClusterHandle, run: RunId) -> PlacedViewReceiver {
    let (sender, receiver) = channel(PlacedView::default());
    actix_rt::spawn(async move {
        tokio::select! {
            () = publish(&cluster, run, &sender) => {}
            () = sender.closed() => {}
        }
    });
    receiver
}

async fn publish(cluster: &ClusterHandle, run: RunId, sender: &Sender<PlacedView>) {
    let mut applied = cluster.placed_views();
    applied.mark_changed();
    while applied.changed().await.is_ok() {
        // The view may be newer than this entry. What it has more is then sent twice, which is harmless.
        let index = applied.borrow_and_update().index;
        // Also of a run that has ended: it can be described, pinned or deleted.
        match cluster.latest_view(run).await {
            Ok(view) => _ = sender.send_replace(PlacedView { index, view }),
            Err(_) => applied.mark_changed(),
        }
        sleep(limits::WEB_NAMED_VIEW_EVERY).await;
    }
}
