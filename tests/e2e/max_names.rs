//! The limit of names, on real masters and workers.

use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::target::Target;

#[test]
fn names_beyond_the_limit_count_as_other_through_a_change_of_leader() {
    let tasks: Vec<String> = (0..8).map(|number| format!("t{number}: \"/?page={number}\"")).collect();
    let scenario = format!("users: {{ A: {{ wait_time: 10ms, tasks: {{ {} }} }} }}", tasks.join(", "));
    let (target, mut cluster) = (Target::start(&[]), Cluster::with_workers(&["worker-1", "worker-2"]));
    let arguments = ["-u", "4", "-r", "50", "--max-names", "3"];
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, &scenario, &arguments);
    await_requests(&target, 200);
    cluster.kill_master(cluster.leader());
    await_requests(&target, 200);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);
    let rows = ended.summary()["endpoints"].as_array().expect("rows");
    assert_eq!((rows.len(), &rows[0]["name"]), (4, &"(other)".into()), "{rows:?}");
    let note = format!("more than 3 names: {} requests counted under (other)", rows[0]["requests"]);
    assert!(ended.text().contains(&note), "{}", ended.text());
}
