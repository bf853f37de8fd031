//! Assembles messages from the frames of a server.

use actix_http::ws::{OpCode, Parser, ProtocolError};
use bytes::{Bytes, BytesMut};

use crate::error::HttpError;
use crate::limits;

#[derive(Default)]
pub(crate) struct Assembler {
    /// The frames so far of a fragmented message.
    unfinished: Option<BytesMut>,
}

impl Assembler {
    /// The next message that is complete in `input`. Pongs are appended to `output`.
    pub(crate) fn next(&mut self, input: &mut BytesMut, output: &mut BytesMut) -> Result<Option<Bytes>, HttpError> {
        loop {
            if announces_too_much(input) {
                return Err(HttpError::InvalidWebSocket);
            }
            let frame = Parser::parse(input, false, limits::BODY_KEPT_BYTES_MAX).map_err(|error| broken(&error))?;
            let Some((finished, code, content)) = frame else { return Ok(None) };
            if let Some(message) = self.take_frame(finished, code, content.unwrap_or_default(), output)? {
                return Ok(Some(message));
            }
        }
    }

    /// Takes a frame; a message that is complete with it.
    fn take_frame(
        &mut self,
        finished: bool,
        code: OpCode,
        content: BytesMut,
        output: &mut BytesMut,
    ) -> Result<Option<Bytes>, HttpError> {
        match code {
            OpCode::Ping => Parser::write_message(output, content, OpCode::Pong, true, true),
            OpCode::Pong => {}
            OpCode::Close => {
                let reason = Parser::try_parse_close_payload(&content).map_err(|error| broken(&error))?;
                return Err(HttpError::WebSocketClosed(reason.map(|reason| reason.code.into())));
            }
            OpCode::Text | OpCode::Binary if self.unfinished.is_none() => {
                if finished {
                    return Ok(Some(content.freeze()));
                }
                self.unfinished = Some(content);
            }
            OpCode::Continue => {
                let unfinished = self.unfinished.as_mut().ok_or(HttpError::InvalidWebSocket)?;
                if unfinished.len() + content.len() > limits::BODY_KEPT_BYTES_MAX {
                    return Err(HttpError::InvalidWebSocket);
                }
                unfinished.extend_from_slice(&content);
                if finished {
                    return Ok(self.unfinished.take().map(BytesMut::freeze));
                }
            }
            OpCode::Text | OpCode::Binary | OpCode::Bad => return Err(HttpError::InvalidWebSocket),
        }
        Ok(None)
    }
}

/// Whether the frame at the front is longer than a message may be. The parser would first read it all.
fn announces_too_much(input: &[u8]) -> bool {
    // Lengths beyond 65 535 have eight bytes, which 127 announces (RFC 6455, section 5.2).
    let Some((&[_, second], rest)) = input.split_first_chunk() else { return false };
    let Some(length) = rest.first_chunk().filter(|_| second & 0x7f == 0x7f) else { return false };
    u64::from_be_bytes(*length) > limits::BODY_KEPT_BYTES_MAX as u64
}

fn broken(_: &ProtocolError) -> HttpError {
    HttpError::InvalidWebSocket
}
