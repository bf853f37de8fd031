use super::certificates::Expiry;
use super::*;

/// Three masters led by m1, and two workers.
fn create_healthy() -> Observation {
    let keys = [ENCRYPTION_KEY, "master.retention.runs", "master.web.auth_users[ada].role"];
    let report = MasterReport {
        version: "1".to_owned(),
        fingerprints: keys.map(|key| (key.to_owned(), 1)).into(),
        workers: ["w1".into(), "w2".into()].into(),
        ..MasterReport::default()
    };
    let master = |name: &str| MasterObservation {
        name: name.into(),
        is_voter: true,
        is_reachable: true,
        report: Some(Arc::new(report.clone())),
        ..MasterObservation::default()
    };
    let worker = |name: &str| WorkerObservation { name: name.into(), version: "1".into(), problems: Vec::new() };
    Observation {
        leader: Some("m1".into()),
        masters: ["m1", "m2", "m3"].map(master).into(),
        workers: ["w1", "w2"].map(worker).into(),
        ..Observation::default()
    }
}

fn report_of(cluster: &mut Observation, master: usize) -> &mut MasterReport {
    Arc::make_mut(cluster.masters[master].report.as_mut().expect("it reports"))
}

fn judge_after(change: impl FnOnce(&mut Observation)) -> Readiness {
    let mut cluster = create_healthy();
    change(&mut cluster);
    judge(&cluster)
}

#[track_caller]
fn assert_unready(start: &str, change: impl FnOnce(&mut Observation)) {
    let found = judge_after(change);
    assert!(!found.survives && found.summary.starts_with(start), "{found:?}");
    assert_eq!(found.problems.len(), 1, "one fault is one problem: {found:?}");
}

#[track_caller]
fn assert_warned(cause: &str, change: impl FnOnce(&mut Observation)) {
    let found = judge_after(change);
    assert_eq!((found.survives, found.summary.as_str()), (true, SURVIVES));
    assert_eq!(Vec::from_iter(found.problems.iter().map(|problem| problem.cause.as_str())), [cause]);
}

#[test]
fn a_healthy_cluster_survives_without_a_warning() {
    assert_eq!(judge(&create_healthy()).to_text(), "Survives the loss of any one master\n");
}

#[test]
fn the_masters_that_are_left_must_be_a_quorum() {
    assert_unready("Would not survive the loss of m1: it is the only master", |cluster| cluster.masters.truncate(1));
    assert_unready("Would not survive the loss of m1: two masters", |cluster| cluster.masters[2].is_voter = false);
    assert_unready("Would not survive the loss of another master: m3 does not answer", |cluster| {
        cluster.masters[2].is_reachable = false;
    });
    assert_unready("Cannot start or stop runs: there is no leader", |cluster| cluster.leader = None);
    assert_warned("m5 does not answer", |cluster| {
        cluster.masters.push(MasterObservation { name: "m4".into(), ..cluster.masters[0].clone() });
        cluster.masters.push(MasterObservation { name: "m5".into(), is_voter: true, ..MasterObservation::default() });
    });
}

#[test]
fn a_master_that_does_not_report_is_not_taken_for_healthy() {
    assert_unready("May not survive the loss of a master: m2 has not", |cluster| cluster.masters[1].report = None);
}

#[test]
fn links_that_the_leader_does_not_use_count() {
    assert_unready("Would not survive a failover: m2 cannot connect to m3 (refused)", |cluster| {
        report_of(cluster, 1).unreachable.insert("m3".into(), "refused".to_owned());
    });
    assert_unready("Would not survive a failover: m3 cannot forward requests to the web port of m2", |cluster| {
        report_of(cluster, 2).web_unreachable.insert("m2".into(), "refused".to_owned());
    });
    assert_unready("Would not survive the loss of m1: w2 has no connection to m3", |cluster| {
        report_of(cluster, 2).workers.remove("w2");
    });
    assert_unready("Would not survive a rolling restart: w1 could not connect to m2 again", |cluster| {
        report_of(cluster, 1).reconnect_errors.insert("w1".into(), "expired".to_owned());
    });
}

#[test]
fn the_master_that_differs_from_the_rest_is_named_also_if_it_leads() {
    let change = |key: &'static str| {
        move |cluster: &mut Observation| {
            report_of(cluster, 0).fingerprints.insert(key.to_owned(), 2);
        }
    };
    assert_unready("Would not survive a failover: m1 has another encryption key", change(ENCRYPTION_KEY));
    let account = "master.web.auth_users[bob].role";
    assert_unready(
        &format!("Would not survive a failover: m1 has other settings than the rest: {account}"),
        change(account),
    );
    assert_warned("m1 has other settings than the rest: master.retention.runs", change("master.retention.runs"));
    let shared = judge_after(|cluster| {
        cluster.shares_settings = true;
        change(account)(cluster);
    });
    assert_eq!(shared.problems, []);
}

#[test]
fn a_change_of_the_files_counts_before_the_restart_unless_all_masters_have_it() {
    let change = |cluster: &mut Observation, master| {
        report_of(cluster, master).restart_fingerprints.insert(ENCRYPTION_KEY.to_owned(), Some(2));
    };
    assert_unready("Would not survive a failover: after a restart, m3 would have another", |cluster| {
        change(cluster, 2)
    });
    assert_eq!(judge_after(|cluster| (0..3).for_each(|master| change(cluster, master))).problems, []);
}

#[test]
fn one_problem_stands_for_a_thousand_workers() {
    assert_unready("Would not survive a rolling restart: w0 is broken (likewise w1, w2, w3 and 996 more)", |cluster| {
        let broken = |number| WorkerObservation {
            name: format!("w{number}").into(),
            version: "1".into(),
            problems: vec![Problem::blocking("cannot_restart", format!("w{number} is broken"), "repair it")],
        };
        cluster.workers = (0..1_000).map(broken).collect();
    });
}

#[test]
fn clocks_and_versions_are_warnings() {
    assert_warned("the clock of m2 is 3 s ahead of that of m1", |cluster| cluster.masters[1].clock_ahead_ms = 3_000);
    assert_warned("the versions differ: 0 on w2; 1 on m1, m2, m3 and 1 more", |cluster| {
        cluster.workers[1].version = "0".into();
    });
}

#[test]
fn a_certificate_that_is_renewed_is_a_problem_only_when_that_is_overdue() {
    let is_blocking = |left_s, renewed_lifetime_s| {
        Expiry { expires_unix_s: left_s, renewed_lifetime_s }
            .check("certificate", "m1", 0)
            .map(|found| found.is_blocking)
    };
    let own = [15 * 86_400, 86_400, 60, -1].map(|left_s| is_blocking(left_s, None));
    assert_eq!(own, [None, Some(false), Some(true), Some(true)]);
    assert_eq!([40, 15, 5].map(|left_s| is_blocking(left_s, Some(60))), [None, Some(false), Some(true)]);
}
