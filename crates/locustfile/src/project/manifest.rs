//! What workers need to know about a project beside its files.

use std::path::PathBuf;

use akrida_kind::bundle_file::{ReadLarge, large_file_in};
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use super::layout::is_contained;

/// Its name among the large files of a bundle. It is no part of the outline, whose unknown keys a master of version 0.1.0
/// drops.
pub(super) const MANIFEST: &str = "project.json";

/// All paths are relative to the directory that the archive is unpacked into.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Manifest {
    /// The directory of `--project`; `None` if only imported modules are sent.
    pub(super) project: Option<PathBuf>,
    /// The working directory.
    pub(super) directory: PathBuf,
    /// The files and directories that `-f` names.
    pub(super) named: Vec<PathBuf>,
    /// The locustfiles that these stand for.
    pub(super) locustfiles: Vec<Source>,
    /// The local modules that they import.
    pub(super) modules: Vec<Source>,
    /// Directories for `PYTHONPATH`.
    pub(super) import_paths: Vec<PathBuf>,
}

/// A Python file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Source {
    pub(super) path: PathBuf,
    /// See [`digest`].
    pub(super) digest: ChunkHash,
}

/// A hash of source code that is the same for CRLF and LF.
pub(super) fn digest(code: &[u8]) -> ChunkHash {
    let lines = code.split(|byte| *byte == b'\n').map(|line| line.strip_suffix(b"\r").unwrap_or(line));
    ChunkHash::compute(&lines.collect::<Vec<_>>().join(&b'\n'))
}

impl Manifest {
    /// That of a bundle; `None` if the bundle has no project.
    pub(super) fn read(bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Option<Self>> {
        if !bundle.large_files.contains_key(MANIFEST) {
            return Ok(None);
        }
        let bytes = large_file_in(bundle, MANIFEST, read_large).context("cannot fetch the project")?;
        let manifest: Self = serde_json::from_slice(&bytes).context("invalid project manifest")?;
        let sources = manifest.locustfiles.iter().chain(&manifest.modules).map(|source| &source.path);
        let directories = manifest.project.iter().chain([&manifest.directory]).chain(&manifest.import_paths);
        for path in sources.chain(directories).chain(&manifest.named) {
            ensure!(is_contained(path), "the path {path:?} leads out of the project");
        }
        ensure!(!manifest.named.is_empty() && !manifest.locustfiles.is_empty(), "the project names no locustfile");
        Ok(Some(manifest))
    }
}
