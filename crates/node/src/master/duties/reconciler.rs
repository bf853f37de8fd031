//! A master's periodic tasks: announcing its identity, connecting to its peers, and listing the masters in the state.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::ids::RaftId;
use akrida_os::wall_clock::now_unix_ms;
use akrida_push::otlp::Otlp;
use akrida_push::pod_marks::PodMarks;
use akrida_web::BuildSpec;
use akrida_wire::handshake::PeerHello;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::event_log::EventLog;
use super::{clocks, history, otlp, pod_marks, schedules};
use crate::master::control::Control;
use crate::master::setup::admit_joined_masters;
use crate::master::status::steady_clock::Steadiness;

/// How often the reconciler runs when nothing changes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs a master's periodic tasks until it is dropped.
#[derive(Debug)]
pub(crate) struct Reconciler([JoinHandle<()>; 10]);

impl Reconciler {
    /// Starts on the calling thread's runtime.
    pub(crate) fn start(
        control: Arc<Control>,
        own: watch::Sender<PeerHello>,
        build: BuildSpec,
        otlp: Otlp,
        pods: Option<PodMarks>,
    ) -> Self {
        let watched = Arc::clone(&control);
        let watching = actix_rt::spawn(async move { watched.data_in_place().watch().await });
        let scheduling = actix_rt::spawn(schedules::follow(build, Arc::clone(&control)));
        let exporting = actix_rt::spawn(otlp::export(otlp, Arc::clone(&control)));
        let encrypting = actix_rt::spawn(Arc::clone(&control).keep_encrypted());
        let comparing = actix_rt::spawn(clocks::exchange(Arc::clone(&control)));
        let recording = actix_rt::spawn(history::maintain(Arc::clone(&control)));
        let marking = actix_rt::spawn(pod_marks::follow(pods, Arc::clone(&control)));
        let following = actix_rt::spawn(Arc::clone(&control).follow_settings());
        let admitting = actix_rt::spawn(admit_joined_masters(Arc::clone(&control)));
        Self([
            following,
            admitting,
            actix_rt::spawn(reconcile(control, own)),
            watching,
            scheduling,
            exporting,
            encrypting,
            comparing,
            recording,
            marking,
        ])
    }
}

impl Drop for Reconciler {
    fn drop(&mut self) {
        self.0.iter().for_each(JoinHandle::abort);
    }
}

async fn reconcile(control: Arc<Control>, own: watch::Sender<PeerHello>) {
    let mut status = control.raft_status();
    let mut event_log = EventLog::begin();
    loop {
        introduce(&control, &own);
        control.note_leader();
        control.resource_usage().check();
        control.note_in_log();
        event_log.write(&control).await;
        control.reconcile_members().await;
        control.note_own_term().await;
        let now_ms = now_unix_ms();
        control.reconcile_access(now_ms, control.trusts_clock(Steadiness::Proven)).await;
        // It is enough to reconcile on each change, and periodically.
        if let Ok(Err(_)) = timeout(POLL_INTERVAL, status.changed()).await {
            return;
        }
    }
}

/// Announces this master's Raft id once it is persisted, and its cluster once it has joined one.
fn introduce(control: &Control, own: &watch::Sender<PeerHello>) {
    let status = control.raft_status();
    let (id, cluster) = {
        let status = status.borrow();
        (status.id, status.cluster.map(|cluster| cluster.0))
    };
    own.send_if_modified(|hello| {
        // Until the raft thread has started, keep the id that was read from the data directory.
        let id = if id == RaftId(0) { hello.raft_id } else { id };
        let cluster = cluster.or(hello.cluster);
        let changed = hello.raft_id != id || hello.cluster != cluster;
        (hello.raft_id, hello.cluster) = (id, cluster);
        changed
    });
}
