//! `$ref`: parts of a description that stand elsewhere in it, or in its other files.

use std::cell::Cell;

use akrida_draft::note::Notes;
use percent_encoding::percent_decode_str;

use super::files::Files;
use super::pattern::Patterns;
use crate::node::Node;

/// References that lead to references.
const REFERENCES_MAX: usize = 16;

/// A description in which references are found.
pub(super) struct Document<'n> {
    /// The main file, as it is written.
    pub(super) root: &'n Node,
    files: &'n Files,
    pub(super) patterns: Patterns,
    /// The sum of `Values::effort` so far.
    pub(super) effort: Cell<usize>,
}

impl<'n> Document<'n> {
    pub(super) fn new(root: &'n Node, files: &'n Files) -> Self {
        Self { root, files, patterns: Patterns::default(), effort: Cell::new(0) }
    }

    /// A node, or what it refers to; `None`, with a note, if that is not found.
    pub(super) fn resolve(&self, node: &'n Node, notes: &mut Notes) -> Option<&'n Node> {
        let mut node = node;
        for _ in 0..REFERENCES_MAX {
            let Some(reference) = node.str_of("$ref") else { return Some(node) };
            // The specification ignores what stands beside a reference.
            node.skip();
            node = self.find(reference).map_err(|message| notes.add(node.at, message)).ok()?;
        }
        notes.add(node.at, "circular `$ref`; what needs it is left out");
        None
    }

    /// What a reference such as `#/components/schemas/Pet` or `pet.yml#/Pet` names.
    ///
    /// # Errors
    /// The note for a reference that leads nowhere.
    pub(super) fn find(&self, reference: &str) -> Result<&'n Node, String> {
        let unresolved = |reason: &str| format!("cannot resolve {reference:?}: {reason}; what needs it is left out");
        let (path, pointer) = reference.split_once('#').unwrap_or((reference, ""));
        let file = match self.files.get(path) {
            Some(file) => file.as_ref().map_err(|reason| unresolved(reason))?,
            None if path.is_empty() => self.root,
            None => return Err(unresolved("an example cannot refer to a file")),
        };
        let pointer = percent_decode_str(pointer).decode_utf8_lossy();
        let mut keys = pointer.split('/').filter(|key| !key.is_empty());
        let target = keys.try_fold(file, |node, key| match key.parse::<usize>() {
            Ok(index) if !node.items().is_empty() => node.items().get(index),
            _ => node.field(&key.replace("~1", "/").replace("~0", "~")),
        });
        target.ok_or_else(|| unresolved("the file has no such key"))
    }
}

/// The name of what a reference leads to: its last key, or the name of its file.
pub(super) fn name_of(reference: &str) -> &str {
    let last = reference.rsplit('/').next().unwrap_or(reference);
    if reference.contains('#') { last } else { last.rsplit_once('.').map_or(last, |(stem, _)| stem) }
}
