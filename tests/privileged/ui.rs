//! The web UI in a real browser during a network partition.
#![cfg(feature = "ui")]

use std::rc::Rc;

use crate::support::balancer::Kind;
use crate::support::network::Network;
use crate::system::ui::a_page_outlives_its_master;

#[test]
fn a_page_behind_nginx_outlives_its_master_that_is_cut_off() {
    let network = Rc::new(Network::enter(3));
    a_page_outlives_its_master(Kind::Nginx, Some(Rc::clone(&network)), |_, master| network.pull(master));
}
