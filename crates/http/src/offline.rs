//! The parsers without a connection, for fuzzing. Each takes the reads of a socket, and returns `None` for invalid input.

use akrida_model::http::StreamFormat;
use bytes::{Bytes, BytesMut};

use crate::events::parser::Parser;
use crate::lean::chunked::Chunked;
use crate::lean::head;
use crate::lean::header_block::HeaderBlock;
use crate::response::ResponseHeaders;
use crate::websocket::frames::Assembler;

/// The status and the headers of a complete head.
#[must_use]
pub fn read_head(reads: &[&[u8]]) -> Option<(u16, Vec<(String, String)>)> {
    let mut input = Vec::new();
    for read in reads {
        input.extend_from_slice(read);
        if let Some(head) = head::parse(&input, false).ok()? {
            return Some((
                head.status,
                ResponseHeaders::of_block(HeaderBlock::new(&input[..head.bytes], head.is_folded), true).all(),
            ));
        }
    }
    None
}

/// A chunked body, and whether it is complete.
#[must_use]
pub fn read_chunks(reads: &[&[u8]]) -> Option<(Vec<u8>, bool)> {
    let (mut chunked, mut body) = (Chunked::new(), Vec::new());
    for mut read in reads.iter().copied() {
        while let Some(data) = chunked.next(&mut read).ok()? {
            body.extend_from_slice(data);
        }
    }
    Some((body, chunked.is_done()))
}

/// The name, the id and the data of each event.
#[must_use]
pub fn read_events(reads: &[&[u8]], format: StreamFormat) -> Option<Vec<[String; 3]>> {
    let (mut parser, mut events) = (Parser::new(format), Vec::new());
    for mut read in reads.iter().copied() {
        while let Some(event) = parser.next(&mut read).ok()? {
            events.push(event);
        }
    }
    events.extend(parser.finish());
    Some(
        events
            .iter()
            .map(|event| [event.name(), event.id().unwrap_or_default(), event.data()].map(str::to_owned))
            .collect(),
    )
}

/// The messages of a WebSocket that stays open.
#[must_use]
pub fn read_messages(reads: &[&[u8]]) -> Option<Vec<Bytes>> {
    let (mut assembler, mut input, mut messages) = (Assembler::default(), BytesMut::new(), Vec::new());
    for read in reads {
        input.extend_from_slice(read);
        while let Some(message) = assembler.next(&mut input, &mut BytesMut::new()).ok()? {
            messages.push(message);
        }
    }
    Some(messages)
}
