//! A cluster that teams share: concurrent runs, the queue, owners, named scenarios and trends.

use serde_json::{Value, json};

use super::accessibility::assert_usable;
use crate::support::balancer::{Balancer, Kind};
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::support::raw_http::send;
use crate::system::ui::{PAGES, SHOWN, Site, shows_status, sign_in, write_scenario};

/// The credentials of bob, a tester.
pub(super) const BOB: [(&str, &str); 2] =
    [("authorization", "Basic Ym9iOm9mLWJvYg=="), ("content-type", "application/json")];

/// Two workers, the operator ann and the tester bob.
pub(super) fn shared_site(masters: usize) -> Site {
    let people = "{ name: ann, password: of-ann }, { name: bob, password: of-bob, role: tester }".to_owned();
    let login = Some("ann:of-ann".to_owned());
    Site::start_on(&["worker-1", "worker-2"], &[], Options { masters, people, login, ..Options::default() })
}

pub(super) fn get(site: &Site, path: &str) -> Value {
    site.cluster.try_get(site.cluster.leader(), path).expect("a response").json()
}

/// The labels of the active runs, newest first.
fn active_labels(site: &Site) -> Vec<Value> {
    let runs = get(site, "/api/v1/runs");
    let active = runs.as_array().expect("a list").iter().filter(|run| run["status"] != "stopped");
    active.map(|run| run["profile"].clone()).collect()
}

/// Starts a run on one worker from the dialog.
fn start_on_one_worker(browser: &Browser, label: &str) {
    browser.press("New run");
    browser.await_that("document.querySelector('dialog [name=queue]')?.checked === true");
    browser.await_that("document.querySelector('dialog').innerText.includes('Visitor')");
    browser.fill("dialog [name=workers]", "1");
    browser.fill("dialog [name=label]", label);
    browser.click("dialog .main");
    browser.await_that("document.querySelector('dialog') === null");
}

fn shows_run(label: &str) -> String {
    format!("document.querySelector('.run-header h1')?.innerText.includes('({label})') === true")
}

fn switch_to(browser: &Browser, label: &str) {
    browser.visit("Runs");
    browser.fill("main [type=search]", label);
    browser.await_that(&format!("document.querySelector('[aria-label=Runs] tbody .label')?.innerText === '{label}'"));
    browser.click("[aria-label=Runs] tbody a");
    browser.await_that(&shows_run(label));
}

#[test]
fn a_browser_drives_the_queue_and_two_runs_through_nginx() {
    let site = shared_site(3);
    let masters = [0, 1, 2].map(|master| site.cluster.url(master).trim_start_matches("http://").to_owned());
    let balancer = Balancer::start(Kind::Nginx, &masters);
    let browser = Browser::open(&format!("{}/", balancer.tls_url()));
    sign_in(&browser, "ann", "of-ann");
    site.await_sharing();
    let start = json!({"users": 1, "workers": 1, "profile": "of bob"}).to_string();
    let started = send(&site.cluster.url(0), "POST", "/api/v1/runs", &BOB, start.as_bytes()).expect("a response");
    assert_eq!(started.status, 201, "{}", started.text());
    browser.await_that(&shows_run("of bob"));

    start_on_one_worker(&browser, "second");
    browser.await_that(&shows_run("second"));
    browser.await_that("document.querySelector('[data-item=workers] dd')?.innerText === '1 of 2'");
    for (label, position) in [("third", 1), ("fourth", 2)] {
        start_on_one_worker(&browser, label);
        let text = format!("({label}) is number {position} in the queue");
        browser.await_that(&format!("document.querySelector('.card.queued')?.innerText.includes('{text}') === true"));
    }
    assert_usable(&browser, "a queued run");
    browser.visit("Queue");
    browser.await_that("document.querySelectorAll('[aria-label=\"Queued runs\"] tbody button').length === 2");
    assert!(browser.text("[aria-label='Active runs']").contains("bob"), "the owner");
    assert_usable(&browser, "the queue");
    browser.click("[aria-label='Queued runs'] tbody button");
    browser.await_that("document.querySelectorAll('[aria-label=\"Queued runs\"] tbody button').length === 1");
    assert_eq!(get(&site, "/api/v1/queue")[0]["profile"], "fourth");

    // Her own run stops without a question. It is not the default run, which goes on.
    switch_to(&browser, "second");
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    site.cluster.await_that("the queued run", || (active_labels(&site) == ["fourth", "of bob"]).then_some(()));
    assert_eq!(browser.value(&shows_run("second")), true, "the page stays with its run");

    switch_to(&browser, "of bob");
    for action in ["Edit", "Stop"] {
        browser.press(action);
        browser.await_that("document.querySelector('dialog')?.innerText.includes('bob started') === true");
        assert_usable(&browser, "the confirmation");
        browser.press("Back");
        browser.await_that("document.querySelector('dialog') === null");
    }
    assert_eq!(browser.value(&shows_status("RUNNING")), true);
    browser.press("Stop");
    browser.press("Stop this run");
    browser.await_that(&shows_status("STOPPED"));
    assert_eq!(active_labels(&site), ["fourth"]);
    switch_to(&browser, "fourth");
    browser.await_that("Number(document.querySelector('[data-tile=requests] strong').innerText.replace(',', '')) > 0");

    // A tester may start runs, but is offered nothing that changes another's run or the cluster.
    browser.press("Sign out");
    sign_in(&browser, "bob", "of-bob");
    browser.await_that("document.querySelector('.actions [title=\"bob, tester\"]') !== null");
    browser.await_that(&shows_run("fourth"));
    for page in PAGES {
        browser.visit(page);
        browser.await_that(SHOWN);
        let offered = "[...document.querySelectorAll('button:enabled')].map(button => button.innerText)\
             .filter(text => /^(edit|stop|reset|new run|transfer|suspend|add a |save$)/i.test(text))";
        browser.await_that(&format!("{offered}.join() === 'New run'"));
    }
}

#[test]
fn a_named_scenario_is_run_repeated_exactly_and_shown_as_a_trend() {
    let site = shared_site(1);
    let browser = Browser::open(&format!("{}/#scenario", site.cluster.url(0)));
    sign_in(&browser, "bob", "of-bob");
    let edit = |text: &str, class: &str| {
        browser.await_that("document.querySelector('.outline') !== null");
        write_scenario(&browser, &text.replace("Visitor", class));
        browser.await_that(&format!("document.querySelector('.outline')?.innerText.includes('{class}') === true"));
    };
    edit(&site.text, "Buyer");
    browser.press("Save as");
    browser.fill("dialog [name=name]", "a/<b>");
    browser.click("dialog .main");
    browser.await_that("document.querySelector('dialog .problem') !== null");
    browser.fill("dialog [name=name]", "checkout");
    browser.fill("dialog [name=time]", "2s");
    browser.click("dialog .main");
    browser.await_that("document.querySelector('.scenario-header h2')?.innerText === 'checkout'");
    browser.visit("Scenarios");
    browser.click("[aria-label='Start checkout']");
    browser.await_that("document.querySelector('dialog [name=time]')?.value === '2s'");
    assert_usable(&browser, "the start of a named scenario");
    browser.click("dialog .main");
    browser.await_that(&shows_status("STOPPED"));

    browser.visit("Scenarios");
    browser.click("[aria-label='Edit checkout']");
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    edit(&site.text, "Seller");
    // By its text, the column "Saved" would be found first.
    browser.click(".scenario .tools button:nth-of-type(2)");
    browser.await_that("!document.querySelector('.scenario h2').innerText.includes('unsaved')");
    assert_usable(&browser, "named scenarios");
    browser.visit("Overview");
    browser.press("Run again");
    browser.click("dialog .main");
    let runs = site.cluster.await_that("the second run", || {
        Some(get(&site, "/api/v1/runs")).filter(|runs| runs[1].is_object() && runs[0]["status"] == "stopped")
    });
    assert_eq!(runs[0]["version"], runs[1]["version"]);
    assert_ne!(runs[0]["version"], get(&site, "/api/v1/scenarios")[0]["version"], "not what was saved since");

    browser.visit("Scenarios");
    browser.click("[aria-label='Named scenarios'] tbody a");
    browser.await_that("document.querySelectorAll('figure[data-points=\"2\"] canvas').length === 3");
    browser.press("Pin as baseline");
    browser.await_that("document.querySelector('tbody .badge')?.innerText === 'baseline'");
    assert_eq!(get(&site, "/api/v1/trend?scenario=checkout")["baseline"], runs[0]["id"]);
    assert_usable(&browser, "a trend");
    browser.press("Compare");
    browser.await_that("document.querySelector('[aria-label=\"Run 2\"]') !== null");
    assert!(browser.text("[aria-label='Run 1'] h2").contains("baseline"), "it comes first, although it is newer");

    browser.visit("Scenarios");
    browser.click("[aria-label='Delete checkout']");
    browser.press("Delete scenario");
    browser.await_that("document.querySelector('.library table') === null");
    assert_eq!(get(&site, "/api/v1/scenarios"), json!([]));
}
