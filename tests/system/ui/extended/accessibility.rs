//! Pages for people who use a keyboard alone, a screen reader, a telephone or a wall of a screen.

use serde_json::json;

use crate::support::browser::{Browser, ENTER, ESCAPE, TAB};
use crate::support::cluster::Options;
use crate::system::ui::{PAGES, SHOWN, Site, TOTAL, await_growth, shows_status};

/// A tool that finds what people with a screen reader, a keyboard or weak eyes cannot use.
const AXE: &str = include_str!("../../../../ui/node_modules/axe-core/axe.min.js");

/// Rules that are broken in a way that keeps people out.
const SERIOUS: &str = "window.broken.filter(rule => ['serious', 'critical'].includes(rule.impact))\
     .map(rule => rule.id + ' ' + rule.nodes.map(node => node.target + ': ' + node.failureSummary).join('; '))";

/// More places than the keyboard stops at on any page.
const PLACES_MAX: usize = 150;

/// Signs in and starts a run by keyboard.
fn browse_a_run() -> (Site, Browser) {
    let login = Some("ann:of-ann".to_owned());
    let site = Site::start_as(&["-u", "2", "-r", "50", "-t", "10m"], Options { login, ..Options::default() });
    let browser = site.browse(site.cluster.leader());
    browser.await_that("document.querySelector('[name=password]') !== null");
    assert_usable(&browser, "the page to sign in");
    browser.fill("[name=user]", "ann");
    browser.fill("[name=password]", "of-ann");
    browser.type_keys(ENTER);
    start_by_keyboard(&browser);
    browser.await_that("document.querySelector('tfoot') !== null");
    await_growth(&browser, TOTAL, 20);
    browser.click(".chooser summary");
    browser.await_that("document.querySelector('.chooser[open]') !== null");
    browser.type_keys(ESCAPE);
    browser.await_that("document.querySelector('.chooser[open]') === null");
    assert_eq!(browser.value("document.activeElement.innerText"), "Columns", "it has the focus again");
    (site, browser)
}

fn assert_all_are_usable(browser: &Browser) {
    for page in PAGES {
        show(browser, page);
        assert_usable(browser, page);
    }
    browser.visit("Overview");
    for button in ["Edit", "New run", "?"] {
        browser.press(button);
        browser.await_that("document.querySelector('dialog') !== null");
        assert_usable(browser, button);
        browser.type_keys(ESCAPE);
        browser.await_that("document.querySelector('dialog') === null");
        assert_eq!(browser.value("document.activeElement.innerText"), button, "it has the focus again");
    }
}

#[test]
fn every_page_is_usable_on_a_phone_in_the_other_theme() {
    let (_site, browser) = browse_a_run();
    browser.click(".actions [aria-label^=Switch]");
    browser.resize(400, 900);
    assert_all_are_usable(&browser);
}

#[test]
fn every_page_is_usable_on_a_large_screen() {
    let (_site, browser) = browse_a_run();
    browser.resize(1_400, 1_000);
    assert_all_are_usable(&browser);
    browser.resize(2_560, 1_440);
    PAGES.iter().for_each(|page| show(&browser, page));
    // The first place of the page.
    browser.click(".brand");
    browser.await_that(&shows_status("RUNNING"));
    tab_to(&browser, ".controls .danger");
    browser.type_keys(" ");
    browser.await_that(&shows_status("STOPPED"));
    browser.press("New run");
    browser.await_that("document.querySelector('dialog') !== null");
    assert_usable(&browser, "the form of a new run");
}

#[test]
fn on_a_small_screen_the_figures_of_the_run_stand_in_one_line() {
    let site = Site::start();
    site.start_by_api(r#"{"users": 2, "run_time_ms": 600000}"#);
    let browser = site.browse(0);
    browser.await_that(&shows_status("RUNNING"));
    browser.resize(1_280, 800);
    let lines = "new Set([...document.querySelectorAll('.item')].map(item => item.offsetTop)).size";
    assert_eq!(browser.value(lines), 1);
}

#[test]
fn in_a_low_window_the_header_does_not_stay_above_the_page() {
    let site = super::returning::site_with_a_run();
    let browser = site.browse(0);
    browser.await_that(&shows_status("STOPPED"));
    let position = "getComputedStyle(document.querySelector('.run-header')).position";
    browser.await_that(&format!("{position} === 'sticky'"));
    // What is left of a small screen at 200 %.
    browser.resize(800, 450);
    browser.await_that(&format!("{position} === 'static'"));
}

/// Starts the run that the masters offer, as their options say.
fn start_by_keyboard(browser: &Browser) {
    browser.await_that("document.querySelector('main [name=users]')?.value === '2'");
    assert_eq!(browser.value("document.querySelector('[name=time]').value"), "10m");
    tab_to(browser, "main [name=users]");
    browser.type_keys(ENTER);
    browser.await_that(&shows_status("RUNNING"));
    browser.await_that("document.querySelector('[data-item=time] dd').innerText.endsWith(' of 10 min')");
}

/// Goes on with the keyboard until this has the focus.
fn tab_to(browser: &Browser, selector: &str) {
    let has_focus = format!("document.activeElement.matches('{selector}')");
    let is_reached = (0..PLACES_MAX).any(|_| {
        browser.type_keys(TAB);
        browser.value(&has_focus) == true
    });
    assert!(is_reached, "the keyboard does not get to {selector}");
}

/// Shows a page, which must not be wider than the window.
fn show(browser: &Browser, page: &str) {
    browser.visit(page);
    browser.await_that(SHOWN);
    let fits = browser.value("document.documentElement.scrollWidth <= innerWidth");
    assert_eq!(fits, true, "{page} is wider than the window");
}

/// Finds nothing on the page, as it is now, that keeps people out.
pub(in crate::system::ui) fn assert_usable(browser: &Browser, what: &str) {
    if browser.value("window.axe === undefined") == true {
        browser.run(AXE);
    }
    browser.run("window.broken = null; axe.run().then(result => { window.broken = result.violations; });");
    browser.await_that("window.broken !== null");
    assert_eq!(browser.value(SERIOUS), json!([]), "{what}");
}
