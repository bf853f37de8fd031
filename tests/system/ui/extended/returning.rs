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
fn what_is_typed_of_a_run_is_still_there() {
    let site = site_with_a_run();
    let browser = site.browse(0);
    browser.open_run(1);
    browser.visit("Details");
    browser.press("Label and notes");
    browser.fill("[name=notes]", "slower than before");
    browser.visit("Charts");
    browser.await_that("document.querySelector('[name=notes]') === null");
    browser.visit("Details");
    browser.await_that("document.querySelector('[name=notes]')?.value === 'slower than before'");
    browser.press("Save");
    browser.await_that("document.querySelector('.notes')?.innerText === 'slower than before'");
}

#[test]
fn a_table_is_still_sorted_and_searched() {
    let site = site_with_a_run();
    let browser = site.browse(0);
    browser.press("Max (ms)");
    browser.fill("main [type=search]", "script");
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    browser.visit("Statistics");
    browser.await_that("document.querySelector('[aria-sort=descending]')?.innerText.startsWith('Max') === true");
    browser.await_that("document.querySelectorAll('[aria-label=Requests] tbody tr').length === 1");
}
