//! The addresses of the masters: from the configuration for those that it names, from the replicated state for those
//! that were added since.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_cluster::membership::roster;
use akrida_config::{MasterConfig, NodeConfig};
use akrida_model::ids::RaftId;
use akrida_state::member::Member;
use akrida_transport::peers::PeerAddress;

/// The masters of the configuration, to be called.
pub(crate) fn configured_peers(config: &MasterConfig) -> Vec<PeerAddress> {
    config.nodes.iter().map(|node| peer(&node.name, &node.host, node.port)).collect()
}

/// All masters to be called: the configured ones and those that the state names.
pub(crate) fn all_peers(nodes: &[NodeConfig], members: &[Member]) -> Vec<PeerAddress> {
    let configured = nodes.iter().map(|node| peer(&node.name, &node.host, node.port));
    let named = members.iter().map(|member| peer(&member.name, &member.host, member.port));
    let by_name: BTreeMap<Arc<str>, PeerAddress> =
        named.chain(configured).map(|peer| (Arc::clone(&peer.name), peer)).collect();
    by_name.into_values().collect()
}

pub(crate) fn peer(name: &str, host: &str, port: u16) -> PeerAddress {
    PeerAddress { name: name.into(), host: host.into(), port }
}

/// A master of the configuration as the state names it.
pub(crate) fn member_of(node: &NodeConfig, id: RaftId) -> Member {
    let NodeConfig { name, host, port, web_port, priority } = node;
    let (name, host) = (name.as_str().into(), host.as_str().into());
    Member { id, name, host, port: *port, web_port: *web_port, priority: *priority }
}

/// Finds the address of the master with this name and id: in the configuration, or else in the state.
pub(crate) fn find(name: &str, id: RaftId, nodes: &[NodeConfig], known: &[Member]) -> Option<Member> {
    roster::find(name, id, &configured(nodes), known)
}

/// The masters of a configuration, with the listed address in place of each superseded one of another master.
pub(crate) fn apply_moves(
    nodes: &[NodeConfig],
    own: &str,
    superseded: &[Member],
    listed: &[Member],
) -> Vec<NodeConfig> {
    let moved = |node: &NodeConfig| {
        let is_superseded = node.name != own && superseded.iter().any(|old| old.is_at(&member_of(node, old.id)));
        match listed.iter().find(|member| is_superseded && *member.name == *node.name) {
            Some(new) => {
                NodeConfig { host: new.host.to_string(), port: new.port, web_port: new.web_port, ..node.clone() }
            }
            None => node.clone(),
        }
    };
    nodes.iter().map(moved).collect()
}

/// The masters of the configuration, whose ids it does not know.
pub(crate) fn configured(nodes: &[NodeConfig]) -> Vec<Member> {
    nodes.iter().map(|node| member_of(node, roster::NOT_JOINED)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(name: &str, port: u16) -> NodeConfig {
        NodeConfig { name: name.to_owned(), host: "h".to_owned(), port, web_port: port + 1, priority: 1 }
    }

    #[test]
    fn masters_that_were_added_are_called_as_well() {
        let members = [member_of(&node("d", 4), RaftId(4)), member_of(&node("a", 9), RaftId(1))];
        let peers = all_peers(&[node("a", 1)], &members);
        let ports: Vec<_> = peers.iter().map(|peer| (&*peer.name, peer.port)).collect();
        assert_eq!(ports, [("a", 1), ("d", 4)], "the configuration wins");
    }
}
