//! Drills that are done from the page of the cluster.

use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::system::ui::{POINTS, Site, await_growth, start_run};

const SHOWS_DRILL: &str =
    "document.querySelector('[aria-label=Drills] tbody')?.innerText.includes('pause-leader') === true";

/// A whole cluster in mid-run, a master that does not lead, and its page of the cluster.
fn ready_for_a_drill(options: Options) -> (Site, usize, Browser) {
    let master = "  drills: { enabled: true }\n".to_owned();
    let site = Site::start_as(&[], Options { master, ..options });
    let own = (site.cluster.leader() + 1) % 3;
    let browser = site.browse(own);
    start_run(&browser, 4);
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    await_growth(&browser, POINTS, 3);
    browser.visit("Cluster");
    browser.await_that("document.querySelectorAll('[aria-label=Masters] tbody tr').length === 3");
    browser.await_that("document.querySelector('[aria-label=Masters] tbody .bad') === null");
    (site, own, browser)
}

#[test]
fn a_drill_is_done_in_the_browser_and_noted_in_the_run() {
    let (mut site, own, browser) = ready_for_a_drill(Options::default());
    let leader = &*browser.text("[data-fact=Leader] dd");
    browser.press("Run drill");
    browser.await_that("document.querySelector('form.drill button').disabled");
    // Somebody watches the charts meanwhile.
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    browser.visit("Cluster");
    browser.await_that(SHOWS_DRILL);
    assert!(browser.text("[aria-label=Drills] tbody").contains(leader), "{leader}");
    assert!(browser.text("[aria-label=Drills] tbody").contains("without leader 2 s, workers back 15 s, load 98 %"));
    // With one master down already, another drill would take the quorum.
    let now_leads = site.cluster.leader();
    let third = (0..3).find(|master| ![own, now_leads].contains(master)).expect("a third master");
    site.cluster.kill_master(third);
    browser.await_that("document.querySelector('[aria-label=Masters] tbody .bad') !== null");
    let refusal = format!("Cannot run a drill while master-{} is unreachable", third + 1);
    browser.await_that(&format!("document.querySelector('form.drill').innerText.includes('{refusal}')"));
    assert_eq!(browser.value("document.querySelector('form.drill button').disabled"), true);
    browser.visit("Charts");
    browser.await_that("document.querySelector('.marks .drill')?.innerText.includes('pause-leader') === true");
    browser.press("Stop");
    let summary = site.summary(own);
    let drill = &summary["drills"][0];
    assert_eq!((&drill["node"], &drill["lost"], &drill["doubled"]), (&leader.into(), &0.into(), &0.into()));
    assert!(drill["leaderless_ms"].as_u64() > Some(0), "another one was elected: {drill}");
    assert!(drill["feed_gap_ms"].as_u64() > Some(0), "news comes once a second: {drill}");
    assert!(drill["load_permille"].as_u64() > Some(500), "users went on, whichever page was shown: {drill}");
}

#[test]
fn a_drill_fails_if_nobody_replaces_a_leader_that_stands_still() {
    let (site, own, browser) = ready_for_a_drill(Options { election_timeout: "6s", ..Options::default() });
    browser.press("Run drill");
    browser.await_that(SHOWS_DRILL);
    browser.visit("Overview");
    browser.press("Stop");
    let drill = &site.summary(own)["drills"][0];
    assert!(drill["leaderless_ms"].as_u64() >= Some(4_000), "it stood still for so long: {drill}");
    assert_eq!(drill["passed"], false, "{drill}");
}
