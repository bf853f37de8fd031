//! The web UI of a single process, which has no cluster to show.

use serde_json::json;

use crate::support::akrida::program;
use crate::support::browser::Browser;
use crate::support::target::Target;
use crate::support::with_pages::WithPages;
use crate::system::ui::{PAGES, SCENARIO, SHOWN, shows_status, start_run};

const SECTIONS: &str = "[...document.querySelectorAll('[aria-label=Sections] a')].map(link => link.firstChild.data)";

/// Fails once in its task, with an exception that has a cause and names its host.
const LOCUSTFILE: &str = "from locust import User, constant, task

class Client(User):
    wait_time = constant(3600)

    @task
    def call(self):
        try:
            {}['missing']
        except KeyError:
            raise ValueError('cannot reach ' + self.host)
";

/// The rendered errors of the log.
const ERRORS: &str = "[...document.querySelectorAll('.log pre .error')].map(entry => entry.textContent)";

/// From now on the log begins within a traceback, and two processes write theirs at the same time.
const INTERLEAVED: &str = r#"
    const master = [
        ['a', '    older()'], ['a', 'OSError: older'],
        ['a', '[2026-01-01 00:00:00,000] host/ERROR/root: of a'], ['b', 'Traceback (most recent call last):'],
        ['a', 'Traceback (most recent call last):'], ['b', '  File b'], ['a', '  File a'],
        ['a', 'KeyError: a'], ['b', 'KeyError: b'],
    ].map(([process, text]) => `2026-01-01T00:00:00.000000Z ERROR ${text} process="${process}"`);
    const [ask, logs] = [window.fetch, JSON.stringify({ leader: 'master', master, workers: {} })];
    window.fetch = (url, options) => String(url).includes('/logs') ? Promise.resolve(new Response(logs)) : ask(url, options);
"#;

mod extended {
    use super::*;

    #[test]
    fn a_locustfile_takes_any_host_and_each_traceback_is_one_log_entry() {
        let python = concat!(env!("CARGO_MANIFEST_DIR"), "/target/tools/locust");
        let akrida =
            WithPages::start(program(), ("locustfile.py", LOCUSTFILE), &["-f", "locustfile.py", "--python", python]);
        let browser = Browser::open(akrida.url());
        browser.await_that("document.querySelector('form')?.innerText.includes('Client') === true");
        browser.fill("[name=host]", "127.0.0.1:50051");
        browser.press("Start");
        browser.await_that(&shows_status("RUNNING"));

        browser.visit("Logs");
        browser
            .await_that(&format!("{ERRORS}.some(text => text.includes('ValueError: cannot reach 127.0.0.1:50051'))"));
        assert_eq!(browser.value(&format!("{ERRORS}.length")), 1, "{}", browser.text(".log"));
        let in_order = r"/cannot reach.*\n  Traceback[^]*KeyError[^]*During handling[^]*Traceback[^]*ValueError/";
        assert_eq!(browser.value(&format!("{in_order}.test({ERRORS}[0])")), true, "{}", browser.text(".log"));

        browser.run(INTERLEAVED);
        browser.visit("Statistics");
        browser
            .await_that("document.querySelector('[aria-label=Sections] [href=\"#logs\"] .count')?.innerText === '3'");
        browser.visit("Logs");
        browser
            .await_that("document.querySelector('.log summary')?.innerText.includes('3 warnings or errors') === true");
        let further_lines = format!("{ERRORS}.map(text => text.split('\\n').slice(1, -1).map(line => line.trim()))");
        let newest_first = json!([
            ["File b", "KeyError: b"],
            ["Traceback (most recent call last):", "File a", "KeyError: a"],
            ["OSError: older"],
        ]);
        assert_eq!(browser.value(&further_lines), newest_first);
    }

    #[test]
    fn a_single_process_shows_nothing_of_a_cluster() {
        let target = Target::start(&[]);
        let akrida = WithPages::start(program(), ("shop.yml", SCENARIO), &["-f", "shop.yml", "-H", target.url()]);
        let browser = Browser::open(akrida.url());
        browser.await_that(&format!("{SECTIONS}.join() === 'Runs,Scenarios,Schedules,System'"));
        browser.await_that("document.querySelector('.start')?.innerText.includes('shop.yml') === true");
        browser.resize(1_366, 800);
        let in_sight = "['[name=users]', '[name=rate]', '[name=host]', '.start .main'].every(part => {
        const { left, top, width, height } = document.querySelector(part).getBoundingClientRect();
        return document.elementFromPoint(left + width / 2, top + height / 2)?.matches(part);
    })";
        browser.await_that(in_sight);
        assert_eq!(browser.value("document.querySelectorAll('[name=workers], [name=queue]').length"), 0);

        // The server rejects what -H rejects.
        for (host, reason) in [("127.0.0.1:1", "expected an HTTP base URL"), ("http://127.0.0.1:1?a=b", "has a query")]
        {
            browser.fill("[name=host]", host);
            browser.press("Start");
            browser.await_that(&format!("document.querySelector('form').innerText.includes('{reason}')"));
        }
        browser.fill("[name=host]", target.url());
        start_run(&browser, 1);
        assert_eq!(
            browser.value("/^#overview\\?run=[0-9a-f]{16}$/.test(location.hash)"),
            true,
            "the run has its address"
        );
        assert!(!browser.text(".actions").contains("New run"), "it could only be queued");

        // The manual and the reference of the API describe clusters, too.
        for page in PAGES.into_iter().filter(|page| !["API", "Manual"].contains(page)) {
            let name = if page == "Scenarios" { "scenario".to_owned() } else { page.to_lowercase() };
            browser.go_to(&format!("{}/#{name}", akrida.url()));
            browser.await_that(&format!("document.title.startsWith('{page} ·') && {SHOWN}"));
            let of_a_cluster =
                r"document.body.innerText.match(/.*(\bmasters?\b|\bleader\b|\bterm\b|127\.0\.0\.1:0).*/gi)";
            assert_eq!(browser.value(of_a_cluster), json!(null), "{page}");
        }
    }

    #[test]
    fn the_form_starts_a_strict_run_of_arrivals_whose_failing_row_comes_first() {
        let target = Target::start(&[]);
        let scenario =
            "thresholds: [ fail_ratio <= 100% ]\nusers: { U: { tasks: { t: [ GET /html, GET /missing ] } } }";
        let akrida = WithPages::start(program(), ("a.yml", scenario), &["-f", "a.yml", "-H", target.url()]);
        let browser = Browser::open(akrida.url());
        browser.await_that("document.querySelector('form')?.innerText.includes('fail_ratio <= 100%') === true");
        browser.run(
            "const model = document.querySelector('[name=model]');
        model.value = 'open';
        model.dispatchEvent(new Event('change'));",
        );
        browser.await_that("document.querySelector('form').innerText.includes('Arrivals per second')");
        browser.fill("[name=time]", "2s");
        browser.click("[name=strict]");
        browser.press("Start");
        browser.await_that(&shows_status("STOPPED"));
        browser.await_that("/strict: no request succeeded/i.test(document.querySelector('.answer')?.innerText)");
        browser.visit("Statistics");
        browser.await_that("document.querySelector('[aria-label=Requests]') !== null");
        assert!(browser.text("[aria-label=Requests] thead").contains("Service"), "it had arrivals");
        assert!(browser.text("[aria-label=Requests] tbody tr").contains("/missing"));
    }

    #[test]
    fn the_overview_says_why_an_active_run_is_not_valid() {
        let target = Target::start(&[]);
        let overloaded = "load: { arrival_rate: 50/s, max_users: 1, late_arrivals: drop }
users: { U: { tasks: { t: [ { get: / }, { wait: 1s } ] } } }";
        let akrida =
            WithPages::start(program(), ("a.yml", overloaded), &["-f", "a.yml", "-H", target.url(), "--autostart"]);
        let browser = Browser::open(&format!("{}/#overview", akrida.url()));
        browser.await_that("document.querySelector('.headline')?.innerText.includes('were dropped') === true");
        browser
            .await_that("document.querySelector('.headline')?.innerText.includes('missed; raise max_users') === true");
        browser.await_that(&shows_status("RUNNING"));
    }
}
