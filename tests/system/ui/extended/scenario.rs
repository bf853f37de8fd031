//! The page with the scenario of the masters, which several people may edit.

use serde_json::json;

use crate::support::browser::Browser;
use crate::support::raw_http::send;
use crate::system::ui::{Site, write_scenario};

/// From now on the masters have a text with one more line and another name, as if they were started with another file.
const OF_ANOTHER_FILE: &str = "
    const ask = window.fetch;
    window.fetch = async (url, options) => {
        const answer = await ask(url, options);
        if (!String(url).endsWith('/api/v1/scenario') || options.method !== undefined) { return answer; }
        const own = await answer.json();
        return new Response(JSON.stringify({ ...own, text: `${own.text}\\n`, name: 'other.yml' }));
    };
";

/// The next answer of a master breaks off after its head.
const CUT_SHORT: &str = "
    const ask = window.fetch;
    window.fetch = (url, options) => {
        if (options?.method !== 'POST') { return ask(url, options); }
        window.fetch = ask;
        const body = new ReadableStream({ start: stream => stream.error(new TypeError('cut off')) });
        return Promise.resolve(new Response(body));
    };
";

/// Whether one sees the line with the problem, and what is said of it.
const IN_SIGHT: &str = "['.editor li.bad', '.problems a'].every(part => {
    const { top, bottom } = document.querySelector(part).getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
})";

/// Waits until the editor has a text with this word.
fn await_text(browser: &Browser, word: &str) {
    browser.await_that(&format!("document.querySelector('.editor textarea')?.value.includes('{word}') === true"));
}

/// A page on which the scenario of the masters was changed, and not kept: its `Visitor` is a `Buyer`.
fn with_draft() -> (Site, Browser) {
    let site = Site::start();
    let browser = site.browse(0);
    browser.press("Scenarios");
    await_text(&browser, "Visitor");
    write_scenario(&browser, &site.text.replace("Visitor", "Buyer"));
    (site, browser)
}

#[test]
fn a_scenario_that_somebody_else_has_kept_is_not_replaced_unseen() {
    let site = Site::start();
    let leader = site.cluster.leader();
    let browser = site.browse(leader);
    browser.press("Scenarios");
    await_text(&browser, "Visitor");
    write_scenario(&browser, &site.text.replace("Visitor", "Buyer"));
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");

    let theirs = json!({ "text": site.text.replace("Visitor", "Seller") }).to_string();
    let json = [("content-type", "application/json")];
    let kept = send(&site.cluster.url(leader), "POST", "/api/v1/scenario", &json, theirs.as_bytes());
    let kept = kept.expect("an answer");
    assert!(kept.status < 300, "{}", kept.text());
    let has = |word: &str| {
        let scenario = site.cluster.try_get(leader, "/api/v1/scenario").expect("an answer").json();
        scenario["text"].as_str().is_some_and(|text| text.contains(word))
    };
    browser.press("Save");
    browser.await_that("document.querySelector('.notice.problem')?.innerText.startsWith('Someone else') === true");
    assert!(has("Seller"), "it is still there");
    await_text(&browser, "Buyer");
    // The page has read theirs.
    browser.await_that("document.querySelector('.tools h2').innerText.includes('(edited)')");
    browser.press("Save");
    browser.await_that("!document.querySelector('.tools').innerText.includes('unsaved')");
    assert!(has("Buyer"), "now it is meant");
}

#[test]
fn a_draft_belongs_to_the_scenario_that_it_was_made_from() {
    let (_site, browser) = with_draft();
    browser.press("Statistics");
    browser.press("Scenarios");
    await_text(&browser, "Buyer");
    browser.press("Statistics");
    browser.run(OF_ANOTHER_FILE);
    browser.press("Scenarios");
    await_text(&browser, "Visitor");
}

#[test]
fn a_draft_stays_on_the_screen_when_the_masters_begin_with_another_file() {
    let (_site, browser) = with_draft();
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    browser.run(OF_ANOTHER_FILE);
    browser.press("Save");
    browser.await_that("document.querySelector('.tools h2').innerText.includes('other.yml')");
    await_text(&browser, "Buyer");
}

#[test]
fn the_outline_has_the_thresholds_of_the_text_and_not_those_of_another_run() {
    let site = Site::start();
    let held_to = |threshold: &str| format!("{}thresholds: [ \"{threshold}\" ]\n", site.text);
    site.start_by_api(&json!({ "text": held_to("p95 < 8s"), "users": 2, "run_time_ms": 1000 }).to_string());
    site.summary(0);
    let browser = site.browse(0);
    browser.press("Scenarios");
    await_text(&browser, "Visitor");
    write_scenario(&browser, &held_to("p99 < 9s"));
    browser.await_that("document.querySelector('.thresholds')?.innerText === 'p99 < 9s'");
}

#[test]
fn an_answer_that_breaks_off_is_asked_for_again() {
    let site = Site::start();
    let browser = site.browse(0);
    browser.press("Scenarios");
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Visitor') === true");
    browser.run(CUT_SHORT);
    write_scenario(&browser, &site.text.replace("Visitor", "Buyer"));
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
}

#[test]
fn a_problem_in_the_middle_of_a_long_text_is_shown_beside_its_line() {
    let site = Site::start();
    let browser = site.browse(0);
    browser.resize(1_400, 900);
    browser.press("Scenarios");
    await_text(&browser, "Visitor");
    let many = "# one of many lines\n".repeat(200);
    write_scenario(&browser, &format!("{many}{}{many}", site.text.replace("wait_time", "wait_tiem")));
    browser.await_that("document.querySelector('.problems a') !== null");
    browser.click(".problems a");
    browser.await_that(IN_SIGHT);
}

#[test]
fn changes_that_were_taken_back_by_mistake_are_restored() {
    let (_site, browser) = with_draft();
    browser.press("Discard changes");
    await_text(&browser, "Visitor");
    browser.press("Restore changes");
    await_text(&browser, "Buyer");
}

#[test]
fn the_form_of_a_run_says_that_a_draft_is_not_in_it() {
    let (_site, browser) = with_draft();
    browser.press("Statistics");
    browser.reload();
    browser.await_that("document.querySelector('.start')?.innerText.includes('without your unsaved changes') === true");
}
