//! Keeps the body of a response as it came, and no more than the limit.

use crate::body_budget::{BODY_BUDGET, BodyBudget, Reservation};
use crate::limits;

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
}

/// Room made for a body of known length before any of it came: a server may promise more than it sends. More than
/// this comes from the budget.
const ROOM_BYTES_MAX: u64 = 64 * 1024;

/// What is kept of the body of an error status if nothing reads it: a sample shows it.
pub(crate) const EXCERPT_BYTES_MAX: usize = 4 * 1024;

impl Content {
    /// An empty body. `expected` is the length of what will come, if that is known.
    pub(crate) fn new(status: u16, is_wanted: bool, expected: Option<u64>) -> Self {
        if !is_wanted {
            return Self { bytes_max: if status >= 400 { EXCERPT_BYTES_MAX } else { 0 }, ..Self::default() };
        }
        let room = expected.unwrap_or(0).min(ROOM_BYTES_MAX);
        Self { bytes_max: limits::BODY_KEPT_BYTES_MAX, bytes: Vec::with_capacity(room as usize), ..Self::default() }
    }

    /// Whether the caller did not request the body, and its start is kept only for a sample.
    #[inline]
    pub(crate) fn is_excerpt(&self) -> bool {
        self.bytes_max == EXCERPT_BYTES_MAX
    }

    /// Takes the next piece.
    pub(crate) fn push(&mut self, piece: &[u8]) {
        if self.bytes_max > 0 {
            self.keep(piece, &BODY_BUDGET);
        }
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
        let mut content = Content::new(200, true, Some(u64::MAX));
        for _ in 0..2 {
            content.push(&piece);
        }
        assert!(!content.cut, "all of it");
        content.push(b"x");
        assert_eq!((content.bytes.len(), content.cut), (limits::BODY_KEPT_BYTES_MAX, true));
    }

    #[test]
    fn a_long_body_is_discarded_while_others_hold_the_budget() {
        static BUDGET: BodyBudget = BodyBudget::new(|| 2 << 20);
        let read = |kib: usize| {
            let mut content = Content::new(200, true, None);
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
