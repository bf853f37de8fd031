//! Keeps the body of a response as it came, and no more than the limit.

use akrida_model::samples::BODY_BYTES_MAX;

use crate::body_budget::{BODY_BUDGET, BodyBudget, Reservation};
use crate::limits;
use crate::request::BodyUse;

/// A body that is being read.
#[derive(Debug, Default)]
pub(crate) struct Content {
    /// How much of it is kept.
    bytes_max: usize,
    /// Its beginning, if it is wanted.
    pub(crate) bytes: Vec<u8>,
    /// Whether it is wanted, and longer than that.
    pub(crate) cut: bool,
    /// Whether it is wanted, and the process had no memory for it.
    pub(crate) is_discarded: bool,
    reservation: Option<Box<Reservation>>,
    is_for_sample: bool,
}

/// Room made for a body of known length before any of it came: a server may promise more than it sends. More than
/// this comes from the budget.
const ROOM_BYTES_MAX: u64 = 64 * 1024;

/// What a sample gets of a body that nothing reads, even if the budget for such bodies is used up.
const SAMPLE_BYTES_MIN: usize = 4 * 1024;

/// However many users receive large error pages at once, they hold no more than this.
static SAMPLE_BUDGET: BodyBudget = BodyBudget::new(|| 64 * BODY_BYTES_MAX);

impl Content {
    /// An empty body. `expected` is the length of what will come, if that is known.
    pub(crate) fn new(status: u16, body_use: BodyUse, expected: Option<u64>) -> Self {
        if let BodyUse::Sample { passing } = body_use {
            let is_for_sample = !passing.contains(status);
            let bytes_max = if is_for_sample { expected.unwrap_or(u64::MAX).min(BODY_BYTES_MAX as u64) } else { 0 };
            return Self { bytes_max: bytes_max as usize, is_for_sample, ..Self::default() };
        }
        let room = expected.unwrap_or(0).min(ROOM_BYTES_MAX);
        Self { bytes_max: limits::BODY_KEPT_BYTES_MAX, bytes: Vec::with_capacity(room as usize), ..Self::default() }
    }

    /// Whether the caller did not request the body, and its start is kept only for a sample.
    #[inline]
    pub(crate) fn is_for_sample(&self) -> bool {
        self.is_for_sample
    }

    /// A copy of its start, outside of any budget.
    pub(crate) fn abridge(&self, bytes_max: usize) -> Self {
        let bytes = self.bytes[..self.bytes.len().min(bytes_max)].to_vec();
        Self { cut: self.cut || bytes.len() < self.bytes.len(), bytes, reservation: None, ..*self }
    }

    /// Takes the next piece.
    pub(crate) fn push(&mut self, piece: &[u8]) {
        if self.bytes_max > 0 {
            if self.is_for_sample {
                self.keep_for_sample(piece, &SAMPLE_BUDGET)
            } else {
                self.keep(piece, &BODY_BUDGET)
            }
        }
    }

    /// Reserves all at once: bodies that grow side by side would use up the budget before any is complete.
    #[cold]
    fn keep_for_sample(&mut self, piece: &[u8], budget: &'static BodyBudget) {
        if self.reservation.is_none() && (self.bytes.len() + piece.len()).min(self.bytes_max) > SAMPLE_BYTES_MIN {
            self.reservation = budget.reserve(self.bytes_max).map(Box::new);
            if self.reservation.is_none() {
                self.bytes_max = SAMPLE_BYTES_MIN;
            }
            self.bytes.reserve_exact(self.bytes_max - self.bytes.len());
        }
        let kept = &piece[..piece.len().min(self.bytes_max - self.bytes.len())];
        self.cut |= kept.len() < piece.len();
        self.bytes.extend_from_slice(kept);
    }

    fn keep(&mut self, piece: &[u8], budget: &'static BodyBudget) {
        let kept = &piece[..piece.len().min(self.bytes_max - self.bytes.len())];
        self.cut |= kept.len() < piece.len();
        let length = self.bytes.len() + kept.len();
        if length > self.bytes.capacity().max(ROOM_BYTES_MAX as usize) {
            let capacity = length.next_power_of_two().min(self.bytes_max);
            self.reservation = None;
            self.reservation = budget.reserve(capacity).map(Box::new);
            if self.reservation.is_none() {
                *self = Self { cut: true, is_discarded: true, ..Self::default() };
                return;
            }
            self.bytes.reserve_exact(capacity - self.bytes.len());
        }
        self.bytes.extend_from_slice(kept);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_more_than_the_limit_is_kept() {
        let piece = vec![0; limits::BODY_KEPT_BYTES_MAX / 2];
        let mut content = Content::new(200, BodyUse::Read, Some(u64::MAX));
        for _ in 0..2 {
            content.push(&piece);
        }
        assert!(!content.cut, "all of it");
        content.push(b"x");
        assert_eq!((content.bytes.len(), content.cut), (limits::BODY_KEPT_BYTES_MAX, true));
    }

    #[test]
    fn error_pages_beyond_their_budget_keep_only_their_start() {
        static BUDGET: BodyBudget = BodyBudget::new(|| 2 * BODY_BYTES_MAX);
        let mut pages = [(); 3].map(|()| Content::new(500, BodyUse::default(), None));
        for _ in 0..1_024 {
            pages.iter_mut().for_each(|page| page.keep_for_sample(&[0; 1024], &BUDGET));
        }
        let kept = pages.each_ref().map(|page| (page.bytes.capacity(), page.bytes.len(), page.cut));
        assert_eq!(kept, [BODY_BYTES_MAX, BODY_BYTES_MAX, SAMPLE_BYTES_MIN].map(|bytes| (bytes, bytes, true)));
    }

    #[test]
    fn a_long_body_is_discarded_while_others_hold_the_budget() {
        static BUDGET: BodyBudget = BodyBudget::new(|| 2 << 20);
        let read = |kib: usize| {
            let mut content = Content::new(200, BodyUse::Read, None);
            (0..kib).for_each(|_| content.keep(&[0; 1024], &BUDGET));
            content
        };
        let bodies = [1024, 1024, 1024, 64].map(read);
        let outcomes = bodies.each_ref().map(|body| (body.bytes.len() >> 10, body.is_discarded));
        assert_eq!(outcomes, [(1024, false), (1024, false), (0, true), (64, false)]);
        drop(bodies);
        assert_eq!(read(2048).bytes.len(), 2 << 20);
    }
}
