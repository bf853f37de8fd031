//! The masters that a worker has links to, and which of them leads.

use std::collections::BTreeMap;
use std::sync::Arc;

use actix::Recipient;
use akrida_cluster::worker::Input;
use akrida_cluster::worker::leader::Leader;
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_transport::{Downlink, LinkEvent, LinkId, LinkMessage, SendToMaster, Uplink};
use akrida_wire::FromWorker;
use tokio::sync::watch;

/// The link to a master in the same process.
pub(super) const LOCAL: LinkId = LinkId(u16::MAX);

/// The links of a worker.
#[derive(Debug)]
pub(super) struct Masters {
    count: usize,
    links: BTreeMap<LinkId, Link>,
    leader: Leader<LinkId>,
    /// The way to the leader, for those who send past the worker.
    to_leader: watch::Sender<Option<Way>>,
    reconnects: u64,
}

#[derive(Debug, Default)]
struct Link {
    /// Where the worker's messages go; `None` while the link is down.
    way: Option<Way>,
    /// The term in which this link's master reports being leader.
    leads: Option<u64>,
    is_given_up: bool,
}

/// The destination of a worker's messages.
#[derive(Clone, Debug)]
pub(super) enum Way {
    /// To a link actor.
    Link(Recipient<SendToMaster>),
    /// To a coordinator in the same process.
    Local(Recipient<Uplink>),
}

impl Masters {
    /// Starts with `count` masters, none of them connected yet.
    pub(super) fn new(count: usize) -> Self {
        Self {
            count,
            links: BTreeMap::new(),
            leader: Leader::default(),
            to_leader: watch::Sender::new(None),
            reconnects: 0,
        }
    }

    /// What an event on a link means.
    pub(super) fn receive(&mut self, LinkMessage { link, event }: LinkMessage) -> Vec<Input> {
        match event {
            LinkEvent::Up { master, uplink } => {
                tracing::info!(%master, "connected");
                self.reconnects += u64::from(self.links.contains_key(&link));
                // The master announces whether it is leader, again after each reconnect.
                self.links.insert(link, Link { way: Some(Way::Link(uplink)), ..Link::default() });
                self.settle()
            }
            LinkEvent::Says(Downlink::Message(message)) => {
                let leads = self.leader.is(link);
                if !leads {
                    tracing::debug!(link = link.0, "ignoring a message from a follower");
                }
                leads.then_some(Input::Message(message)).into_iter().collect()
            }
            LinkEvent::Says(Downlink::Leads { term }) => self.leads(link, Some(term)),
            LinkEvent::Says(Downlink::Follows { .. }) => self.leads(link, None),
            // The links handle the list of masters themselves.
            LinkEvent::Says(Downlink::Masters(_)) => Vec::new(),
            LinkEvent::Down => {
                self.links.insert(link, Link::default());
                self.settle()
            }
            LinkEvent::GivenUp { reason } => self.give_up(link, reason),
        }
    }

    /// How many masters there is a link to at this moment.
    pub(super) fn linked(&self) -> usize {
        self.links.values().filter(|link| link.way.is_some()).count()
    }

    /// How often a link came up again after it had been up.
    pub(super) fn reconnects(&self) -> u64 {
        self.reconnects
    }

    /// The term of the master that leads, if one does.
    pub(super) fn leader_term(&self) -> Option<u64> {
        self.leader.term()
    }

    /// The way to the leader, now and from now on.
    pub(super) fn to_leader(&self) -> watch::Receiver<Option<Way>> {
        self.to_leader.subscribe()
    }

    /// Connects a master in this process. It counts as leader until it reports otherwise.
    pub(super) fn connect(&mut self, uplink: Recipient<Uplink>) -> Vec<Input> {
        let link = self.links.entry(LOCAL).or_insert_with(|| Link { leads: Some(0), ..Link::default() });
        link.way = Some(Way::Local(uplink));
        self.settle()
    }

    /// Sends a message to the leader, if there is one and its link has capacity. Important messages are resent later.
    pub(super) fn send(&self, worker: &WorkerId, incarnation: Incarnation, message: FromWorker) {
        let link = self.leader.link().and_then(|leader| self.links.get(&leader));
        let sent = match link.and_then(|link| link.way.as_ref()) {
            None => return,
            Some(Way::Link(uplink)) => uplink.try_send(SendToMaster(message)).map_err(|error| error.to_string()),
            Some(Way::Local(uplink)) => {
                let uplinked = Uplink { worker: worker.clone(), incarnation, message };
                uplink.try_send(uplinked).map_err(|error| error.to_string())
            }
        };
        if let Err(error) = sent {
            tracing::debug!(%error, "the connection to the leader does not accept messages");
        }
    }

    /// Sends to every connected master what is repeated anyway.
    pub(super) fn broadcast(&self, message: &FromWorker) {
        for link in self.links.values() {
            if let Some(Way::Link(uplink)) = &link.way {
                let _ = uplink.try_send(SendToMaster(message.clone()));
            }
        }
    }

    fn leads(&mut self, link: LinkId, term: Option<u64>) -> Vec<Input> {
        self.links.entry(link).or_default().leads = term;
        self.settle()
    }

    fn give_up(&mut self, link: LinkId, reason: Arc<str>) -> Vec<Input> {
        tracing::error!(link = link.0, %reason, "gave up connecting to a master");
        self.links.insert(link, Link { is_given_up: true, ..Link::default() });
        let given_up = self.links.values().filter(|link| link.is_given_up).count();
        let none_left = given_up >= self.count && given_up == self.links.len();
        self.settle().into_iter().chain(none_left.then_some(Input::Unreachable { reason })).collect()
    }

    /// Finds the leader among the masters that are there.
    fn settle(&mut self) -> Vec<Input> {
        let there = self.links.iter().filter(|(_, link)| link.way.is_some());
        let inputs = self.leader.choose(there.map(|(id, link)| (*id, link.leads)));
        self.to_leader.send_replace(self.leader.link().and_then(|leader| self.links.get(&leader)?.way.clone()));
        inputs
    }
}

#[cfg(test)]
mod tests {
    use actix::{Actor, Context, Handler};
    use akrida_model::ids::RunId;
    use akrida_wire::ToWorker;

    use super::*;

    struct Sink;

    impl Actor for Sink {
        type Context = Context<Self>;
    }

    impl Handler<SendToMaster> for Sink {
        type Result = ();

        fn handle(&mut self, _: SendToMaster, _: &mut Self::Context) {}
    }

    fn up(masters: &mut Masters, link: u16) -> Vec<Input> {
        let uplink = Sink.start().recipient();
        masters.receive(LinkMessage { link: LinkId(link), event: LinkEvent::Up { master: "m".into(), uplink } })
    }

    fn receive(masters: &mut Masters, link: u16, event: LinkEvent) -> Vec<Input> {
        masters.receive(LinkMessage { link: LinkId(link), event })
    }

    fn leads(term: u64) -> LinkEvent {
        LinkEvent::Says(Downlink::Leads { term })
    }

    #[actix_rt::test]
    async fn the_master_that_leads_with_the_highest_term_is_the_leader() {
        let mut masters = Masters::new(3);
        assert_eq!((up(&mut masters, 0), up(&mut masters, 1)), (vec![], vec![]));
        assert_eq!(receive(&mut masters, 0, leads(4)), [Input::LeaderFound]);
        assert_eq!(receive(&mut masters, 1, leads(5)), [Input::LeaderFound], "a later one");
        assert_eq!(receive(&mut masters, 0, leads(4)), [], "an old one that does not know yet");
        assert_eq!(receive(&mut masters, 1, leads(6)), [Input::LeaderFound], "the same in a later term");
        assert_eq!(receive(&mut masters, 1, LinkEvent::Down), [Input::LeaderFound], "the old one is still there");
        assert_eq!(receive(&mut masters, 0, LinkEvent::Says(Downlink::Follows { term: 7 })), [Input::LeaderLost]);
        assert_eq!(masters.reconnects(), 0);
        assert_eq!(up(&mut masters, 1), []);
        assert_eq!(masters.reconnects(), 1);
        assert_eq!(receive(&mut masters, 1, leads(7)), [Input::LeaderFound]);
    }

    #[actix_rt::test]
    async fn only_the_leader_is_listened_to() {
        let mut masters = Masters::new(2);
        up(&mut masters, 0);
        up(&mut masters, 1);
        receive(&mut masters, 1, leads(1));
        let message = ToWorker::Leave { run: RunId(1) };
        let says = || LinkEvent::Says(Downlink::Message(message.clone()));
        assert_eq!(receive(&mut masters, 0, says()), []);
        assert_eq!(receive(&mut masters, 1, says()), [Input::Message(message.clone())]);
    }

    #[actix_rt::test]
    async fn only_when_every_link_is_given_up_no_master_can_be_reached() {
        let mut masters = Masters::new(2);
        let given_up = || LinkEvent::GivenUp { reason: "refused".into() };
        assert_eq!(receive(&mut masters, 0, given_up()), []);
        up(&mut masters, 1);
        receive(&mut masters, 1, leads(1));
        assert_eq!(
            receive(&mut masters, 1, given_up()),
            [Input::LeaderLost, Input::Unreachable { reason: "refused".into() }]
        );
    }
}
