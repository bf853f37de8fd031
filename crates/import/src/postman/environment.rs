//! Exported environments and globals of Postman.

use akrida_draft::note::Notes;
use akrida_draft::text::on_one_line;

use super::text_of;
use super::variables::{Scope, Variables};
use crate::node::Node;
use crate::{ImportError, SourceFile, unread};

const IRRELEVANT: &[&str] = &[
    "_postman_*",
    "color",
    "createdAt",
    "description",
    "id",
    "isPublic",
    "name",
    "owner",
    "timestamp",
    "uid",
    "updatedAt",
];

/// Defines the variables of a file.
///
/// # Errors
/// When it is broken or no environment.
pub(super) fn define(file: &SourceFile, variables: &mut Variables, notes: &mut Notes) -> Result<(), ImportError> {
    let document = crate::parse(&file.name, &file.text)?;
    // Postman's API wraps it.
    let environment = document.field("environment").unwrap_or(&document);
    let Some(values) = environment.field("values") else {
        let reason = "not a Postman environment: expected a list under `values`".to_owned();
        return Err(ImportError::Nothing { file: file.name.clone(), reason });
    };
    let is_global = environment.peek("_postman_variable_scope").and_then(Node::str) == Some("globals");
    variables.define(values.items(), if is_global { Scope::Globals } else { Scope::Environment }, Some(&file.name));
    let mut own_notes = Notes::default();
    for entry in values.items().iter().filter(|entry| entry.peek("enabled").and_then(Node::bool) == Some(false)) {
        let name = on_one_line(&text_of(entry, "key"));
        own_notes.add(entry.at, format!("`{name}` is disabled and left out, although newman would use it"));
    }
    unread::report(environment, IRRELEVANT, &mut own_notes);
    own_notes.in_order().into_iter().for_each(|note| notes.add_in(Some(&file.name), note.at, note.message));
    Ok(())
}
