//! The masters that a worker has links to, and which of them leads.

use std::collections::BTreeMap;

use akrida_cluster::worker::Input;
use akrida_cluster::worker::leader::Leader;
use akrida_wire::Leadership;

use crate::message::{ConnectionId, Down};

/// The links of a worker, by the place of the master.
#[derive(Debug, Default)]
pub(crate) struct Masters {
    links: BTreeMap<usize, Link>,
    leader: Leader<usize>,
}

#[derive(Debug, Default)]
struct Link {
    connection: Option<ConnectionId>,
    is_up: bool,
    leads: Option<u64>,
}

impl Masters {
    /// A connection was opened; the link is not up until `Down::Attached` arrives on it.
    pub(crate) fn connected(&mut self, master: usize, connection: ConnectionId) {
        self.links.insert(master, Link { connection: Some(connection), ..Link::default() });
    }

    /// Whether there is a connection to a master.
    pub(crate) fn has(&self, master: usize) -> bool {
        self.links.get(&master).is_some_and(|link| link.connection.is_some())
    }

    pub(crate) fn is_any(&self, connection: ConnectionId) -> bool {
        self.links.values().any(|link| link.connection == Some(connection))
    }

    /// Translates a message on a connection to a master into worker inputs.
    pub(crate) fn receive(&mut self, master: usize, connection: ConnectionId, what: Down) -> Vec<Input> {
        let link = self.links.get_mut(&master).filter(|link| link.connection == Some(connection));
        let Some(link) = link else { return Vec::new() };
        match what {
            Down::Attached => {
                link.is_up = true;
                self.settle()
            }
            Down::Leadership(Leadership::Leads { term }) => {
                link.leads = Some(term);
                self.settle()
            }
            Down::Leadership(Leadership::Follows { .. }) => {
                link.leads = None;
                self.settle()
            }
            Down::Message(message) => {
                let leads = self.leader.is(master);
                leads.then_some(Input::Message(message)).into_iter().collect()
            }
            Down::Closed => self.lost(connection),
        }
    }

    /// A connection is gone.
    pub(crate) fn lost(&mut self, connection: ConnectionId) -> Vec<Input> {
        let link = self.links.values_mut().find(|link| link.connection == Some(connection));
        if let Some(link) = link {
            *link = Link::default();
        }
        self.settle()
    }

    pub(crate) fn to_leader(&self) -> Option<ConnectionId> {
        let leader = self.leader.link()?;
        self.links.get(&leader).filter(|link| link.is_up).and_then(|link| link.connection)
    }

    pub(crate) fn connections(&self) -> Vec<ConnectionId> {
        self.links.values().filter(|link| link.is_up).filter_map(|link| link.connection).collect()
    }

    fn settle(&mut self) -> Vec<Input> {
        let there = self.links.iter().filter(|(_, link)| link.is_up);
        self.leader.choose(there.map(|(at, link)| (*at, link.leads)))
    }
}
