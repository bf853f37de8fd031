//! The link between a host of master-side code and the leader.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use actix::{Message, Recipient};
use akrida_cluster::limits::{HOST_LINK_CAPACITY, HOST_ROUTES_MAX};
use akrida_state::master_side::HostId;
pub use akrida_wire::master_side::{FromHost, ToHost};
use tokio::sync::mpsc;

/// A host's end of its link. Both directions are bounded and lossy. The link ends when `sender` is dropped.
#[derive(Debug)]
pub struct HostLink {
    /// To the leader.
    pub sender: mpsc::Sender<FromHost>,
    /// From the leader.
    pub receiver: mpsc::Receiver<ToHost>,
}

impl HostLink {
    /// A link, the requests that come out of it, and the way back into it.
    #[must_use]
    pub fn open() -> (Self, mpsc::Receiver<FromHost>, HostRoute) {
        let (sender, requests) = mpsc::channel(HOST_LINK_CAPACITY);
        let (replies, receiver) = mpsc::channel(HOST_LINK_CAPACITY);
        (Self { sender, receiver }, requests, HostRoute::new(move |_, message| drop(replies.try_send(message))))
    }

    /// A link to a coordinator in this process that always leads. Needs a running actix system.
    #[must_use]
    pub fn to_coordinator(coordinator: Recipient<HostMessage>) -> Self {
        let (link, mut requests, route) = Self::open();
        actix::spawn(async move {
            // One at a time, so that segments leave the coordinator's mailbox to others.
            while let Some(message) = requests.recv().await
                && coordinator.send(HostMessage { message, route: route.clone() }).await.is_ok()
            {}
        });
        link
    }
}

/// A host's request, delivered to a coordinator.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub struct HostMessage {
    /// The request.
    pub message: FromHost,
    /// Where messages for that host go from now on.
    pub route: HostRoute,
}

/// The way to a host. Sending never waits, and may drop the message.
#[derive(Clone)]
pub struct HostRoute(Arc<SendFn>);

type SendFn = dyn Fn(&HostId, ToHost) + Send + Sync;

impl HostRoute {
    /// A route that sends by this function.
    pub fn new(send: impl Fn(&HostId, ToHost) + Send + Sync + 'static) -> Self {
        Self(Arc::new(send))
    }
}

impl fmt::Debug for HostRoute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HostRoute")
    }
}

/// The routes to the hosts that sent a request most recently.
#[derive(Debug, Default)]
pub struct HostRoutes {
    /// Each with the number of its last request.
    routes: BTreeMap<HostId, (HostRoute, u64)>,
    requests: u64,
}

impl HostRoutes {
    /// Notes the way that a host's request came.
    pub fn note(&mut self, host: &HostId, route: HostRoute) {
        self.requests += 1;
        self.routes.insert(host.clone(), (route, self.requests));
        if self.routes.len() > HOST_ROUTES_MAX {
            let oldest = self.routes.values().map(|(_, request)| *request).min();
            self.routes.retain(|_, (_, request)| Some(*request) != oldest);
        }
    }

    /// Sends to a host, if its route is known.
    pub fn send(&self, host: &HostId, message: ToHost) {
        if let Some((HostRoute(send), _)) = self.routes.get(host) {
            send(host, message);
        }
    }
}
