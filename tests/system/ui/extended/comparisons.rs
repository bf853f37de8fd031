//! Findings and comparisons show what the masters decided, and link to their evidence.

use akrida_text::numbers::grouped;
use serde_json::{Value, json};

use super::accessibility::assert_usable;
use super::drill_down::assert_inert;
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::support::raw_http::{get, send};
use crate::support::target::Target;
use crate::system::ui::Site;

const NAME: &str = "<img src=x onerror=document.title='owned'>/a?b=1&run=c#d";

const ROWS: &str = "[...document.querySelectorAll('.compared tbody tr')]";

fn start_site() -> Site {
    let site = Site::start_as(&[], Options { masters: 1, ..Options::default() });
    site.await_sharing();
    site
}

/// Runs a transaction that requests `path` and records `cost`. Returns the run's id and summary.
fn run(site: &Site, path: &str, cost: u64, users: u64) -> (String, Value) {
    let steps = json!([{"group": "checkout", "steps": [{"get": path, "name": NAME}]}, {"record": {"cost": cost}}]);
    let classes = json!({"Buyer": {"wait_time": "20ms", "tasks": {"buy": steps}}});
    let text = json!({"host": site.target.url(), "metrics": {"cost": "trend"}, "users": classes}).to_string();
    site.start_by_api(&json!({"text": text, "users": users, "spawn_rate_per_s": 100, "run_time_ms": 6000}).to_string());
    let summary = site.summary(0);
    (summary["run"]["id"].as_str().expect("an id").to_owned(), summary)
}

fn await_text(browser: &Browser, selector: &str, text: &Value) {
    browser.await_that(&format!("document.querySelector('{selector}')?.textContent.includes({text}) === true"));
}

#[test]
fn a_finding_of_a_past_run_leads_to_its_samples() {
    let site = start_site();
    let (failed, summary) = run(&site, "/missing", 1, 2);
    run(&site, "/", 1, 2);
    let browser = Browser::open(&format!("{}/#runs/{failed}", site.cluster.url(0)));
    await_text(&browser, ".findings", &summary["findings"][0]["text"]);
    assert_inert(&browser);
    browser.click("[data-finding=errors] a");
    browser.await_that("document.querySelector('.sample[open] .exchange') !== null");
    assert_eq!(browser.text(".breadcrumb h2"), format!("GET {NAME}"));

    browser.visit("Downloads");
    browser.await_that("document.querySelector('.downloads') !== null");
    let link = browser.value("document.querySelector('.downloads [href$=\".md\"]').pathname");
    let path = link.as_str().expect("a path");
    assert!(path.contains(&failed), "{path}");
    assert_eq!(get(&site.cluster.url(0), path).status, 200);
}

#[test]
fn a_regression_leads_from_the_verdict_to_every_figure() {
    let site = start_site();
    let url = site.cluster.url(0);
    let (base, _) = run(&site, "/delay/20", 10, 8);
    let headers = [("content-type", "application/json")];
    let pinned = send(&url, "POST", &format!("/api/v1/runs/{base}/pin"), &headers, b"{}").expect("a response");
    assert!(pinned.status < 300, "{}", pinned.text());
    let (new, summary) = run(&site, "/delay/200", 100, 8);

    let browser = Browser::open(&format!("{url}/#overview"));
    await_text(&browser, ".headline > .badge", &json!("Regressed"));
    assert_eq!(browser.text(".headline > .badge.bad"), "Regressed");
    assert_eq!(browser.text(".time-lost tbody a"), format!("GET {NAME}"));
    assert!(browser.text("[data-tile=median] .base").ends_with("ms baseline"));
    assert_inert(&browser);
    browser.click("[data-finding=regression] a");
    await_text(&browser, ".result", &summary["comparison"]["result"]);
    assert_usable(&browser, "the comparison with the baseline");
    assert_inert(&browser);

    browser.press("Both runs side by side");
    browser.click(".compared [type=checkbox]");
    let compared = get(&url, &format!("/api/v1/runs/{new}/compare?base={base}")).json();
    let figures = compared["figures"].as_array().expect("a list");
    for result in ["regressed", "improved", "unchanged", "inconclusive"] {
        let expected = figures.iter().filter(|figure| figure["result"] == result).count();
        browser
            .await_that(&format!("{ROWS}.filter(row => row.cells[7].innerText === '{result}').length === {expected}"));
    }
    for (filter, name) in [("transaction p50", "GROUP checkout"), ("metric cost p50", "cost")] {
        browser.fill(".compared [type=search]", filter);
        browser.await_that(&format!("{ROWS}.map(row => row.cells[0].innerText).join() === '{name}'"));
        let row = browser.text(".compared tbody tr");
        assert!(row.contains("% to +") && row.contains("regressed"), "{row}");
    }
    assert_usable(&browser, "all figures");

    browser.open_run(1);
    browser.visit("Statistics");
    browser.click(".head a");
    await_text(&browser, "tfoot .change", &json!("was"));
    assert_usable(&browser, "the request phases");
    assert_inert(&browser);
}

#[test]
fn different_loads_are_named_before_the_result() {
    let site = start_site();
    let url = site.cluster.url(0);
    let [base, new] = [2, 6].map(|users| run(&site, "/", 1, users).0);
    let compared = get(&url, &format!("/api/v1/runs/{new}/compare?base={base}")).json();
    let browser = Browser::open(&format!("{url}/#runs/{base},{new}"));
    await_text(&browser, ".compared h2 + .notice", &compared["caveats"][0]);
    await_text(&browser, ".notice + .result", &compared["result"]);
}

#[test]
fn a_paired_run_draws_both_sides_and_leads_to_its_comparison() {
    let site = start_site();
    let targets = ["200ms", "20ms"].map(|latency| Target::start(&["--latency", latency]));
    let [host, against] = targets.each_ref().map(Target::url);
    let text = json!({"users": {"U": {"wait_time": "20ms", "tasks": {"t": "GET /"}}}}).to_string();
    let load = json!({"text": text, "host": host, "against": against, "users": 8, "spawn_rate_per_s": 100, "run_time_ms": 6000});
    site.start_by_api(&load.to_string());
    let browser = Browser::open(&format!("{}/#overview", site.cluster.url(0)));
    await_text(&browser, ".overview", &json!(format!("Old: {against}")));
    await_text(&browser, ".overview", &json!("Difference of the medians"));
    await_text(&browser, ".headline > .badge.bad", &json!("Regressed"));
    await_text(&browser, ".overview", &json!("Requests per second of both sides"));
    let summary = site.summary(0);
    assert_eq!(browser.text("[data-tile=requests] .base b"), grouped(&summary["old_side"]["requests"]));
    assert_eq!(browser.text(".time-lost tbody a"), "GET /");
    assert_usable(&browser, "the overview of a paired run");
    browser.click(".baseline-link");
    await_text(&browser, ".compared thead", &json!("Old"));
    browser.visit("Statistics");
    browser.click(".head a");
    await_text(&browser, "tfoot .change", &json!(format!("was {}", grouped(&summary["old_side"]["requests"]))));
    assert_eq!(browser.value("document.querySelectorAll('tbody .change').length"), 0, "not against itself");
    browser.press("Run again");
    await_text(&browser, "dialog", &json!(against));
}

#[test]
fn a_paired_run_without_an_answer_never_reads_passed() {
    let site = start_site();
    let targets = ["200ms", "20ms"].map(|latency| Target::start(&["--latency", latency]));
    let [host, against] = targets.each_ref().map(Target::url);
    // One request on each side, however long the run lasts.
    let text = json!({"users": {"U": {"wait_time": "1h", "tasks": {"t": "GET /"}}}}).to_string();
    site.start_by_api(
        &json!({"text": text, "host": host, "against": against, "users": 1, "spawn_rate_per_s": 1}).to_string(),
    );
    let browser = Browser::open(&format!("{}/#overview", site.cluster.url(0)));
    await_text(&browser, ".headline .answer", &json!("so far, all requests: median"));
    assert_eq!(browser.text(".headline > .badge.calm"), "Comparing");

    assert_eq!(get(&site.cluster.url(0), "/stop").status, 200);
    await_text(&browser, ".headline > .badge.warning", &json!("Inconclusive"));
    let summary = site.summary(0);
    assert_eq!(summary["verdict"]["passed"], true);
    await_text(&browser, ".headline .answer", &summary["comparison"]["message"]);
    browser.click(".baseline-link");
    await_text(&browser, ".compared thead", &json!("Old"));
    assert!(!browser.text(".compared").contains(['∞']), "{}", browser.text(".compared"));

    browser.visit("Runs");
    await_text(&browser, "[aria-label=Runs] .badge.warning", &json!("Inconclusive"));
    assert!(!browser.text("main").contains("Passed"));
}
