//! Translates the credentials of a collection or request.

use super::Import;
use crate::draft::{Auth, Request};
use crate::node::Node;
use crate::note::Notes;

/// Credentials that are kept as such.
pub(super) fn of(item: &Node, import: &mut Import<'_>, notes: &mut Notes) -> Option<Auth> {
    let auth = item.field("auth")?;
    let kind = auth.str_of("type").unwrap_or_default();
    let mut secret = |name: &str| {
        let value = value_of(auth, kind, name);
        // An empty name is no secret field, so say it with one.
        import.value(if name == "username" { "username" } else { "password" }, &value, auth.at, notes)
    };
    match kind {
        "basic" => Some(Auth::Basic { username: secret("username"), password: secret("password") }),
        "bearer" => Some(Auth::Bearer(secret("token"))),
        "oauth2" => Some(Auth::Bearer(secret("accessToken"))),
        "noauth" | "apikey" | "" => None,
        _ => {
            notes.add(auth.at, format!("credentials of the type {kind:?} are left out"));
            None
        }
    }
}

/// An API key, which is a header or a parameter of the query.
pub(super) fn add_key(item: &Node, request: &mut Request, import: &mut Import<'_>, notes: &mut Notes) {
    let Some(auth) = item.field("auth").filter(|auth| auth.str_of("type") == Some("apikey")) else { return };
    let name = value_of(auth, "apikey", "key");
    let value = import.value("api_key", &value_of(auth, "apikey", "value"), auth.at, notes);
    if value_of(auth, "apikey", "in") == "query" {
        request.query.push((name, value));
    } else {
        let _ = request.add_header(&name, value);
    }
}

/// A setting: of a list of keys and values in format 2.1, of an object in 2.0.
fn value_of(auth: &Node, kind: &str, name: &str) -> String {
    let Some(settings) = auth.field(kind) else { return String::new() };
    let in_list = settings.items().iter().find(|setting| setting.str_of("key") == Some(name));
    let value = in_list.and_then(|setting| setting.field("value")).or_else(|| settings.field(name));
    value.and_then(Node::written).unwrap_or_default()
}
