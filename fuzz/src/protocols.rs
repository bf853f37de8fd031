//! What targets send, and thresholds. No parser panics, and none depends on how its input is split into reads.

use std::fmt::Debug;

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_grpc::framing::Deframer;
use akrida_http::offline;
use akrida_model::http::StreamFormat;

/// The first byte is the size of the reads.
fn check_splits<T: Debug + PartialEq>(bytes: &[u8], read: impl Fn(&[&[u8]]) -> T) {
    let Some((size, input)) = bytes.split_first() else { return };
    assert_eq!(read(&[input]), read(&Vec::from_iter(input.chunks(usize::from(*size).max(1)))));
}

pub fn http_head(bytes: &[u8]) {
    check_splits(bytes, offline::read_head);
}

pub fn http_chunks(bytes: &[u8]) {
    check_splits(bytes, offline::read_chunks);
}

pub fn events(bytes: &[u8]) {
    for format in [StreamFormat::Sse, StreamFormat::Ndjson] {
        check_splits(bytes, |reads| offline::read_events(reads, format));
    }
}

pub fn websocket_frames(bytes: &[u8]) {
    check_splits(bytes, offline::read_messages);
}

pub fn grpc_frames(bytes: &[u8]) {
    for keeps_payloads in [true, false] {
        check_splits(bytes, |reads| {
            let (mut deframer, mut frames) = (Deframer::new(keeps_payloads), Vec::new());
            for read in reads {
                deframer.feed(read.to_vec().into());
                while let Some(frame) = deframer.next_frame().ok()? {
                    frames.push(frame);
                }
            }
            Some((frames, deframer.is_within_message()))
        });
    }
}

/// What reports show of a threshold is that threshold.
pub fn thresholds(bytes: &[u8]) {
    match parse(&String::from_utf8_lossy(bytes), Options::default()) {
        Ok(threshold) => assert_eq!(parse(&threshold.to_string(), Options::default()).ok(), Some(threshold)),
        Err(error) => assert!(!error.to_string().is_empty()),
    }
}
