//! `akrida check`: checks scenario files, and reports all of their problems at once.

use std::path::{Path, PathBuf};

use akrida_cluster::exit::Exit;
use akrida_kind::Checked;
use akrida_notice::{Code, Notice};
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_run::kinds;
use akrida_scenario::threshold_names::unknown_names;

/// Checks files: a line for each good one on standard output, a line for each problem on standard error.
pub(super) fn check(files: &[PathBuf], python: Option<&Path>) -> anyhow::Result<Exit> {
    let mut exit = Exit::Passed;
    for file in files {
        match kinds::for_file(file).check(file, python) {
            Ok(Checked { scenario, loaded_by }) => {
                let loaded_by = loaded_by.map(|runtime| format!(", loaded by {runtime}")).unwrap_or_default();
                let names: Vec<_> = scenario.classes.iter().map(|class| &*class.name).collect();
                print_all(format!("{}: OK, user classes {}{loaded_by}\n", file.display(), names.join(", ")))?;
                let mut notices = scenario.notices.clone();
                notices.extend(
                    unknown_names(&scenario.thresholds, &scenario).into_iter().map(|unknown| {
                        Notice::new(Code::ThresholdNameUnknown, format!("{}: {unknown}", file.display()))
                    }),
                );
                notices.iter().for_each(|notice| print_to_stderr(&format!("{notice}\n")));
            }
            Err(error) => {
                print_to_stderr(&format!("{error:#}\n"));
                exit = Exit::Usage;
            }
        }
    }
    Ok(exit)
}
