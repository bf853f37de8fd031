//! Webhooks from real masters. `system::push` verifies their signatures.

use crate::support::cluster::run::{Run, assert_exact};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::get;
use crate::support::receiver::{Receiver, SIGNING_SECRET};
use crate::support::target::Target;

#[test]
fn a_delivery_outlives_its_leader_and_a_receiver_that_hangs_holds_up_no_other() {
    let receiver = Receiver::start(|path, earlier| match (path, earlier) {
        ("/hidden/slow", 0) => None,
        ("/hidden/moved", _) => Some(307),
        _ => Some(204),
    });
    let webhook =
        |name: &str, keys: &str| format!("    - {{ name: {name}, url: '{}/hidden/{name}', {keys} }}\n", receiver.url);
    let webhooks = [
        webhook("slow", &format!("secret: {SIGNING_SECRET}, timeout: 1h")),
        webhook("moved", "format: slack, max_attempts: 2"),
        webhook("chat", "format: slack"),
        webhook("alarm", "format: slack, events: threshold.missed"),
    ];
    let options = Options { master: format!("  webhooks:\n{}", webhooks.concat()), ..Options::default() };
    let (target, mut cluster) = (Target::start(&[]), Cluster::start(&options, &["worker-1"]));
    let await_metrics = |cluster: &Cluster, lines: &[&str]| {
        cluster.await_that(&lines.join(", "), || {
            let metrics = get(&cluster.url(cluster.leader()), "/metrics");
            lines.iter().all(|line| metrics.text().contains(&format!("locust_webhook_{line}\n"))).then_some(())
        });
    };
    await_metrics(&cluster, &[r#"pending{webhook="slow"} 0"#]);
    let ended = Run::start(&cluster, &target, &["-t", "1s", "-s", "30s", "--threshold", "requests > 0"]).end(&cluster);
    assert_exact(&ended, &cluster, &target);
    await_metrics(
        &cluster,
        &[r#"attempts_total{webhook="chat",result="delivered"} 1"#, r#"pending{webhook="slow"} 1"#],
    );
    cluster.await_that("the attempt that hangs", || receiver.posts("/hidden/slow").pop());

    let old = cluster.leader();
    cluster.kill_master(old);
    let settled = [
        r#"attempts_total{webhook="slow",result="delivered"} 1"#,
        r#"attempts_total{webhook="moved",result="retried"} 1"#,
        r#"attempts_total{webhook="moved",result="abandoned"} 1"#,
        r#"pending{webhook="alarm"} 0"#,
    ];
    await_metrics(&cluster, &settled);
    let [first, second] = &receiver.posts("/hidden/slow")[..] else { panic!("not two attempts\n{}", cluster.logs()) };
    let id = format!("msg_{}_run_ended", ended.summary()["run"]["id"].as_str().expect("an id"));
    assert_eq!([&first.headers["webhook-id"], &second.headers["webhook-id"]], [&id; 2]);
    assert_eq!(first.body, second.body);
    let event = second.json();
    assert_eq!((event["type"].as_str(), event["data"]["passed"].as_bool()), (Some("run.ended"), Some(true)));
    assert_eq!(event["data"]["totals"], ended.summary()["totals"]);
    let counts = ["/hidden/chat", "/hidden/alarm", "/redirected"].map(|path| receiver.posts(path).len());
    assert_eq!(counts, [1, 0, 0]);
    let logs = [0, 1, 2].map(|master| cluster.master_log(master)).concat();
    assert!(logs.contains("webhook abandoned: status 307") && !logs.contains("hidden"), "{logs}");
    cluster.agreed_state();
}
