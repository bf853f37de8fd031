//! From the list to a past run, its failures and a period of it.

use serde_json::{Value, json};

use super::accessibility::assert_usable;
use super::charts::{DRAG, ZOOMED};
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::support::raw_http::send;
use crate::system::ui::{Site, TOTAL};

fn run(site: &Site, steps: &Value, label: &str) -> Value {
    let text = json!({"host": site.target.url(), "users": {"U": {"wait_time": "20ms", "tasks": {"t": steps}}}});
    let start =
        json!({"text": text.to_string(), "users": 2, "spawn_rate_per_s": 50, "run_time_ms": 6000, "profile": label});
    site.start_by_api(&start.to_string());
    site.summary(0)
}

#[test]
fn a_past_run_has_its_own_failures_and_a_period_of_them() {
    let site = Site::start_as(&[], Options { masters: 1, ..Options::default() });
    site.await_sharing();
    let failed = run(&site, &json!(["GET /", "GET /missing"]), "broken");
    run(&site, &json!(["GET /"]), "repaired");
    let id = failed["run"]["id"].as_str().expect("an id");

    let browser = Browser::open(&format!("{}/", site.cluster.url(0)));
    browser.await_that("location.hash === '#runs' && document.querySelectorAll('tbody tr').length === 2");
    assert_usable(&browser, "the list");
    browser.run("location.hash = 'runs?result=bad';");
    browser.await_that("document.querySelectorAll('tbody tr').length === 1");
    // Three clicks lead to a response.
    browser.click("tbody td:nth-child(3)");
    browser.click(".run-header nav [href^='#failures']");
    browser.click("[aria-label=Failures] tbody td");
    browser.await_that("document.querySelector('.sample[open] .exchange')?.innerText.includes('Status 404') === true");

    browser.visit("Charts");
    browser.await_that("document.querySelectorAll('figure canvas').length === 5");
    browser.run(DRAG);
    browser.await_that(&format!("{ZOOMED} === 4"));
    browser.visit("Statistics");
    browser.reload();
    browser.await_that("document.querySelector('.period strong') !== null");
    let query = browser.value("location.hash.replace(/.*from=(.*)&to=(.*)/, 'from_s=$1&to_s=$2')");
    let path = format!("/api/v1/runs/{id}/period?{}", query.as_str().expect("a query"));
    let period = site.cluster.try_get(0, &path).expect("an answer").json();
    let (from_s, to_s) = (period["from_s"].as_f64().expect("a time"), period["to_s"].as_f64().expect("a time"));
    let is_within = |point: &&Value| (from_s..to_s).contains(&point["second"].as_f64().expect("a second"));
    let points = Vec::from_iter(failed["series"].as_array().expect("a series").iter().filter(is_within));
    let sum = |key: &str| points.iter().filter_map(|point| point[key].as_u64()).sum::<u64>();
    assert!((1..4).contains(&points.len()) && sum("failures") > 0, "{period}");
    assert_eq!(browser.value(TOTAL), sum("requests"));
    assert_usable(&browser, "the statistics of a period");
    browser.visit("Failures");
    browser.await_that(&format!(
        "document.querySelector('[aria-label=Failures] td')?.innerText === '{}'",
        sum("failures")
    ));

    browser.run(&format!("location.hash = 'statistics?run={id}&from=600&to=700';"));
    browser
        .await_that("document.querySelector('.period')?.innerText.includes('no statistics in this period') === true");
    assert_eq!(browser.value(TOTAL), failed["totals"]["requests"]);

    // The page of a past run follows what others do to it.
    let post = |action: &str, body: &[u8]| {
        let path = format!("/api/v1/runs/{id}/{action}");
        let answer = send(&site.cluster.url(0), "POST", &path, &[("content-type", "application/json")], body);
        assert!(answer.expect("an answer").status < 300);
    };
    post("describe", br#"{"label": "understood"}"#);
    browser.await_that("document.querySelector('h1').innerText.includes('understood')");
    post("delete", b"{}");
    browser.await_that("document.querySelector('main').innerText.includes('was deleted')");
}
