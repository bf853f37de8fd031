//! The body of a request.

use std::borrow::Cow;
use std::rc::Rc;

use bytes::Bytes;

/// What a request sends. Clones share the bytes.
#[derive(Clone, Debug)]
pub enum RequestBody {
    Whole(Bytes),
    /// One after the other. A file is a piece of its own, so that all requests share it whatever stands around it.
    Pieces(Rc<[Bytes]>),
}

impl RequestBody {
    #[must_use]
    #[inline]
    pub fn pieces(&self) -> &[Bytes] {
        match self {
            Self::Whole(bytes) => std::slice::from_ref(bytes),
            Self::Pieces(pieces) => pieces,
        }
    }

    #[must_use]
    #[inline]
    pub fn len(&self) -> usize {
        match self {
            Self::Whole(bytes) => bytes.len(),
            Self::Pieces(pieces) => pieces.iter().map(Bytes::len).sum(),
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Its first bytes in one piece, at most so many.
    #[must_use]
    pub fn start(&self, bytes_max: usize) -> Cow<'_, [u8]> {
        if let Self::Whole(bytes) = self {
            return Cow::Borrowed(&bytes[..bytes.len().min(bytes_max)]);
        }
        let mut start = Vec::with_capacity(self.len().min(bytes_max));
        for piece in self.pieces() {
            start.extend_from_slice(&piece[..piece.len().min(bytes_max - start.len())]);
        }
        Cow::Owned(start)
    }

    /// All of it in one piece. That may be a copy, so it is not to be held while the request is under way.
    #[must_use]
    pub fn join(&self) -> Cow<'_, [u8]> {
        self.start(usize::MAX)
    }
}

impl<T: Into<Bytes>> From<T> for RequestBody {
    fn from(bytes: T) -> Self {
        Self::Whole(bytes.into())
    }
}
