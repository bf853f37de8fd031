//! Pairs the replies of a WebSocket with what they answer, for their latency. It has no clock.
//!
//! The protocol does not link the two, and a message need not have a reply. So a reply is measured from the last message
//! before it, unless the conversation is declared as pipelined.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::error::HttpError;
use crate::limits::WEBSOCKET_PENDING_REPLIES_MAX;

/// Messages that are closer together were sent at once.
const OVERLAP_MIN: Duration = Duration::from_millis(10);

/// What the next replies may answer.
#[derive(Debug, Default)]
pub struct PendingReplies {
    is_pipelined: bool,
    /// When messages were sent, the oldest first. Each reply takes one out.
    sent: VecDeque<Instant>,
    /// The first HTTP request since the last reply.
    request: Option<Instant>,
    is_after_reply: bool,
    /// Messages for which no reply has come, also those of earlier rounds.
    unanswered: u64,
    /// Replies that were measured from a later message than the oldest of those.
    doubtful: u64,
}

impl PendingReplies {
    /// In a pipelined conversation each message has one reply, in the same order.
    #[must_use]
    pub fn new(is_pipelined: bool) -> Self {
        Self { is_pipelined, ..Self::default() }
    }

    /// A message is sent.
    ///
    /// # Errors
    /// When a pipelined conversation has too many without a reply.
    pub fn on_send(&mut self, at: Instant) -> Result<(), HttpError> {
        self.forget_previous_round();
        if self.sent.len() == WEBSOCKET_PENDING_REPLIES_MAX {
            if self.is_pipelined {
                return Err(HttpError::TooManyPendingReplies);
            }
            self.sent.pop_front();
        }
        self.sent.push_back(at);
        self.unanswered += 1;
        Ok(())
    }

    /// An HTTP request begins, which may cause a message.
    pub fn on_request(&mut self, at: Instant) {
        self.forget_previous_round();
        self.request.get_or_insert(at);
    }

    /// Where the latency of the next reply begins if it arrives at this time; `None` if it answers nothing.
    #[must_use]
    pub fn latency_start(&self, arrival: Instant) -> Option<Instant> {
        let index =
            if self.is_pipelined { 0 } else { self.sent.partition_point(|sent| *sent <= arrival).saturating_sub(1) };
        self.sent.get(index).copied().or(self.request)
    }

    /// The expected reply has come. Returns how many latencies have now turned out too low: a message may have no reply, so
    /// they overlapped only if each has got one in the end.
    pub fn on_reply(&mut self, arrival: Instant) -> u64 {
        if let Some((oldest, start)) = self.sent.front().zip(self.latency_start(arrival)) {
            let left_out = start.saturating_duration_since(*oldest);
            self.doubtful += u64::from(left_out > OVERLAP_MIN.max(arrival.saturating_duration_since(start) / 10));
        }
        self.unanswered = self.unanswered.saturating_sub(1);
        self.sent.pop_front();
        self.request = None;
        self.is_after_reply = true;
        if self.unanswered == 0 { std::mem::take(&mut self.doubtful) } else { 0 }
    }

    /// Messages that have no reply must not shift those of later rounds.
    fn forget_previous_round(&mut self) {
        if std::mem::take(&mut self.is_after_reply) && !self.is_pipelined {
            self.sent.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn starts(is_pipelined: bool, steps: &str) -> Vec<Option<u64>> {
        converse(is_pipelined, steps).0
    }

    /// The start of each reply, and how many are too low. A step is a send, an HTTP request or a reply, with its second.
    fn converse(is_pipelined: bool, steps: &str) -> (Vec<Option<u64>>, u64) {
        let mut too_low = 0;
        let (mut pending, mut starts, zero) = (PendingReplies::new(is_pipelined), Vec::new(), Instant::now());
        for (kind, second) in steps.split(' ').map(|step| step.split_at(1)) {
            let at = zero + Duration::from_secs(second.parse().expect("a number"));
            match kind {
                "s" => pending.on_send(at).expect("room"),
                "h" => pending.on_request(at),
                _ => {
                    starts.push(pending.latency_start(at).map(|start| (start - zero).as_secs()));
                    too_low += pending.on_reply(at);
                }
            }
        }
        (starts, too_low)
    }

    #[test]
    fn replies_overlap_only_if_each_message_has_one() {
        let too_low = |steps| converse(false, steps).1;
        assert_eq!(["s1 s3 r4 r6", "s1 s2 r3 s4 r5 r6"].map(too_low), [1, 1]);
        assert_eq!(["s1 r2 s3 r4", "s1 s1 r5 r5", "s1 s4 r5 s6 r7", "s1 r2 r3 r4"].map(too_low), [0; 4]);
        assert_eq!(converse(true, "s1 s3 r4 r6").1, 0);
    }

    #[test]
    fn a_reply_is_measured_from_the_last_message_before_it() {
        assert_eq!(starts(false, "s1 s1 r5 r5 r9"), [Some(1), Some(1), None]);
        assert_eq!(starts(false, "s1 s4 r2 r5"), [Some(1), Some(4)], "a reply that was kept");
        assert_eq!(starts(false, "s1 s4 r5 s6 r7 r9"), [Some(4), Some(6), None], "a message without a reply");
        assert_eq!(starts(false, "s1 s2 h3 r4 h5 h6 r7 r9"), [Some(2), Some(5), None]);
    }

    #[test]
    fn pipelined_replies_are_paired_in_order() {
        assert_eq!(starts(true, "r0 s1 s2 r5 s5 r6 r9"), [None, Some(1), Some(2), Some(5)]);
    }

    #[test]
    fn pending_replies_are_bounded() {
        for is_pipelined in [false, true] {
            let mut pending = PendingReplies::new(is_pipelined);
            let sent = (0..=WEBSOCKET_PENDING_REPLIES_MAX).try_for_each(|_| pending.on_send(Instant::now()));
            assert_eq!((sent.is_err(), pending.sent.len()), (is_pipelined, WEBSOCKET_PENDING_REPLIES_MAX));
        }
    }
}
