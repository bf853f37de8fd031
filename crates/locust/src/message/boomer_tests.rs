//! Tests with the messages of boomer, the Go client of Locust's protocol.
//!
//! `samples/boomer.txt` has what its own code makes: `newClientReadyMessage`, `newGenericMessage` and `newCustomMessage` of
//! <https://github.com/myzhan/boomer> at f1c3b61, with the data that its `runner.go` and `stats.go` give them, written by
//! github.com/ugorji/go/codec 1.2.8. Whole numbers have a sign there, texts have no length of one byte, and a map that is
//! empty may be missing.

use std::collections::BTreeMap;

use akrida_model::stats::metrics::builtin::ROUNDED_LATENCIES;

use super::from_worker::{FromWorker, Program, Report, UserCounts, Vitals, read};
use crate::report::measurements;

fn said(name: &str) -> FromWorker {
    let samples = include_str!("../../samples/boomer.txt");
    let hex = samples.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')).expect("a sample");
    let digits: Vec<u8> = hex.chars().map(|digit| digit.to_digit(16).expect("a digit") as u8).collect();
    read(&digits.chunks(2).map(|pair| pair[0] << 4 | pair[1]).collect::<Vec<_>>()).expect("it is understood")
}

fn report(name: &str) -> Report {
    let FromWorker::Stats(report) = said(name) else { panic!("no report") };
    *report
}

fn users() -> BTreeMap<String, u64> {
    [("Visitor".to_owned(), 300), ("Buyer".to_owned(), 2)].into()
}

#[test]
fn boomer_is_known_by_the_version_that_it_does_not_tell() {
    assert_eq!(said("client_ready"), FromWorker::ClientReady(Program::Other));
}

#[test]
fn each_message_is_understood() {
    let vitals = Vitals { current_cpu_usage: 12.5, current_memory_usage: 3_145_728 };
    assert_eq!(said("heartbeat"), FromWorker::Heartbeat(vitals));
    assert_eq!(said("spawning"), FromWorker::Spawning);
    assert_eq!(said("spawning_complete"), FromWorker::SpawningComplete(UserCounts { user_classes_count: users() }));
    assert_eq!(said("client_stopped"), FromWorker::ClientStopped);
    assert_eq!(said("quit"), FromWorker::Quit);
    assert_eq!(said("custom"), FromWorker::Other("acme".to_owned()));
}

#[test]
fn a_report_counts_all_that_it_tells() {
    let report = report("stats");
    assert_eq!(report.user_classes_count, Some(users()));
    let measured = measurements(&report, 0);
    let total = measured.total();
    assert_eq!((total.requests(), total.failures(), measured.count(&ROUNDED_LATENCIES)), (203, 1, 203));
    let latency = total.latency();
    assert_eq!((latency.sum_us(), latency.max_us()), (200 * 8_000 + 147_000 + 3_432_000, Some(3_432_000)));
    assert_eq!(total.content_bytes, 201 * 128 + 10);
    assert_eq!(measured.errors.keys().map(|key| &*key.text).collect::<Vec<_>>(), ["timeout"]);
}

#[test]
fn a_report_of_nothing_has_no_classes() {
    let report = report("stats_idle");
    assert_eq!((report.stats.len(), report.user_classes_count), (0, None));
}
