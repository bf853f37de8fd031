//! Lists the files of a project directory.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use super::exclusions::{IgnoreRules, built_in_reason};
use super::layout::{absolute, parent, relative};
use crate::limits::PROJECT_ENTRIES_MAX;

/// Something that is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    Directory,
    File {
        bytes: u64,
        is_executable: bool,
    },
    /// A symbolic link, with a relative target.
    Link(PathBuf),
}

/// Entries by their paths. A directory comes before its content.
pub(super) type Entries = BTreeMap<PathBuf, Entry>;

impl Entry {
    pub(super) fn file(metadata: &Metadata) -> Self {
        Self::File { bytes: metadata.len(), is_executable: metadata.permissions().mode() & 0o100 != 0 }
    }

    pub(super) fn bytes(&self) -> u64 {
        match self {
            Self::File { bytes, .. } => *bytes,
            Self::Directory | Self::Link(_) => 0,
        }
    }
}

/// What was found below a directory, by absolute paths.
#[derive(Debug, Default)]
pub(super) struct Tree {
    pub(super) entries: Entries,
    /// What is not sent, and why.
    pub(super) excluded: BTreeMap<PathBuf, &'static str>,
    pub(super) warnings: Vec<String>,
}

impl Tree {
    /// Reads the tree below a canonical path, without the files in `outputs`.
    pub(super) fn read(root: &Path, outputs: &[PathBuf]) -> anyhow::Result<Self> {
        let mut walk = Walk { root, outputs, rules: IgnoreRules::above(root)?, tree: Self::default() };
        walk.visit(root)?;
        Ok(Self { warnings: walk.rules.warnings, ..walk.tree })
    }

    /// Why a path is not sent.
    pub(super) fn exclusion(&self, path: &Path) -> Option<&'static str> {
        path.ancestors().find_map(|path| self.excluded.get(path).copied())
    }
}

struct Walk<'a> {
    root: &'a Path,
    outputs: &'a [PathBuf],
    rules: IgnoreRules,
    tree: Tree,
}

impl Walk<'_> {
    fn visit(&mut self, directory: &Path) -> anyhow::Result<()> {
        let unreadable = |path: &Path| format!("cannot read {}", path.display());
        self.rules.enter(directory)?;
        for entry in fs::read_dir(directory).with_context(|| unreadable(directory))? {
            let entry = entry.with_context(|| unreadable(directory))?;
            let path = entry.path();
            let metadata = entry.metadata().with_context(|| unreadable(&path))?;
            if let Some(reason) = self.reason_to_exclude(&path, &metadata) {
                self.tree.excluded.insert(path, reason);
                continue;
            }
            ensure!(
                self.tree.entries.len() < PROJECT_ENTRIES_MAX,
                "the project has more than {PROJECT_ENTRIES_MAX} files and directories, which is the limit; list what \
                 workers do not need in .akridaignore"
            );
            if metadata.is_dir() {
                self.tree.entries.insert(path.clone(), Entry::Directory);
                self.visit(&path)?;
            } else {
                let entry = if metadata.is_symlink() { self.link(&path)? } else { Entry::file(&metadata) };
                self.tree.entries.insert(path, entry);
            }
        }
        self.rules.leave();
        Ok(())
    }

    fn reason_to_exclude(&self, path: &Path, metadata: &Metadata) -> Option<&'static str> {
        let is_special = !(metadata.is_dir() || metadata.is_file() || metadata.is_symlink());
        built_in_reason(path)
            .or_else(|| self.rules.ignored_by(path, metadata.is_dir()))
            .or_else(|| self.outputs.iter().any(|output| output == path).then_some("written by this process"))
            .or_else(|| is_special.then_some("not a regular file"))
    }

    /// The content behind a link is never read, so a link cannot reveal what is excluded.
    fn link(&self, path: &Path) -> anyhow::Result<Entry> {
        let written = fs::read_link(path).with_context(|| format!("cannot read {}", path.display()))?;
        // A dangling link stays one.
        let target = path.canonicalize().unwrap_or_else(|_| absolute(&written, parent(path)));
        ensure!(
            target.starts_with(self.root),
            "the link {} leads out of the project, to {}; replace it with a copy, or list it in .akridaignore",
            relative(self.root, path).display(),
            target.display()
        );
        let target = relative(parent(path), &target);
        Ok(Entry::Link(if target.as_os_str().is_empty() { ".".into() } else { target }))
    }
}
