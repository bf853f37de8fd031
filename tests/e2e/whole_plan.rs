//! Setup, loads by class, iterations, custom metrics, streams and gRPC in one run, whose leader is killed.

use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, await_requests};
use crate::support::target::Target;

const PLAN: &str = r#"
setup: [ { post: /token, extract: { token: $.access_token } }, POST /fixtures ]
teardown: [ DELETE /fixtures ]
metrics: { orders: counter }
thresholds: [ "count(orders) == 200", "count(first_event /chat) == 6", "count(event_gap /chat) == 12" ]
users:
  Buyer:
    load: { iterations: 200, users: 4 }
    wait_time: 50ms
    auth: { bearer: "{{ token }}" }
    tasks:
      buy:
        - parallel: [ /account, / ]
        - { grpc: shop.Cart/Add, message: { id: 7, quantity: 1 } }
        - record: { orders: 1 }
  Chatter:
    load: { iterations_per_user: 3, users: 2, start_after: Buyer }
    tasks: { chat: [ { get: "/sse?events=3&first_ms=1&gap_ms=1", name: /chat, stream: sse } ] }
"#;

#[test]
fn all_parts_of_a_plan_are_exact_through_a_change_of_leader() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, PLAN, &["--expect-workers", "2"]);
    await_requests(&target, 60);
    let old = cluster.leader();
    cluster.kill_master(old);
    cluster.leader_other_than(Some(old));
    let ended = run.end(&cluster);
    assert_eq!(ended.code(), Some(0), "{}", ended.text());
    let (of_users, of_hooks) = (3 * 200 + 6, 3);
    assert_eq!((ended.exchanges(), target.received()), (of_users, of_users + of_hooks), "{}", ended.text());
}
