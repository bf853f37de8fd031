//! Messages on a stream: each behind a flag for compression and its length.

use bytes::{Buf as _, Bytes};

use crate::limits::REPLY_BYTES_MAX;

/// The flag and the length.
pub const PREFIX_BYTES: usize = 5;

/// A message with its prefix.
#[must_use]
pub fn frame(message: &impl prost::Message) -> Bytes {
    let mut framed = prefix_for(message.encoded_len());
    message.encode_raw(&mut framed);
    framed.into()
}

/// The same for a message that is encoded already.
#[must_use]
pub fn frame_bytes(message: &[u8]) -> Bytes {
    let mut framed = prefix_for(message.len());
    framed.extend_from_slice(message);
    framed.into()
}

fn prefix_for(length: usize) -> Vec<u8> {
    let mut framed = Vec::with_capacity(PREFIX_BYTES + length);
    framed.push(0);
    framed.extend_from_slice(&(length as u32).to_be_bytes());
    framed
}

/// A message as it came.
#[derive(Debug, PartialEq, Eq)]
pub struct Frame {
    /// Whether the message is compressed with the algorithm in `grpc-encoding`.
    pub is_compressed: bool,
    /// Its bytes; none if they are not kept.
    pub payload: Bytes,
}

/// Finds the messages in the pieces of a stream.
#[derive(Debug, Default)]
pub struct Deframer {
    keeps_payloads: bool,
    input: Bytes,
    prefix: [u8; PREFIX_BYTES],
    prefix_bytes: usize,
    /// Of the current message, once its prefix is complete.
    missing_bytes: usize,
    /// The beginning of a message that spans pieces.
    partial: Vec<u8>,
}

impl Deframer {
    /// One that keeps the bytes of messages, or only finds where they end.
    #[must_use]
    pub fn new(keeps_payloads: bool) -> Self {
        Self { keeps_payloads, ..Self::default() }
    }

    /// Takes the next piece, after [`Self::next_frame`] has returned `None`.
    pub fn feed(&mut self, piece: Bytes) {
        debug_assert!(self.input.is_empty());
        self.input = piece;
    }

    /// Whether a message has begun and not ended.
    #[must_use]
    pub fn is_within_message(&self) -> bool {
        self.prefix_bytes > 0
    }

    /// The next complete message.
    ///
    /// # Errors
    /// When a prefix is invalid, or announces more than is kept.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, String> {
        if self.prefix_bytes < PREFIX_BYTES && !self.read_prefix()? {
            return Ok(None);
        }
        let mut payload = self.input.split_to(self.missing_bytes.min(self.input.len()));
        self.missing_bytes -= payload.len();
        if !self.keeps_payloads {
            payload = Bytes::new();
        } else if self.missing_bytes > 0 || !self.partial.is_empty() {
            self.partial.extend_from_slice(&payload);
        }
        if self.missing_bytes > 0 {
            return Ok(None);
        }
        if !self.partial.is_empty() {
            payload = std::mem::take(&mut self.partial).into();
        }
        self.prefix_bytes = 0;
        Ok(Some(Frame { is_compressed: self.prefix[0] == 1, payload }))
    }

    /// Whether the prefix is complete.
    fn read_prefix(&mut self) -> Result<bool, String> {
        let end = PREFIX_BYTES.min(self.prefix_bytes + self.input.len());
        self.input.copy_to_slice(&mut self.prefix[self.prefix_bytes..end]);
        self.prefix_bytes = end;
        if end < PREFIX_BYTES {
            return Ok(false);
        }
        let [flag, length @ ..] = self.prefix;
        self.missing_bytes = u32::from_be_bytes(length) as usize;
        if flag > 1 {
            return Err("invalid prefix of a message".to_owned());
        }
        if self.keeps_payloads && self.missing_bytes > REPLY_BYTES_MAX {
            return Err(format!("a message exceeds the limit of {} MiB", REPLY_BYTES_MAX >> 20));
        }
        Ok(true)
    }
}
