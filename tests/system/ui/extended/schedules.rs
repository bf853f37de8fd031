//! Schedules, runs that wait for workers that are not connected, and the deletion of runs.

use serde_json::{Value, json};

use super::accessibility::assert_usable;
use super::sharing::{BOB, get, shared_site};
use crate::support::browser::Browser;
use crate::support::raw_http::send;
use crate::system::ui::{Site, shows_status, sign_in};

/// The credentials of ann, an operator.
const ANN: [(&str, &str); 2] = [("authorization", "Basic YW5uOm9mLWFubg=="), ("content-type", "application/json")];

const LABEL: &str = "<img src=x>";

fn post(site: &Site, headers: &[(&str, &str)], path: &str, body: &Value) {
    let response = send(&site.cluster.url(0), "POST", path, headers, body.to_string().as_bytes()).expect("a response");
    assert!(response.status < 300, "{path}: {}", response.text());
}

fn await_text(browser: &Browser, selector: &str, text: &str) {
    browser.await_that(&format!("document.querySelector({selector:?})?.innerText.includes({text:?}) === true"));
}

fn await_count(browser: &Browser, selector: &str, count: usize) {
    browser.await_that(&format!("document.querySelectorAll({selector:?}).length === {count}"));
}

#[test]
fn a_tester_schedules_a_run_deletes_it_and_queues_one_for_absent_workers() {
    let site = shared_site(1);
    let is_raised = |status: &Value| status["cluster_version"].as_u64() >= Some(6);
    site.cluster.await_that("cluster version 6", || site.cluster.status().filter(is_raised));
    post(&site, &BOB, "/api/v1/scenarios", &json!({"name": "checkout", "text": site.text}));
    let rare = json!({"name": "rare", "scenario": "checkout", "cron": "0 0 1 1 *", "load": {"run_time_ms": 1000}});
    post(&site, &ANN, "/api/v1/schedules", &rare);
    post(&site, &ANN, "/api/v1/schedules/pause", &json!({"name": "rare"}));

    let browser = Browser::open(&format!("{}/#schedules", site.cluster.url(0)));
    sign_in(&browser, "bob", "of-bob");
    await_text(&browser, "tbody", "rare");
    // It is ann's.
    await_count(&browser, "tbody button", 0);

    add_schedule(&browser);
    let added = &get(&site, "/api/v1/schedules")[0];
    assert_eq!(added["load"], json!({"run_time_ms": 600_000, "workers": 1, "profile": LABEL}), "no empty field");
    assert_eq!(added["timezone"], "Europe/Berlin");
    pause_resume_and_delete_schedule(&browser);
    assert_eq!(get(&site, "/api/v1/schedules")[0]["name"], "rare");
    stop_and_delete_run(&browser);
    assert_eq!(get(&site, "/api/v1/runs"), json!([]));
    queue_for_absent_workers(&browser);
    let entry = &get(&site, "/api/v1/queue")[0];
    assert_eq!((&entry["workers"], &entry["select_tags"]), (&json!(5), &json!(["eu", "large"])));
}

/// It is due every two seconds. Its first run outlasts the test, so all later occurrences are missed.
fn add_schedule(browser: &Browser) {
    browser.press("Add schedule");
    await_text(browser, "dialog select", "checkout");
    let zone = browser.value("Intl.DateTimeFormat().resolvedOptions().timeZone");
    assert_eq!(browser.value("document.querySelector('dialog [name=timezone]').value"), zone);
    browser.click("dialog summary");
    browser.fill("dialog [name=label]", LABEL);
    browser.fill("dialog [name=timezone]", "<b>Mars</b>");
    browser.fill("dialog [name=name]", "often");
    browser.fill("dialog [name=cron]", "*/2 * * * * *");
    browser.fill("dialog [name=time]", "10m");
    browser.click("dialog .main");
    await_text(browser, "dialog .problem", "<b>Mars</b>");
    assert_usable(browser, "the form of a schedule");
    browser.fill("dialog [name=timezone]", "Europe/Berlin");
    browser.fill("dialog [name=workers]", "1");
    browser.click("dialog .main");
    await_count(browser, "dialog", 0);
    await_text(browser, "tbody", LABEL);
}

fn pause_resume_and_delete_schedule(browser: &Browser) {
    await_text(browser, "tbody", "was still active");
    browser.click("[aria-label='Pause often']");
    await_text(browser, "tbody tr", "paused");
    browser.click("tbody summary");
    assert_usable(browser, "schedules");
    browser.click("tbody details a");
    await_text(browser, ".run-header h1", LABEL);
    browser.visit("Schedules");
    browser.click("[aria-label='Resume often']");
    await_count(browser, "[aria-label='Pause often']", 1);
    browser.click("[aria-label='Delete often']");
    browser.press("Delete schedule");
    await_count(browser, "tbody tr", 1);
}

fn stop_and_delete_run(browser: &Browser) {
    browser.click(".active-runs");
    browser.await_that(&shows_status("RUNNING"));
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    browser.visit("Runs");
    // Only a run with a verdict can be deleted.
    browser.await_that("/passed|failed/i.test(document.querySelector('[aria-label=Runs] tbody')?.innerText)");
    browser.open_run(1);
    browser.visit("Details");
    browser.press("Delete…");
    await_text(browser, "dialog", LABEL);
    assert_usable(browser, "the deletion of a run");
    browser.press("Delete run");
    await_text(browser, "tbody", "No runs yet");
    browser.await_that("location.hash === '#runs'");
}

/// Without a default run, Overview is the start form again.
fn queue_for_absent_workers(browser: &Browser) {
    browser.visit("Overview");
    await_text(browser, ".start:not([hidden])", "Visitor");
    await_text(browser, ".queue-choice", "0 runs active");
    browser.fill("[name=workers]", "5");
    browser.fill("[name=tags]", "eu, large");
    browser.run("document.querySelector('[name=queue]').focus();");
    browser.click("[name=queue]:not(:checked)");
    browser.click(".start .main");
    await_text(browser, ".card.queued", "0 of 5 found");
    browser.visit("Queue");
    await_text(browser, "[aria-label='Queued runs']", "0 of 5 found");
}
