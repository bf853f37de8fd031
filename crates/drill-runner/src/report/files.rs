//! The files of `--json`, `--junit` and `--html`.

use std::path::{Path, PathBuf};

use akrida_report::file::{check_writable, replace};
use anyhow::{Context, bail};

use super::{DrillReport, html, json};
use crate::command::DrillCommand;

/// Fails if a report could not be written, or would replace the backup or another report.
pub(crate) fn check(command: &DrillCommand) -> anyhow::Result<()> {
    let mut taken = Vec::from_iter(command.backup.as_deref().and_then(resolve).map(|backup| ("--backup", backup)));
    for (flag, file) in [("--json", &command.json), ("--html", &command.html), ("--junit", &command.junit)] {
        let Some(file) = file else { continue };
        check_writable(file).context(flag)?;
        let Some(resolved) = resolve(file) else { continue };
        if let Some((other, _)) = taken.iter().find(|(_, known)| *known == resolved) {
            bail!("{flag} and {other} name the same file, {}", file.display());
        }
        taken.push((flag, resolved));
    }
    Ok(())
}

/// The path of a plain file without links, whether or not it exists yet. `None` for a device or a pipe.
fn resolve(file: &Path) -> Option<PathBuf> {
    if file.exists() {
        return file.canonicalize().ok().filter(|found| found.is_file());
    }
    let mut file = std::path::absolute(file).ok()?;
    if let Ok(target) = file.read_link() {
        file = file.parent()?.join(target);
    }
    Some(file.parent()?.canonicalize().ok()?.join(file.file_name()?))
}

/// Writes each file, also after another one has failed.
pub(crate) fn write(command: &DrillCommand, report: &DrillReport) -> anyhow::Result<()> {
    let written = [
        write_file(command.json.as_deref(), || Ok(format!("{:#}\n", json::report(report)))),
        write_file(command.junit.as_deref(), || Ok(report.to_junit())),
        write_file(command.html.as_deref(), || Ok(html::render(report)?)),
    ];
    written.into_iter().collect()
}

fn write_file(file: Option<&Path>, render: impl FnOnce() -> anyhow::Result<String>) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    replace(file, render()?.as_bytes()).with_context(|| format!("{} was not written", file.display()))
}
