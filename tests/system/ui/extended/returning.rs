//! What is still as it was after a look at another page.

use crate::system::ui::Site;

/// A site with a run that is over.
pub(super) fn site_with_a_run() -> Site {
    let site = Site::start();
    site.await_sharing();
    site.start_by_api(r#"{"users": 2, "run_time_ms": 1000}"#);
    site.summary(0);
    site
}

#[test]
fn a_chosen_run_and_what_is_typed_of_it_are_still_there() {
    let site = site_with_a_run();
    let browser = site.browse(0);
    browser.press("Runs");
    browser.click("tbody input");
    browser.press("Label and notes");
    browser.fill("[name=notes]", "slower than before");
    browser.press("Charts");
    browser.await_that("document.querySelector('[name=notes]') === null");
    browser.press("Runs");
    browser.await_that("document.querySelector('[name=notes]')?.value === 'slower than before'");
    browser.press("Save");
    browser.await_that("document.querySelector('tbody').innerText.includes('slower than before')");
}

#[test]
fn a_table_is_still_sorted_and_searched() {
    let site = site_with_a_run();
    let browser = site.browse(0);
    browser.press("Max (ms)");
    browser.fill("main [type=search]", "script");
    browser.press("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    browser.press("Statistics");
    browser.await_that("document.querySelector('[aria-sort=descending]')?.innerText.startsWith('Max') === true");
    browser.await_that("document.querySelectorAll('[aria-label=Requests] tbody tr').length === 1");
}
