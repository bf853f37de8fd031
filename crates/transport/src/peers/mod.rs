//! Links between masters, on a thread of their own.
//!
//! Each master connects to every other master and sends only on the connections that it opened; it receives on those
//! that the others opened. There are two connections to each peer: one for small messages, such as heartbeats, and one
//! for large ones, so that a small message never waits behind a large one. A message that exceeds the frame limit, such
//! as a snapshot of a large state, is sent in parts. Messages on one connection arrive in order, or are lost with it.

mod incoming;
mod outgoing;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use akrida_wire::body::pack;
use akrida_wire::frame::FrameKind;
use akrida_wire::handshake::PeerHello;
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::Secrets;
use akrida_wire::master_side::Forwarded;
use bytes::Bytes;
use rustls::pki_types::CertificateDer;
use tokio::runtime::Handle;
use tokio::sync::watch;

use self::incoming::Incoming;
use self::outgoing::Outgoing;
use crate::connection::{FrameReader, FrameWriter};
use crate::error::LinkError;
use crate::limits;
use crate::partition_switch::PartitionSwitch;
use crate::probe::Probe;
use crate::runtime::LinkRuntime;
use crate::tls::{self, LinkTls, Revocation};

/// Another master, as it is configured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerAddress {
    pub name: Arc<str>,
    /// Its host name or address. With mutual TLS its certificate must be for it.
    pub host: Arc<str>,
    /// Its port for masters and workers.
    pub port: u16,
}

/// The kinds of messages between masters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerFrameKind {
    /// A message of the Raft group.
    Raft,
    /// A message of masters that form a group, or change it.
    Bootstrap,
    /// A question or answer about chunks of files.
    Chunks,
    /// A message from or to a host of master-side code that is attached to a follower.
    MasterSide,
    /// A reading of the sender's wall clock.
    Clock,
    /// A report on the readiness for a failover.
    Readiness,
}

/// Receives messages from other masters. Its methods run on the links' thread: they must be fast and never block.
pub trait PeerInbox: Send + Sync {
    /// Another master has proved its name, as caller or as called. Called for each connection.
    ///
    /// # Errors
    /// When the peer is rejected. It is sent the reason.
    fn hello(&self, peer: &PeerHello) -> Result<(), String>;

    /// The peer has sent a message. `peer` is its hello from when it connected.
    fn receive(&self, peer: &PeerHello, kind: PeerFrameKind, body: Bytes);

    /// One of the connections with it has ended; what was under way on it may be lost. Others may be left.
    fn gone(&self, name: &str);

    /// The peer's address refuses connections: its process has exited.
    fn ended(&self, name: &str);
}

/// What the links between masters need to know.
#[derive(Clone, Debug)]
pub struct PeerOptions {
    /// Who this master is, as it is now.
    pub own: watch::Receiver<PeerHello>,
    /// The masters; this one among them is left out.
    pub addresses: Vec<PeerAddress>,
    /// What masters must know of each other.
    pub secrets: Secrets,
    /// TLS; none if it is not set up.
    pub tls: Option<LinkTls>,
    /// How long nothing may come on a link.
    pub idle: Duration,
    /// How long to try to connect to one address.
    pub connect_timeout: Duration,
    /// What all connections go through.
    pub partition_switch: PartitionSwitch,
}

impl PeerOptions {
    /// In the clear, without a secret, with the usual limits.
    #[must_use]
    pub fn new(own: watch::Receiver<PeerHello>, addresses: Vec<PeerAddress>) -> Self {
        Self {
            own,
            addresses,
            secrets: Secrets::default(),
            tls: None,
            idle: limits::LINK_IDLE,
            connect_timeout: limits::PEER_CONNECT_TIMEOUT,
            partition_switch: PartitionSwitch::default(),
        }
    }
}

/// The links to all other masters. They end when the last clone is dropped.
#[derive(Clone)]
pub struct Peers(Arc<Shared>);

struct Shared {
    site: Arc<PeerContext>,
    runtime: Handle,
    peers: Mutex<BTreeMap<Arc<str>, Peer>>,
}

/// What every connection needs.
struct PeerContext {
    options: PeerOptions,
    inbox: Arc<dyn PeerInbox>,
    /// Whether all masters are about to exit.
    expects_shutdown: AtomicBool,
    /// Whether another master has said that this one was removed.
    is_removed: watch::Sender<bool>,
}

/// What there is of one other master.
struct Peer {
    address: PeerAddress,
    outgoing: Outgoing,
    incoming: Incoming,
}

impl Peers {
    /// Starts to call the other masters.
    #[must_use]
    pub fn start(options: PeerOptions, runtime: &LinkRuntime, inbox: Arc<dyn PeerInbox>) -> Self {
        let addresses = options.addresses.clone();
        let site = Arc::new(PeerContext {
            options,
            inbox,
            expects_shutdown: false.into(),
            is_removed: watch::Sender::default(),
        });
        let peers = Self(Arc::new(Shared { site, runtime: runtime.handle().clone(), peers: Mutex::default() }));
        peers.set(addresses);
        peers
    }

    /// Sends a message, if the other master is connected and keeps up with what it is sent; `false` means that it was
    /// not sent, `true` that it may arrive. Never waits.
    #[must_use]
    pub fn send(&self, to: &str, kind: PeerFrameKind, body: Bytes) -> bool {
        self.0.peers().get(to).is_some_and(|peer| peer.outgoing.send(kind.into(), body))
    }

    /// Forwards a message from or to a host, as [`Self::send`] does.
    pub fn forward(&self, to: &str, message: &Forwarded) -> bool {
        let body = pack(message);
        self.0
            .peers()
            .get(to)
            .is_some_and(|peer| peer.outgoing.offer(FrameKind::MasterSide, body, message.is_segment()))
    }

    /// Whether a large message to another master is still being sent.
    #[must_use]
    pub fn is_busy(&self, to: &str) -> bool {
        self.0.peers().get(to).is_some_and(|peer| peer.outgoing.is_busy())
    }

    /// Changes who the other masters are. Links to those that stay as they are stay up.
    pub fn set(&self, addresses: Vec<PeerAddress>) {
        let own = Arc::clone(&self.0.site.options.own.borrow().name);
        let mut wanted: BTreeMap<Arc<str>, PeerAddress> = addresses
            .into_iter()
            .filter(|address| address.name != own)
            .map(|address| (Arc::clone(&address.name), address))
            .collect();
        let mut peers = self.0.peers();
        peers.retain(|name, peer| wanted.get(name) == Some(&peer.address));
        wanted.retain(|name, _| !peers.contains_key(name));
        peers.extend(wanted.into_iter().map(|(name, address)| (name, self.call(address))));
    }

    /// Adds a master, unless one has its name.
    pub(super) fn add(&self, address: PeerAddress) {
        if address.name != self.0.site.options.own.borrow().name {
            self.0.peers().entry(Arc::clone(&address.name)).or_insert_with(|| self.call(address));
        }
    }

    fn call(&self, address: PeerAddress) -> Peer {
        let outgoing = Outgoing::start(&self.0.runtime, &self.0.site, &address);
        Peer { address, outgoing, incoming: Incoming::default() }
    }

    /// All masters are about to exit, so the end of another one is no warning.
    pub fn expect_shutdown(&self) {
        self.0.site.expects_shutdown.store(true, Ordering::Relaxed);
    }

    /// Becomes true when another master refuses this one because it was removed while it was away.
    #[must_use]
    pub fn watch_removal(&self) -> watch::Receiver<bool> {
        self.0.site.is_removed.subscribe()
    }

    /// The hellos of the other masters that are connected.
    #[must_use]
    pub fn present(&self) -> Vec<PeerHello> {
        self.0.peers().values().filter_map(|peer| peer.incoming.hello().cloned()).collect()
    }

    /// The other masters of which two copies run, as after a machine was cloned.
    #[must_use]
    pub fn list_duplicated(&self) -> Vec<Arc<str>> {
        self.0
            .peers()
            .iter()
            .filter(|(_, peer)| peer.incoming.is_duplicated())
            .map(|(name, _)| Arc::clone(name))
            .collect()
    }

    /// Why the other masters cannot be reached that were called in vain.
    #[must_use]
    pub fn troubles(&self) -> BTreeMap<Arc<str>, String> {
        let peers = self.0.peers();
        peers.iter().filter_map(|(name, peer)| Some((Arc::clone(name), peer.outgoing.trouble()?))).collect()
    }

    /// Whether this master can send to another one.
    #[must_use]
    pub fn is_up(&self, name: &str) -> bool {
        self.0.peers().get(name).is_some_and(|peer| peer.outgoing.is_up())
    }

    /// Tries a new connection to another master.
    ///
    /// # Errors
    /// Why it fails.
    pub async fn probe(&self, name: &str) -> Result<(), String> {
        let address = self.0.peers().get(name).map(|peer| peer.address.clone());
        let PeerAddress { host, port, .. } = address.ok_or("its address is unknown")?;
        let PeerOptions { tls, partition_switch, .. } = &self.0.site.options;
        Probe { host: &host, port, preferred: None, tls: tls.as_ref(), partition_switch }.run().await
    }

    /// Ends all links. No other master is admitted any more.
    pub fn stop(&self) {
        self.set(Vec::new());
    }

    pub(super) fn names(&self) -> BTreeSet<Arc<str>> {
        self.0.peers().keys().cloned().collect()
    }

    /// Whether a master that calls may come in.
    pub(super) fn admit(&self, hello: &PeerHello, certificate: Option<&CertificateDer<'_>>) -> Result<(), Refusal> {
        let host = self.0.peers().get(&hello.name).map(|peer| Arc::clone(&peer.address.host));
        let host = host.ok_or_else(|| Refusal::UnknownPeer { name: Arc::clone(&hello.name) })?;
        // Without this, a worker's certificate would authenticate any peer that claims to be a master.
        if let Some(certificate) = certificate
            && !tls::is_for(certificate, &host)
        {
            return Err(Refusal::OtherCertificate { host });
        }
        self.0.site.inbox.hello(hello).map_err(|reason| Refusal::Other(reason.into()))
    }

    /// Takes over the connection of a master that was admitted.
    pub(super) fn take(&self, hello: PeerHello, reader: FrameReader, writer: FrameWriter, revocation: Revocation) {
        if let Some(peer) = self.0.peers().get_mut(&hello.name) {
            peer.outgoing.wake();
            peer.incoming.take(&self.0.runtime, &self.0.site, hello, (reader, writer), revocation);
        }
    }
}

/// Ends when another master has lost its access, and has had the time to learn that.
async fn await_removal(revocation: Revocation) -> LinkError {
    revocation.await;
    tokio::time::sleep(limits::REMOVED_MASTER_GRACE).await;
    LinkError::Revoked
}

impl std::fmt::Debug for Peers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Peers").field("names", &self.names()).finish()
    }
}

impl Shared {
    /// Held for a moment only, never while waiting.
    fn peers(&self) -> MutexGuard<'_, BTreeMap<Arc<str>, Peer>> {
        self.peers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl From<PeerFrameKind> for FrameKind {
    fn from(kind: PeerFrameKind) -> Self {
        match kind {
            PeerFrameKind::Raft => Self::Raft,
            PeerFrameKind::Bootstrap => Self::Bootstrap,
            PeerFrameKind::Chunks => Self::Chunks,
            PeerFrameKind::MasterSide => Self::MasterSide,
            PeerFrameKind::Clock => Self::Clock,
            PeerFrameKind::Readiness => Self::Readiness,
        }
    }
}
