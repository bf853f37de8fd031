//! A WebSocket that sends every message back.

use std::convert::Infallible;

use actix_http::ws::{OpCode, Parser};
use actix_web::web::Payload;
use actix_web::{Error, HttpRequest, HttpResponse};
use actix_web_actors::ws::handshake;
use bytes::{Bytes, BytesMut};
use futures_util::StreamExt as _;
use futures_util::stream::{Stream, unfold};

use crate::limits::BODY_BYTES_MAX;

/// `GET /ws`: echoes text and binary messages until the client closes the connection.
pub(super) async fn echo(request: HttpRequest, payload: Payload) -> Result<HttpResponse, Error> {
    Ok(handshake(&request)?.streaming(echoes(payload)))
}

/// The frames that go back. They are made only as fast as the client takes them, so that nothing piles up here.
fn echoes(payload: Payload) -> impl Stream<Item = Result<Bytes, Infallible>> {
    unfold(Some((payload, BytesMut::new())), async |open| {
        let (mut payload, mut input) = open?;
        let mut output = BytesMut::new();
        loop {
            let goes_on = answer(&mut input, &mut output);
            if !output.is_empty() {
                return Some((Ok(output.freeze()), goes_on.then_some((payload, input))));
            }
            // What is left is the beginning of a frame.
            if !goes_on || input.len() > BODY_BYTES_MAX {
                return None;
            }
            input.extend_from_slice(&payload.next().await?.ok()?);
        }
    })
}

/// Answers the frames that have come as a whole. Whether more may follow: not after a goodbye or a broken frame.
fn answer(input: &mut BytesMut, output: &mut BytesMut) -> bool {
    while let Ok(frame) = Parser::parse(input, true, BODY_BYTES_MAX) {
        let Some((is_last, code, content)) = frame else { return true };
        let content = content.unwrap_or_default();
        match code {
            OpCode::Ping => Parser::write_message(output, content, OpCode::Pong, true, false),
            OpCode::Pong => {}
            _ => Parser::write_message(output, content, code, is_last, false),
        }
        if code == OpCode::Close {
            return false;
        }
    }
    false
}
