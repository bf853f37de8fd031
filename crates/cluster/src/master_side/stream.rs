//! One end of a message stream: numbered messages, cumulative acknowledgements, and retransmission after a timeout.

use std::collections::VecDeque;
use std::time::Duration;

use akrida_wire::master_side::Segment;
use serde_bytes::ByteBuf;

/// Unacknowledged messages of one stream, in bytes.
pub const BUFFER_BYTES_MAX: usize = 64 * 1_024 * 1_024;

/// What a message takes in the buffer apart from its bytes.
const MESSAGE_OVERHEAD_BYTES: usize = 64;

/// The size of a segment, unless it holds a single message.
const SEGMENT_BYTES_MAX: usize = 256 * 1_024;

/// Further messages wait, and then share a segment.
const SEGMENTS_IN_FLIGHT_MAX: usize = 4;

/// How long an acknowledgement waits for a message that it can travel with.
const ACKNOWLEDGEMENT_DELAY: Duration = Duration::from_millis(2);

/// The first retransmission timeout. It doubles while nothing is acknowledged.
const RETRY_MIN: Duration = Duration::from_millis(250);

/// The longest retransmission timeout.
const RETRY_MAX: Duration = Duration::from_secs(2);

/// The buffer of a stream is full; the message was not queued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} MiB of messages are waiting to be delivered", BUFFER_BYTES_MAX >> 20)]
pub struct BufferFull;

/// One end of a stream. All times are those of one monotonic clock.
#[derive(Clone, Debug, Default)]
pub struct Stream {
    unacknowledged: VecDeque<ByteBuf>,
    buffered_bytes: usize,
    /// The number of the first unacknowledged message.
    first: u64,
    /// The end of each segment in flight, as a message number.
    in_flight: VecDeque<u64>,
    retry_at: Option<Duration>,
    retries: u32,
    received: u64,
    acknowledge_at: Option<Duration>,
}

impl Stream {
    /// Queues a message.
    ///
    /// # Errors
    /// If the buffer is full.
    pub fn push(&mut self, message: Vec<u8>) -> Result<(), BufferFull> {
        let bytes = self.buffered_bytes + message.len() + MESSAGE_OVERHEAD_BYTES;
        if bytes > BUFFER_BYTES_MAX {
            return Err(BufferFull);
        }
        self.buffered_bytes = bytes;
        self.unacknowledged.push_back(message.into());
        Ok(())
    }

    /// The size of the unacknowledged messages; 0 once the other end has all of them.
    #[must_use]
    pub fn buffered_bytes(&self) -> usize {
        self.buffered_bytes
    }

    /// Whether no message has arrived yet.
    #[must_use]
    pub fn is_new(&self) -> bool {
        self.received == 0
    }

    /// The messages that the other end may not have.
    pub fn into_unacknowledged(self) -> impl Iterator<Item = Vec<u8>> {
        self.unacknowledged.into_iter().map(ByteBuf::into_vec)
    }

    /// Takes in a segment, and returns its new messages.
    pub fn receive(&mut self, segment: Segment, now: Duration) -> impl Iterator<Item = Vec<u8>> + use<> {
        self.acknowledge(segment.received, now);
        let count = segment.messages.len();
        if count > 0 {
            self.acknowledge_at.get_or_insert(now + ACKNOWLEDGEMENT_DELAY);
        }
        // After a gap nothing is new: the sender starts again from the first missing message.
        let known = self.received.checked_sub(segment.first).map_or(count, |known| count.min(known as usize));
        self.received += (count - known) as u64;
        segment.messages.into_iter().skip(known).map(ByteBuf::into_vec)
    }

    fn acknowledge(&mut self, received: u64, now: Duration) {
        let count = (received.saturating_sub(self.first) as usize).min(self.unacknowledged.len());
        if count == 0 {
            return;
        }
        let freed = self.unacknowledged.drain(..count).map(|message| message.len() + MESSAGE_OVERHEAD_BYTES);
        self.buffered_bytes -= freed.sum::<usize>();
        self.first += count as u64;
        self.in_flight.retain(|end| *end > self.first);
        (self.retries, self.retry_at) = (0, (!self.in_flight.is_empty()).then_some(now + RETRY_MIN));
    }

    /// The next segment to send now. Call it until there is none.
    pub fn poll(&mut self, now: Duration) -> Option<Segment> {
        if self.retry_at.is_some_and(|at| at <= now) {
            self.in_flight.clear();
            (self.retries, self.retry_at) = (self.retries.saturating_add(1), None);
        }
        let first = self.in_flight.back().copied().unwrap_or(self.first);
        let messages = self.next_messages(first);
        if messages.is_empty() {
            self.acknowledge_at.filter(|at| *at <= now)?;
        } else {
            self.in_flight.push_back(first + messages.len() as u64);
            self.retry_at.get_or_insert(now + RETRY_MAX.min(RETRY_MIN * (1 << self.retries.min(8))));
        }
        self.acknowledge_at = None;
        Some(Segment { first, messages, received: self.received })
    }

    fn next_messages(&self, first: u64) -> Vec<ByteBuf> {
        if self.in_flight.len() >= SEGMENTS_IN_FLIGHT_MAX {
            return Vec::new();
        }
        let (unsent, mut bytes) = (self.unacknowledged.range((first - self.first) as usize..), 0);
        let fitting = unsent.take_while(|message| {
            let is_first = bytes == 0;
            bytes += message.len() + MESSAGE_OVERHEAD_BYTES;
            // A large message travels alone, with nothing else in flight.
            bytes <= SEGMENT_BYTES_MAX || (is_first && self.in_flight.is_empty())
        });
        fitting.cloned().collect()
    }

    /// When [`Self::poll`] may have a segment although nothing was pushed or received.
    #[must_use]
    pub fn next_timeout(&self) -> Option<Duration> {
        self.retry_at.into_iter().chain(self.acknowledge_at).min()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn messages_arrive_once_and_in_order_whatever_the_path_does(seed: u64, loss in 0.0..0.6) {
            let mut random = fastrand::Rng::with_seed(seed);
            let message = |number: u32| number.to_be_bytes().repeat(if number.is_multiple_of(97) { 70_000 } else { 1 });
            let (mut ends, mut got) = ([Stream::default(), Stream::default()], [Vec::new(), Vec::new()]);
            let mut path: Vec<(usize, Segment)> = Vec::new();
            for step in 0..20_000_u32 {
                let now = Duration::from_millis(u64::from(step) * 20);
                for (side, end) in ends.iter_mut().enumerate() {
                    if step < 200 {
                        end.push(message(step)).expect("room");
                    }
                    path.extend(std::iter::from_fn(|| end.poll(now)).map(|segment| (1 - side, segment)));
                }
                random.shuffle(&mut path);
                for (to, segment) in path.split_off(path.len() / 2) {
                    if random.f64() < 0.1 {
                        path.push((to, segment.clone()));
                    }
                    if random.f64() >= loss {
                        got[to].extend(ends[to].receive(segment, now));
                    }
                }
            }
            let sent: Vec<_> = (0..200).map(message).collect();
            prop_assert!(got[0] == sent && got[1] == sent);
            prop_assert_eq!(ends.map(|end| end.buffered_bytes()), [0, 0]);
        }
    }

    #[test]
    fn a_full_buffer_refuses_messages_until_some_are_acknowledged() {
        let (mut stream, message) = (Stream::default(), vec![0; BUFFER_BYTES_MAX / 2]);
        assert_eq!((stream.push(message.clone()), stream.push(message.clone())), (Ok(()), Err(BufferFull)));
        assert_eq!(stream.receive(Segment { received: 1, ..Segment::default() }, Duration::ZERO).count(), 0);
        assert_eq!(stream.push(message), Ok(()));
    }

    #[test]
    fn an_answer_carries_the_acknowledgement() {
        let mut stream = Stream::default();
        let question = Segment { first: 0, messages: vec![b"?".to_vec().into()], received: 0 };
        assert_eq!(stream.receive(question, Duration::ZERO).count(), 1);
        assert_eq!(stream.poll(Duration::ZERO), None);
        stream.push(b"!".to_vec()).expect("room");
        assert_eq!(stream.poll(Duration::ZERO).map(|segment| segment.received), Some(1));
        assert_eq!(stream.poll(ACKNOWLEDGEMENT_DELAY), None);
    }
}
