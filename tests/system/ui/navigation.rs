//! The ways to the pages.

use crate::support::browser::Browser;

const RUN_TABS: [&str; 8] =
    ["Overview", "Statistics", "Charts", "Failures", "Exceptions", "Ratios", "Details", "Downloads"];

pub(super) const PAGES: [&str; 18] = [
    "Overview",
    "Statistics",
    "Charts",
    "Failures",
    "Exceptions",
    "Ratios",
    "Details",
    "Downloads",
    "Workers",
    "Cluster",
    "Logs",
    "Access",
    "API",
    "Scenarios",
    "Schedules",
    "Queue",
    "Runs",
    "Manual",
];

impl Browser {
    /// Goes to a page by its tabs. From outside a run, a run's page is that of the current one.
    pub(super) fn visit(&self, page: &str) {
        self.await_that("document.querySelectorAll('[aria-label=Sections] a').length === 4");
        let name = if page == "Scenarios" { "scenario".to_owned() } else { page.to_lowercase() };
        let section = match page {
            "Runs" | "Queue" => 1,
            "Scenarios" => 2,
            "Schedules" => 3,
            "Manual" => return self.click(".manual-link"),
            _ if !RUN_TABS.contains(&page) => 4,
            _ if self.value("document.querySelector('.run-header') !== null") == true => {
                return self.click(&format!(".run-header nav [href^='#{name}']"));
            }
            _ => return self.run(&format!("location.hash = '{name}';")),
        };
        self.click(&format!("[aria-label=Sections] a:nth-child({section})"));
        if matches!(page, "Queue" | "Workers" | "Logs" | "Access" | "API") {
            self.click(&format!("#app > nav [href='#{name}']"));
        }
        self.await_that(&format!("document.querySelector('h1')?.textContent === '{page}'"));
    }

    /// Opens the run in a row of the list, the first being 1.
    pub(super) fn open_run(&self, row: usize) {
        self.visit("Runs");
        self.click(&format!("[aria-label=Runs] tbody tr:nth-child({row}) a"));
        self.await_that("document.querySelector('.headline') !== null");
    }

    /// Compares the two newest runs, once both have ended.
    pub(super) fn compare_two_runs(&self) {
        self.visit("Runs");
        self.await_that(
            "document.querySelectorAll('[aria-label=Runs] tbody tr').length === 2 \
             && document.querySelector('[aria-label=Runs] .badge.calm, .active-runs') === null",
        );
        self.click("[aria-label=Runs] tbody tr:nth-child(1) input");
        self.click("[aria-label=Runs] tbody tr:nth-child(2) input");
        self.press("Compare 2 runs");
    }
}
