//! Sealed deltas that are not yet known to be safe.

use std::collections::VecDeque;

use akrida_model::ids::Seq;
use akrida_model::stats::delta::Delta;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, INTERRUPTED};

use crate::limits;

/// Sealed deltas, oldest first. They never change; they leave when a majority of masters has them.
#[derive(Debug, Default)]
pub struct Outbox {
    deltas: VecDeque<Delta>,
    /// How many of them, from the oldest, were sent to the current leader.
    sent: usize,
    /// When something was acknowledged last, or the first of those that are on their way was sent, or a probe.
    moved_us: u64,
    /// The same, but however often it was sent since then. `None` when nothing is on its way.
    unanswered_since_us: Option<u64>,
    /// How long the current leader took for its last answer.
    answer_took_us: u64,
    is_probe_due: bool,
    is_leader_overloaded: bool,
}

impl Outbox {
    /// Keeps a delta.
    pub fn push(&mut self, delta: Delta) {
        self.deltas.push_back(delta);
    }

    /// Drops the deltas up to this number.
    pub fn acknowledge(&mut self, seq: Seq, now_us: u64) {
        let before = self.deltas.len();
        while self.deltas.front().is_some_and(|delta| delta.seq <= seq) {
            self.deltas.pop_front();
            self.sent = self.sent.saturating_sub(1);
        }
        if self.deltas.len() < before {
            self.answer_took_us = self.unanswered_since_us.map_or(0, |since_us| now_us.saturating_sub(since_us));
            self.unanswered_since_us = (self.sent > 0).then_some(now_us);
            self.moved_us = now_us;
        }
    }

    /// Narrows the window, or opens it again. With a narrow one all workers catch up on the same seconds at a time, which
    /// merge well, and their heartbeats wait behind few deltas.
    pub fn set_leader_overloaded(&mut self, is_overloaded: bool) {
        self.is_leader_overloaded = is_overloaded;
    }

    /// How many deltas may be on their way at once, so that a link that comes back is not flooded.
    fn window(&self) -> usize {
        if self.is_leader_overloaded { limits::DELTAS_IN_FLIGHT_OVERLOADED } else { limits::DELTAS_IN_FLIGHT_MAX }
    }

    /// The deltas that are to be sent now, oldest first. They count as sent from now on.
    pub fn take_due(&mut self, now_us: u64) -> Vec<Delta> {
        let from = self.sent.saturating_sub(usize::from(std::mem::take(&mut self.is_probe_due)));
        // More than the window are on their way when it has just narrowed.
        let until = self.deltas.len().min(self.window()).max(self.sent);
        if from >= until {
            return Vec::new();
        }
        if self.sent == 0 {
            self.moved_us = now_us;
        }
        self.unanswered_since_us.get_or_insert(now_us);
        let due = self.deltas.range(from..until).cloned().collect();
        self.sent = until;
        due
    }

    /// Called when a leader has reported which deltas it has: all others are sent again, even if a master was sent them
    /// before.
    pub fn rewind(&mut self) {
        (self.sent, self.unanswered_since_us, self.answer_took_us) = (0, None, 0);
    }

    /// Has the newest delta that was sent go again when no answer came for too long. It is a probe, as for a tail loss in
    /// TCP: a leader that lacks earlier ones asks for them, and one that is only slow is not sent all of them twice. It gets
    /// twice the time that its last answer took, and after each probe as long again as all of them together. An overloaded
    /// leader gets the longest timeout at once: a probe from every worker costs it as much as a second of the run.
    pub fn probe_if_stuck(&mut self, now_us: u64) {
        let tried_us = self.unanswered_since_us.map_or(0, |since_us| self.moved_us.saturating_sub(since_us));
        let shortest = if self.is_leader_overloaded { limits::DELTAS_AGAIN_MAX } else { limits::SAY_AGAIN };
        let timeout_us = tried_us
            .max(self.answer_took_us.saturating_mul(2))
            .clamp(shortest.as_micros() as u64, limits::DELTAS_AGAIN_MAX.as_micros() as u64);
        if self.sent > 0 && now_us.saturating_sub(self.moved_us) >= timeout_us {
            (self.is_probe_due, self.moved_us) = (true, now_us);
        }
    }

    /// Whether no regular delta may be added: then the open one grows coarser instead.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.deltas.len() >= limits::OUTBOX_DELTAS_MAX
    }

    /// Whether nothing was measured in any delta: those of a worker that waits without users.
    #[must_use]
    pub fn is_without_samples(&self) -> bool {
        self.with_samples() == 0
    }

    /// How many deltas hold something that was measured, and are not known to be safe.
    #[must_use]
    pub fn with_samples(&self) -> usize {
        let is_empty = |measured: &Measurements| {
            let nothing_failed = measured.errors.is_empty() && measured.exceptions.is_empty();
            nothing_failed
                && measured.endpoints.is_empty()
                && measured.generator_errors.is_empty()
                && measured.omissions.0.is_empty()
                && (measured.count(&HTTP_EXCHANGES), measured.count(&INTERRUPTED)) == (0, 0)
        };
        self.deltas.iter().filter(|delta| !delta.interval.sides().all(is_empty)).count()
    }

    /// Whether everything is safe.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.deltas.is_empty()
    }

    /// How many deltas are not known to be safe.
    #[must_use]
    pub fn len(&self) -> usize {
        self.deltas.len()
    }
}
