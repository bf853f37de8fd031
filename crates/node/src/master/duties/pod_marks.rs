//! The leader keeps the marks of worker pods equal to whether their workers are in a run.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::coordinator::Now;
use akrida_push::pod_marks::PodMarks;
use tokio::time::sleep;

use crate::master::control::Control;

const POLL: Duration = Duration::from_secs(1);

/// Ends with the master, or at once if it marks no pods.
pub(super) async fn follow(pods: Option<PodMarks>, control: Arc<Control>) {
    let Some(pods) = pods else { return };
    let mut status = control.raft_status();
    while status.wait_for(|status| status.leads()).await.is_ok() {
        // A new leader does not know what the last one has set, and sets all.
        let (mut marked, mut logged) = (BTreeMap::new(), None);
        while status.borrow().leads() {
            let error = reconcile(&pods, &control, &mut marked).await.err();
            if let Some(error) = error.as_ref().filter(|_| error != logged) {
                tracing::warn!(error, "cannot mark the pods of busy workers, so Kubernetes may remove them first");
            }
            logged = error;
            sleep(POLL).await;
        }
    }
}

async fn reconcile(pods: &PodMarks, control: &Control, marked: &mut BTreeMap<String, bool>) -> Result<(), String> {
    let seen = control.inspect(|snapshot| {
        let workers = snapshot.core?.workers_view(Now { mono_us: snapshot.now_us, unix_ms: 0 }, snapshot.state);
        Some(BTreeMap::from_iter(workers.iter().map(|one| (one.worker.to_string(), one.run.is_some()))))
    });
    let Ok(Some(wanted)) = seen.await else { return Ok(()) };
    let gone = marked.keys().filter(|name| !wanted.contains_key(*name)).map(|name| (name.clone(), false));
    let all = Vec::from_iter(gone.chain(wanted.clone()));
    for (name, is_busy) in all {
        if marked.get(&name) != Some(&is_busy) && !pods.set(&name, is_busy).await? && is_busy {
            tracing::warn!(worker = name, "no pod in the master's namespace has this worker's name");
        }
        marked.insert(name, is_busy);
    }
    marked.retain(|name, _| wanted.contains_key(name));
    Ok(())
}
