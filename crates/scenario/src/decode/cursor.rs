//! Steps that the decoding of all objects of a scenario has in common.

pub(super) use akrida_document::cursor::{Cursor, Object};
use akrida_document::node::Entry;
use akrida_document::node::NodeValue;
use akrida_notice::Code;
use akrida_notice::limits::NOTICES_PER_CODE_MAX;
use akrida_text::secret_names::is_secret_name;
use akrida_text::secrets::Secrets;

use super::Decoder;
use super::keys::Keys;

impl<'n> Decoder<'n> {
    /// Reports a problem of a node.
    pub(super) fn problem(&mut self, cursor: &Cursor<'_>, message: impl Into<String>) {
        self.problems.of_node(cursor, mask_credential(cursor, message.into()));
    }

    /// Raises a notice about a node, once however often the node is decoded.
    pub(super) fn raise(&mut self, code: Code, cursor: &Cursor<'_>, message: String) {
        if self.notices.iter().filter(|(_, known)| *known == code).count() <= NOTICES_PER_CODE_MAX {
            self.notices.insert((self.problems.locate(cursor.at(), &cursor.path, message), code));
        }
    }

    /// Reports a node of the wrong kind.
    pub(super) fn wrong_kind(&mut self, cursor: &Cursor<'_>, allowed: &str) {
        self.problem(cursor, format!("found {}, expected {allowed}", cursor.node.described()));
    }

    /// An object with these keys; unknown ones are reported and otherwise ignored.
    pub(super) fn object(&mut self, cursor: &Cursor<'n>, keys: &Keys) -> Option<Object<'n>> {
        self.problems.object(cursor, keys.keys)
    }

    /// Reports a key that is not allowed.
    pub(super) fn unknown_key(&mut self, cursor: &Cursor<'_>, entry: &Entry, allowed: &[&str]) {
        self.problems.unknown_key(cursor, entry, allowed);
    }

    /// The entries of an object whose keys are names that the file chooses.
    pub(super) fn entries(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<&'n [Entry]> {
        self.problems.entries(cursor, what)
    }

    /// Decodes each item, reporting the problems of all of them; `None` when any has one.
    pub(super) fn all<I, T>(
        &mut self,
        items: impl IntoIterator<Item = I>,
        mut decode: impl FnMut(&mut Self, I) -> Option<T>,
    ) -> Option<Vec<T>> {
        let mut complete = true;
        let mut decoded = Vec::new();
        for item in items {
            match decode(self, item) {
                Some(item) => decoded.push(item),
                None => complete = false,
            }
        }
        complete.then_some(decoded)
    }

    /// Decodes the value of a key if it is given: `Some(None)` when it is not.
    pub(super) fn optional<T>(
        &mut self,
        object: &Object<'n>,
        key: &str,
        decode: impl FnOnce(&mut Self, &Cursor<'n>) -> Option<T>,
    ) -> Option<Option<T>> {
        match object.get(key) {
            None => Some(None),
            Some(cursor) => decode(self, &cursor).map(Some),
        }
    }
}

/// A message about a credential must not quote it.
fn mask_credential(cursor: &Cursor<'_>, message: String) -> String {
    let key = cursor.path.rsplit('.').next().unwrap_or_default();
    let is_credential = ["basic", "bearer", "digest"].contains(&key)
        || (is_secret_name(key) && !key.starts_with("secret[") && key != "secret");
    match &cursor.node.value {
        NodeValue::Text(text) if is_credential && !text.starts_with(['$', '{', '/']) && !text.contains("${") => {
            Secrets::from_values([text]).mask(&message).into_owned()
        }
        _ => message,
    }
}
