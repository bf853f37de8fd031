//! Routes the messages of hosts of master-side code to the leader and back, whichever master they are attached to.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use actix::Recipient;
use akrida_cluster::limits::HOST_LINK_CAPACITY;
use akrida_coordinator::master_side::{FromHost, HostLink, HostMessage, HostRoute, HostRoutes};
use akrida_storage::status::RaftStatus;
use akrida_transport::peers::Peers;
use akrida_wire::body::unpack;
use akrida_wire::master_side::Forwarded;
use tokio::sync::{mpsc, watch};

/// One master's part in the routing. A message makes at most one hop, and is dropped while there is no leader.
pub(crate) struct HostRouter {
    coordinator: Recipient<HostMessage>,
    peers: Peers,
    raft: watch::Receiver<RaftStatus>,
    /// Hosts that are attached here, for the messages of another leader.
    attached: Mutex<HostRoutes>,
    /// Requests that followers have forwarded: the thread of the links must not wait for the coordinator.
    forwarded: mpsc::Sender<HostMessage>,
}

impl HostRouter {
    /// Starts on the calling thread's runtime.
    pub(crate) fn start(coordinator: Recipient<HostMessage>, peers: Peers, raft: watch::Receiver<RaftStatus>) -> Self {
        let (forwarded, mut requests) = mpsc::channel(HOST_LINK_CAPACITY);
        let recipient = coordinator.clone();
        actix_rt::spawn(async move {
            while let Some(request) = requests.recv().await
                && recipient.send(request).await.is_ok()
            {}
        });
        Self { coordinator, peers, raft, attached: Mutex::default(), forwarded }
    }

    /// Attaches a host to this master, on the calling thread's runtime.
    pub(crate) fn link(self: &Arc<Self>) -> HostLink {
        let (link, mut requests, route) = HostLink::open();
        let router = Arc::clone(self);
        actix_rt::spawn(async move {
            while let Some(message) = requests.recv().await {
                router.send_to_leader(message, route.clone()).await;
            }
        });
        link
    }

    async fn send_to_leader(&self, message: FromHost, route: HostRoute) {
        if let Some(leader) = self.other_leader() {
            self.attached().note(&message.host, route);
            self.peers.forward(&leader, &Forwarded::ToLeader(message));
        } else {
            // It fails only when this master ends.
            let _ = self.coordinator.send(HostMessage { message, route }).await;
        }
    }

    /// Handles a frame of another master. Never waits.
    pub(crate) fn receive(&self, from: &Arc<str>, body: &[u8]) {
        match unpack(body) {
            Ok(Forwarded::ToLeader(message)) => {
                let (peers, follower) = (self.peers.clone(), Arc::clone(from));
                let route = HostRoute::new(move |host, message| {
                    peers.forward(&follower, &Forwarded::ToHost(host.clone(), message));
                });
                let _ = self.forwarded.try_send(HostMessage { message, route });
            }
            Ok(Forwarded::ToHost(host, message)) => self.attached().send(&host, message),
            Err(error) => tracing::debug!(master = %from, %error, "a message for a host is dropped"),
        }
    }

    fn other_leader(&self) -> Option<Arc<str>> {
        let status = self.raft.borrow();
        status.leader().filter(|leader| leader.id != status.id)?.name.clone()
    }

    fn attached(&self) -> MutexGuard<'_, HostRoutes> {
        self.attached.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
