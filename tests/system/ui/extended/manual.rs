//! The manual and the editor, which are loaded on demand, below the base path of a cluster.

use super::accessibility::assert_usable;
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::system::ui::Site;
use crate::system::ui::editor::await_scenario;

/// From now on the page notes what its content security policy refuses.
const NOTE_VIOLATIONS: &str = "window.violations = [];
    addEventListener('securitypolicyviolation', event => window.violations.push(event.violatedDirective));";

#[test]
fn help_leads_into_the_manual_and_nothing_violates_the_policy() {
    let site = Site::start_as(&["--web-base-path", "/load"], Options { masters: 1, ..Options::default() });
    let browser = Browser::open(&format!("{}/load/#cluster", site.cluster.url(0)));
    browser.run(NOTE_VIOLATIONS);
    browser.press("What readiness checks");
    browser.await_that("Math.abs(document.getElementById('section-readiness')?.getBoundingClientRect().top) < 2");
    assert_eq!(browser.value("document.title"), "Nodes, settings and backups · Manual · Akrida");
    browser.click(".manual nav [href='#manual/reference/web-ui']");
    browser.await_that("document.querySelector('article img')?.naturalWidth > 0");
    assert_usable(&browser, "the manual");

    browser.run("location.hash = 'manual/reference/owners';");
    browser.await_that("Math.abs(document.getElementById('section-roles')?.getBoundingClientRect().top) < 2");

    browser.run("location.hash = 'manual/<img src=x>';");
    browser.await_that("document.querySelector('.manual .notice')?.innerText.includes('no such page') === true");
    browser.visit("Scenarios");
    await_scenario(&browser, "Visitor");
    assert_eq!(browser.value("window.violations"), serde_json::json!([]));
}
