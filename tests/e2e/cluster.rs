//! Masters and workers as real processes, which are killed, frozen, wiped and restarted in mid-run: the report equals the
//! target's own count, to the request.

use std::process::Command;

use crate::support::cluster::run::{Run, SCENARIO, assert_exact, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{get, send};
use crate::support::target::Target;

/// Three masters whose two workers have been told to put load on a target, until the run is stopped or for as long as further
/// arguments say.
fn started(more: &[&str]) -> (Target, Cluster, Run) {
    let target = Target::start(&[]);
    let cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let run = Run::start(&cluster, &target, &[&["-u", "20", "-r", "50"][..], more].concat());
    (target, cluster, run)
}

/// The load goes on, and when the run is stopped, its report equals the target's own count.
fn has_cost_nothing(run: Run, cluster: &Cluster, target: &Target) {
    await_requests(target, 500);
    assert_exact(&run.stop(cluster), cluster, target);
}

#[test]
fn a_run_on_three_masters_counts_what_the_target_counts() {
    let (target, cluster, run) = started(&["-t", "3s"]);
    let ended = run.end(&cluster);
    assert!(ended.exchanges() > 100, "{}", ended.text());
    assert_exact(&ended, &cluster, &target);
}

#[test]
fn a_frozen_leader_costs_nothing_and_follows_when_it_wakes() {
    let (target, cluster, run) = started(&[]);
    await_requests(&target, 500);
    let old = cluster.leader();
    cluster.pause_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 500);
    cluster.resume_master(old);
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn all_masters_killed_and_started_again_know_all_that_was_acknowledged() {
    let (target, mut cluster, run) = started(&[]);
    await_requests(&target, 500);
    (0..3).for_each(|master| cluster.kill_master(master));
    (0..3).for_each(|master| cluster.start_master(master));
    cluster.leader();
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn a_rolling_restart_costs_nothing() {
    let (target, mut cluster, run) = started(&[]);
    for master in 0..3 {
        await_requests(&target, 300);
        cluster.end_master(master);
        let log = cluster.master_log(master);
        assert!(!log.contains("closed gracefully"), "nobody is warned of each worker:\n{log}");
        cluster.start_master(master);
        cluster.leader();
    }
    // All masters are of this build now, so the cluster may use what it brings.
    let newest = akrida_state::cluster_version::NEWEST;
    cluster.await_that("the newest version", || (cluster.status()?["cluster_version"] == newest).then_some(()));
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn a_killed_worker_takes_only_its_tail_along_and_the_report_says_so() {
    let (target, mut cluster, run) = started(&[]);
    await_requests(&target, 1_000);
    cluster.kill_worker(0);
    await_requests(&target, 1_000);
    let ended = run.stop(&cluster);
    let (reported, received) = (ended.exchanges(), target.received());
    assert!(reported <= received, "reported {reported}, received {received}");
    assert!(ended.text().contains("worker-1"), "{}", ended.text());
    cluster.agreed_state();
}

#[test]
fn a_frozen_worker_comes_back_and_nothing_is_counted_twice() {
    let target = Target::start(&[]);
    // Its lease of ten seconds outlasts this, also on a busy machine.
    let master = "  workers: { heartbeat_interval: 1s, heartbeat_liveness: 10 }\n".to_owned();
    let cluster = Cluster::start(&Options { master, ..Options::default() }, &["worker-1", "worker-2"]);
    let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
    await_requests(&target, 500);
    cluster.pause_worker(0);
    await_requests(&target, 300);
    cluster.resume_worker(0);
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn a_worker_that_ends_in_good_order_loses_nothing() {
    let (target, mut cluster, run) = started(&[]);
    await_requests(&target, 500);
    assert_eq!(cluster.end_worker(0), Some(0), "{}", cluster.logs());
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn every_arrival_is_served_once_or_known_to_be_lost_when_a_leader_is_killed_and_a_worker_leaves() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let scenario = "load: { arrival_rate: 200/s }\nusers: { V: { tasks: { home: { steps: [ { get: / } ] } } } }";
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, scenario, &["-t", "12s"]);
    await_requests(&target, 100);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 100);
    assert_eq!(cluster.end_worker(0), Some(0), "{}", cluster.logs());
    await_requests(&target, 100);
    let ended = run.end(&cluster);
    assert_exact(&ended, &cluster, &target);
    let [due, started, dropped, missed] = ["due", "started", "dropped", "missed"].map(|figure| ended.arrivals(figure));
    // In an upgrade all nodes here are of 0.2.0, which leaves out what was due before a late launch.
    let is_earlier = std::env::var_os("AKRIDA_EARLIER_BUILD").is_some();
    assert!(due == 200 * 12 || (is_earlier && due < 200 * 12), "{}", ended.text());
    assert_eq!(started, target.received(), "{}", ended.text());
    assert_eq!(started + dropped + missed, due, "{}", ended.text());
}

#[test]
fn a_worker_that_joins_in_mid_run_takes_its_part() {
    let target = Target::start(&[]);
    let master = "  workers: { heartbeat_interval: 500ms, heartbeat_liveness: 4 }
  fault_tolerance: { worker_timeout: 3 }
  load_distribution: { strategy: round_robin, rebalance_interval: 1 }
";
    let options = Options { master: master.to_owned(), ..Options::default() };
    let mut cluster = Cluster::start(&options, &["worker-1", "worker-2"]);
    cluster.end_worker(1);
    cluster.await_workers(1);
    let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
    await_requests(&target, 500);
    cluster.start_worker(1);
    cluster.await_that("users on the worker that joined", || {
        let status = cluster.status()?;
        let workers = status["workers"].as_array()?;
        workers.iter().find(|worker| worker["name"] == "worker-2")?["users"].as_u64().filter(|users| *users >= 5)
    });
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn a_master_that_lost_its_disk_waits_until_it_is_replaced() {
    let (target, mut cluster, run) = started(&[]);
    await_requests(&target, 500);
    let lost = (cluster.leader() + 1) % 3;
    cluster.kill_master(lost);
    cluster.wipe_master(lost);
    cluster.start_master(lost);
    let name = format!("master-{}", lost + 1);
    cluster
        .await_that("the master to say that it waits", || cluster.master_log(lost).contains("replace").then_some(()));
    let masters = cluster.addresses();
    let replaced = cluster.command(&["cluster", "replace", &name, "--masters", &masters]).output().expect("it starts");
    assert!(replaced.status.success(), "{}\n{}", String::from_utf8_lossy(&replaced.stderr), cluster.logs());
    has_cost_nothing(run, &cluster, &target);
}

#[test]
fn a_master_that_ends_calls_no_other_one_again() {
    let mut cluster = Cluster::with_workers(&[]);
    let leader = cluster.leader();
    assert_eq!(cluster.end_master(leader), Some(0));
    let log = cluster.master_log(leader);
    let (_, last_lines) = ["this master is shutting down", "this master ends"]
        .iter()
        .find_map(|text| log.split_once(text))
        .expect("it says so");
    assert!(!last_lines.contains("connected to another master"), "{log}");
}

#[test]
fn the_scenario_that_a_master_brings_is_there_as_soon_as_it_leads() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let scenario = directory.path().join("shop.yml");
    std::fs::write(&scenario, "users: { Visitor: { tasks: { home: { steps: [ { get: / } ] } } } }").expect("a file");
    let arguments = ["-f", scenario.to_str().expect("a path in UTF-8"), "-H", "http://127.0.0.1:9"];
    let arguments = arguments.map(str::to_owned).to_vec();
    let cluster = Cluster::start(&Options { masters: 1, arguments, ..Options::default() }, &[]);
    // Not `await_that`: every answer of a leader must have it, the first one, too.
    let answer = get(&cluster.url(0), "/api/v1/scenario");
    assert_eq!(answer.status, 200, "{}", answer.text());
}

#[test]
fn a_run_is_started_as_soon_as_another_was_told_to_stop() {
    let target = Target::start(&[]);
    let directory = tempfile::tempdir().expect("a temporary folder");
    let scenario = directory.path().join("shop.yml");
    std::fs::write(&scenario, SCENARIO).expect("a file");
    let arguments = ["-f", scenario.to_str().expect("a path in UTF-8"), "-H", target.url()];
    let arguments = arguments.map(str::to_owned).to_vec();
    let cluster = Cluster::start(&Options { masters: 1, arguments, ..Options::default() }, &["worker-1"]);
    let ask = |path: &str, form: &str| {
        // A request is held for some seconds; on a busy machine the end of a run may take longer.
        let reply = cluster.await_that("the end of the run before", || {
            let reply = send(&cluster.url(0), "POST", path, &[], form.as_bytes()).expect("an answer");
            (reply.json()["message"] != "a run is active").then_some(reply)
        });
        assert_eq!(reply.json()["success"], true, "{path}: {}", reply.text());
    };
    for _ in 0..2 {
        ask("/swarm", "user_count=5&spawn_rate=50");
        await_requests(&target, 50);
        ask("/stop", "");
    }
}

mod extended {
    use super::*;

    #[test]
    fn a_run_waits_for_its_workers_after_all_processes_were_killed_and_started_again() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        (0..3).for_each(|master| cluster.kill_master(master));
        (0..2).for_each(|worker| cluster.kill_worker(worker));
        (0..3).for_each(|master| cluster.start_master(master));
        (0..2).for_each(|worker| cluster.start_worker(worker));
        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50", "-t", "3s", "--expect-workers", "2"]);
        let ended = run.end(&cluster);
        assert!(ended.passed(), "{}\n{}", ended.text(), cluster.logs());
        assert_exact(&ended, &cluster, &target);
    }

    #[test]
    fn two_leaders_killed_in_turn_cost_nothing() {
        let (target, mut cluster, run) = started(&[]);
        for _ in 0..2 {
            await_requests(&target, 500);
            let old = cluster.leader();
            cluster.kill_master(old);
            cluster.leader_other_than(Some(old));
            let others = (0..3).filter(|master| *master != old);
            let logs: String = others.map(|master| cluster.master_log(master)).collect();
            let texts = ["the leader's process has exited", "the process of the leader has ended"];
            assert!(texts.iter().any(|text| logs.contains(text)), "nobody waits for the timeout:\n{logs}");
            await_requests(&target, 500);
            cluster.start_master(old);
        }
        has_cost_nothing(run, &cluster, &target);
    }

    #[test]
    fn a_run_waits_for_the_end_of_another_one_if_it_is_told_to() {
        let (target, cluster, first) = started(&[]);
        await_requests(&target, 1);
        let second = ["-t", "1s", "--wait-for-turn", "60s", "--logfile", "second.log"];
        let second = Run::start(&cluster, &target, &second);
        cluster.await_that("the second run to wait", || {
            let log = std::fs::read_to_string(cluster.directory().join("second.log")).ok()?;
            (log.contains("waiting in the queue") || log.contains("waiting for its end")).then_some(())
        });
        assert!(first.stop(&cluster).passed());
        let second = second.end(&cluster);
        assert!(second.passed(), "{}", second.text());
    }

    #[test]
    fn a_killed_follower_costs_nothing() {
        let (target, mut cluster, run) = started(&[]);
        await_requests(&target, 500);
        let follower = (cluster.leader() + 1) % 3;
        cluster.kill_master(follower);
        await_requests(&target, 500);
        cluster.start_master(follower);
        has_cost_nothing(run, &cluster, &target);
    }

    #[test]
    fn a_master_with_an_old_copy_of_its_data_takes_no_part_and_says_what_to_do() {
        let (target, mut cluster, run) = started(&[]);
        await_requests(&target, 500);
        let old = (cluster.leader() + 1) % 3;
        let name = format!("master-{}", old + 1);
        let copy = |cluster: &Cluster, from: &str, to: &str| {
            let copied = Command::new("cp").current_dir(cluster.directory()).args(["-r", from, to]).status();
            assert!(copied.expect("it starts").success(), "{from} to {to}");
        };
        // The loss shows only if the leader knows that this master had an entry which the copy lacks.
        let await_new_entry = |cluster: &Cluster| {
            let match_index = |master: usize| {
                let status = cluster.try_get(cluster.leader(), "/api/v1/cluster")?.json();
                let name = format!("master-{}", master + 1);
                status["members"].as_array()?.iter().find(|member| member["name"] == name)?["match_index"].as_u64()
            };
            let before = cluster.await_that("the leader's log", || match_index(cluster.leader()));
            cluster.await_that("entries", || match_index(old).filter(|index| *index >= before + 5));
        };
        let data = format!("data/{name}");

        cluster.kill_master(old);
        copy(&cluster, &data, "copy");
        cluster.start_master(old);
        await_new_entry(&cluster);
        cluster.kill_master(old);
        cluster.wipe_master(old);
        copy(&cluster, "copy", &data);
        cluster.start_master(old);
        let advice = format!("start it with an empty one, and run `akrida cluster replace {name}`");
        cluster.await_that("the advice", || {
            let status = cluster.try_get(old, "/api/v1/cluster?local=true")?.json();
            status["warnings"].to_string().contains(&advice).then_some(())
        });
        cluster.kill_master(old);
        has_cost_nothing(run, &cluster, &target);
    }
}
