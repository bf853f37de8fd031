//! Which masters this one calls and lists, and how an operator changes them.

use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use akrida_cluster::membership::roster;
use akrida_config::NodeConfig;
use akrida_model::ids::RaftId;
use akrida_state::cluster_version;
use akrida_state::command::Command;
use akrida_state::enrollment::{EnrollmentChange, NodeRole};
use akrida_state::member::{Address, Member};
use akrida_state::request::RequestKey;
use akrida_storage::status::MemberStatus;
use akrida_transport::peers::PeerAddress;
use akrida_web::{ControlError, MemberChange, WebAddress};
use tokio::time::sleep;

use super::Control;
use crate::master::membership::members;

/// How long the link to a removed master is kept: it must receive notice of its removal.
const CALLED_LONGER: Duration = Duration::from_secs(10);

/// How long the start of a hosted run waits for masters that have not yet announced the version they support.
pub(super) const PEER_VERSION_WAIT: Duration = Duration::from_secs(2);

/// How often those masters are checked for during that wait.
pub(super) const PEER_VERSION_POLL: Duration = Duration::from_millis(20);

impl Control {
    /// The masters of the configuration. An entry from which an operator has moved its master has the listed address.
    pub(super) fn list_configured(&self, listed: &[Member]) -> Vec<NodeConfig> {
        members::apply_moves(&self.nodes, &self.node.name, &self.published.superseded.borrow(), listed)
    }

    /// Of several with one name, the last counts.
    fn list_peers(&self, nodes: &[NodeConfig], listed: &[Member]) -> Vec<PeerAddress> {
        let enrollment = self.enrollment();
        // Until it is listed itself, its state may be from before the other masters joined.
        let is_listed = listed.iter().any(|member| *member.name == *self.node.name);
        let remembered = self.peer_status.remembered.iter().filter(|_| !is_listed).cloned();
        let callers = self.peer_status.gate.list_callers(&enrollment);
        remembered.chain(members::all_peers(nodes, listed)).chain(callers).collect()
    }

    /// Calls the masters that the state names, and as the leader names those of the group.
    pub(crate) async fn reconcile_members(&self) {
        let Ok(known) = self.inspect(|snapshot| snapshot.state.members().to_vec()).await else { return };
        let nodes = self.list_configured(&known);
        self.peer_status.peers.set(self.to_be_called(self.list_peers(&nodes, &known), Instant::now()));
        let status = self.raft.status().borrow().clone();
        let Some(group) = status.group.filter(|group| group.leads && !group.is_changing) else { return };
        let wanted = roster::reconcile(&group.members, &members::configured(&nodes), &known);
        if wanted != known {
            // On failure, the next reconciliation finds the difference again.
            let _ = self.propose(Command::ChangeMembers { seen: known, wanted }).await;
        }
        self.raise_version(&group.members).await;
    }

    /// Lets new commands be used once every master of the group knows them. Returns whether it raised the version.
    pub(super) async fn raise_version(&self, group: &[MemberStatus]) -> bool {
        let (own, present) = (self.peer_status.own.borrow().clone(), self.peer_status.peers.present());
        let newest_of = |member: &MemberStatus| {
            let mut heard = present.iter().chain([&own]);
            heard.find(|master| Some(&master.name) == member.name.as_ref()).map(|master| master.newest_version)
        };
        let common = cluster_version::find_common(group.iter().map(newest_of));
        let is_raised = self.inspect(|snapshot| snapshot.state.cluster_version()).await.is_ok_and(|used| used < common)
            && self.propose(Command::RaiseVersion(common)).await.is_ok();
        if is_raised {
            tracing::info!(version = common, "all masters support this cluster version; it is now in use");
        }
        is_raised
    }

    /// Raises the version now, so that the first run of a new cluster does not depend on the reconciler's timing. Waits
    /// briefly for a master that has not connected yet.
    pub(in crate::master) async fn await_newest_version(&self) -> bool {
        let deadline = Instant::now() + PEER_VERSION_WAIT;
        while self.inspect(|snapshot| snapshot.state.cluster_version() < cluster_version::NEWEST).await == Ok(true) {
            let Some(group) = self.raft.status().borrow().group.clone().filter(|group| group.leads) else {
                return true;
            };
            if self.raise_version(&group.members).await {
                continue;
            }
            let has_old_master = self.there().iter().any(|master| master.newest_version < cluster_version::NEWEST);
            if has_old_master || Instant::now() >= deadline {
                return false;
            }
            sleep(PEER_VERSION_POLL).await;
        }
        true
    }

    fn to_be_called(&self, named: Vec<PeerAddress>, now: Instant) -> Vec<PeerAddress> {
        let mut called = self.called.lock().unwrap_or_else(PoisonError::into_inner);
        called.extend(named.into_iter().map(|peer| (Arc::clone(&peer.name), (peer, now))));
        called.retain(|_, (_, since)| now - *since <= CALLED_LONGER);
        called.values().map(|(peer, _)| peer.clone()).collect()
    }

    /// Makes a change of the masters, or removes a node that has joined with a token.
    pub(super) async fn change_nodes(&self, change: MemberChange, key: Option<RequestKey>) -> Result<(), ControlError> {
        let name: Arc<str> = change.subject().into();
        let is_member = || {
            let raft = self.raft.status().borrow().clone();
            raft.group.is_some_and(|group| group.members.iter().any(|member| member.name.as_ref() == Some(&name)))
        };
        let remove = || Command::Enrollment(EnrollmentChange::Remove { name: Arc::clone(&name) });
        match (&change, self.enrollment().nodes().get(&name).map(|node| node.role)) {
            (MemberChange::Remove(_), Some(NodeRole::Master)) if is_member() => {
                self.changes.make(change, key).await?;
                // The name is free when the operator is told so.
                self.reconcile_members().await;
                return if is_member() { Ok(()) } else { self.propose(remove()).await.map(drop) };
            }
            (MemberChange::Remove(_), Some(_)) => return self.propose_once(remove(), key).await,
            (MemberChange::Add(added), _) if !is_member() => {
                let given = Address { host: added.host.as_str().into(), port: added.port, web_port: added.web_port };
                let mut configured = members::configured(&self.nodes).into_iter();
                if let Some(old) = configured.find(|old| old.name == name && old.to_address() != given) {
                    self.propose(Command::SupersedeAddress(old)).await?;
                }
            }
            _ => {}
        }
        self.changes.make(change, key).await
    }

    pub(super) fn address_of(&self, name: &str, id: RaftId) -> Option<WebAddress> {
        let listed = self.published.members.borrow().clone();
        let Member { name, host, web_port, .. } = members::find(name, id, &self.list_configured(&listed), &listed)?;
        Some(WebAddress { name, host, port: web_port })
    }
}
