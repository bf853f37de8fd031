//! Reads the summaries that a comparison is of.

use std::fs;
use std::path::{Path, PathBuf};

use akrida_analysis::estimates::Estimates;
use akrida_analysis::{baseline, summary_file};
use akrida_os::file::read_up_to;
use anyhow::{Context, anyhow, ensure};

const BASELINES_MAX: usize = 100;
const SUMMARY_BYTES_MAX: usize = 256 * 1024 * 1024;

/// The new run, and its file. A directory stands for its only summary.
pub(crate) fn read_new(path: &Path) -> anyhow::Result<(PathBuf, Estimates)> {
    let files = <[_; 1]>::try_from(list(path)?);
    let [file] = files.map_err(|files| {
        anyhow!("{}: the last path is the new run, and this has {} JSON files", path.display(), files.len())
    })?;
    read(&file).map(|estimates| (file, estimates))
}

/// The baseline of files and directories. The new run is left out of a directory, and its copies if other runs remain.
pub(crate) fn read_baseline(paths: &[PathBuf], new: Option<&(PathBuf, Estimates)>) -> anyhow::Result<Estimates> {
    let new_file = new.and_then(|(file, _)| file.canonicalize().ok());
    let mut files = Vec::new();
    for path in paths {
        files.extend(
            list(path)?
                .into_iter()
                .filter(|file| file == path || new_file.is_none() || file.canonicalize().ok() != new_file),
        );
    }
    ensure!(files.len() <= BASELINES_MAX, "found {} baselines; allowed: at most {BASELINES_MAX}", files.len());
    let runs = files.iter().map(|file| read(file)).collect::<anyhow::Result<Vec<_>>>()?;
    let (copies, others): (Vec<_>, Vec<_>) = runs.into_iter().partition(|run| new.is_some_and(|(_, new)| new == run));
    Ok(baseline::pool(if others.is_empty() { copies } else { others }))
}

fn read(file: &Path) -> anyhow::Result<Estimates> {
    let bytes = read_up_to(file, SUMMARY_BYTES_MAX).with_context(|| file.display().to_string())?;
    summary_file::parse(&bytes).map_err(|reason| anyhow!("{}: {reason}", file.display()))
}

fn list(path: &Path) -> anyhow::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let entries = fs::read_dir(path)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .with_context(|| path.display().to_string())?;
    // Such as .gitkeep, and the ._ files of macOS.
    let visible =
        entries.iter().filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b".")).map(fs::DirEntry::path);
    let (mut files, others): (Vec<_>, Vec<_>) =
        visible.partition(|file| file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json")));
    // Baselines in a subdirectory or an archive must not pass for a first day.
    let is_packed = |file: &&PathBuf| {
        file.is_dir()
            || file.extension().is_some_and(|one| ["zip", "gz", "tgz", "tar"].iter().any(|packed| one == *packed))
    };
    if let Some(other) = others.iter().find(is_packed) {
        ensure!(!files.is_empty(), "{} has no *.json files, and {} is not searched", path.display(), other.display());
    }
    files.sort();
    Ok(files)
}
