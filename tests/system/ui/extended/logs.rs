//! The mark of warnings beside the way to the logs.

use crate::support::cluster::Options;
use crate::support::raw_http::send;
use crate::system::ui::{Site, sign_in};

/// How many warnings nobody has looked at, in the page; `undefined` without any.
const MARK: &str = "document.querySelector('[aria-label=Sections] a:last-child .count')?.innerText";

/// Until the page is loaded again, it gets the log of another leader.
const ANOTHER_LEADS: &str = "
    const ask = window.fetch;
    const logs = { leader: 'another', master: ['2026-01-01T00:00:00.000000Z  WARN of another master'], workers: {} };
    window.fetch = (url, options) =>
        String(url).includes('/logs') ? Promise.resolve(new Response(JSON.stringify(logs))) : ask(url, options);
";

#[test]
fn warnings_are_marked_until_somebody_looks_at_the_logs() {
    let login = Some("ann:of-ann".to_owned());
    // Several masters would warn of each other.
    let site = Site::start_as(&[], Options { masters: 1, login, ..Options::default() });
    let leader = site.cluster.leader();
    // The leader warns of it, but not each time that it is the same user.
    let guess_password = |user: &str| {
        let json = [("content-type", "application/json")];
        let guess = format!(r#"{{"user": "{user}", "password": "a guess"}}"#);
        let refused = send(&site.cluster.url(leader), "POST", "/api/v1/login", &json, guess.as_bytes());
        let refused = refused.expect("an answer");
        assert_eq!(refused.status, 401, "{}", refused.text());
    };
    guess_password("ann");
    let browser = site.browse(leader);
    sign_in(&browser, "ann", "of-ann");
    browser.await_that(&format!("{MARK} !== undefined"));
    browser.visit("Logs");
    browser.await_that("document.querySelector('.log pre .warning') !== null");
    // The worker tells of its start a moment later.
    browser.await_that("document.querySelectorAll('.log').length === 2");
    assert_eq!(browser.value("document.querySelectorAll('.log pre').length"), 1, "only what is open has lines");
    browser.click(".log:not([open]) summary");
    browser.await_that("document.querySelectorAll('.log[open] pre span').length > 1");
    browser.await_that("document.querySelectorAll('.log pre').length === 2");
    browser.visit("Statistics");
    browser.run(ANOTHER_LEADS);
    browser.visit("Logs");
    browser.await_that("document.querySelector('.log pre .warning')?.innerText.includes('of another master') === true");
    browser.visit("Statistics");
    // The one that was seen is not new, though another log was looked at since.
    guess_password("nobody");
    browser.reload();
    browser.await_that(&format!("{MARK} === '1'"));
}
