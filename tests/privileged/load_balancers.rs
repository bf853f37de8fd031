//! The shipped load balancer configurations, on a network of their own.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::process::Command;
use std::rc::Rc;

use crate::support::balancer::{Kind, program, text_of};
use crate::support::cluster::Cluster;
use crate::support::network::Network;
use crate::system::load_balancers::configuration::documented_pair;
use crate::system::load_balancers::failover::{BACK_AFTER, Progress, TAKEN_AFTER, all_take_effect_once};

/// The leader is cut off from everybody, and connected again later.
fn cut_off(network: &Network) -> impl Fn(&mut Cluster, &Progress) {
    |cluster, progress| {
        progress.await_sent(TAKEN_AFTER);
        let leader = cluster.leader();
        network.pull(leader);
        cluster.leader_other_than(Some(leader));
        progress.await_sent(BACK_AFTER);
        network.plug(leader);
    }
}

#[test]
fn a_leader_that_is_cut_off_costs_no_request_through_nginx() {
    let network = Rc::new(Network::enter(3));
    all_take_effect_once(Kind::Nginx, Some(Rc::clone(&network)), cut_off(&network));
}

#[test]
fn a_leader_that_is_cut_off_costs_no_request_through_haproxy() {
    let network = Rc::new(Network::enter(3));
    all_take_effect_once(Kind::Haproxy, Some(Rc::clone(&network)), cut_off(&network));
}

#[test]
fn keepalived_accepts_the_documented_pair() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("keepalived.conf");
    std::fs::write(&file, documented_pair()).unwrap();
    // It wants to see the interface that the text names.
    let host = Network::enter(1);
    let mut check = Command::new(program("keepalived"));
    check.arg("-t").arg("-f").arg(&file);
    let checked = host.within(0, || check.output()).unwrap();
    assert!(checked.status.success() && text_of(&checked).is_empty(), "{}", text_of(&checked));
}
