//! Pages that outlive their master, a viewer's pages, and Locust's own front end.

use crate::system::ui::*;

#[test]
fn a_page_behind_nginx_outlives_its_master_that_is_killed() {
    a_page_outlives_its_master(Kind::Nginx, None, Cluster::kill_master);
}

#[test]
fn a_page_behind_haproxy_outlives_its_master_that_is_frozen() {
    a_page_outlives_its_master(Kind::Haproxy, None, |cluster, master| cluster.pause_master(master));
}

#[test]
fn a_viewer_sees_every_page_and_is_offered_nothing_that_is_refused() {
    let people = "{ name: ann, password: of-ann }, { name: bob, password: of-bob, role: viewer }".to_owned();
    let login = Some("ann:of-ann".to_owned());
    let site = Site::start_as(&[], Options { people, login, ..Options::default() });
    let ann = [("authorization", "Basic YW5uOm9mLWFubg=="), ("content-type", "application/json")];
    let start = br#"{"users": 2, "run_time_ms": 2000}"#;
    let started = send(&site.cluster.url(0), "POST", "/api/v1/runs", &ann, start).expect("an answer");
    assert_eq!(started.status, 201, "{}", started.text());
    site.summary(0);

    let browser = site.browse(site.cluster.leader());
    sign_in(&browser, "bob", "of-bob");
    browser.await_that(&shows_status("STOPPED"));
    browser.run(
        "window.refused = []; const ask = window.fetch;
         window.fetch = async (...what) => {
             const answer = await ask(...what);
             if (answer.status === 403) { window.refused.push(String(what[0])); }
             return answer;
         };",
    );
    for page in PAGES {
        browser.visit(page);
        browser.await_that(SHOWN);
        let offered = "[...document.querySelectorAll('button:enabled')].map(button => button.innerText)\
             .filter(text => /^(edit|stop|reset|new run|start$|transfer|run…|run again|save$|save as|pin |label and|delete|add |try one|import|new scenario)/i.test(text))";
        assert_eq!(browser.value(offered), serde_json::json!([]), "{page}");
    }
    assert_eq!(browser.value("window.refused"), serde_json::json!([]));
}

#[test]
fn a_page_of_a_follower_goes_on_when_the_leader_is_killed() {
    let mut site = Site::start();
    let leader = site.cluster.leader();
    let follower = (leader + 1) % 3;
    let browser = site.browse(follower);
    start_run(&browser, 4);
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    await_growth(&browser, POINTS, 2);
    browser.value("window.isSamePage = true");
    site.cluster.kill_master(leader);
    // An action while nobody leads is held, and repeated with its key.
    edit_run(&browser, 6);
    browser.await_that("document.querySelectorAll('.marks .edit').length === 1");
    await_growth(&browser, POINTS, 4);
    browser.await_that("document.querySelectorAll('.marks .election').length === 1");

    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    let summary = site.summary(follower);
    let series = gapless_series(&summary);
    browser.await_that(&format!("{POINTS} === {}", series.len()));
    assert_eq!(browser.value("window.isSamePage"), true, "it was never loaded again");
    browser.reload();
    browser.await_that(&format!("document.querySelector('figure') !== null && {POINTS} === {}", series.len()));
}

#[test]
fn locusts_own_pages_start_watch_and_stop_a_run() {
    let site = Site::start_with(&["--class-picker", "--build-path", &pages_of_locust()]);
    let browser = site.browse(site.cluster.leader());
    browser.await_that("document.querySelector('[name=userCount]') !== null");
    browser.fill("[name=userCount]", "3");
    browser.fill("[name=spawnRate]", "50");
    browser.press("Start");
    browser.await_that("document.body.innerText.includes('RUNNING')");
    browser.click("[role=tab]:nth-child(2)");
    browser.await_that("document.querySelectorAll('canvas').length === 3");
    browser.press("Stop");
    browser.await_that("document.body.innerText.includes('STOPPED')");
    let summary = site.summary(0);
    assert_eq!((&summary["run"]["target_users"], &summary["run"]["stop_reason"]), (&3.into(), &"requested".into()));
}

#[test]
fn whoever_signs_in_gets_to_the_page_that_was_asked_for() {
    let login = Some("ann:of-ann".to_owned());
    let site = Site::start_as(&[], Options { login, ..Options::default() });
    let browser = Browser::open(&format!("{}/#workers", site.cluster.url(0)));
    sign_in(&browser, "ann", "of-ann");
    browser.await_that("[...document.querySelectorAll('nav [aria-current]')].at(-1)?.firstChild.data === 'Workers'");
}
