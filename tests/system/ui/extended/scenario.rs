//! The page with the scenario of the masters, which several people may edit.

use serde_json::json;

use crate::support::browser::Browser;
use crate::support::raw_http::send;
use crate::system::ui::Site;
use crate::system::ui::editor::{EDITOR, await_scenario, write_scenario};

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

/// A page on which the scenario of the masters was changed, and not kept: its `Visitor` is a `Buyer`.
fn with_draft() -> (Site, Browser) {
    let site = Site::start();
    let browser = site.browse(0);
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
    write_scenario(&browser, &site.text.replace("Visitor", "Buyer"));
    (site, browser)
}

#[test]
fn a_scenario_that_somebody_else_has_kept_is_not_replaced_unseen() {
    let site = Site::start();
    let leader = site.cluster.leader();
    let browser = site.browse(leader);
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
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
    // The draft knows what it was made from, although the page now reads theirs.
    browser.reload();
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    browser.press("Save");
    browser.await_that("document.querySelector('.notice.problem')?.innerText.startsWith('Someone else') === true");
    assert!(has("Seller"), "it is still there");
    await_scenario(&browser, "Buyer");
    // The page has read theirs.
    browser.await_that("document.querySelector('.theirs')?.textContent.includes('Seller') === true");
    browser.press("Save");
    browser.await_that("!document.querySelector('.scenario .tools').innerText.includes('unsaved')");
    assert!(has("Buyer"), "now it is meant");
}

#[test]
fn a_draft_belongs_to_the_scenario_that_it_was_made_from() {
    let (_site, browser) = with_draft();
    browser.visit("Statistics");
    browser.visit("Scenarios");
    await_scenario(&browser, "Buyer");
    browser.visit("Statistics");
    browser.run(OF_ANOTHER_FILE);
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
}

#[test]
fn a_draft_stays_on_the_screen_when_the_masters_begin_with_another_file() {
    let (site, browser) = with_draft();
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    let theirs = json!({ "text": site.text.replace("Visitor", "Seller") }).to_string();
    let json = [("content-type", "application/json")];
    let kept = send(&site.cluster.url(0), "POST", "/api/v1/scenario", &json, theirs.as_bytes()).expect("an answer");
    assert!(kept.status < 300, "{}", kept.text());
    browser.run(OF_ANOTHER_FILE);
    browser.press("Save");
    browser.await_that("document.querySelector('.scenario .tools h2').innerText.includes('other.yml')");
    await_scenario(&browser, "Buyer");
}

#[test]
fn the_outline_has_the_thresholds_of_the_text_and_not_those_of_another_run() {
    let site = Site::start();
    let held_to = |threshold: &str| format!("{}thresholds: [ \"{threshold}\" ]\n", site.text);
    site.start_by_api(&json!({ "text": held_to("p95 < 8s"), "users": 2, "run_time_ms": 1000 }).to_string());
    site.summary(0);
    let browser = site.browse(0);
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
    write_scenario(&browser, &held_to("p99 < 9s"));
    browser.await_that("document.querySelector('.thresholds')?.innerText === 'p99 < 9s'");
}

#[test]
fn an_answer_that_breaks_off_is_asked_for_again() {
    let site = Site::start();
    let browser = site.browse(0);
    browser.visit("Scenarios");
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
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
    let many = "# one of many lines\n".repeat(200);
    write_scenario(&browser, &format!("{many}{}{many}", site.text.replace("wait_time", "wait_tiem")));
    browser.await_that("document.querySelector('.problems button') !== null");
    browser.click(".problems button");
    browser.await_that(&format!(
        "[{EDITOR}.querySelector('.cm-lintRange-error'), document.querySelector('.problems button')].every(part => {{
            const {{ top, bottom }} = part?.getBoundingClientRect() ?? {{ top: -1 }};
            return top >= 0 && bottom <= innerHeight;
        }})"
    ));
}

#[test]
fn changes_that_were_taken_back_by_mistake_are_restored() {
    let (_site, browser) = with_draft();
    browser.press("Discard changes");
    await_scenario(&browser, "Visitor");
    browser.press("Restore changes");
    await_scenario(&browser, "Buyer");
}

#[test]
fn the_form_of_a_run_says_that_a_draft_is_not_in_it() {
    let (_site, browser) = with_draft();
    browser.visit("Statistics");
    browser.reload();
    browser.await_that("document.querySelector('.start')?.innerText.includes('without your unsaved changes') === true");
}
