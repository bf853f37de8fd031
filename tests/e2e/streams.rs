//! Streamed responses of the built-in target, alone and on a cluster.

use super::metrics::figure;
use crate::support::akrida::{Akrida, program};
use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::target::Target;

const CHAT: &str = include_str!("../../scenarios/llm-chat.yml");

#[test]
fn every_token_counts_once_through_a_change_of_leader() {
    let target = Target::start(&["--first-token", "30ms", "--token-gap", "2ms"]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, CHAT, &["-u", "10", "-r", "50", "-s", "30s"]);
    await_requests(&target, 40);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 20);
    cluster.start_master(old);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);
    let (summary, chats) = (ended.summary(), target.received() as f64);
    let counts = [("first_event chat", "count"), ("event_gap chat", "count"), ("completion_tokens", "value")];
    assert_eq!(counts.map(|(name, key)| figure(summary, name, key)), [chats, 31.0 * chats, 32.0 * chats]);
    assert!(figure(summary, "first_event chat", "min") >= 30_000.0, "the chunk with the role does not count");
}

#[test]
fn streams_that_outlast_the_run_are_interrupted_and_leave_it_valid() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(
        "users: { A: { tasks: { t: [ { get: '/ndjson?first_ms=0', name: n, stream: ndjson } ] } } }",
    );
    let ended = akrida.run(&[
        "-H",
        target.url(),
        "-u",
        "3",
        "-r",
        "100",
        "-t",
        "2s",
        "--threshold",
        "count(first_event n) == 3",
    ]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(
        (["requests", "interrupted", "http_exchanges"].map(|key| ended.total(key)), target.received()),
        ([0, 3, 3], 3)
    );
    assert!(!ended.summary["validity"].to_string().contains("no request"), "{}", ended.stderr);
}

#[test]
fn an_endless_stream_passes_with_a_duration_and_fails_without() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(
        "metrics: { last: gauge }
users: { A: { tasks: { t: [
  { get: '/sse?first_ms=0&gap_ms=100', stream: { format: sse, for: 1s, filter: { event: tick } } },
  { get: '/sse?first_ms=0&gap_ms=0', stream: sse, timeout: 200ms },
  { get: '/sse?events=2', stream: sse, extract: { n: $.n } },
  { record: { last: '{{ n }}' } } ] } } }",
    );
    let mut debug = program();
    let output = debug
        .args(["-f", "scenario.yml", "-H", target.url(), "--debug-user"])
        .current_dir(akrida.directory())
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    let verdicts: Vec<_> =
        printed.lines().filter(|line| line.contains("passed in") || line.contains("FAILED")).collect();
    let expected = ["passed in", "timed out after 200ms", "passed in"];
    assert!(
        verdicts.len() == 3 && verdicts.iter().zip(expected).all(|(line, text)| line.contains(text)),
        "{verdicts:?} {output:?}"
    );
    assert!(printed.contains("< event tick\n<\n< {\"n\":2}\n") && printed.contains("record  last = 2\n"), "{printed}");
}
