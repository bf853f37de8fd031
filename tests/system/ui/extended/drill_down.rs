//! From the overview to an endpoint, a failure and its samples; and from the workers to one of them.

use serde_json::{Value, json};

use super::accessibility::assert_usable;
use super::charts::{DRAG, ZOOMED};
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::system::ui::{Site, shows_status};

/// Markup, and every character that has a meaning in an address.
const NAME: &str = "<img src=x onerror=document.title='owned'>/a?b=1&run=c#d+e%20f";

const MARKUP: &str = "</pre><script>document.title='owned'</script><img src=y onerror=document.title='owned'>";

/// A run that has ended, in which the target echoed markup in every failing response. More endpoints and thresholds
/// than the overview lists.
fn site_with_failures() -> (Site, Value) {
    let site = Site::start_on(&["worker-1", "worker-2"], &[], Options { masters: 1, ..Options::default() });
    let evil = json!({
        "post": "/echo", "name": NAME, "headers": {"X-Evil": MARKUP}, "body": MARKUP,
        // Below status 400, a response's body is kept only if a check reads it.
        "check": {"status": 201, "body": "{"},
    });
    let mut steps = vec![evil.clone(), evil, json!({"get": "/delay/50", "name": "/slow"})];
    steps
        .extend((0..6).map(|page| json!({"get": "/missing", "name": format!("{}/{page}", "/long-segment".repeat(9))})));
    let thresholds: Vec<String> = (1..=7).map(|seconds| format!("p95 < {seconds}0s")).collect();
    let users = json!({"Visitor": {"wait_time": "20ms", "tasks": {"all": steps}}});
    // A stall of this machine would make the run INVALID, and that warning adds a line to the overview.
    let validity = json!({"degraded_lag": "60s", "invalid_lag": "60s"});
    let text =
        json!({"host": site.target.url(), "thresholds": thresholds, "validity": validity, "users": users}).to_string();
    let start = json!({
        "text": text, "users": 2, "spawn_rate_per_s": 50, "run_time_ms": 5000,
        "trace_context": true, "trace_url": "http://127.0.0.1:1/trace/{trace_id}",
    });
    site.await_sharing();
    site.start_by_api(&start.to_string());
    let summary = site.summary(0);
    (site, summary)
}

pub(super) fn assert_inert(browser: &Browser) {
    assert_eq!(browser.value("document.title.endsWith(' · Akrida')"), true);
    assert_eq!(browser.value("document.querySelectorAll('main script, main img').length"), 0);
}

fn shown_count(browser: &Browser, selector: &str) -> Value {
    browser.text(selector).replace(',', "").parse::<u64>().expect("a count").into()
}

#[test]
fn the_overview_leads_to_an_endpoint_and_its_samples_which_stay_text() {
    let (site, summary) = site_with_failures();
    let browser = Browser::open(&format!("{}/#overview", site.cluster.url(0)));
    browser.await_that("document.querySelectorAll('.overview canvas').length === 2");
    assert_eq!(browser.text(".headline > .badge"), "Failed", "all thresholds pass, but none of them limits failures");
    assert_eq!(shown_count(&browser, "[data-tile=requests] strong"), summary["totals"]["requests"]);
    assert_eq!(browser.value("innerWidth"), 1_400);
    // Names that never succeeded are warned of, and come first whatever room they take.
    let parts = "document.querySelectorAll('.findings, .headline .notices')";
    browser.run(&format!("{parts}.forEach((part) => part.hidden = true);"));
    let bottom = browser.value("document.querySelector('main').getBoundingClientRect().bottom");
    assert!(bottom.as_f64() <= Some(900.0), "without findings and warnings, the overview ends at {bottom} px");
    browser.run(&format!("{parts}.forEach((part) => part.hidden = false);"));
    assert_usable(&browser, "the overview");
    assert_inert(&browser);

    browser.run(DRAG);
    browser.await_that(&format!("{ZOOMED} === 2"));
    assert_eq!(browser.text("[aria-label='Most failing endpoints'] li a"), format!("POST {NAME}"));
    browser.click("[aria-label='Most failing endpoints'] li a");
    browser.await_that("document.querySelectorAll('.endpoint canvas').length === 3");
    assert_eq!(browser.text(".breadcrumb h2"), format!("POST {NAME}"));
    let endpoints = summary["endpoints"].as_array().expect("a list");
    let endpoint = endpoints.iter().find(|line| line["name"] == NAME).expect("the endpoint");
    browser.await_that(&format!("{ZOOMED} === 2"));
    assert!(shown_count(&browser, "[data-tile=requests] strong").as_u64() < endpoint["requests"].as_u64());
    browser.press("Show the whole run");
    browser.await_that(&format!("{ZOOMED} === 0"));
    assert_eq!(shown_count(&browser, "[data-tile=requests] strong"), endpoint["requests"]);
    browser.await_that("document.querySelector('[aria-label=\"Slowest requests\"] .sample') !== null");
    assert_usable(&browser, "an endpoint");
    assert_inert(&browser);

    // Anywhere on the row.
    browser.click("[aria-label=Failures] tbody td");
    browser.await_that("document.querySelector('.failure ~ .samples .sample[open] .exchange') !== null");
    // The address alone is enough.
    browser.reload();
    browser.await_that("document.querySelector('.sample[open] .exchange') !== null");
    let [request, response] = [1, 2].map(|side| browser.text(&format!(".exchange > div:nth-child({side})")));
    assert_eq!(request.matches(MARKUP).count(), 2, "in a header and as the body: {request}");
    assert!(response.contains("Status 200") && response.contains(MARKUP), "{response}");
    let trace_id = browser.text(".trace a");
    assert!(request.contains(&format!("00-{trace_id}-")), "{request}");
    assert_eq!(
        browser.value("document.querySelector('.trace a').href"),
        format!("http://127.0.0.1:1/trace/{trace_id}")
    );
    assert_usable(&browser, "samples");
    assert_inert(&browser);

    browser.click(".actions [aria-label^=Switch]");
    browser.resize(390, 844);
    assert_usable(&browser, "samples on a phone");
    assert_eq!(browser.value("document.documentElement.scrollWidth <= innerWidth"), true);
    browser.visit("Statistics");
    // A window may refuse to become that narrow.
    browser.run("document.body.style.width = '390px';");
    browser.await_that(
        "[...document.querySelectorAll('[aria-label=Requests] th')]
            .filter(head => /Median|p9/.test(head.innerText) && head.getBoundingClientRect().right <= 390).length === 3",
    );
}

#[test]
fn each_worker_has_its_own_statistics_and_charts() {
    let (site, summary) = site_with_failures();
    let browser = Browser::open(&format!("{}/#workers", site.cluster.url(0)));
    browser.press("What each worker measured");
    browser.await_that(&shows_status("STOPPED"));
    browser.await_that("document.querySelectorAll('figure canvas').length === 3");
    let path = format!("/api/v1/runs/{}/workers?sort=name", summary["run"]["id"].as_str().expect("an id"));
    let expected = site.cluster.try_get(0, &path).expect("a response").json();
    for (row, name) in [(1, "worker-1"), (2, "worker-2")] {
        let rps = browser.text(&format!("[aria-label=Workers] tbody tr:nth-child({row}) td:nth-child(4)"));
        let difference =
            rps.parse::<f64>().expect("a rate") - expected["workers"][row - 1]["rps"].as_f64().expect("a rate");
        assert!(difference.abs() < 0.051, "{rps} in {expected}");
        browser.press(name);
        browser.await_that(&format!("document.querySelector('.u-legend')?.innerText.includes('{name}') === true"));
        browser.await_that("Number(document.querySelector('figure').dataset.points) > 0");
    }
    assert_usable(&browser, "the workers");
}
