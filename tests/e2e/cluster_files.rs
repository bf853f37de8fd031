//! Data files that are larger than what the log takes, on masters and workers as real processes.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;

use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_model::limits::CHUNK_BYTES;
use akrida_web::limits::BUNDLE_BYTES_MAX;
use serde_json::json;

use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::raw_http::{self, Reply};
use crate::support::target::Target;

/// Rows of the file, of which each is used at most once.
const ROWS: usize = 4_000;

/// Parts of the file.
const PARTS: usize = 20;

const SCENARIO: &str = "
data: { rows: { file: rows.csv, pick: unique, on_exhausted: stop_run } }
users: { Visitor: { wait_time: 30ms, tasks: { only: 'GET /products/{{ rows.id }}' } } }";

/// Until no rows are left.
const ALL_ROWS: [&str; 8] = ["-u", "20", "-r", "100", "-t", "5m", "-s", "1m"];

/// Writes the file beside the scenario.
fn write_rows(cluster: &Cluster) {
    let padding = "x".repeat((PARTS - 1) * CHUNK_BYTES / ROWS);
    let mut text = String::from("id,padding\n");
    (0..ROWS).for_each(|row| writeln!(text, "{row},{padding}{row}").expect("memory"));
    assert!(text.len() > BUNDLE_BYTES_MAX);
    assert_eq!(ChunkedFile::from_content(text.as_bytes()).chunks.len(), PARTS);
    fs::write(cluster.directory().join("rows.csv"), text).expect("a file");
}

/// How many parts of the file are on the disk of a master.
fn parts(cluster: &Cluster, master: usize) -> usize {
    let directory = cluster.directory().join(format!("data/master-{}/files", master + 1));
    let names = fs::read_dir(directory).expect("its folder").map(|entry| entry.expect("a file").file_name());
    names.filter(|name| name.len() == 64).count()
}

fn fetched(cluster: &Cluster, worker: usize, parts: usize) -> bool {
    cluster.worker_log(worker).contains(&format!("; {parts} of its {PARTS} "))
}

/// Sends a part of a file.
fn put(cluster: &Cluster, hash: &str, content: &[u8]) -> Reply {
    let path = format!("/api/v1/chunks/{hash}");
    raw_http::send(&cluster.url(0), "PUT", &path, &[], content).expect("an answer")
}

/// Starts a run whose data file has so many bytes and this one part.
fn start(cluster: &Cluster, bytes: usize, chunk: &str) -> Reply {
    let file = json!({"bytes": bytes, "chunks": [chunk]});
    let text = "
        data: { rows: { file: rows.csv } }
        users: { Visitor: { host: 'http://127.0.0.1:9', wait_time: 1s, tasks: { only: 'GET /{{ rows.id }}' } } }";
    let bundle = json!({"name": "x.yml", "kind": {"Scenario": "Yaml"}, "text": text, "files": {}, "large_files": {"rows.csv": file},
        "selection": {"classes": [], "tags": [], "exclude_tags": [], "equal_weights": false, "host": null}});
    let body = json!({"bundle": bundle, "run_time_ms": 300_000}).to_string();
    let json = [("content-type", "application/json")];
    raw_http::send(&cluster.url(1), "POST", "/api/v1/runs", &json, body.as_bytes()).expect("an answer")
}

#[test]
fn a_damaged_part_of_a_file_in_use_is_fetched_anew() {
    let cluster = Cluster::with_workers(&["worker-1"]);
    let content = b"id\n1\n";
    let chunk = ChunkHash::compute(content).to_string();
    assert_eq!(put(&cluster, &chunk, content).status, 200);
    assert_eq!(start(&cluster, content.len(), &chunk).status, 201, "{}", cluster.logs());
    let has_it = || cluster.worker_log(0).contains("; 1 of its 1 ").then_some(());
    cluster.await_that("the file on the worker", has_it);
    let part = cluster.directory().join(format!("data/master-{}/files/{chunk}", cluster.leader() + 1));
    // The first time, the master may not have looked yet whether it has what the run needs.
    for _ in 0..2 {
        fs::write(&part, "id\n2\n").expect("its disk");
        let refused = start(&cluster, content.len(), &chunk);
        assert_eq!(refused.status, 400, "it is read before the run is refused: {}", refused.text());
        cluster.await_that("the part as it was", || (fs::read(&part).ok()? == content).then_some(()));
    }
}

#[test]
fn what_is_not_what_was_said_is_refused() {
    let cluster = Cluster::with_workers(&["worker-1"]);
    let put = |hash: &str, content: &[u8]| put(&cluster, hash, content);
    let chunk = ChunkHash::compute(b"id\n1\n").to_string();
    let lying = put(&chunk, b"id\n2\n");
    assert_eq!((lying.status, &lying.json()["error"]), (422, &json!("other_content")));
    assert_eq!(put("abc", b"id\n1\n").status, 400);
    assert_eq!(put(&chunk, &vec![0; CHUNK_BYTES + 1]).status, 413);
    let start = |bytes| start(&cluster, bytes, &chunk);
    let lacking = start(5);
    assert_eq!((lacking.status, &lacking.json()["error"]), (409, &json!("files_lacking")), "{}", lacking.text());
    assert_eq!(put(&chunk, b"id\n1\n").status, 200);
    let longer = start(6);
    assert_eq!(longer.status, 400, "{}", longer.text());
    assert!(["its size differs", "another size"].iter().any(|text| longer.text().contains(text)), "{}", longer.text());
    assert_eq!(start(5).status, 201, "{}", cluster.logs());
}

mod extended {
    use super::*;

    #[test]
    fn a_large_file_outlives_its_leaders_and_no_row_is_used_twice() {
        let log = tempfile::NamedTempFile::new().expect("a file");
        let target = Target::start(&["--access-log", log.path().to_str().expect("text")]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        write_rows(&cluster);
        let run = Run::start_by(&cluster.addresses(), &cluster, &target, SCENARIO, &ALL_ROWS);
        // While the file is sent.
        let first = cluster.leader();
        cluster.await_that("a part of the file", || (parts(&cluster, first) > 0).then_some(()));
        cluster.kill_master(first);
        await_requests(&target, 300);
        assert!(parts(&cluster, first) < PARTS, "it was killed too late");
        cluster.start_master(first);
        // It gets what it has missed, because the run needs it.
        cluster.await_that("all parts on the one that was away", || (parts(&cluster, first) == PARTS).then_some(()));
        let second = cluster.leader();
        cluster.kill_master(second);
        cluster.leader_other_than(Some(second));
        cluster.start_master(second);
        let ended = run.end(&cluster);
        assert_exact(&ended, &cluster, &target);
        let text = fs::read_to_string(log.path()).expect("the log");
        let rows: BTreeSet<_> = text.lines().filter_map(|line| line.split(' ').nth(2)).collect();
        assert_eq!(rows.len(), ROWS, "{}", cluster.logs());
        assert_eq!((text.lines().count(), ended.exchanges()), (ROWS, ROWS as u64), "{}", cluster.logs());
        assert!((0..2).all(|worker| fetched(&cluster, worker, PARTS)), "{}", cluster.logs());

        // The second run finds the file where it was, except on a worker that has lost its disk.
        cluster.kill_worker(0);
        fs::remove_dir_all(cluster.directory().join("data/worker-1")).expect("its data");
        cluster.start_worker(0);
        cluster.await_workers(2);
        let before = target.received();
        let again =
            Run::start_by(&cluster.addresses(), &cluster, &target, SCENARIO, &["-u", "4", "-r", "100", "-t", "1s"]);
        let ended = again.end(&cluster);
        assert_eq!(ended.exchanges(), target.received() - before, "{}", cluster.logs());
        assert!(ended.text().contains("already has the data files"), "{}", ended.text());
        assert!(fetched(&cluster, 1, 0), "{}", cluster.logs());
        let log = cluster.worker_log(0);
        assert_eq!(log.matches(&format!("; {PARTS} of its {PARTS} ")).count(), 2, "{log}");
    }
}
