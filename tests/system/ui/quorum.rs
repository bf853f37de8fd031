//! What an operator sees through the shipped balancers while masters are lost one after the other.

use serde_json::json;

use super::{Site, sign_in};
use crate::support::balancer::{Balancer, Kind};
use crate::support::browser::Browser;
use crate::support::cluster::Options;

fn shows(text: &str) -> String {
    format!("document.querySelector('main')?.innerText.includes({text:?}) === true")
}

const SHOWS_LOGIN: &str = "document.querySelector('[name=password]') !== null";

fn an_operator_sees_why_the_cluster_stopped(kind: Kind) {
    let mut site = Site::start_as(&[], Options { login: Some("ann:of-ann".to_owned()), ..Options::default() });
    let masters = [0, 1, 2].map(|master| site.cluster.url(master).trim_start_matches("http://").to_owned());
    let balancer = Balancer::start(kind, &masters);
    let browser = Browser::open(&format!("{}/#cluster", balancer.tls_url()));
    sign_in(&browser, "ann", "of-ann");
    browser.await_that(&shows("Drills are disabled"));
    assert_eq!(browser.value("document.querySelector('form.drill')"), json!(null));

    site.cluster.kill_master(1);
    for page in ["Overview", "Statistics", "Runs"] {
        browser.visit(page);
        browser.await_that(&shows("Quorum at risk: 2 of 3 masters reachable"));
    }
    browser.visit("Cluster");
    browser
        .await_that("document.querySelector('.notice.warning .warning-line')?.innerText.includes('master-2') === true");
    assert_eq!(browser.value("document.querySelectorAll('.notice.warning').length"), 1, "the masters' warning only");
    browser.visit("Runs");
    site.cluster.kill_master(0);
    browser.await_that(&shows("Quorum lost: 1 of 3 masters reachable, 2 needed"));
    browser.visit("Cluster");
    browser.await_that(&shows("Transfer to"));
    let roles = "[...document.querySelectorAll('[aria-label=Masters] .badge')].map(badge => badge.textContent)";
    assert_eq!(browser.value(roles), json!(["unreachable", "unreachable", "follower"]));
    assert_eq!(browser.value("document.querySelector('[aria-label=Masters] tbody button:enabled')"), json!(null));
    assert!(!browser.text("[aria-label=Elections]").contains("so far"));
    drop(browser);

    // Requests are not held any more: the answer is the one that a master gives without waiting.
    site.cluster.await_that("the outage", || {
        site.cluster.try_get(2, "/api/v1/runs")?.text().contains("no quorum").then_some(())
    });
    let browser = Browser::open(&format!("{}/#cluster", balancer.tls_url()));
    sign_in(&browser, "ann", "of-ann");
    browser.await_that("document.querySelector('.notice.problem .warning-line') !== null");
    browser.await_that(&shows("This session is read-only"));
    assert!(!browser.text("main").contains("Transfer to"));

    site.cluster.start_master(0);
    browser.await_that(SHOWS_LOGIN);
    sign_in(&browser, "ann", "of-ann");
    browser.await_that(&shows("Transfer to"));
}

mod extended {
    #[test]
    fn an_operator_behind_haproxy_sees_why_the_cluster_stopped() {
        super::an_operator_sees_why_the_cluster_stopped(super::Kind::Haproxy);
    }

    #[test]
    fn an_operator_behind_nginx_sees_why_the_cluster_stopped() {
        super::an_operator_sees_why_the_cluster_stopped(super::Kind::Nginx);
    }
}

#[test]
fn a_page_whose_master_has_died_says_so_and_links_to_the_others() {
    let mut site = Site::start_as(&[], Options::default());
    let browser = site.browse(0);
    browser.visit("Cluster");
    browser.await_that(&shows("Drills are disabled"));
    site.cluster.kill_master(0);
    browser.await_that(&shows("Master master-1 does not answer"));
    let links = browser.value("[...document.querySelectorAll('main.stale > .notice:first-child a')].map(a => a.href)");
    assert_eq!(links, json!([1, 2].map(|master| format!("{}/#cluster", site.cluster.url(master)))));
}
