//! The inputs that the fuzzer begins with, as ordinary tests. `fuzz/README.md` says how to look for more.

#![allow(unreachable_pub, reason = "the fuzzer takes these from a library")]

use std::fs;
use std::path::Path;

#[path = "../../fuzz/src/config.rs"]
mod config;
#[path = "../../fuzz/src/locust.rs"]
mod locust;
#[path = "../../fuzz/src/protocols.rs"]
mod protocols;
#[path = "../../fuzz/src/readers.rs"]
mod readers;
#[path = "../../fuzz/src/talk.rs"]
mod talk;

/// Tries every input of a target; there must be some.
fn replay(target: &str, check: impl Fn(&[u8])) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus").join(target);
    let inputs = fs::read_dir(&directory).expect("a corpus").map(|entry| entry.expect("a file").path());
    let inputs: Vec<_> = inputs.collect();
    assert!(!inputs.is_empty(), "{} is empty", directory.display());
    for input in inputs {
        check(&fs::read(&input).expect("a file"));
    }
}

#[test]
fn frames() {
    replay("frames", readers::frames);
}

#[test]
fn messages() {
    replay("messages", readers::messages);
}

#[test]
fn what_a_worker_may_say() {
    replay("worker_talk", talk::worker_talk);
}

#[test]
fn scenarios() {
    replay("scenario", readers::scenario);
}

#[test]
fn records_of_the_log() {
    replay("records", readers::records);
}

#[test]
fn configurations() {
    replay("config", config::config);
}

#[test]
fn what_a_locust_worker_may_say() {
    replay("locust_talk", locust::locust_talk);
}

#[test]
fn handshakes_of_locust_workers() {
    replay("locust_handshake", locust::locust_handshake);
}

#[test]
fn responses_and_thresholds() {
    replay("http_head", protocols::http_head);
    replay("http_chunks", protocols::http_chunks);
    replay("events", protocols::events);
    replay("grpc_frames", protocols::grpc_frames);
    replay("websocket_frames", protocols::websocket_frames);
    replay("thresholds", protocols::thresholds);
}
