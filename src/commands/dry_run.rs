//! `akrida replay --dry-run`: what a replay would send.

use akrida_kind::Test;
use akrida_kind::options::RunOptions;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::table::{self, Column};
use anyhow::Context;

pub(super) fn print(test: &dyn Test, options: &RunOptions) -> anyhow::Result<()> {
    let scenario = test.select(options)?;
    let index = &scenario.find_replay().context("there is no log to replay")?.1.index;
    let rows = index.names.iter().map(|name| {
        let recorded = &name.recorded;
        [
            recorded.requests.to_string(),
            format!("{} {}", recorded.method, recorded.name),
            name.example.clone().unwrap_or_default(),
        ]
    });
    let rows = [["REQUESTS", "NAME", "EXAMPLE"].map(str::to_owned)].into_iter().chain(rows);
    let names = table::render(&[Column::right(0, 2), Column::TEXT, Column::TEXT], rows);
    print_all(format!("{names}\n{}\n", index.summary.join("\n")))?;
    scenario.notices.iter().for_each(|notice| print_to_stderr(&format!("{notice}\n")));
    Ok(())
}
