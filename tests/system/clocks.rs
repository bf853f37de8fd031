//! Masters and workers whose wall clocks libfaketime shifts.

use std::fs;

use akrida_os::wall_clock::now_unix_ms;

use crate::e2e::bad_peers::LOAD;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::target::Target;

/// What makes the wall clock of a process that far off. Its monotonic clock is that of the machine.
fn clock_of(node: &str, offset: &str) -> Vec<[String; 3]> {
    let library = fs::read_dir("/usr/lib").expect("a folder").filter_map(|entry| {
        let library = entry.ok()?.path().join("faketime/libfaketimeMT.so.1");
        library.is_file().then(|| library.display().to_string())
    });
    let library = library.last().expect("libfaketime is there; scripts/install-test-tools.sh installs it");
    let variables = [("LD_PRELOAD", library.as_str()), ("FAKETIME", offset), ("FAKETIME_DONT_FAKE_MONOTONIC", "1")];
    variables.map(|(variable, value)| [node, variable, value].map(str::to_owned)).to_vec()
}

#[test]
fn clocks_that_are_hours_away_change_nothing() {
    let target = Target::start(&[]);
    let variables = [clock_of("master-1", "+9h"), clock_of("master-2", "-30h"), clock_of("worker-1", "-5h")].concat();
    let mut cluster = Cluster::start(&Options { variables, ..Options::default() }, &["worker-1", "worker-2"]);
    let run = Run::start(&cluster, &target, &LOAD);
    await_requests(&target, 300);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 300);
    cluster.start_master(old);
    cluster.await_warning(&["no majority agrees with it", "wrong dates"]);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);
    // The clocks were really that far off: lines of the log begin with them.
    let hour = |log: String| log.lines().next().and_then(|line| line.get(..13).map(str::to_owned));
    assert_ne!(hour(cluster.worker_log(0)), hour(cluster.worker_log(1)));
}

#[test]
fn a_master_whose_clock_is_outvoted_dates_a_run_by_the_majority() {
    let target = Target::start(&[]);
    let options = Options { variables: clock_of("master-1", "+9h"), ..Options::default() };
    let cluster = Cluster::start(&options, &["worker-1"]);
    cluster.await_log(0, "ahead of that of the majority");
    if cluster.leader() != 0 {
        cluster.operated(&["cluster", "transfer", "master-1"]);
    }
    let before_ms = now_unix_ms();
    let run = Run::start(&cluster, &target, &LOAD);
    await_requests(&target, 1);
    assert_eq!(cluster.leader(), 0);
    let started_ms = run.stop(&cluster).summary()["run"]["started_unix_ms"].as_u64().expect("a time");
    assert!(started_ms.abs_diff(before_ms) < 3_600_000, "started at {started_ms}, asked at {before_ms}");
}

#[test]
fn no_schedule_is_added_while_no_majority_of_clocks_agrees() {
    let variables = [clock_of("master-1", "+9h"), clock_of("master-2", "-30h")].concat();
    let cluster = Cluster::start(&Options { variables, ..Options::default() }, &[]);
    cluster.await_warning(&["no majority agrees with it"]);
    fs::write(cluster.directory().join("shop.yml"), "users: { A: { tasks: { home: GET / } } }").expect("is written");
    let ask = |line: &str| {
        let mut command = cluster.command(&Vec::from_iter(line.split('|')));
        command.args(["--masters", &cluster.addresses()]).output().expect("the program starts")
    };
    assert!(ask("scenarios|save|shop|-f|shop.yml|-H|http://127.0.0.1:1|-t|1s").status.success());
    let said = String::from_utf8(ask("schedules|add|nightly|--scenario|shop|--cron|0 3 * * *").stderr).expect("text");
    assert!(said.contains("disagree; correct the wrong one first"), "{said}");
}
