//! Reads who may sign in to the web UI.

use std::collections::BTreeSet;

use akrida_document::cursor::{Cursor, Object};
use akrida_document::node::NodeValue;
use akrida_state::access::Role;

use super::reader::Reader;
use crate::credentials::{Credentials, HashedCredentials, Proof, WebUser, user_name};
use crate::keys;
use crate::limits::WEB_USERS_MAX;
use crate::secret::Secret;

pub(super) const ROLES: &[(&str, Role)] =
    &[("viewer", Role::Viewer), ("tester", Role::Tester), ("operator", Role::Operator)];

/// Reads the keys `auth_credentials`, `auth_hash` and `auth_users` of `master.web`.
pub(super) fn decode(reader: &mut Reader<'_>, web: &Object<'_>) -> Vec<WebUser> {
    if let [_, (_, hash)] = &web.given(&["auth_credentials", "auth_hash"])[..] {
        reader.problems.of_node(hash, "credentials are already specified; allowed: `auth_credentials` or `auth_hash`");
    }
    let plain = reader.parsed_secret(web, "auth_credentials", "`user:password`", Credentials::parse);
    let hashed = reader.parsed_secret(web, "auth_hash", "`user:hash`", HashedCredentials::parse);
    let mut users: Vec<WebUser> = plain.map(WebUser::from).into_iter().chain(hashed.map(WebUser::from)).collect();
    let Some(cursor) = web.get("auth_users") else { return users };
    let Some(items) = cursor.items().filter(|items| items.len() <= WEB_USERS_MAX) else {
        // What was found may be a password, here and below.
        let message = format!("expected a list of at most {WEB_USERS_MAX} users, each with `name`");
        reader.problems.of_node(&cursor, message);
        return users;
    };
    let mut taken: BTreeSet<String> = users.iter().map(|user| user.name.clone()).collect();
    users.extend(items.iter().filter_map(|item| user(reader, item, &mut taken)));
    users
}

fn user(reader: &mut Reader<'_>, cursor: &Cursor<'_>, taken: &mut BTreeSet<String>) -> Option<WebUser> {
    if !matches!(cursor.node.value, NodeValue::Map(_)) {
        reader.problems.of_node(cursor, "expected an object with a `name`, and a `password` or a `hash`");
        return None;
    }
    let object = reader.problems.object(cursor, keys::WEB_USER.keys)?;
    if object.get("name").is_none() {
        reader.problems.of_node(cursor, "`name` is missing");
    }
    if object.given(&["password", "hash"]).len() != 1 {
        reader.problems.of_node(cursor, "a user has either a `password` or a `hash`");
    }
    let name = reader.parsed(&object, "name", "a name", user_name);
    let (password, hash) = (secret(reader, &object, "password"), secret(reader, &object, "hash"));
    let role = reader.word(&object, "role", ROLES);
    let name = name?;
    if !taken.insert(name.clone()) {
        reader.problems.of_node(cursor, "duplicate user name");
    }
    let proof = match (password, hash) {
        (Some(password), _) => Proof::Password(password),
        (None, hash) => Proof::Hash(hash?),
    };
    Some(WebUser { name, proof, role: role.unwrap_or(Role::Operator) })
}

/// A text that no message repeats.
fn secret(reader: &mut Reader<'_>, object: &Object<'_>, key: &str) -> Option<Secret> {
    let cursor = object.get(key)?;
    match &cursor.node.value {
        NodeValue::Text(text) if !text.is_empty() => Some(Secret::new(text.as_str())),
        _ => {
            reader.problems.of_node(&cursor, "expected a non-empty string; put quotes around a number");
            None
        }
    }
}

/// The word for a role in a file.
pub(crate) fn role_word(role: Role) -> &'static str {
    ROLES.iter().find(|(_, value)| *value == role).map_or("operator", |(word, _)| word)
}
