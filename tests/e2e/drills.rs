//! `akrida drill` on clusters of real processes. What it measures is not judged here, since other tests take their time of
//! the machine; what it counts is.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Output, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::support::akrida::program;
use crate::support::cluster::run::{Run, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;
use crate::support::target::Target;
use crate::support::waiting::gets_to;

/// No time is too long for these tests, and no load too low.
const ANYTHING_GOES: [&str; 4] = ["--leader-within", "60s", "--load-at-least", "0%"];

fn text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

#[test]
fn a_drill_that_is_told_to_end_takes_its_cluster_along() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let mut drill = program();
    drill.env("TMPDIR", directory.path()).args(["drill", "--local", "transfer"]);
    let mut drill = drill.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let files = || fs::read_dir(directory.path()).expect("a folder").flatten();
    // The last process that is started.
    let is_up = || files().any(|cluster| cluster.path().join("worker-4.log").exists());
    let was_up = gets_to(&mut drill, is_up);
    kill(Pid::from_raw(drill.id().cast_signed()), Signal::SIGTERM).expect("a process of ours");
    let output = drill.wait_with_output().expect("it ends");
    assert!(was_up, "{}", text(&output));
    assert_eq!(output.status.code(), Some(1), "{}", text(&output));
    assert!(text(&output).contains("cut off by SIGTERM"), "{}", text(&output));
    assert_eq!(files().count(), 0, "its files are left");
    let processes = fs::read_dir("/proc").expect("processes").flatten();
    let directories = processes.filter_map(|process| fs::read_link(process.path().join("cwd")).ok());
    assert_eq!(directories.filter(|of_it| of_it.starts_with(directory.path())).count(), 0, "masters and workers go on");
}

#[test]
fn a_master_that_is_to_start_again_ends_as_if_it_had_failed() {
    let master = "  drills: { enabled: true, supervised: true }\n".to_owned();
    let mut cluster = Cluster::start(&Options { masters: 1, master, ..Options::default() }, &[]);
    let fault = br#"{"node":"master-1","kind":"restart"}"#;
    let answer = raw_http::send(&cluster.url(0), "POST", "/api/v1/faults", &[], fault).expect("an answer");
    assert_eq!(answer.status, 200, "{}", answer.text());
    assert_eq!(cluster.await_master(0), Some(1), "supervisors leave alone who ends with success\n{}", cluster.logs());
}

#[test]
fn masters_that_were_not_told_to_do_drills_refuse_them() {
    let cluster = Cluster::start(&Options::default(), &[]);
    let output = cluster.command(&["drill", "pause-leader", "--masters", &cluster.addresses()]).output();
    let output = output.expect("the program starts");
    assert_eq!(output.status.code(), Some(1), "{}", text(&output));
    assert!(text(&output).contains("needs master.drills.enabled: true"), "{}", text(&output));
}

#[test]
fn no_drill_is_done_if_a_later_one_is_not_possible() {
    let master = "  drills: { enabled: true, supervised: \"${SUPERVISED:-true}\" }\n".to_owned();
    let variables = vec![["master-3", "SUPERVISED", "false"].map(str::to_owned)];
    let cluster = Cluster::start(&Options { master, variables, ..Options::default() }, &[]);
    let all = cluster.addresses();
    let (two, _) = all.rsplit_once(',').expect("three masters");
    for (later, masters, json, reason) in [
        ("rolling-restart", two, "out.json", "--masters does not name master-3"),
        ("rolling-restart", &all, "out.json", "no supervisor is known to restart master-3"),
        ("kill-worker", &all, "out.json", "kill-worker is not possible: there is no worker"),
        ("transfer", &all, "masters.yml/out.json", "--json"),
    ] {
        let output = cluster.command(&["drill", "pause-leader", later, "--masters", masters, "--json", json]).output();
        let output = output.expect("the program starts");
        assert!(!output.status.success() && text(&output).contains(reason), "{}", text(&output));
        assert!(output.stdout.is_empty(), "{}", text(&output));
    }
    assert!(!cluster.logs().contains("starting a requested drill"), "{}", cluster.logs());
}

mod extended {
    use super::*;

    #[test]
    fn a_drill_in_mid_run_enters_its_record() {
        let target = Target::start(&[]);
        let options = Options { master: "  drills: { enabled: true }\n".to_owned(), ..Options::default() };
        let cluster = Cluster::start(&options, &["worker-1", "worker-2"]);
        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
        await_requests(&target, 200);
        let masters = cluster.addresses();
        let output =
            cluster.command(&["drill", "partition-leader", "--masters", &masters]).args(ANYTHING_GOES).output();
        let output = output.expect("the program starts");
        let refused = cluster.command(&["drill", "kill-leader", "--masters", &masters]).output().expect("it starts");
        let ended = run.stop(&cluster);
        assert_eq!(ended.exchanges(), target.received(), "{}\n{}", text(&output), cluster.logs());
        let drills = ended.drills();
        assert_eq!(drills.len(), 1, "{drills:?}\n{}", text(&output));
        let drill = &drills[0];
        assert_eq!(
            (&drill["name"], &drill["lost"], &drill["doubled"]),
            (&"partition-leader".into(), &0.into(), &0.into())
        );
        assert!(drill["leaderless_ms"].as_u64() > Some(0), "{drill}");
        for figure in ["feed_gap_ms", "schedule_lag_p99_us", "worst_second_permille"] {
            assert!(drill[figure].is_u64(), "{figure}: {drill}\n{}", text(&output));
        }
        assert!(text(&refused).contains("no supervisor is known to restart"), "{}", text(&refused));
    }

    #[test]
    fn a_killed_worker_is_not_quarantined_and_its_loss_is_unknown() {
        let target = Target::start(&[]);
        let options = Options {
            masters: 1,
            master: "  drills: { enabled: true }\n  fault_tolerance: { max_retries: 0 }\n".to_owned(),
            worker: "  drills: { supervised: true }\n".to_owned(),
            ..Options::default()
        };
        let cluster = Cluster::start(&options, &["worker-1", "worker-2"]);
        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
        await_requests(&target, 200);
        let drill = |more: &[&str]| {
            let mut command = cluster.command(&["drill", "kill-worker", "--masters", &cluster.addresses()]);
            text(&command.args(more).output().expect("the program starts"))
        };
        assert!(drill(&["--run", "0000000000000001"]).contains("run 0000000000000001 is not active"));
        let output = drill(&[]);
        assert!(output.contains("kill-worker: worker-1; run "), "{output}");
        let status = raw_http::send(&cluster.url(0), "GET", "/api/v1/cluster", &[], b"").expect("an answer");
        assert!(!status.text().contains("quarantined"), "{}", status.text());
        let ended = run.stop(&cluster);
        assert_eq!(ended.drills()[0].get("lost"), Some(&Value::Null));
    }

    #[test]
    fn a_cluster_of_its_own_loses_no_sample() {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let mut drill = program();
        drill.current_dir(directory.path()).args([
            "drill",
            "--local",
            "kill-leader",
            "kill-worker",
            "--json",
            "out.json",
        ]);
        let output = drill.args(ANYTHING_GOES).output().expect("the program starts");
        let report =
            fs::read_to_string(directory.path().join("out.json")).unwrap_or_else(|_| panic!("{}", text(&output)));
        let report: Value = serde_json::from_str(&report).expect("JSON");
        let [leader, worker] = &report["drills"].as_array().expect("a list")[..] else { panic!("{report}") };
        assert_eq!((&leader["drill"], &worker["drill"]), (&"kill-leader".into(), &"kill-worker".into()));
        assert_ne!(leader["leader_before"], leader["leader_after"], "{}", text(&output));
        assert!(leader["leaderless_ms"].as_u64() > Some(0), "{leader}");
        for drill in [leader, worker] {
            let samples = &drill["samples"];
            assert!(samples["received_by_target"].as_u64() > Some(1_000), "{drill}");
            assert_eq!(samples["doubled"], 0, "{drill}");
            assert!(drill["workers_attached_ms"].is_u64(), "{drill}");
        }
        assert_eq!(leader["samples"]["lost"], 0, "{leader}");
    }

    #[test]
    fn a_worker_that_nobody_starts_again_is_not_killed() {
        let options = Options {
            masters: 1,
            master: "  drills: { enabled: true }\n".to_owned(),
            worker: "  drills: { supervised: \"${SUPERVISED:-false}\" }\n".to_owned(),
            variables: vec![["worker-2", "SUPERVISED", "true"].map(str::to_owned)],
            ..Options::default()
        };
        let mut cluster = Cluster::start(&options, &["worker-1", "worker-2"]);
        let order = |worker: &str, is_question: bool| {
            let fault = format!(r#"{{"node":"{worker}","kind":"die","is_question":{is_question}}}"#);
            raw_http::send(&cluster.url(0), "POST", "/api/v1/faults", &[], fault.as_bytes()).expect("an answer")
        };
        for is_question in [true, false] {
            let refused = order("worker-1", is_question);
            assert_eq!(refused.status, 409, "{}", refused.text());
            assert!(refused.text().contains("no supervisor is known to restart worker-1"), "{}", refused.text());
        }
        assert_eq!(order("worker-2", false).status, 200);
        assert_eq!(cluster.await_worker(1), Some(137), "it died as if it had been killed\n{}", cluster.logs());
        cluster.await_workers(1);
    }

    #[test]
    fn the_json_keeps_the_drills_that_were_finished_before_an_error() {
        let cluster = Cluster::start(&Options::default(), &[]);
        let mut drill = cluster.command(&["drill", "transfer", "--rounds", "100", "--json", "out.json"]);
        drill.args(["--masters", &cluster.addresses()]).args(ANYTHING_GOES).stdout(Stdio::piped());
        let mut drill = drill.spawn().expect("the program starts");
        let mut lines = BufReader::new(drill.stdout.take().expect("a pipe")).lines().map_while(Result::ok);
        let has_finished_one = lines.any(|line| line.starts_with("transfer"));
        kill(Pid::from_raw(drill.id().cast_signed()), Signal::SIGTERM).expect("a process of ours");
        assert_eq!((has_finished_one, drill.wait().expect("it ends").code()), (true, Some(1)));
        let report = fs::read_to_string(cluster.directory().join("out.json")).expect("a report");
        let report: Value = serde_json::from_str(&report).expect("JSON");
        assert_eq!((&report["passed"], &report["error"]), (&false.into(), &"cut off by SIGTERM".into()));
        assert_eq!((&report["drills"][0]["drill"], &report["drills"][0]["round"]), (&"transfer".into(), &1.into()));
    }
}
