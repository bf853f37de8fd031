//! Connects the links between masters to the Raft group: passes inbound messages to the raft thread, and sends its
//! outbound ones.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use akrida_cluster::peer_clocks::PeerClocks;
use akrida_config::NodeConfig;
use akrida_model::ids::{Incarnation, RaftId};
use akrida_os::wall_clock::read_monotonic_clock;
use akrida_state::cluster_version;
use akrida_storage::RaftHandle;
use akrida_storage::peers::{PeerFrame, PeerSender};
use akrida_storage::store::Identity;
use akrida_transport::peers::{PeerFrameKind, PeerInbox, Peers};
use akrida_wire::body::unpack;
use akrida_wire::handshake::PeerHello;
use bytes::Bytes;
use tokio::sync::watch;

use crate::master::files::Files;
use crate::master::host_router::HostRouter;
use crate::master::readiness::ReportInbox;

/// This master's hello. It has the identity from the data directory before any peer receives it: a link established
/// without that would carry messages of another cluster. `command` is a hash of the run that the master is to
/// autostart.
pub(crate) fn own_hello(
    node: &NodeConfig,
    identity: Option<Identity>,
    command: Option<u64>,
) -> watch::Sender<PeerHello> {
    let (name, host) = (node.name.as_str().into(), node.host.as_str().into());
    let (raft_id, cluster) = identity.map_or((RaftId(0), None), |known| (known.raft_id, known.cluster_id));
    let (cluster, incarnation) = (cluster.map(|cluster| cluster.0), Incarnation(fastrand::u64(..)));
    let newest_version = cluster_version::NEWEST;
    let hello = PeerHello { name, raft_id, host, port: node.port, cluster, incarnation, newest_version, command };
    watch::Sender::new(hello)
}

/// Where messages of other masters come in. What comes before the raft thread is there is lost, as in a network.
#[derive(Default)]
pub(crate) struct RaftInbound {
    raft: OnceLock<RaftHandle>,
    files: OnceLock<Arc<Files>>,
    hosts: OnceLock<Arc<HostRouter>>,
    /// The last known incarnation of each other master.
    lives: Mutex<BTreeMap<Arc<str>, Incarnation>>,
    pub(crate) clocks: Arc<Mutex<PeerClocks>>,
    pub(crate) reports: Arc<ReportInbox>,
}

impl RaftInbound {
    /// From now on, messages reach the raft thread and hosts, and questions about files are answered.
    pub(crate) fn open(&self, raft: RaftHandle, files: Arc<Files>, hosts: Arc<HostRouter>) {
        // It is opened once, by the task that made it.
        let _ = (self.raft.set(raft), self.files.set(files), self.hosts.set(hosts));
    }

    /// Whether a different incarnation of this peer was seen before.
    fn is_restarted(&self, peer: &PeerHello) -> bool {
        let mut lives = self.lives.lock().unwrap_or_else(PoisonError::into_inner);
        lives.insert(Arc::clone(&peer.name), peer.incarnation).is_some_and(|before| before != peer.incarnation)
    }
}

impl PeerInbox for RaftInbound {
    fn hello(&self, peer: &PeerHello) -> Result<(), String> {
        if self.is_restarted(peer) {
            self.ended(&peer.name);
        }
        Ok(())
    }

    fn receive(&self, peer: &PeerHello, kind: PeerFrameKind, body: Bytes) {
        let kind = match kind {
            PeerFrameKind::Raft => PeerFrame::Raft,
            PeerFrameKind::Bootstrap => PeerFrame::Bootstrap,
            PeerFrameKind::MasterSide => {
                return self.hosts.get().into_iter().for_each(|hosts| hosts.receive(&peer.name, &body));
            }
            PeerFrameKind::Chunks => {
                return self.files.get().into_iter().for_each(|files| files.receive(&peer.name, &body));
            }
            PeerFrameKind::Readiness => return self.reports.receive(peer, &body),
            PeerFrameKind::Clock => {
                let mut clocks = self.clocks.lock().unwrap_or_else(PoisonError::into_inner);
                return unpack(&body)
                    .into_iter()
                    .for_each(|unix_ms| clocks.record(&peer.name, unix_ms, read_monotonic_clock()));
            }
        };
        if let Some(raft) = self.raft.get() {
            raft.deliver(&peer.name, kind, body);
        }
    }

    fn gone(&self, _: &str) {}

    fn ended(&self, name: &str) {
        if let Some(raft) = self.raft.get() {
            raft.ended(name);
        }
    }
}

/// Where messages to other masters go out.
pub(crate) struct RaftOutbound(pub(crate) Peers);

impl PeerSender for RaftOutbound {
    fn send(&self, to: &str, kind: PeerFrame, body: Bytes) -> bool {
        let kind = match kind {
            PeerFrame::Raft => PeerFrameKind::Raft,
            PeerFrame::Bootstrap => PeerFrameKind::Bootstrap,
        };
        self.0.send(to, kind, body)
    }

    fn is_busy(&self, to: &str) -> bool {
        self.0.is_busy(to)
    }
}
