//! Reports of readiness keep their fields.

use akrida_wire::readiness::{MasterReport, Problem, TlsGeneration, WorkerReport};

use crate::golden::named::assert_fields_kept;

#[test]
fn they_keep_their_fields() {
    let problems = vec![Problem::blocking("cannot_restart", "a cause", "a remedy")];
    let errors = |name: &str| [(name.into(), "refused".to_owned())].into();
    let master = MasterReport {
        version: "0.5.0".to_owned(),
        clock_unix_ms: 1_000,
        problems: problems.clone(),
        settings_version: 2,
        fingerprints: [("master.workers.expect_workers".to_owned(), 3)].into(),
        restart_fingerprints: [("master.workers.expect_workers".to_owned(), Some(4))].into(),
        unreachable: errors("m2"),
        web_unreachable: errors("m3"),
        workers: ["w1".into()].into(),
        reconnect_errors: errors("w1"),
    };
    assert_fields_kept("readiness-master", &[("report", master)]);
    let worker = WorkerReport { problems, reconnect_error: Some("refused".to_owned()) };
    assert_fields_kept("readiness-worker", &[("report", worker)]);
    assert_fields_kept("readiness-tls", &[("generation", TlsGeneration { generation: 4 })]);
}
