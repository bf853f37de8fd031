//! The class of a failure keeps its bytes, and stays out of the log of an older cluster.

use akrida_model::ids::{RunId, WorkerId};
use akrida_model::layout::Versioned;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::{ErrorCount, ErrorKey, FailureClass};
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;
use akrida_state::command::{Command, DeltaBatch};
use serde::Deserialize;

use crate::fixtures::first_second;
use crate::golden::compare;
use crate::golden::variants::sample_of;

fn count(class: FailureClass) -> ErrorCount {
    ErrorCount { class, ..ErrorCount::at(5, 2) }
}

fn measurements(class: FailureClass) -> Measurements {
    let key = ErrorKey::bounded(EndpointKey::request("GET", "/"), "timed out after 1s");
    Measurements { errors: [(key, count(class))].into(), ..Measurements::default() }
}

fn merge(measured: Measurements) -> Command {
    let mut intervals = MergedIntervals::default();
    intervals.add(&WorkerId("w".into()), &first_second(measured));
    Command::MergeDeltas(Box::new(DeltaBatch { run: RunId(7), parts: Vec::new(), intervals }))
}

#[test]
fn they_keep_their_bytes() {
    let classes =
        [("unknown", FailureClass::Unknown), ("other", FailureClass::Other), ("timeout", FailureClass::Timeout)];
    compare("failure-classes", &classes.map(|(name, class)| sample_of(name, &merge(measurements(class)))));
}

#[test]
fn the_log_of_version_6_gets_only_the_text() {
    let mut measured = measurements(FailureClass::Timeout);
    let command = merge(measured.clone());
    assert_eq!((command.find_unsupported(6), command.find_unsupported(7)), (Some("class"), None));
    measured.downgrade(6);
    assert_eq!(measured, measurements(FailureClass::Unknown));
}

#[test]
fn an_earlier_master_skips_the_class_in_a_delta() {
    #[derive(Debug, PartialEq, Deserialize)]
    struct Released {
        occurrences: u64,
        first_seen_us: u64,
        last_seen_us: u64,
    }
    let bytes = rmp_serde::to_vec(&count(FailureClass::Timeout)).expect("bytes");
    let expected = Released { occurrences: 2, first_seen_us: 5, last_seen_us: 5 };
    assert_eq!(rmp_serde::from_slice::<Released>(&bytes).expect("readable"), expected);
}
