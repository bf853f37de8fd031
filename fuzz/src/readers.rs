//! Readers of foreign bytes: each understands them or refuses them.

use std::fmt::Debug;

use akrida_cluster::limits;
use akrida_scenario::{Format, Source, load};
use akrida_state::ClusterState;
use akrida_state::record::Record;
use akrida_wire::body::{pack, unpack};
use akrida_wire::frame::{Decoder, Frame, FrameError};
use akrida_wire::handshake::{Grant, Hello};
use akrida_wire::{FromWorker, Leadership, MasterEndpoint, ToWorker};
use bytes::BytesMut;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Frames are the same however the stream was cut, and are written as they were read.
pub fn frames(bytes: &[u8]) {
    let Some((&cut, bytes)) = bytes.split_first() else { return };
    let (whole, ended) = decoded(bytes, bytes.len().max(1));
    assert_eq!(decoded(bytes, usize::from(cut).max(1)), (whole.clone(), ended));
    let mut written = BytesMut::new();
    whole.iter().for_each(|frame| frame.encode(&mut written).expect("a frame that was read"));
    assert_eq!(decoded(&written, written.len().max(1)).0, whole);
}

fn decoded(bytes: &[u8], cut: usize) -> (Vec<Frame>, Option<FrameError>) {
    let mut decoder = Decoder::new(limits::HANDSHAKE_FRAME_BYTES_MAX);
    let mut frames = Vec::new();
    for piece in bytes.chunks(cut) {
        decoder.buffer().extend_from_slice(piece);
        loop {
            match decoder.take() {
                Ok(Some(frame)) => frames.push(frame),
                Ok(None) => break,
                Err(error) => return (frames, Some(error)),
            }
        }
    }
    (frames, None)
}

/// A message that decodes must survive a round trip unchanged. The first byte selects the expected kind.
pub fn messages(bytes: &[u8]) {
    let Some((kind, body)) = bytes.split_first() else { return };
    match kind % 6 {
        0 => assert_round_trip::<FromWorker>(body),
        1 => assert_round_trip::<ToWorker>(body),
        2 => assert_round_trip::<Hello>(body),
        3 => assert_round_trip::<Grant>(body),
        4 => assert_round_trip::<Leadership>(body),
        _ => assert_round_trip::<Vec<MasterEndpoint>>(body),
    }
}

fn assert_round_trip<T: Serialize + DeserializeOwned + PartialEq + Debug>(body: &[u8]) {
    if let Ok(message) = unpack::<T>(body) {
        let again = unpack::<T>(&pack(&message)).expect("what was just said");
        assert_eq!(again, message);
    }
}

/// A record of the log, or a whole state, is refused or written as it was read.
pub fn records(bytes: &[u8]) {
    if let Ok(record) = Record::from_bytes(bytes) {
        let again = Record::from_bytes(&record.to_bytes()).expect("what was just written");
        assert_eq!(again, record);
    }
    if let Ok(state) = ClusterState::from_bytes(bytes) {
        let written = state.to_bytes();
        let again = ClusterState::from_bytes(&written).expect("what was just written");
        assert_eq!(again.to_bytes(), written);
    }
}

/// A scenario either loads or has problems that each have a position. The first byte selects the format.
pub fn scenario(bytes: &[u8]) {
    let Some((format, text)) = bytes.split_first() else { return };
    let Ok(text) = std::str::from_utf8(text) else { return };
    let format = [Format::Yaml, Format::Json, Format::Toml][usize::from(format % 3)];
    if let Err(problems) = load(&Source { name: "f", text, format }, |_| ()) {
        assert!(!problems.is_empty());
        assert!(problems.iter().all(|problem| problem.line >= 1 && problem.column >= 1), "{problems:?}");
    }
}
