//! The raft thread before there is a group.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Instant;

use actix::Recipient;
use akrida_coordinator::log::{LogEvent, LogMessage};
use akrida_model::ids::{ClusterId, RaftId};
use akrida_replica::bootstrap::{Bootstrap, BootstrapConfig, BootstrapMessage, BootstrapOutput};
use akrida_replica::change::ChangeRefused;
use akrida_replica::stored::Stored;

use crate::inbox::{Inbox, Shared};
use crate::limits;
use crate::peers::{PeerFrame, PeerSender};
use crate::status::Phase;
use crate::store::{Identity, LogStore, StoreError};
use crate::thread::{RaftOptions, Show};

/// This master's identity: the one in the data directory, or a new id that is persisted before any peer learns it.
pub(super) fn identify(store: &mut dyn LogStore, name: &Arc<str>) -> Result<Identity, StoreError> {
    if let Some(identity) = store.identity() {
        if identity.name != *name {
            tracing::warn!(was = %identity.name, is = %name, "this data directory belonged to a master of another name");
        }
        return Ok(identity);
    }
    let identity = Identity { cluster_id: None, raft_id: RaftId(fastrand::u64(1..)), name: name.clone() };
    store.set_identity(identity.clone())?;
    Ok(identity)
}

/// A master without a cluster.
pub(super) struct Forming<'a> {
    pub(super) options: &'a RaftOptions,
    pub(super) identity: &'a Identity,
    pub(super) store: &'a mut dyn LogStore,
    pub(super) peers: &'a dyn PeerSender,
    pub(super) inbox: &'a Receiver<Inbox>,
    pub(super) events: &'a Recipient<LogMessage>,
    pub(super) show: &'a Show,
    pub(super) shared: &'a Shared,
}

impl Forming<'_> {
    /// Waits until this master belongs to a cluster, and has written so. `None` if it is stopped before.
    pub(super) fn run(mut self) -> Result<Option<ClusterId>, StoreError> {
        // Anything in the log is left over from a bootstrap that no peer was notified of.
        self.store.purge()?;
        self.events.do_send(LogMessage(LogEvent::Follows { term: 0, leader: None }));
        let mut bootstrap = Bootstrap::new(BootstrapConfig {
            name: self.options.name.clone(),
            id: self.identity.raft_id,
            masters: self.options.masters.clone(),
            cluster: ClusterId(fastrand::u64(1..)),
        });
        let began = Instant::now();
        let mut next_step = began;
        let mut next_word = Instant::now() + limits::FORMATION_STEP * 4;
        loop {
            self.shared.note_turn();
            let now = Instant::now();
            let mut due = Vec::new();
            if now >= next_step {
                next_step = now + limits::FORMATION_STEP;
                due = bootstrap.step();
                self.show.phase(Phase::Waiting(bootstrap.waiting().to_string()));
            }
            if now >= next_word {
                next_word = now + limits::FORMATION_SAYS_EVERY;
                // Masters start in any order, so the first line is no warning.
                if now < began + limits::FORMATION_SAYS_EVERY {
                    tracing::info!("{}", bootstrap.waiting());
                } else {
                    tracing::warn!("{}", bootstrap.waiting());
                }
            }
            if let Some(cluster) = self.execute(due)? {
                return Ok(Some(cluster));
            }
            match self.inbox.recv_timeout(next_step.saturating_duration_since(Instant::now())) {
                Ok(Inbox::Stop) | Err(RecvTimeoutError::Disconnected) => return Ok(None),
                Err(RecvTimeoutError::Timeout) => {}
                Ok(what) => {
                    let due = self.take(what, &mut bootstrap);
                    if let Some(cluster) = self.execute(due)? {
                        return Ok(Some(cluster));
                    }
                }
            }
        }
    }

    fn take(&self, what: Inbox, bootstrap: &mut Bootstrap) -> Vec<BootstrapOutput> {
        match what {
            Inbox::Peer { from, kind: PeerFrame::Bootstrap, body } => match BootstrapMessage::from_bytes(&body) {
                Ok(message) => return bootstrap.receive(&from, message),
                Err(error) => tracing::warn!(%from, %error, "a message was ignored"),
            },
            Inbox::Propose(proposal, _) => self.events.do_send(LogMessage(LogEvent::Dropped(proposal))),
            Inbox::Change(_, reply) => drop(reply.send(Err(ChangeRefused::NotLeader))),
            Inbox::Replace(_, reply) => drop(reply.send(Err(ChangeRefused::NotLeader.into()))),
            _ => {}
        }
        Vec::new()
    }

    /// Executes the bootstrap outputs, and returns the cluster that this master now belongs to, if any. That is
    /// persisted before any peer is notified.
    fn execute(&mut self, due: Vec<BootstrapOutput>) -> Result<Option<ClusterId>, StoreError> {
        let mut belongs = None;
        for output in due {
            match output {
                BootstrapOutput::Send { to, message } => {
                    self.peers.send(&to, PeerFrame::Bootstrap, message.to_bytes().into());
                }
                BootstrapOutput::Founded { cluster, voters } => {
                    tracing::info!(%cluster, masters = voters.len(), "the cluster is bootstrapped");
                    belongs = Some(self.write(cluster, &Stored::founded(&voters))?);
                }
                BootstrapOutput::Joined { cluster } => {
                    tracing::info!(%cluster, "this master joins the cluster with an empty log");
                    belongs = Some(self.write(cluster, &Stored::joining())?);
                }
            }
        }
        Ok(belongs)
    }

    fn write(&mut self, cluster: ClusterId, stored: &Stored) -> Result<ClusterId, StoreError> {
        self.store.append(&stored.entries, Some(stored.hard_state.clone()))?;
        self.store.set_identity(Identity { cluster_id: Some(cluster), ..self.identity.clone() })?;
        Ok(cluster)
    }
}
