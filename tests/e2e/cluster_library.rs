//! Named scenarios and the role `tester` through an upgrade. `scripts/check-upgrade.sh` begins it with an earlier build.
#![allow(clippy::unwrap_used, reason = "tests")]

mod extended {
    use serde_json::{Value, json};

    use crate::support::cluster::Cluster;
    use crate::support::cluster::run::Run;
    use crate::support::raw_http::{Reply, send};
    use crate::support::target::Target;

    fn post(cluster: &Cluster, master: usize, path: &str, body: &Value) -> Reply {
        let headers = [("content-type", "application/json")];
        send(&cluster.url(master), "POST", &format!("/api/v1/{path}"), &headers, body.to_string().as_bytes()).unwrap()
    }

    fn upgrade(cluster: &mut Cluster, master: usize) {
        cluster.kill_master(master);
        cluster.start_master(master);
        cluster.agreed_state();
        cluster.leader();
    }

    #[test]
    fn a_run_of_a_mixed_cluster_can_be_pinned_and_repeated() {
        let (target, mut cluster) = (Target::start(&[]), Cluster::with_workers(&["worker-1"]));

        let scenario = json!({"name": "shop", "text": "users: { A: { tasks: { t: / } } }"});
        let changes = [("scenarios", scenario), ("tokens", json!({"name": "ci", "role": "tester"}))];
        upgrade(&mut cluster, 1);
        cluster.operated(&["transfer", "master-2"]);
        let run = Run::start(&cluster, &target, &["-t", "1s"]).end(&cluster).summary()["run"].clone();
        assert!(!run["owner"].is_null(), "{run}");
        cluster.agreed_state();
        let [again, pin] = ["again", "pin"].map(|verb| format!("runs/{}/{verb}", run["id"].as_str().unwrap()));
        upgrade(&mut cluster, 0);
        upgrade(&mut cluster, 2);
        cluster.await_that("version 5", || {
            cluster.status().filter(|status| status["cluster_version"].as_u64() >= Some(5))
        });
        for (path, body) in changes.iter().chain(&[(&*pin, json!({}))]) {
            let done = post(&cluster, 1, path, body);
            assert!(done.status < 300, "{path}: {}", done.text());
        }
        let repeated = post(&cluster, 1, &again, &json!({}));
        assert!(repeated.status < 300, "{}", repeated.text());
    }
}
