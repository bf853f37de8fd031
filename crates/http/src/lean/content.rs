//! Keeps the body of a response as it came, and no more than the limit.

use crate::limits;

/// A body that is being read.
#[derive(Debug, Default)]
pub(crate) struct Content {
    is_wanted: bool,
    /// Its beginning, if it is wanted.
    pub(crate) bytes: Vec<u8>,
    /// Whether it is wanted, and longer than that.
    pub(crate) cut: bool,
}

/// Room made for a body of known length before any of it came. A server may promise more than it sends.
const ROOM_BYTES_MAX: u64 = 64 * 1024;

impl Content {
    /// An empty body. `expected` is the length of what will come, if that is known.
    pub(crate) fn new(is_wanted: bool, expected: Option<u64>) -> Self {
        if !is_wanted {
            return Self::default();
        }
        let room = expected.unwrap_or(0).min(ROOM_BYTES_MAX);
        Self { is_wanted, bytes: Vec::with_capacity(room as usize), cut: false }
    }

    /// Takes the next piece.
    pub(crate) fn push(&mut self, piece: &[u8]) {
        if self.is_wanted {
            let room = limits::BODY_KEPT_BYTES_MAX - self.bytes.len();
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
        let mut content = Content::new(true, Some(u64::MAX));
        for _ in 0..2 {
            content.push(&piece);
        }
        assert!(!content.cut, "all of it");
        content.push(b"x");
        assert_eq!((content.bytes.len(), content.cut), (limits::BODY_KEPT_BYTES_MAX, true));
    }
}
