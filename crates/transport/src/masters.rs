//! A worker's links to all masters.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use actix::{Actor, Addr, Recipient};
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_model::limits::MASTER_ADDRESSES_MAX;
use akrida_wire::MasterEndpoint;
use akrida_wire::handshake::secret::Secret;
use akrida_wire::readiness::Problem;
use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::addresses::{Claims, MasterAddress, masters_behind, places_of, resolve};
use crate::attempts::Attempts;
use crate::chunk_lines::ChunkLines;
use crate::master_link::{CloseLink, MasterLink};
use crate::tls::LinkTls;
use crate::{LinkId, LinkMessage, counters, limits};

/// What the links of a worker need to know.
#[derive(Clone, Debug)]
pub struct MasterLinksOptions {
    pub masters: Vec<MasterAddress>,
    /// The worker's name.
    pub worker: WorkerId,
    pub incarnation: Incarnation,
    /// What it proves itself with.
    pub secret: Option<Secret>,
    /// TLS; none if masters are spoken to in the clear.
    pub tls: Option<LinkTls>,
    /// The shortest pause between two attempts to reach a master; the longest is
    /// [`limits::RECONNECT_INTERVALS_MAX`] times as long, and [`limits::RECONNECT_PAUSE_MAX`] or this at most.
    pub reconnect_interval: Duration,
    /// How long to try to connect to one address.
    pub connect_timeout: Duration,
    /// How long nothing may come on a link.
    pub idle: Duration,
    /// Where the worker asks for chunks of files: it knows of each link that is up.
    pub chunks: ChunkLines,
    /// What the worker reports about itself to every master.
    pub problems: watch::Sender<Vec<Problem>>,
    /// Is set to the masters of the cluster, whenever one of them lists them.
    pub announced: watch::Sender<Vec<MasterEndpoint>>,
}

impl MasterLinksOptions {
    /// In the clear, without a secret, with the usual limits.
    #[must_use]
    pub fn new(masters: Vec<MasterAddress>, worker: WorkerId, incarnation: Incarnation) -> Self {
        Self {
            masters,
            worker,
            incarnation,
            secret: None,
            tls: None,
            reconnect_interval: limits::RECONNECT_INTERVAL,
            connect_timeout: limits::LINK_CONNECT_TIMEOUT,
            idle: limits::LINK_IDLE,
            chunks: ChunkLines::default(),
            problems: watch::Sender::default(),
            announced: watch::Sender::default(),
        }
    }
}

/// What the links of one worker have in common.
#[derive(Clone, Debug)]
pub(super) struct Group {
    pub(super) options: Arc<MasterLinksOptions>,
    pub(super) claims: Claims,
    pub(super) attempts: Attempts,
    /// The cluster that took the worker first: it belongs to no other one.
    pub(super) cluster: Arc<OnceLock<u64>>,
    pub(super) known: Arc<Mutex<LinkedMasters>>,
}

#[derive(Debug, Default)]
pub(super) struct LinkedMasters {
    addresses: BTreeSet<MasterAddress>,
    links: Vec<Addr<MasterLink>>,
}

impl Group {
    /// Whether the worker does not know its cluster, because its masters belonged to none at the handshake. It would
    /// join the next master that belongs to any cluster. With a single master there are no others to confuse it with.
    pub(super) fn lacks_cluster(&self) -> bool {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        self.cluster.get().is_none() && known.links.len() > 1
    }

    /// Handles the list of all masters. After a delay, starts links to those that have none: a master that was added
    /// after this worker was configured may become the leader.
    pub(super) async fn learn(&self, masters: Vec<MasterEndpoint>, listener: Recipient<LinkMessage>) {
        self.options.announced.send_if_modified(|known| std::mem::replace(known, masters.clone()) != masters);
        // A master may be configured here under another address than the others use. Its link is up by then.
        sleep(limits::MASTER_LEARNED_AFTER).await;
        for MasterEndpoint { name, host, port } in masters {
            let address = MasterAddress { host, port };
            let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
            let has_room = known.links.len() < MASTER_ADDRESSES_MAX;
            if !has_room || self.claims.has_master(&name) || !known.addresses.insert(address.clone()) {
                continue;
            }
            tracing::info!(master = %name, %address, "a master was added to the cluster");
            let link = self.attempts.add();
            known.links.push(MasterLink::new(link, address, 0, self.clone(), listener.clone()).start());
        }
    }
}

/// A worker's links to all masters: one to each, all of them up all the time. They end when this is dropped.
#[derive(Debug)]
pub struct MasterLinks {
    known: Arc<Mutex<LinkedMasters>>,
    cycles: watch::Receiver<u32>,
}

impl MasterLinks {
    /// Starts the links on the calling arbiter. A name with several addresses gets a link for each; a name that does
    /// not resolve yet gets one. `listener` receives each link's events in order.
    pub async fn start(options: MasterLinksOptions, listener: Recipient<LinkMessage>) -> Self {
        counters::register();
        let connect_timeout = options.connect_timeout;
        let mut places = places_of(&options.masters, |master| async move {
            let resolved = timeout(connect_timeout, resolve(&master.host, master.port)).await;
            resolved.ok().and_then(Result::ok).map_or(1, |addresses| masters_behind(&addresses))
        })
        .await;
        places.truncate(usize::from(u16::MAX));
        let attempts = Attempts::new(places.len());
        let cycles = attempts.cycles();
        let (claims, cluster) = (Claims::default(), Arc::default());
        let known = Arc::new(Mutex::new(LinkedMasters {
            addresses: options.masters.iter().cloned().collect(),
            links: Vec::new(),
        }));
        let group = Group { options: Arc::new(options), claims, attempts, cluster, known: Arc::clone(&known) };
        let links: Vec<_> = (0..)
            .map(LinkId)
            .zip(places)
            .map(|(link, (master, place))| {
                MasterLink::new(link, master, place, group.clone(), listener.clone()).start()
            })
            .collect();
        // Those that were learned of meanwhile, if any, come after them.
        known.lock().unwrap_or_else(PoisonError::into_inner).links.splice(0..0, links);
        Self { known, cycles }
    }

    #[must_use]
    pub fn count(&self) -> usize {
        self.links().len()
    }

    fn links(&self) -> Vec<Addr<MasterLink>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).links.clone()
    }

    /// Cycles of vain attempts over all masters since one of them was last reached; `u32::MAX` once all are given up.
    #[must_use]
    pub fn cycles(&self) -> watch::Receiver<u32> {
        self.cycles.clone()
    }

    /// Closes all links once their queued messages are written, or after [`limits::LINK_CLOSE_WAIT`].
    pub async fn close(&self) {
        let closing = join_all(self.links().into_iter().map(|link| async move { link.send(CloseLink).await }));
        // A link that is gone already, or one that does not get rid of its words, cannot be closed better.
        let _ = timeout(limits::LINK_CLOSE_WAIT, closing).await;
    }
}

impl Drop for MasterLinks {
    fn drop(&mut self) {
        self.links().iter().for_each(|link| link.do_send(CloseLink));
    }
}
