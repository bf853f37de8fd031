//! Keeps the body of a response as it came, and no more than the limit.

use crate::limits;

/// A body that is being read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Content {
    /// How much of it is kept.
    bytes_max: usize,
    /// Its beginning, if it is wanted.
    pub(crate) bytes: Vec<u8>,
    /// Whether it is wanted, and longer than that.
    pub(crate) cut: bool,
}

/// Room made for a body of known length before any of it came. A server may promise more than it sends.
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
        Self { bytes_max: limits::BODY_KEPT_BYTES_MAX, bytes: Vec::with_capacity(room as usize), cut: false }
    }

    /// Whether the caller did not request the body, and its start is kept only for a sample.
    #[inline]
    pub(crate) fn is_excerpt(&self) -> bool {
        self.bytes_max == EXCERPT_BYTES_MAX
    }

    /// Takes the next piece.
    pub(crate) fn push(&mut self, piece: &[u8]) {
        if self.bytes_max > 0 {
            let room = self.bytes_max - self.bytes.len();
            self.cut |= piece.len() > room;
            self.bytes.extend_from_slice(&piece[..piece.len().min(room)]);
        }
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
}
