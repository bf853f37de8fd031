//! Internal to Akrida: its interface may change in any release.
//!
//! Translates locustfiles. A file is run symbolically: constants are computed, its functions are inlined, and what
//! depends on chance or on responses becomes templates, variables and steps. A statement, decorator, attribute or
//! argument that is neither translated nor known to be irrelevant gets a note.

mod binding;
mod call;
mod class;
mod client;
mod control;
mod definition;
mod expression;
mod format;
mod irrelevant;
mod library;
mod method;
mod operator;
mod render;
mod response;
mod statement;
mod translator;
mod tree;
mod value;
mod verdict;

use std::collections::BTreeSet;

use akrida_draft::draft::{Draft, Variable};
use akrida_draft::note::Notes;
use binding::Owner;
use translator::{Translator, comment};
use tree::{Node, items};
pub use tree::{SyntaxProblem, tree};
use value::Value;

/// A program for Python 3.8 or later that reads a locustfile from standard input and prints its syntax tree, which
/// [`tree()`] reads. It runs nothing of the file.
pub const PARSER: &str = include_str!("parser.py");

/// The notes that explain why a file is refused.
const REASONS_MAX: usize = 10;

/// Makes a scenario of a syntax tree.
///
/// # Errors
/// When no class of users has a request that can be translated.
pub fn draft(module: &Node, notes: &mut Notes) -> Result<Draft, String> {
    let mut translator = Translator::default();
    translator.run_block(items(&module["body"]).iter().collect());
    translator.shared_identities = translator.identities;
    let mut draft = Draft { comments: translator.take_comments(), ..Draft::default() };
    // Locust runs the classes that have a name at the end of the file.
    let globals = translator.bindings.iter().filter(|(key, _)| key.owner == Owner::Module);
    let classes: BTreeSet<usize> =
        globals.filter_map(|(_, value)| if let Value::Class(class) = **value { Some(class) } else { None }).collect();
    for class in classes {
        match translator.translate_class(class) {
            Some(class) => draft.classes.push(class),
            None => drop(translator.take_comments()),
        }
    }
    if translator.is_exhausted() {
        return Err("the file computes too much to be imported; run it as it is, with -f".to_owned());
    }
    translator.notes.sort();
    translator.notes.dedup();
    if draft.classes.is_empty() {
        let reasons: String =
            translator.notes.iter().take(REASONS_MAX).map(|note| format!("\n  {}", comment(note))).collect();
        return Err(format!("no request could be imported; run the file as it is, with -f{reasons}"));
    }
    let constants = translator.constants.into_iter();
    draft.variables = constants.map(|(name, value)| Variable { name, value, ..Variable::default() }).collect();
    // Notes of parts that were left out stand at the top.
    let mut comments = BTreeSet::new();
    draft.for_each_label(&mut |label| comments.extend([label.clone()]));
    draft.comments.extend(translator.notes.iter().map(comment).filter(|comment| !comments.contains(comment)));
    translator.notes.into_iter().for_each(|(at, message)| notes.add(at, message));
    notes.take();
    Ok(draft)
}
