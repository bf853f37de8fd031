//! The list of all runs: which of them are found, and which are shown.

use super::returning::site_with_a_run;
use crate::support::browser::Browser;
use crate::system::ui::shows_status;

#[test]
fn the_released_address_of_one_run_leads_to_its_page() {
    let site = site_with_a_run();
    let id = site.summary(0)["run"]["id"].as_str().expect("an id").to_owned();
    let browser = Browser::open(&format!("{}/#runs/{id}", site.cluster.url(0)));
    browser.await_that(&format!("location.hash === '#overview?run={id}'"));
    browser.await_that(&shows_status("STOPPED"));
}

#[test]
fn an_address_of_a_forgotten_run_says_so() {
    let site = site_with_a_run();
    let browser = Browser::open(&format!("{}/#runs/0123456789abcdef", site.cluster.url(0)));
    browser.await_that("document.querySelector('main').innerText.includes('unknown, or was deleted')");
    browser.run("location.hash = 'runs/0123456789abcdef,0123456789abcdee';");
    browser.await_that("document.querySelector('main').innerText.includes('names a run that is unknown')");
}

#[test]
fn a_number_is_searched_in_what_people_wrote_and_not_in_dates() {
    let site = site_with_a_run();
    let browser = site.browse(0);
    browser.visit("Runs");
    browser.await_that("document.querySelectorAll('tbody input').length === 1");
    let date = browser.text("tbody td:nth-child(3)");
    // Every date of this century has it.
    browser.fill("main [type=search]", "20");
    browser.await_that("document.querySelectorAll('tbody input').length === 0");
    browser.fill("main [type=search]", &date);
    browser.await_that("document.querySelectorAll('tbody input').length === 1");
}

#[test]
fn an_older_run_is_run_again_with_its_own_load() {
    let site = site_with_a_run();
    site.start_by_api(r#"{"users": 9, "run_time_ms": 2000}"#);
    site.summary(0);
    let browser = site.browse(0);
    browser.await_that(&shows_status("STOPPED"));
    browser.open_run(2);
    browser.press("Run again");
    browser.click("dialog .main");
    site.cluster.await_that("a third run", || site.cluster.try_get(0, "/api/v1/runs")?.json().get(2).cloned());
    let run = &site.summary(0)["run"];
    assert_eq!((&run["target_users"], run["run_time_s"].as_f64()), (&2.into(), Some(1.0)));
}
