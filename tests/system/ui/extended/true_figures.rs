//! Figures that go on with what they are of, and that are those of the masters.

use serde_json::{Value, json};

use crate::support::browser::Browser;
use crate::support::raw_http::send;
use crate::system::ui::{Site, edit_run, shows_status, start_run};

/// From now on the page hears that the masters no longer let the worker in.
const LOCKED_OUT: &str = "
    const ask = window.fetch;
    window.fetch = async (url, options) => {
        const answer = await ask(url, options);
        if (!String(url).endsWith('/api/v1/cluster')) { return answer; }
        const cluster = await answer.json();
        cluster.workers.forEach(worker => { worker.state = 'quarantined'; });
        return new Response(JSON.stringify(cluster));
    };
";

/// The page that compares the newest run with the one before marks each figure as `akrida runs compare` does.
pub(in crate::system::ui) fn await_marks_of_masters(site: &Site, browser: &Browser, runs: &Value) {
    let [new, base] = [0, 1].map(|place| runs[place]["id"].as_str().expect("an id"));
    let path = format!("/api/v1/runs/{new}/compare?base={base}");
    let compared = site.cluster.try_get(site.cluster.leader(), &path).expect("an answer").json();
    let figures = compared["figures"].as_array().expect("a list").iter();
    browser.await_that(&format!("document.querySelector('.result .badge')?.innerText === {}", compared["result"]));
    for result in ["regressed", "improved", "inconclusive"] {
        let judged = figures.clone().filter(|line| line["result"] == result && line["kind"] != "metric").count();
        let marks = format!("document.querySelectorAll('[aria-label=Comparison] [aria-label={result}]').length");
        browser.await_that(&format!("{marks} === {judged}"));
    }
}

#[test]
fn a_run_that_goes_on_is_listed_with_how_it_stands() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    browser.visit("Runs");
    browser.await_that("/Failing[^]*running/.test(document.querySelector('[aria-label=Runs] tbody').innerText)");
}

#[test]
fn a_worker_that_is_locked_out_does_not_count() {
    let site = Site::start();
    let browser = site.browse(0);
    browser.visit("Cluster");
    browser.await_that("document.querySelector('[data-fact=Workers] dd')?.innerText === '1'");
    browser.run(LOCKED_OUT);
    browser.await_that("document.querySelector('[data-fact=Workers] dd')?.innerText === '0'");
}

#[test]
fn a_threshold_without_figures_is_no_alarm_while_the_run_goes_on() {
    let site = Site::start();
    let load = "load: { arrival_rate: [ { rate: 0/s, for: 1h } ] }";
    let text = format!("{}{load}\n", site.text);
    site.start_by_api(&json!({ "text": text, "thresholds": ["failures == 0", "p95 < 1s"] }).to_string());
    let browser = site.browse(0);
    browser.visit("Overview");
    let shows = |tone: &str| format!("document.querySelector('.thresholds .{tone}')?.innerText === 'no data'");
    browser.await_that(&shows("badge.calm"));
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    browser.await_that(&shows("badge.bad"));
}

#[test]
fn a_run_that_is_over_shows_the_rates_of_all_of_it() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    let rates =
        "[...document.querySelectorAll('[aria-label=Requests] th')].slice(-2).map(head => head.innerText).join()";
    browser.await_that(&format!("{rates} === 'Current RPS,Current Failures/s'"));
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    browser.await_that(&format!("{rates} === 'RPS,Failures/s'"));
    assert_eq!(browser.text("tfoot td:nth-last-child(2)"), browser.text("[data-item=rps] dd"));
}

#[test]
fn a_run_that_was_made_smaller_tells_how_many_users_it_had() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 6);
    browser.await_that("document.querySelector('[data-item=users] dd')?.innerText === '6'");
    edit_run(&browser, 1);
    browser.press("Stop");
    browser.await_that("document.querySelector('[data-item=\"planned users\"] dd')?.innerText === '6'");
}

#[test]
fn a_worker_that_says_nothing_is_not_shown_as_running() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    browser.visit("Workers");
    browser.await_that("document.querySelector('tbody').innerText.includes('running')");
    site.cluster.pause_worker(0);
    browser.await_that("document.querySelector('tbody').innerText.includes('no heartbeat for')");
}

#[test]
fn a_run_has_the_ratios_of_its_own_scenario_and_not_of_another_one_with_its_name() {
    let site = Site::start();
    let json = [("content-type", "application/json")];
    let theirs = json!({ "text": format!("{}\n", site.text) }).to_string();
    let kept = send(&site.cluster.url(0), "POST", "/api/v1/scenario", &json, theirs.as_bytes()).expect("an answer");
    assert!(kept.status < 300, "{}", kept.text());
    let text = site.text.replace("Visitor", "Buyer");
    site.start_by_api(&json!({ "text": text, "run_time_ms": 1000 }).to_string());
    site.summary(0);
    let browser = site.browse(0);
    browser.visit("Ratios");
    browser.await_that("document.querySelector('main').innerText.includes('Buyer')");
    assert_eq!(browser.value("document.querySelector('main').innerText.includes('Visitor')"), false);
    assert!(browser.text(".card:last-child .share").contains("100"), "the only class, although no user is left");
}
