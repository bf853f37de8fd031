//! The web pages in a real browser, in front of real masters.
#![cfg(feature = "ui")]

use std::rc::Rc;

use serde_json::Value;
use tempfile::TempDir;

use self::editor::write_scenario;
use self::navigation::PAGES;
use crate::support::balancer::{Balancer, Kind};
use crate::support::browser::Browser;
use crate::support::cluster::{Cluster, Options};
use crate::support::network::Network;
use crate::support::raw_http::send;
use crate::support::target::Target;

mod editor;
mod extended;
mod navigation;
mod quorum;
mod standalone;

/// One request passes, the other has a script for a name, and fails with another in what is said of it.
const SCENARIO: &str = r#"users:
  Visitor:
    wait_time: 20ms
    tasks:
      home: { weight: 3, steps: [ { get: / } ] }
      evil:
        - get: /
          name: "<script>document.title='owned'</script><img src=x onerror=\"document.title='owned'\">"
          check: { body: "<img src=y onerror=document.title='owned'>" }
"#;

/// The name of the file, which pages and reports show.
const SCENARIO_NAME: &str = "<img src=x onerror=document.title='owned'>shop.yml";

/// Masters that have a scenario, a worker, and a target.
struct Site {
    cluster: Cluster,
    target: Target,
    /// The text of the scenario, whose last line names the target.
    text: String,
    _directory: TempDir,
}

impl Site {
    fn start() -> Self {
        Self::start_with(&[])
    }

    /// With more arguments of each master.
    fn start_with(more: &[&str]) -> Self {
        Self::start_as(more, Options::default())
    }

    fn start_as(more: &[&str], options: Options) -> Self {
        Self::start_on(&["worker-1"], more, options)
    }

    fn start_on(workers: &[&str], more: &[&str], options: Options) -> Self {
        let target = Target::start(&[]);
        let directory = tempfile::tempdir().expect("a temporary folder");
        let scenario = directory.path().join(SCENARIO_NAME);
        let text = format!("{SCENARIO}host: {}\n", target.url());
        std::fs::write(&scenario, &text).expect("a file");
        let scenario = scenario.to_str().expect("a path in UTF-8");
        let arguments = ["-f", scenario].iter().chain(more).map(|text| (*text).to_owned()).collect();
        let cluster = Cluster::start(&Options { arguments, ..options }, workers);
        Self { cluster, target, text, _directory: directory }
    }

    /// The Statistics page of a master in a browser.
    fn browse(&self, master: usize) -> Browser {
        Browser::open(&format!("{}/#statistics", self.cluster.url(master)))
    }

    /// Waits for the cluster version that has the queue, owners and samples: a new cluster takes a moment to get there.
    fn await_sharing(&self) {
        let is_raised = |status: &Value| status["cluster_version"].as_u64() >= Some(5);
        self.cluster.await_that("cluster version 5", || self.cluster.status().filter(is_raised));
    }

    /// Starts a run from outside of the pages, as the API takes it.
    fn start_by_api(&self, start: &str) {
        let json = [("content-type", "application/json")];
        let started = send(&self.cluster.url(0), "POST", "/api/v1/runs", &json, start.as_bytes()).expect("an answer");
        assert_eq!(started.status, 201, "{}", started.text());
    }

    /// The summary of the only run, once it has ended.
    fn summary(&self, master: usize) -> Value {
        self.cluster.await_that("the end of the run", || {
            let runs = self.cluster.try_get(master, "/api/v1/runs")?.json();
            let run = runs[0]["id"].as_str()?.to_owned();
            let summary = self.cluster.try_get(master, &format!("/api/v1/runs/{run}"))?.json();
            (summary["run"]["status"] == "stopped").then_some(summary)
        })
    }
}

/// Fills the form in and sends it.
fn start_run(browser: &Browser, users: u64) {
    browser.await_that("document.querySelector('form') !== null && document.body.innerText.includes('shop.yml')");
    browser.fill("[name=users]", &users.to_string());
    browser.fill("[name=rate]", "50");
    browser.fill("[name=label]", "by hand");
    browser.press("Start");
    browser.await_that(&shows_status("RUNNING"));
}

fn shows_status(status: &str) -> String {
    format!("document.querySelector('[data-item=status] dd')?.innerText === '{status}'")
}

/// Requests in the last line of the table.
const TOTAL: &str = "Number(document.querySelector('tfoot td:nth-child(3)').innerText.replaceAll(',', ''))";

/// Points of the first chart.
const POINTS: &str = "Number(document.querySelector('figure').dataset.points)";

/// Waits until a number of the page is larger than now by this much.
fn await_growth(browser: &Browser, number: &str, by: u64) {
    let now = browser.value(number).as_f64().expect("a number");
    browser.await_that(&format!("{number} >= {}", now + by as f64));
}

#[test]
fn a_run_is_started_watched_edited_and_stopped_in_the_browser() {
    let site = Site::start();
    let leader = site.cluster.leader();
    let browser = site.browse((leader + 1) % 3);
    start_run(&browser, 4);
    browser.await_that("document.querySelector('tfoot') !== null");
    await_growth(&browser, TOTAL, 50);
    browser.await_that("document.querySelector('[data-item=users] dd')?.innerText === '4'");

    browser.visit("Charts");
    browser.await_that("document.querySelectorAll('figure canvas').length === 5");
    await_growth(&browser, POINTS, 2);

    edit_run(&browser, 7);

    browser.visit("Overview");
    browser.await_that("document.querySelector('.headline > .badge')?.innerText === 'Failing'");
    browser.visit("Failures");
    browser.await_that("document.querySelectorAll('[aria-label=Failures] tbody tr').length === 1");
    for text in ["<script>document.title='owned'</script>", "<img src=y onerror=document.title='owned'>"] {
        assert!(browser.text("[aria-label=Failures] tbody tr").contains(text), "it is text");
    }
    browser.visit("Workers");
    browser.await_that("document.querySelector('tbody')?.innerText.includes('worker-1') === true");

    browser.visit("Overview");
    // A form that the end of its run closes does not come back with the next run.
    browser.press("Edit");
    browser.await_that("document.querySelector('dialog') !== null");
    site.cluster.try_get(leader, "/stop").expect("an answer");
    browser.await_that(&shows_status("STOPPED"));
    browser.visit("Statistics");
    browser.await_that("document.querySelector('tbody')?.innerText.includes('<img src=x') === true");
    let summary = site.summary(leader);
    browser.await_that(&format!("{TOTAL} === {}", summary["totals"]["requests"]));
    browser.fill("main [type=search]", "get <SCRIPT>");
    browser.await_that("document.querySelectorAll('[aria-label=Requests] tbody tr').length === 1");
    assert_eq!(browser.value(TOTAL), summary["totals"]["requests"], "the aggregate is that of all lines");
    assert_eq!(summary["totals"]["http_exchanges"], site.target.received());

    run_an_edited_scenario(&browser, &site.text);
    browser.await_that(&shows_status("STOPPED"));
    browser.compare_two_runs();
    let runs = site.cluster.try_get(leader, "/api/v1/runs").expect("an answer").json();
    assert_eq!(runs[0]["thresholds_missed"], 1, "{runs}");
    browser.await_that("document.querySelectorAll('[aria-label=\"Run 2\"]').length === 1");
    assert!(browser.text("[aria-label=\"Run 1\"]").contains("by hand"), "the older one, with its label");
    assert!(browser.text("[aria-label=\"Run 2\"]").contains("shop.yml (edited)"));
    assert!(browser.text("[aria-label=Comparison]").contains("<img src=x"));
    extended::true_figures::await_marks_of_masters(&site, &browser, &runs);
    browser.click("[aria-label=\"Run 2\"] h2 a");
    browser.press("Evidence and notes");
    browser.press("Label and notes");
    browser.fill("[name=notes]", "one class less");
    browser.press("Save");
    browser.await_that("document.querySelector('.notes')?.innerText === 'one class less'");
    browser.visit("Runs");
    browser.await_that("document.querySelector('[aria-label=Runs] tbody')?.innerText.includes('one class less')");
    assert_eq!(browser.value("document.title"), "Runs · Akrida");
    let scripts = browser.value("document.querySelectorAll('main script, main img, tbody script').length");
    assert_eq!(scripts, 0);
}

/// Spoils the scenario, repairs it, and runs it for a moment with another host, and another class in place of its only
/// one.
fn run_an_edited_scenario(browser: &Browser, text: &str) {
    browser.visit("Scenarios");
    browser.await_that("document.querySelector('.editor') !== null");
    write_scenario(browser, &text.replace("wait_time", "wait_tiem"));
    browser.await_that("document.querySelector('.problems')?.innerText.includes('Line 3, column 5') === true");
    write_scenario(browser, &(text.replace("Visitor", "Buyer").trim_end().to_owned() + "/shop\n"));
    browser.await_that("document.querySelector('.outline')?.innerText.includes('Buyer') === true");
    browser.press("Run…");
    browser.fill("dialog [name=time]", "2s");
    browser.fill("dialog [name=thresholds]", "requests < 1");
    assert_eq!(browser.value("document.querySelector('dialog [name=users]').value"), "7", "as the last one had");
    browser.press("Start");
    browser.await_that("document.querySelector('dialog') === null");
    browser.await_that("document.querySelector('[data-item=host] dd')?.innerText.endsWith('/shop')");
}

/// Somebody signs in through a balancer and starts a run. Then `fault` happens to the master that serves the page, which leads.
/// The run is watched, edited and stopped in the same page, which is never loaded again, and held against another one.
pub(crate) fn a_page_outlives_its_master(
    kind: Kind,
    network: Option<Rc<Network>>,
    fault: impl Fn(&mut Cluster, usize),
) {
    let login = Some("ann:of-ann".to_owned());
    let mut site = Site::start_as(&[], Options { login, network, ..Options::default() });
    let masters = [0, 1, 2].map(|master| site.cluster.url(master).trim_start_matches("http://").to_owned());
    let balancer = Balancer::start(kind, &masters);
    let browser = Browser::open(&format!("{}/", balancer.tls_url()));
    sign_in(&browser, "ann", "of-ann");
    start_run(&browser, 4);
    let own = lead_with_own_master(&browser);
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    await_growth(&browser, POINTS, 2);
    browser.value("window.isSamePage = true");
    let elections = "document.querySelectorAll('.marks .election').length";
    let earlier_elections = browser.value(elections);
    let number: usize = own.trim_start_matches("master-").parse().expect("the number of a master");
    fault(&mut site.cluster, number - 1);
    browser.await_that(&format!("{elections} > {earlier_elections}"));
    browser.await_that("document.querySelector('.connection').dataset.connected === 'true'");
    await_growth(&browser, POINTS, 4);
    edit_run(&browser, 7);
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    let summary = site.summary(site.cluster.leader_other_than(Some(number - 1)));
    browser.await_that(&format!("{POINTS} === {}", gapless_series(&summary).len()));
    download_statistics(&browser);
    compare_with_another_run(&browser);
    assert_eq!(browser.value("window.isSamePage"), true, "it was never loaded again");
}

/// The series of a run, which must have no gap in time and all of its requests. A point may span several seconds: a worker
/// that starts or seals late has a partial or a wide interval.
fn gapless_series(summary: &Value) -> &[Value] {
    let series = summary["series"].as_array().expect("a series");
    let number = |point: &Value, key: &str| point[key].as_f64().expect("a number");
    for pair in series.windows(2) {
        let end_ms = number(&pair[0], "unix_ms") + number(&pair[0], "width_s") * 1e3;
        // Start times are whole milliseconds.
        assert!((number(&pair[1], "unix_ms") - end_ms).abs() < 2.0, "a gap or an overlap: {pair:?}");
    }
    let requests: u64 = series.iter().filter_map(|point| point["requests"].as_u64()).sum();
    assert_eq!(summary["totals"]["requests"], requests);
    series
}

fn sign_in(browser: &Browser, name: &str, password: &str) {
    browser.fill("[name=user]", name);
    browser.fill("[name=password]", password);
    browser.press("Sign in");
    browser.await_that("document.querySelector('[aria-label=Sections]') !== null");
}

/// Whether the page Cluster shows that this master leads.
fn leads(master: &str) -> String {
    format!("document.querySelector('[data-fact=Leader] dd')?.innerText === '{master}'")
}

/// Hands leadership to the master that serves the page, and says which it is.
fn lead_with_own_master(browser: &Browser) -> String {
    browser.visit("Cluster");
    browser.await_that("document.querySelectorAll('[aria-label=Masters] tbody tr').length === 3");
    let own = browser.text(".facts div:nth-child(3) dd");
    if browser.value(&leads(&own)) != true {
        browser.press(&format!("Transfer to {own}"));
        browser.await_that(&leads(&own));
    }
    own
}

fn edit_run(browser: &Browser, users: u64) {
    browser.press("Edit");
    browser.fill("dialog [name=users]", &users.to_string());
    browser.press("Update");
    browser.await_that(&format!("document.querySelector('[data-item=users] dd')?.innerText === '{users}'"));
    browser.await_that("document.querySelector('dialog') === null");
}

/// Takes what the link gives. Where a browser puts files is its own affair.
fn download_statistics(browser: &Browser) {
    browser.visit("Downloads");
    browser.await_that("document.querySelector('.downloads a') !== null");
    browser.run(
        "window.saved = ''; const link = document.querySelector('.downloads a[href^=\"stats/requests/csv\"]');
         fetch(link.href).then(answer => answer.text()).then(text => { window.saved = text; });",
    );
    browser.await_that("window.saved.startsWith('Type,Name,') && window.saved.includes('Aggregated')");
}

fn compare_with_another_run(browser: &Browser) {
    browser.press("New run");
    browser.await_that("document.querySelector('dialog datalist option')?.value === 'by hand'");
    browser.fill("dialog [name=time]", "2s");
    browser.press("Start");
    browser.await_that("document.querySelector('dialog') === null");
    browser.compare_two_runs();
    browser.await_that("document.querySelector('[aria-label=Comparison]')?.innerText.includes('<img src=x') === true");
    browser.await_that("document.querySelector('[aria-label=\"Run 2\"]') !== null");
    // Requests, latencies and failures over the time since each start, and the spectrum.
    browser.await_that("document.querySelectorAll('figure canvas').length === 4");
    browser.await_that("document.querySelectorAll('figure[data-points]').length === 3");
    browser.await_that(&format!("{POINTS} > 2"));
    for figure in 1..=4 {
        let legend = browser.text(&format!("figure:nth-child({figure}) .u-legend"));
        assert!(legend.contains("Run 1 (by hand)") && legend.contains("Run 2"), "{legend}");
    }
    extended::accessibility::assert_usable(browser, "runs side by side");
}

/// Whether a page shows what it is there for.
const SHOWN: &str = "document.querySelector('main :is(td, canvas, .ratios, .downloads, .log, .api, .outline, .notice, .details, article)') !== null";

/// Where the installed Locust has its own pages.
fn pages_of_locust() -> String {
    let lib = concat!(env!("CARGO_MANIFEST_DIR"), "/target/tools/locust/lib");
    let versions = std::fs::read_dir(lib).expect("Locust; scripts/install-test-tools.sh installs it");
    let pages = versions.map(|version| version.expect("a folder").path().join("site-packages/locust/webui/dist"));
    let pages = pages.into_iter().find(|pages| pages.is_dir()).expect("the pages of Locust");
    pages.to_str().expect("a path in UTF-8").to_owned()
}
