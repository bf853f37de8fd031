//! A bridge's stream with the master-side code of its run, across changes of that code's host. No clock, no socket.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::master_side::stream::{BufferFull, Stream};
use akrida_wire::master_side::Segment;

use crate::limits;
use crate::message::relayed;

/// The worker's end of the stream. All times are durations since the bridge began.
#[derive(Debug, Default)]
pub(super) struct Relay {
    /// The epoch of the host; 0 until its first segment arrives.
    epoch: u64,
    stream: Stream,
    received_at: Duration,
    /// The processes that were announced to the host, with their indexes.
    announced: BTreeMap<Arc<str>, Option<u32>>,
    ready_at: Option<Duration>,
    is_synced: bool,
}

impl Relay {
    /// Queues a message of the locustfile's code.
    pub(super) fn push(&mut self, message: Vec<u8>) -> Result<(), BufferFull> {
        self.stream.push(message)
    }

    /// Queues a message that Locust sends by itself, unless the host is far behind. The host still gets the merged
    /// statistics at the end.
    pub(super) fn push_report(&mut self, message: &[u8]) {
        if self.stream.buffered_bytes() + message.len() <= limits::RELAYED_REPORT_BACKLOG_BYTES_MAX {
            self.push_state(message.to_vec());
        }
    }

    /// If the buffer is full the host is as good as lost, and the next one gets the whole state.
    fn push_state(&mut self, message: Vec<u8>) {
        let _ = self.stream.push(message);
    }

    /// Notifies the host of processes that have joined or left.
    pub(super) fn announce<'a>(&mut self, members: impl Iterator<Item = (&'a Arc<str>, Option<u32>)>) {
        let members: BTreeMap<_, _> = members.map(|(node, index)| (Arc::clone(node), index)).collect();
        let gone = self.announced.keys().filter(|node| !members.contains_key(*node));
        let new = members.iter().filter(|(node, _)| !self.announced.contains_key(*node));
        let new = new.map(|(node, index)| relayed::connect(node, *index));
        let messages: Vec<_> = gone.map(|node| relayed::disconnect(node)).chain(new).collect();
        messages.into_iter().for_each(|message| self.push_state(message));
        self.announced = members;
    }

    /// Has a process announced again: a master forgets one that has stopped.
    pub(super) fn forget(&mut self, node: &str) {
        self.announced.remove(node);
    }

    /// Notifies the host, once, that all processes are ready.
    pub(super) fn announce_ready(&mut self, now: Duration) {
        if self.ready_at.is_none() {
            self.ready_at = Some(now);
            self.push_state(relayed::ready());
        }
    }

    /// The host has answered that.
    pub(super) fn mark_synced(&mut self) {
        self.is_synced = true;
    }

    /// Whether users may start: the host has sent what they need, or it is not waited for any longer.
    pub(super) fn is_synced(&self, now: Duration) -> bool {
        self.is_synced || self.ready_at.is_some_and(|at| now >= at + limits::MASTER_SIDE_WAIT)
    }

    /// Whether the run may end here: the host has all messages, or it is not waited for any longer.
    pub(super) fn is_drained(&self, now: Duration) -> bool {
        self.stream.buffered_bytes() == 0 || self.epoch == 0 || now >= self.received_at + limits::MASTER_SIDE_WAIT
    }

    /// Takes in a segment, and returns its new messages. Those of an older epoch are rejected.
    pub(super) fn receive(&mut self, epoch: u64, segment: Segment, now: Duration) -> Vec<Vec<u8>> {
        if epoch < self.epoch {
            return Vec::new();
        }
        if epoch > self.epoch && self.epoch > 0 {
            self.restart();
        }
        (self.epoch, self.received_at) = (epoch, now);
        self.stream.receive(segment, now).collect()
    }

    /// Begins a stream for a new host: the processes, then the messages that the former one may have missed.
    fn restart(&mut self) {
        let missed = std::mem::take(&mut self.stream).into_unacknowledged();
        let processes = self.announced.iter().map(|(node, index)| relayed::connect(node, *index));
        let state: Vec<_> = processes.chain(self.ready_at.map(|_| relayed::ready())).collect();
        let missed = missed.filter(|message| relayed::outlives_host(message));
        state.into_iter().chain(missed).for_each(|message| self.push_state(message));
    }

    /// The next segment to send now, with its epoch.
    pub(super) fn poll(&mut self, now: Duration) -> Option<(u64, Segment)> {
        let epoch = Some(self.epoch).filter(|epoch| *epoch > 0)?;
        Some((epoch, self.stream.poll(now)?))
    }

    /// When something is due although nothing happens.
    pub(super) fn next_timeout(&self, now: Duration) -> Option<Duration> {
        let given_up_at = self.ready_at.filter(|_| !self.is_synced(now)).map(|at| at + limits::MASTER_SIDE_WAIT);
        self.stream.next_timeout().into_iter().chain(given_up_at).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::ZERO;

    fn message(kind: &str) -> Vec<u8> {
        rmp_serde::to_vec(&(kind, (), "a")).expect("a message")
    }

    fn sent(relay: &mut Relay) -> Vec<(u64, Vec<u8>)> {
        let segments = std::iter::from_fn(|| relay.poll(NOW));
        segments
            .flat_map(|(epoch, segment)| segment.messages.into_iter().map(move |one| (epoch, one.to_vec())))
            .collect()
    }

    #[test]
    fn a_new_host_gets_the_processes_and_the_missed_messages_and_the_old_one_is_rejected() {
        let (mut relay, node) = (Relay::default(), Arc::from("a"));
        relay.announce([(&node, Some(4))].into_iter());
        relay.announce_ready(NOW);
        relay.push(message("handled")).expect("room");
        assert_eq!(sent(&mut relay), [], "no host is known");
        relay.receive(1, Segment::default(), NOW);
        assert_eq!(sent(&mut relay).len(), 3);
        relay.receive(1, Segment { received: 3, ..Segment::default() }, NOW);
        relay.push_report(&message("stats"));
        relay.push(message("missed")).expect("room");

        relay.receive(2, Segment::default(), NOW);
        let expected = [relayed::connect("a", Some(4)), relayed::ready(), message("missed")];
        assert_eq!(sent(&mut relay), expected.map(|message| (2, message)));
        let late = Segment { messages: vec![message("late").into()], ..Segment::default() };
        assert_eq!(relay.receive(1, late.clone(), NOW).len(), 0);
        assert_eq!(relay.receive(2, late, NOW).len(), 1);
    }

    #[test]
    fn a_silent_host_holds_up_neither_the_start_nor_the_end() {
        let mut relay = Relay::default();
        relay.receive(1, Segment::default(), NOW);
        relay.announce_ready(NOW);
        let waits = |now| [!relay.is_synced(now), !relay.is_drained(now)];
        assert_eq!([waits(NOW), waits(limits::MASTER_SIDE_WAIT)], [[true; 2], [false; 2]]);
    }
}
