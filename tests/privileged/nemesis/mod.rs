//! Faults on real processes, one after the other in mid-run: whatever happens to the masters, the report equals the
//! target's own count, and each action that was acknowledged has taken effect exactly once, in its order.
//!
//! Each test does every fault of its kind once; `AKRIDA_NEMESIS_ROUNDS=10 cargo test nemesis::` goes on for longer.
//! They need the rights of root, and say which tool is missing.

use std::rc::Rc;

use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;
use serde_json::{Value, json};

use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::network::Network;
use crate::support::raw_http;
use crate::support::target::Target;
use crate::support::waiting::eventually;
use history::History;
use tools::Tool;

mod history;
mod tools;

/// Requests during which a fault lasts: some three seconds, in which another master takes over.
const LASTS: u64 = 2_400;

/// The exit code of a master whose log cannot go on.
const LOG_FAILED: i32 = 70;

const WORKERS: [&str; 2] = ["worker-1", "worker-2"];

/// A cluster under load, and somebody who has it do things all the time.
struct Scene {
    target: Target,
    cluster: Cluster,
    run: Run,
    history: History,
}

impl Scene {
    fn begin(cluster: Cluster) -> Self {
        let target = Target::start(&[]);
        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50"]);
        await_requests(&target, 200);
        let history = History::begin(&cluster);
        Self { target, cluster, run, history }
    }

    /// The load goes on for a while.
    fn go_on(&self) {
        await_requests(&self.target, LASTS);
    }

    /// Starts masters again that have ended, until one leads and all others answer it.
    fn heal(&mut self) {
        let is_whole = eventually(|| {
            self.cluster.start_all_masters();
            self.is_whole()
        });
        assert!(is_whole, "the cluster does not heal\n{}", self.cluster.logs());
        self.cluster.await_workers(WORKERS.len());
    }

    fn is_whole(&self) -> bool {
        let status = self.cluster.status().unwrap_or_default();
        let is_there = |member: &Value| member["role"] == "leader" || member["is_reachable"] == true;
        let leads = |member: &Value| member["role"] == "leader";
        let members = status["members"].as_array().cloned().unwrap_or_default();
        members.iter().any(leads) && members.iter().all(is_there)
    }

    fn end(self) {
        let Self { target, cluster, run, history } = self;
        let acts = history.end();
        let ended = run.stop(&cluster);
        assert_exact(&ended, &cluster, &target);
        acts.check(&cluster);
    }
}

fn rounds() -> usize {
    std::env::var("AKRIDA_NEMESIS_ROUNDS").map_or(1, |rounds| rounds.parse().expect("a number of rounds"))
}

/// How a fault of the network begins, given the leader.
type Begin = fn(&Network, usize);

#[test]
fn networks_that_fail_cost_nothing() {
    let network = Rc::new(Network::enter(3));
    for _ in 0..rounds() {
        let options = Options { network: Some(Rc::clone(&network)), ..Options::default() };
        let mut scene = Scene::begin(Cluster::start(&options, &WORKERS));
        let faults: [(&str, Begin); 6] = [
            ("the leader is cut off", |network, leader| network.pull(leader)),
            ("the leader is not heard", |network, leader| {
                others(leader).for_each(|other| network.drop_between(leader, other));
            }),
            ("the leader hears nobody", |network, leader| {
                others(leader).for_each(|other| network.drop_between(other, leader));
            }),
            ("only one master reaches both others", |network, leader| {
                let other = others(leader).next().expect("another one");
                network.drop_between(leader, other);
                network.drop_between(other, leader);
            }),
            ("one packet in five is lost", |network, _| network.lose(20)),
            ("packets of the leader come late and out of order", |network, leader| network.delay(leader, 40, 30)),
        ];
        for (what, begin) in faults {
            let leader = scene.cluster.leader();
            eprintln!("{what}: master-{}", leader + 1);
            begin(&network, leader);
            scene.go_on();
            network.plug(leader);
            network.mend();
            scene.heal();
        }
        scene.end();
    }
}

fn others(master: usize) -> impl Iterator<Item = usize> {
    (0..3).filter(move |other| *other != master)
}

#[test]
fn processes_and_disks_that_fail_cost_nothing() {
    for _ in 0..rounds() {
        let disk = tools::SmallDisk::enter();
        let mut scene =
            Scene::begin(Cluster::start(&Options { data_dir: disk.directory(), ..Options::default() }, &WORKERS));

        let leader = scene.cluster.leader();
        eprintln!("the leader stands still: master-{}", leader + 1);
        scene.cluster.pause_master(leader);
        scene.go_on();
        scene.cluster.resume_master(leader);
        scene.heal();

        let leader = scene.cluster.leader();
        eprintln!("the leader may open nothing more: master-{}", leader + 1);
        let files = tools::without_descriptors(scene.cluster.pid(leader));
        scene.go_on();
        drop(files);
        scene.heal();

        let leader = scene.cluster.leader();
        eprintln!("each write of the leader takes a fifth of a second more: master-{}", leader + 1);
        let slow = Tool::on_disk_writes(scene.cluster.pid(leader), "delay_enter=200000");
        scene.go_on();
        drop(slow);
        scene.heal();

        let leader = scene.cluster.leader();
        eprintln!("the disk of the leader does not answer: master-{}", leader + 1);
        let hanging = Tool::on_disk_writes(scene.cluster.pid(leader), "delay_enter=60000000");
        scene.cluster.leader_other_than(Some(leader));
        scene.go_on();
        scene.cluster.await_that("a master that says that it is stuck", || {
            scene.cluster.try_get(leader, "/health/live").filter(|reply| reply.status == 503)
        });
        drop(hanging);
        scene.heal();

        let leader = scene.cluster.leader();
        eprintln!("the disk of the leader fails: master-{}", leader + 1);
        let failing = Tool::on_disk_writes(scene.cluster.pid(leader), "error=EIO");
        assert_eq!(scene.cluster.await_end(leader), Some(LOG_FAILED), "{}", scene.cluster.logs());
        drop(failing);
        scene.go_on();
        scene.heal();

        eprintln!("the disk of all masters is full");
        let ballast = disk.fill();
        let ended = scene.cluster.await_some_end();
        assert!(ended.iter().all(|(_, code)| *code == Some(LOG_FAILED)), "{ended:?}\n{}", scene.cluster.logs());
        drop(ballast);
        scene.heal();
        scene.go_on();
        scene.end();
    }
}

#[test]
fn data_files_leave_the_log_room_on_the_disk() {
    let disk = tools::SmallDisk::enter();
    let mut cluster = Cluster::start(&Options { data_dir: disk.directory(), ..Options::default() }, &[]);
    let refused = (0..tools::DISK_BYTES / CHUNK_BYTES as u64).find_map(|part| {
        let content = part.to_be_bytes().repeat(CHUNK_BYTES / 8);
        let path = format!("/api/v1/chunks/{}", ChunkHash::compute(&content));
        let reply = raw_http::send(&cluster.url(0), "PUT", &path, &[], &content).expect("an answer");
        (reply.status != 200).then_some(reply)
    });
    let refused = refused.expect("more than the disk holds is refused");
    assert_eq!((refused.status, &refused.json()["error"]), (409, &json!("impossible")), "{}", refused.text());
    assert!(refused.text().contains("disk"), "{}", refused.text());
    // The next leader notes that it leads.
    let leader = cluster.leader();
    assert_eq!(cluster.end_master(leader), Some(0), "{}", cluster.logs());
    cluster.leader_other_than(Some(leader));
    cluster.start_master(leader);
    cluster.agreed_state();
}
