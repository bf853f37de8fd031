//! What pages say while no master answers, and that they go on by themselves.

use crate::system::ui::editor::await_scenario;
use crate::system::ui::{Site, TOTAL, await_growth, edit_run, shows_status, start_run};

/// From now on nothing that the page asks for is answered.
const CUT_OFF: &str = "window.answered = window.fetch; window.fetch = () => Promise.reject(new TypeError('cut off'));";

const CONNECT: &str = "window.fetch = window.answered;";

const SAYS_SO: &str = "document.querySelector('main').innerText.includes('no response from the server; retrying')";

/// What the page does next does not get to a master in time.
const TOO_SLOW: &str = "
    const ask = window.fetch;
    window.fetch = (url, options) => {
        if (options?.method !== 'POST') { return ask(url, options); }
        window.fetch = ask;
        return Promise.resolve(new Response('', { status: 408 }));
    };
";

/// From now on the page believes that the log is longer than it is.
const OF_A_LONGER_LOG: &str = "
    window.ownSocket = window.WebSocket;
    window.WebSocket = function (url) {
        const socket = new window.ownSocket(url);
        const pass = take => ({ data }) => {
            const event = JSON.parse(data);
            event.index += 1000000;
            take({ data: JSON.stringify(event) });
        };
        Object.defineProperty(socket, 'onmessage', { set: take => socket.addEventListener('message', pass(take)) });
        return socket;
    };
    dispatchEvent(new Event('online'));
";

const OF_THE_TRUE_LOG: &str = "window.WebSocket = window.ownSocket; dispatchEvent(new Event('online'));";

/// Whether what stands below the bar has moved since the page was loaded.
const HAS_JUMPED: &str = "(() => {
    const observer = new PerformanceObserver(() => {});
    observer.observe({ type: 'layout-shift', buffered: true });
    return observer.takeRecords().flatMap(shift => shift.sources).some(moved => moved.node?.nodeName === 'MAIN');
})()";

#[test]
fn a_page_that_is_loaded_misses_no_connection_yet() {
    let site = Site::start();
    let browser = site.browse(0);
    browser.await_that("document.querySelector('.start') !== null");
    assert_eq!(browser.value(HAS_JUMPED), false);
}

#[test]
fn a_page_that_outlives_a_log_shows_the_run_of_the_next_one() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    browser.await_that("document.querySelector('tfoot') !== null");
    browser.run(OF_A_LONGER_LOG);
    await_growth(&browser, TOTAL, 1);
    browser.run(OF_THE_TRUE_LOG);
    // The log goes on all the time, and is still shorter than what the page has seen.
    await_growth(&browser, TOTAL, 1);
}

#[test]
fn pages_say_that_no_master_answers_and_go_on_when_one_does() {
    let site = Site::start();
    site.start_by_api(r#"{"users": 2, "run_time_ms": 2000}"#);
    site.summary(0);
    let browser = site.browse(0);
    browser.await_that(&shows_status("STOPPED"));

    browser.run(CUT_OFF);
    browser.visit("Scenarios");
    browser.await_that(SAYS_SO);
    assert_eq!(browser.value("document.querySelector('.editor')"), serde_json::Value::Null, "no text is made up");
    browser.run(CONNECT);
    await_scenario(&browser, "Visitor");

    browser.run(CUT_OFF);
    browser.visit("Runs");
    browser.await_that(SAYS_SO);
    browser.run(CONNECT);
    browser.await_that("document.querySelectorAll('tbody tr input').length === 1");
}

#[test]
fn pages_say_that_figures_stand_still_while_no_master_leads() {
    let mut site = Site::start();
    let leader = site.cluster.leader();
    let browser = site.browse((leader + 1) % 3);
    start_run(&browser, 2);
    site.cluster.kill_master(leader);
    site.cluster.kill_master((leader + 2) % 3);
    browser.await_that("document.querySelector('.connection').innerText.startsWith('No leader')");
    browser.visit("Workers");
    browser.await_that("document.querySelector('[aria-label=Workers] tbody')?.innerText.includes('unknown') === true");
    browser.visit("Cluster");
    browser.await_that("document.querySelector('.reigns') !== null && document.querySelector('.reigns .now') === null");
    site.cluster.start_master(leader);
    browser.await_that("document.querySelector('.connection').dataset.connected === 'true'");
}

#[test]
fn an_action_that_did_not_get_through_in_time_is_sent_again() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    browser.run(TOO_SLOW);
    edit_run(&browser, 3);
}
