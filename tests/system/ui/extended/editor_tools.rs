//! Completing, trying and importing a scenario in the editor.

use serde_json::json;

use super::accessibility::assert_usable;
use super::drill_down::assert_inert;
use crate::support::balancer::{Balancer, Kind};
use crate::support::browser::Browser;
use crate::system::ui::Site;
use crate::system::ui::editor::{EDITOR, await_scenario, write_scenario};

#[test]
fn a_scenario_is_completed_tried_and_imported_behind_haproxy_across_a_killed_leader() {
    let mut site = Site::start();
    let masters = [0, 1, 2].map(|master| site.cluster.url(master).trim_start_matches("http://").to_owned());
    let balancer = Balancer::start(Kind::Haproxy, &masters);
    let browser = Browser::open(&format!("{}/#scenario", balancer.tls_url()));
    await_scenario(&browser, "Visitor");
    write_scenario(&browser, &format!("{}thresho", site.text));
    browser.run(&format!(
        "{EDITOR}.querySelector('.cm-content')
            .dispatchEvent(new KeyboardEvent('keydown', {{ key: ' ', ctrlKey: true, bubbles: true }}));"
    ));
    browser.await_that(&format!("{EDITOR}.querySelector('.cm-completionLabel')?.textContent === 'thresholds'"));

    write_scenario(&browser, &site.text.replace("Visitor", "Buyer"));
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    let leader = site.cluster.leader();
    site.cluster.kill_master(leader);
    site.cluster.await_that("the worker at the next leader", || {
        let status = site.cluster.try_get(site.cluster.leader_other_than(Some(leader)), "/api/v1/cluster")?.json();
        status["workers"][0]["heard_ms_ago"].as_u64()
    });
    browser.press("Try one user");
    browser.await_that("document.querySelector('.try .notice')?.innerText === '1 failure on worker-1.'");
    assert_eq!(site.target.received(), 2, "each task once");
    assert!(browser.text(".try details[open]").contains("<img src=y"), "{}", browser.text(".try"));
    await_scenario(&browser, "Buyer");
    assert_usable(&browser, "a user that was tried");
    assert_inert(&browser);

    let directory = tempfile::tempdir().expect("a directory");
    let [good, bad] = ["shop.json", "notes.json"].map(|name| directory.path().join(name));
    let paths = json!({"/orders": {"get": {"responses": {"200": {"description": "<img src=x>"}}}}});
    let description = json!({"openapi": "3.0.3", "info": {"title": "shop", "version": "1"}, "paths": paths});
    std::fs::write(&good, format!("\u{feff}{description}")).expect("a file");
    std::fs::write(&bad, "{\n  oops").expect("a file");
    browser.choose_files(".scenario [type=file]", &[bad]);
    browser.await_that("document.querySelector('aside > .problem')?.innerText.includes('notes.json:') === true");
    await_scenario(&browser, "Buyer");
    browser.choose_files(".scenario [type=file]", &[good]);
    await_scenario(&browser, "/orders");
    assert_inert(&browser);
}
