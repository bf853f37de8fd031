//! Shows calls to the observer that watches the user.

use std::fmt::Write as _;
use std::time::Duration;

use akrida_http::observe::{Event, Observer, Sent, Took};
use bytes::Bytes;
use prost_reflect::MessageDescriptor;

use crate::call::{CallError, CallOutcome};
use crate::head::RequestHead;
use crate::json;

pub(crate) fn show_head(observer: &dyn Observer, head: &RequestHead) {
    let mut lines = format!("POST {} HTTP/2\n", head.uri.path());
    for (name, value) in &head.headers {
        let _ = writeln!(lines, "{name}: {}", String::from_utf8_lossy(value.as_bytes()));
    }
    observer.see(&Event::Sends(&Sent { url: head.uri.to_string().into(), head: lines, body: None }));
}

/// A message as JSON if it is valid, else its bytes.
pub(crate) fn readable(descriptor: &MessageDescriptor, message: &Bytes) -> Vec<u8> {
    json::of_message(descriptor, message).unwrap_or_else(|_| message.to_vec())
}

pub(crate) fn show_end(observer: &dyn Observer, outcome: &CallOutcome) {
    let time = |micros: Option<u64>| micros.map(Duration::from_micros);
    let (phases, metadata) = (outcome.phases, &outcome.metadata);
    let (connect, tls, first_byte) = (time(phases.connect_us), time(phases.tls_us), time(phases.first_byte_us));
    let took = Took { connect, tls, first_byte, total: outcome.latency };
    let fields = metadata.fields();
    match &outcome.result {
        Ok(status) => observer.see(&Event::CallEnds(&status.to_string(), &fields, took)),
        Err(CallError::Transport(error)) => observer.see(&Event::Fails(error, took)),
        Err(CallError::Other(_) | CallError::Unauthenticated(_)) => {
            observer.see(&Event::CallEnds("no status", &fields, took))
        }
    }
}
