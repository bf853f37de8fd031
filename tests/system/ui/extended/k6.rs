//! The form and the controls for a k6 script, whose load is fixed.

use serde_json::json;

use crate::support::akrida::program;
use crate::support::browser::Browser;
use crate::support::with_pages::WithPages;
use crate::system::ui::shows_status;

const K6: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/target/tools/k6/bin/k6");

const SCRIPT: &str = "import { sleep } from 'k6';
export const options = { vus: 2, duration: '10m' };
export default function () { sleep(0.1); }
";

const FIELDS: &str = "[...document.querySelectorAll('form [name]')].map(field => field.name)";

const CONTROLS: &str = "[...document.querySelectorAll('.controls button')].map(button => button.innerText)";

const OFFERED: [&str; 14] = [
    "label",
    "thresholds",
    "strict",
    "fail_on_invalid",
    "accept_gaps",
    "fail_on",
    "exit_code_on_error",
    "baseline",
    "tolerance",
    "higher_is_better",
    "ignore",
    "observe_url",
    "observe",
    "max_names",
];

#[test]
fn a_k6_script_is_only_started_and_stopped() {
    let akrida = WithPages::start(program(), ("script.js", SCRIPT), &["-f", "script.js", "--k6", K6]);
    let browser = Browser::open(akrida.url());
    // The second form follows a run, whose load it must not propose.
    for _ in 0..2 {
        browser.await_that("document.querySelector('form')?.innerText.includes('script.js') === true");
        assert_eq!(browser.value(FIELDS), json!(OFFERED));
        browser.press("Start");
        browser.await_that(&shows_status("RUNNING"));
        browser.await_that("document.querySelector('[data-item=users] dd')?.innerText === '2'");
        assert_eq!(browser.value(CONTROLS), json!(["Stop"]));
        // Neither holds for k6, which measures from the start of a request and has its own verdict.
        let overview = browser.text("main");
        assert!(overview.contains("Response times (ms)") && !overview.contains("any failed request"), "{overview}");
        browser.press("Stop");
        browser.await_that(&shows_status("STOPPED"));
        browser.press("New run");
    }
}
