//! `parallel` steps on a cluster, with the options that say where a worker connects.

use std::os::unix::net::UnixListener;

use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::target::Target;

const SCENARIO: &str = "
users:
  Visitor:
    tasks:
      page:
        - concurrency: 3
          parallel:
            - /delay/20
            - /redirect/2
            - { get: /products/7, check: { json: { $.id: { '>=': 7 } } }, extract: { id: $.id } }
            - { get: 'http://shop.invalid:PORT/', headers: { X-Tag: [a, b], Accept: null } }
        - wait: '{{ id * 5 }}ms'";

#[test]
fn counts_are_the_targets_through_a_change_of_leader_and_a_restricted_worker_refuses_a_socket() {
    let target = Target::start(&[]);
    let port = target.url().rsplit(':').next().expect("a port");
    let variables = [
        ("AKRIDA_RESOLVE", &*format!("shop.invalid:{port}:127.0.0.1")),
        ("AKRIDA_ALLOW_HOST", "shop.invalid,127.0.0.1"),
    ]
    .map(|(name, value)| ["worker-1", name, value].map(str::to_owned));
    let mut cluster = Cluster::start(&Options { variables: variables.into(), ..Options::default() }, &["worker-1"]);
    let (masters, scenario, load) =
        (cluster.addresses(), SCENARIO.replace("PORT", port), ["-u", "4", "-r", "100", "-s", "1m"]);

    let socket = cluster.directory().join("app.sock");
    let listener = UnixListener::bind(&socket).expect("a socket");
    let with_socket = format!("connection: {{ unix_socket: {} }}{scenario}", socket.display());
    let ended = Run::start_by(&masters, &cluster, &target, &with_socket, &load).end(&cluster);
    assert!(!ended.passed() && ended.text().contains("Unix socket not allowed"), "{}", ended.text());
    listener.set_nonblocking(true).expect("an option");
    assert!(listener.accept().is_err(), "there was a connection");

    let run = Run::start_by(&masters, &cluster, &target, &scenario, &load);
    await_requests(&target, 100);
    let leader = cluster.leader();
    cluster.kill_master(leader);
    cluster.leader_other_than(Some(leader));
    await_requests(&target, 100);
    assert_exact(&run.stop(&cluster), &cluster, &target);
}
