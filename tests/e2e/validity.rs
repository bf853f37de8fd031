//! The validity of a run on real masters and workers that fail.

use serde_json::Value;

use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::target::Target;

/// The verdict of the reason that contains a text.
fn verdict_of<'a>(summary: &'a Value, text: &str) -> Option<&'a str> {
    let mut reasons = summary["validity"]["reasons"].as_array()?.iter();
    reasons.find(|reason| reason["reason"].as_str().is_some_and(|reason| reason.contains(text)))?["verdict"].as_str()
}

#[test]
fn a_change_of_leader_is_a_note_also_in_the_first_run_of_a_cluster() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1"]);
    let run = Run::start(&cluster, &target, &["-u", "10", "-r", "50"]);
    await_requests(&target, 100);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    await_requests(&target, 1_000);
    let ended = run.stop(&cluster);
    assert_exact(&ended, &cluster, &target);
    assert_eq!(verdict_of(ended.summary(), "leader changed"), Some("VALID"), "{}", ended.text());
}

mod extended {
    use super::*;

    #[test]
    fn a_run_whose_load_stopped_without_a_quorum_is_invalid_and_shows_no_users_meanwhile() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let run = Run::start(&cluster, &target, &["-u", "20", "-r", "50", "-t", "24s", "--fail-on-invalid"]);
        await_requests(&target, 500);
        let leader = cluster.leader();
        let down = [leader, (leader + 1) % 3];
        down.iter().for_each(|master| cluster.kill_master(*master));
        // Longer than the lease and than the window of current rates, so that workers report a long backlog.
        std::thread::sleep(std::time::Duration::from_secs(18));
        down.iter().for_each(|master| cluster.start_master(*master));
        let ended = run.end(&cluster);
        let summary = ended.summary();
        assert_eq!(ended.code(), Some(3), "{}", ended.text());
        assert_eq!(verdict_of(summary, "the load was below the plan"), Some("INVALID"), "{}", ended.text());
        assert_eq!(ended.exchanges(), target.received());

        let intervals = summary["incidents"]["shortfall"]["intervals"].as_array().expect("intervals");
        let number = |value: &Value| value.as_f64().expect("a number");
        let longest =
            intervals.iter().max_by(|one, other| number(&one["missing"]).total_cmp(&number(&other["missing"])));
        let (from_s, to_s) = longest.map(|interval| (number(&interval["from_s"]), number(&interval["to_s"]))).unwrap();
        let series = summary["series"].as_array().expect("a series").iter();
        let outage: Vec<_> =
            series.filter(|point| (from_s + 3.0..to_s - 3.0).contains(&number(&point["second"]))).collect();
        assert!(outage.len() >= 5, "{summary}");
        assert!(outage.iter().all(|point| point["users"] == 0 && point["requests"] == 0), "{outage:?}");
    }
}
