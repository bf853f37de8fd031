//! Pairs the replies of a WebSocket with what they answer, for their latency. It has no clock.
//!
//! The protocol does not link the two, and a message need not have a reply. So a reply is measured from the last message
//! before it, unless the conversation is declared as pipelined.

use std::collections::VecDeque;
use std::time::Instant;

use crate::error::HttpError;
use crate::limits::WEBSOCKET_PENDING_REPLIES_MAX;

/// What the next replies may answer.
#[derive(Debug, Default)]
pub struct PendingReplies {
    is_pipelined: bool,
    /// When messages were sent, the oldest first. Each reply takes one out.
    sent: VecDeque<Instant>,
    /// The first HTTP request since the last reply.
    request: Option<Instant>,
    is_after_reply: bool,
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

    /// The expected reply has come.
    pub fn on_reply(&mut self) {
        self.sent.pop_front();
        self.request = None;
        self.is_after_reply = true;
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
    use std::time::Duration;

    use super::*;

    /// The start of each reply. A step is a send, an HTTP request or a reply, with its second.
    fn starts(is_pipelined: bool, steps: &str) -> Vec<Option<u64>> {
        let (mut pending, mut starts, zero) = (PendingReplies::new(is_pipelined), Vec::new(), Instant::now());
        for (kind, second) in steps.split(' ').map(|step| step.split_at(1)) {
            let at = zero + Duration::from_secs(second.parse().expect("a number"));
            match kind {
                "s" => pending.on_send(at).expect("room"),
                "h" => pending.on_request(at),
                _ => {
                    starts.push(pending.latency_start(at).map(|start| (start - zero).as_secs()));
                    pending.on_reply();
                }
            }
        }
        starts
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
