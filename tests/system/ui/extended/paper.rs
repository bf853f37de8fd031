//! Reports and pages that somebody prints, with names that are longer than a column.

use serde_json::json;

use crate::support::browser::Browser;
use crate::system::ui::{Site, shows_status};

/// Lays the page out as on a sheet of A4.
const PRINT: &str = "
    const sheets = [...document.styleSheets];
    const rules = sheets.flatMap(sheet => [...sheet.cssRules]);
    const ofPaper = rules.filter(rule => rule.media?.mediaText === 'print').flatMap(rule => [...rule.cssRules]);
    ofPaper.forEach(rule => sheets.at(-1).insertRule(rule.cssText, sheets.at(-1).cssRules.length));
    document.querySelector('main').style.width = '190mm';
";

/// A site with a run that is over, whose only request has a long name.
fn site_with_a_long_name() -> Site {
    let site = Site::start();
    let name = "/api/v1/organisations/[id]/warehouse-locations/[id]/notification-preferences?expand=all";
    let tasks = format!("{{ home: [ {{ get: /, name: \"{name}\" }} ] }}");
    let text = format!("host: {}\nusers: {{ Visitor: {{ wait_time: 20ms, tasks: {tasks} }} }}\n", site.target.url());
    site.start_by_api(&json!({ "text": text, "users": 2, "run_time_ms": 1000 }).to_string());
    site.summary(0);
    site
}

#[test]
fn a_printed_report_has_all_columns() {
    let site = site_with_a_long_name();
    let browser = Browser::open(&format!("{}/stats/report", site.cluster.url(0)));
    browser.run(PRINT);
    let widths = "[...document.querySelectorAll('table')].map(of => [of.offsetWidth, of.parentElement.clientWidth])";
    let widths = browser.value(widths);
    let widths = widths.as_array().expect("a list");
    assert!(widths.len() > 2, "{widths:?}");
    assert!(widths.iter().all(|of| of[0].as_u64() <= of[1].as_u64()), "some columns are cut off: {widths:?}");
}

#[test]
fn a_printed_page_has_all_lines_of_its_tables() {
    let site = site_with_a_long_name();
    let browser = site.browse(0);
    browser.await_that(&shows_status("STOPPED"));
    browser.await_that("document.querySelector('[aria-label=Requests] td wbr') !== null");
    let limits = "(of => `${of.overflow} ${of.maxHeight}`)(getComputedStyle(document.querySelector('.scroll')))";
    assert_ne!(browser.value(limits), "visible none", "on the screen it scrolls");
    browser.run(PRINT);
    assert_eq!(browser.value(limits), "visible none");
}
