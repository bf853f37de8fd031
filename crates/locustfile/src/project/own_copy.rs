//! Compares the locustfiles that a worker was started with, and their modules, with those of a run.

use std::fs;
use std::path::{Path, PathBuf};

use akrida_kind::bundle_file::{ReadLarge, list_small_files};
use akrida_model::bundle::Bundle;
use anyhow::{Context, anyhow};

use super::layout::{parent, relative};
use super::manifest::{Manifest, Source, digest};
use crate::files;

/// Files that a warning names.
const NAMED_MAX: usize = 10;

/// The locustfiles of a worker as they were when they were read, or why they could not be.
#[derive(Clone, Debug)]
pub(crate) struct OwnCopy(Result<Vec<Source>, String>);

impl OwnCopy {
    /// Reads those of `-f named`.
    #[must_use]
    pub(crate) fn read(named: &Path) -> Self {
        let source = |path: PathBuf| {
            let code = fs::read(&path).with_context(|| path.display().to_string())?;
            Ok(Source { digest: digest(&code), path })
        };
        let sources = files::paths(&files::names(named)).and_then(|paths| paths.into_iter().map(source).collect());
        Self(sources.map_err(|error| format!("{error:#}")))
    }

    /// A warning that names the files which differ from those of the run; `None` if none does.
    pub(crate) fn differences(&self, bundle: &Bundle, read_large: &ReadLarge) -> Option<String> {
        let own = self.0.as_deref().map_err(|error| anyhow!("{error}"));
        let mut differing = match own.and_then(|own| differing_files(own, bundle, read_large)) {
            Ok(differing) if differing.is_empty() => return None,
            Ok(differing) => differing,
            Err(error) => return Some(format!("cannot compare its own copy with {}: {error:#}", bundle.name)),
        };
        let verb = if differing.len() == 1 { "differs" } else { "differ" };
        if differing.len() > NAMED_MAX {
            let more = format!("{} more files", differing.len() - NAMED_MAX);
            differing.splice(NAMED_MAX.., [more]);
        }
        Some(format!(
            "its own copy of {} {verb} from the run's; update it, or start the worker with -f -",
            differing.join(", ")
        ))
    }
}

fn differing_files(own: &[Source], bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Vec<String>> {
    let manifest = Manifest::read(bundle, read_large)?.unwrap_or_else(|| {
        let files = list_small_files(bundle);
        let sources = files.map(|(name, content)| Source { path: PathBuf::from(&**name), digest: digest(&content.0) });
        Manifest { locustfiles: sources.collect(), ..Manifest::default() }
    });
    // Version 0.1.0 sends nothing of a file that is too large.
    if manifest.locustfiles.is_empty() {
        return Ok(Vec::new());
    }
    let mut differing = differing_locustfiles(&manifest.locustfiles, own);
    let mut pairs = manifest.locustfiles.iter().flat_map(|sent| own.iter().map(move |own| (sent, own)));
    let pair = pairs.find(|(sent, own)| sent.path.file_name() == own.path.file_name());
    if let Some((sent, own)) = pair.or(manifest.locustfiles.first().zip(own.first())) {
        for module in &manifest.modules {
            // Python searches the locustfile's directory first, then the working directory.
            let beside = parent(&own.path).join(relative(parent(&sent.path), &module.path));
            let code = fs::read(beside).or_else(|_| fs::read(relative(&manifest.directory, &module.path)));
            // One that is in neither place is installed, or its import fails.
            if code.is_ok_and(|code| digest(&code) != module.digest) {
                differing.push(module.path.display().to_string());
            }
        }
    }
    Ok(differing)
}

/// Locustfiles are the same if their code is, whatever they are called.
fn differing_locustfiles(sent: &[Source], own: &[Source]) -> Vec<String> {
    let is_in = |file: &Source, others: &[Source]| others.iter().any(|other| other.digest == file.digest);
    let changed: Vec<_> = own.iter().filter(|file| !is_in(file, sent)).collect();
    let is_named = |file: &Source| changed.iter().any(|own| own.path.file_name() == file.path.file_name());
    let missing = sent.iter().filter(|file| !is_in(file, own) && !is_named(file));
    let missing = missing.map(|file| format!("{} (missing)", file.path.display()));
    changed.iter().map(|file| file.path.display().to_string()).chain(missing).collect()
}
