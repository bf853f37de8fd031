//! The steps that users of all classes run beside their tasks, unless a class defines its own.

use std::collections::{BTreeMap, BTreeSet};

use super::Decoder;
use super::cursor::Object;
use crate::model::Step;

/// The keys that a document may have for its classes.
const KEYS: &[&str] = &["on_start", "on_stop", "on_unauthorized"];

/// The steps of the document, by key.
pub(super) type DefaultSteps<'n> = BTreeMap<&'static str, Shared<'n>>;

/// Steps of which each class without any of its own has a copy.
pub(super) struct Shared<'n> {
    steps: Vec<Step>,
    /// Their size.
    bytes: usize,
    /// The data feeders that their templates draw from.
    drawn: BTreeSet<&'n str>,
}

impl<'n> Decoder<'n> {
    /// Decodes and stores the document's default steps.
    pub(super) fn note_default_steps(&mut self, document: &Object<'n>) {
        let shared = self.all(document.given(KEYS), |decoder, (key, at)| {
            let (steps, drawn) = decoder.collect_draws(|decoder| decoder.steps(&at));
            Some((key, Shared { steps: steps?, bytes: at.node.bytes(), drawn }))
        });
        self.default_steps = shared.unwrap_or_default().into_iter().collect();
    }

    /// The steps that a class has under a key: its own, or else the document's.
    pub(super) fn class_steps(&mut self, class: &Object<'n>, key: &str) -> Option<Vec<Step>> {
        if let Some(own) = class.get(key) {
            return self.steps(&own);
        }
        let Some(Shared { steps, bytes, drawn }) = self.default_steps.get(key) else { return Some(Vec::new()) };
        let (steps, bytes) = (steps.clone(), *bytes);
        self.names.drawn.extend(drawn);
        self.copied(&class.cursor, bytes)?;
        Some(steps)
    }
}
