//! A data directory and a backup that the released build wrote (`record.sh`) show the runs as that build showed them.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::{file_of, run};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::support::target::Target;

/// Each release, and how many runs its data has.
const RELEASES: [(&str, usize); 4] = [("0.1.0", 2), ("0.2.0", 2), ("0.3.0", 3), ("0.4.0", 6)];

/// Keys whose values are no figures of a run: the build that answers, and sentences that may be reworded.
const FREE_KEYS: [&str; 2] = ["akrida_version", "reasons"];

/// A cluster whose processes have stopped, and whose only master has no data directory.
fn prepare_master() -> Cluster {
    let options = Options { masters: 1, login: Some("ann:a-password".to_owned()), ..Options::default() };
    let mut cluster = Cluster::start(&options, &["worker-2"]);
    cluster.end_worker(0);
    cluster.end_master(0);
    cluster.wipe_master(0);
    cluster
}

fn unpack(archive: &Path, directory: &Path) {
    run(Command::new("tar").args(["--no-same-owner", "-xf"]).arg(archive).arg("-C").arg(directory));
}

pub(super) fn start_on_data_directory(archive: &Path) -> Cluster {
    let mut cluster = prepare_master();
    fs::create_dir(cluster.data(0)).expect("a directory");
    unpack(archive, &cluster.data(0));
    cluster.start_master(0);
    cluster
}

pub(super) fn start_on_backup(archive: &Path) -> Cluster {
    let mut cluster = prepare_master();
    unpack(archive, cluster.directory());
    let mut restore = cluster.command(&["cluster", "restore", "cluster.backup", "--config", "masters.yml"]);
    run(restore.env("AKRIDA_NODE", cluster.name(0)).env("AKRIDA_DATA_DIR", "restored"));
    fs::rename(cluster.directory().join("restored").join(cluster.name(0)), cluster.data(0)).expect("the restored data");
    cluster.start_master(0);
    cluster
}

#[test]
fn a_master_starts_on_the_released_data_directory() {
    for (release, runs) in RELEASES {
        let mut cluster = start_on_data_directory(&file_of(release, "data.tar.gz"));
        assert_released_responses(&cluster, release, runs);
        assert_saved_scenarios_run(&mut cluster, release);

        // A master sets aside a snapshot that it cannot read, and does without it if the log reaches back far enough.
        let files = fs::read_dir(cluster.data(0)).expect("the directory").map(|file| file.expect("a file").file_name());
        let snapshots: Vec<_> =
            files.filter_map(|name| name.into_string().ok()).filter(|name| name.starts_with("snapshot-")).collect();
        assert!(!snapshots.is_empty() && snapshots.iter().all(|name| name.ends_with(".akrida")), "{snapshots:?}");
    }
}

#[test]
fn the_released_backup_is_restored() {
    for (release, runs) in RELEASES {
        let mut cluster = start_on_backup(&file_of(release, "backup.tar.gz"));
        assert_released_responses(&cluster, release, runs);
        assert_saved_scenarios_run(&mut cluster, release);
    }
}

/// Asks with the API token that is part of the data.
fn assert_released_responses(cluster: &Cluster, release: &str, runs: usize) {
    let released: Value =
        serde_json::from_slice(&fs::read(file_of(release, "data.json")).expect("a file")).expect("JSON");
    let authorization = format!("Bearer {}", released["token"].as_str().expect("a token"));
    let responses = released["responses"].as_object().expect("responses by their paths");
    assert_eq!(responses["/api/v1/runs"].as_array().map(Vec::len), Some(runs));

    let url = cluster.url(cluster.leader());
    for (path, expected) in responses {
        let reply = raw_http::send(&url, "GET", path, &[("authorization", &authorization)], b"").expect("an answer");
        assert_eq!(reply.status, 200, "{path}: {}\n{}", reply.text(), cluster.logs());
        let current = if expected.is_string() { reply.text().into() } else { reply.json() };
        assert_contains(&current, expected, path);
    }
    let ranking = format!("/api/v1/runs/{}/workers", responses["/api/v1/runs"][0]["id"].as_str().expect("an id"));
    let ranking = raw_http::send(&url, "GET", &ranking, &[("authorization", &authorization)], b"").expect("an answer");
    assert_eq!(
        ranking.json()["unavailable"].is_string(),
        release == "0.1.0",
        "0.1.0 has no series: {}",
        ranking.text()
    );
}

/// `secret` sends its request only with the value that the release has encrypted, and `replay` those of its prepared log.
fn assert_saved_scenarios_run(cluster: &mut Cluster, release: &str) {
    let is_saved = |(name, _): &(&str, u64)| file_of(release, &format!("{name}.yml")).exists();
    let saved: Vec<_> = [("secret", 1), ("replay", 6)].into_iter().filter(is_saved).collect();
    if !saved.is_empty() {
        cluster.start_worker(0);
    }
    for (name, requests) in saved {
        let (target, masters) = (Target::start(&[]), cluster.addresses());
        let start = ["scenarios", "start", name, "-H", target.url(), "--wait-for-turn", "5m", "--masters", &masters];
        run(&mut cluster.command(&start));
        assert_eq!(target.received(), requests, "{name}");
    }
}

/// Objects may have gained keys, and evidence and findings another text; everything else is equal.
fn assert_contains(current: &Value, released: &Value, path: &str) {
    match (current, released) {
        (Value::Object(current), Value::Object(released)) => {
            for (key, value) in released {
                let path = format!("{path} .{key}");
                let current = current.get(key).unwrap_or_else(|| panic!("{path} is missing"));
                let is_wording = key == "text" && (path.contains(" .accounts[") || path.contains(" .findings["));
                // The list of 0.4.0 lacked one of a k6 run. `verdicts.rs` compares them with those of the summary.
                let is_listed_warnings = path.starts_with("/api/v1/runs[") && path.ends_with(" .verdict .warnings");
                if !FREE_KEYS.contains(&key.as_str()) && !is_wording && !is_listed_warnings {
                    assert_contains(current, value, &path);
                }
            }
        }
        (Value::Array(current), Value::Array(released)) if current.len() == released.len() => {
            for (index, (current, released)) in current.iter().zip(released).enumerate() {
                assert_contains(current, released, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(current, released, "{path}: this build (left) differs from the release (right)"),
    }
}
