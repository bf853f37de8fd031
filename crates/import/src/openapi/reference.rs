//! `$ref`: parts of a description that stand elsewhere in it.

use crate::node::Node;
use crate::note::Notes;

/// References that lead to references.
const REFERENCES_MAX: usize = 16;

/// A description in which references are found.
pub(super) struct Document<'n> {
    pub(super) root: &'n Node,
}

impl<'n> Document<'n> {
    pub(super) fn of(root: &'n Node) -> Self {
        Self { root }
    }

    /// What a node says or refers to; `None` if that is not in this file.
    pub(super) fn resolved<'a>(&self, node: &'a Node, notes: &mut Notes) -> Option<&'a Node>
    where
        'n: 'a,
    {
        let mut node = node;
        for _ in 0..REFERENCES_MAX {
            let Some(reference) = node.str_of("$ref") else { return Some(node) };
            let Some(target) = self.target(reference) else {
                notes.add(node.at, format!("{reference:?} is not in this file, what needs it is left out"));
                return None;
            };
            node = target;
        }
        notes.add(node.at, "a reference leads in a circle");
        None
    }

    /// What a reference such as `#/components/schemas/Pet` names.
    fn target(&self, reference: &str) -> Option<&'n Node> {
        let pointer = reference.strip_prefix("#/")?;
        pointer.split('/').try_fold(self.root, |node, part| {
            let key = part.replace("~1", "/").replace("~0", "~").replace("%7B", "{").replace("%7D", "}");
            match key.parse::<usize>() {
                Ok(place) if !node.items().is_empty() => node.items().get(place),
                _ => node.field(&key),
            }
        })
    }
}
