//! Credentials: `{basic: …}`, `{bearer: …}` or `false`.

use std::time::Duration;

use akrida_document::node::NodeValue;
use akrida_template::Template;
use akrida_text::secret_names::is_secret_name;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{AUTH, AWS, BASIC, OAUTH2};
use super::values::Named;
use crate::auth::OAuth2;
use crate::model::Auth;

impl<'n> Decoder<'n> {
    /// The value of `auth`.
    pub(super) fn auth(&mut self, cursor: &Cursor<'n>) -> Option<Auth> {
        let object = match cursor.node.value {
            NodeValue::Bool(false) => return Some(Auth::Absent),
            NodeValue::Map(_) => self.object(cursor, &AUTH)?,
            _ => {
                self.wrong_kind(cursor, "an object with one of basic, bearer, digest, oauth2, aws, or `false`");
                return None;
            }
        };
        let mut given = object.given(AUTH.keys);
        if given.len() != 1 {
            self.problem(cursor, "expected one of basic, bearer, digest, oauth2, aws");
            return None;
        }
        let (kind, value) = given.pop()?;
        match kind {
            "bearer" => self.template(&value, "a token").inspect(|token| self.note_credential(token)).map(Auth::Bearer),
            "oauth2" => self.oauth2(&value).map(|oauth2| Auth::OAuth2(oauth2.into())),
            "aws" => self.aws(&value).map(|credentials| Auth::Aws(credentials.into())),
            _ => {
                let [username, password] = self.login(&value)?;
                // Some APIs take their key as the user name.
                self.note_credential(if password.source().is_empty() { &username } else { &password });
                Some(if kind == "digest" {
                    Auth::Digest([username, password].into())
                } else {
                    Auth::Basic { username, password }
                })
            }
        }
    }

    fn aws(&mut self, cursor: &Cursor<'n>) -> Option<[Template; 5]> {
        let object = self.object(cursor, &AWS)?;
        self.require_keys(&object, &["access_key", "secret_key", "region", "service"])?;
        let given = self.auth_fields(&object, AWS.keys)?;
        Some(std::array::from_fn(|at| {
            given
                .iter()
                .find(|(key, _)| **key == *AWS.keys[at])
                .map_or_else(|| Template::Literal("".into()), |(_, value)| value.clone())
        }))
    }

    fn oauth2(&mut self, cursor: &Cursor<'n>) -> Option<OAuth2> {
        let object = self.object(cursor, &OAUTH2)?;
        self.require_keys(&object, &["token_url"])?;
        let grant = self.grant(&object);
        let token_url = self.optional(&object, "token_url", |decoder, at| {
            decoder.text(at, "a path or a URL").and_then(|text| decoder.url(at, text))
        });
        let credentials =
            self.auth_fields(&object, &["client_id", "client_secret", "username", "password", "refresh_token"]);
        let scope = self.optional(&object, "scope", |decoder, at| {
            let scopes = decoder.texts(at, "a scope or a list of scopes")?;
            decoder.compile(at, &Vec::from_iter(scopes.into_iter().map(|(_, scope)| scope)).join(" "))
        });
        let params = self.optional(&object, "params", |decoder, at| decoder.fields(at, "an object of form fields"));
        let in_body =
            self.optional(&object, "client_auth", |decoder, at| decoder.word(at, &[("basic", false), ("body", true)]));
        let is_shared =
            self.optional(&object, "per", |decoder, at| decoder.word(at, &[("worker", true), ("user", false)]));
        let default_lifetime = self.optional(&object, "expires_in", Self::token_lifetime);
        let (grant, params) = (Template::Literal(grant?.into()), params?.unwrap_or_default());
        // Extension grants, such as that of RFC 7523, are named among the parameters.
        let names_grant = params.iter().any(|(name, _)| &**name == "grant_type");
        let mut fields = Vec::from_iter((!names_grant).then(|| ("grant_type".into(), grant)));
        fields.extend(credentials?.into_iter().chain(scope?.map(|scope| ("scope".into(), scope))).chain(params));
        Some(OAuth2 {
            token_url: token_url??,
            fields,
            has_client_in_body: in_body?.unwrap_or(false),
            is_shared: is_shared?.unwrap_or(true),
            default_lifetime: default_lifetime?,
        })
    }

    fn token_lifetime(&mut self, cursor: &Cursor<'n>) -> Option<Duration> {
        let lifetime = self.duration(cursor, "a duration such as `5m`", Duration::from_hours(365 * 24))?;
        if lifetime < Duration::from_secs(1) {
            self.wrong_kind(cursor, "at least 1s");
            return None;
        }
        Some(lifetime)
    }

    /// The grant that is named, or else the one whose keys are there.
    fn grant(&mut self, object: &Object<'n>) -> Option<&'static str> {
        const OF_USERS: [(&str, &[&str]); 2] =
            [("password", &["username", "password"]), ("refresh_token", &["refresh_token"])];
        const OF_CLIENTS: (&str, &[&str]) = ("client_credentials", &["client_id"]);
        let words = [OF_CLIENTS, OF_USERS[0], OF_USERS[1]].map(|grant| (grant.0, grant));
        let named = self.optional(object, "grant", |decoder, at| decoder.word(at, &words))?;
        let (grant, keys) = named
            .or_else(|| OF_USERS.into_iter().find(|(_, keys)| !object.given(keys).is_empty()))
            .unwrap_or(OF_CLIENTS);
        if let Some((key, at)) =
            OF_USERS.iter().flat_map(|(_, keys)| object.given(keys)).find(|(key, _)| !keys.contains(key))
        {
            self.problem(&at, format!("`{key}` does not apply to the grant `{grant}`"));
            return None;
        }
        self.require_keys(object, keys).map(|()| grant)
    }

    fn require_keys(&mut self, object: &Object<'n>, keys: &[&str]) -> Option<()> {
        let Some(missing) = keys.iter().find(|key| object.get(key).is_none()) else { return Some(()) };
        self.problem(&object.cursor, format!("expected the key `{missing}`"));
        None
    }

    fn auth_fields(&mut self, object: &Object<'n>, keys: &[&'static str]) -> Option<Named<Template>> {
        self.all(object.given(keys), |decoder, (key, at)| {
            let template = decoder.template(&at, "a text")?;
            if is_secret_name(key) {
                decoder.note_credential(&template);
            }
            Some((key.into(), template))
        })
    }

    fn login(&mut self, cursor: &Cursor<'n>) -> Option<[Template; 2]> {
        let NodeValue::Text(text) = &cursor.node.value else {
            let object = self.object(cursor, &BASIC)?;
            let (Some(username), Some(password)) = (object.get("username"), object.get("password")) else {
                self.problem(cursor, "expected both `username` and `password`");
                return None;
            };
            let username = self.template(&username, "a user name");
            let password = self.template(&password, "a password");
            return Some([username?, password?]);
        };
        let Some(colon) = colon_outside_braces(text) else {
            self.problem(cursor, "expected `user:password` or an object with `username` and `password`");
            return None;
        };
        let username = self.compile(cursor, &text[..colon]);
        let password = self.compile(cursor, &text[colon + 1..]);
        Some([username?, password?])
    }
}

/// Where a text has its first colon that is not part of a template.
fn colon_outside_braces(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    for (at, character) in text.char_indices() {
        match character {
            '{' => depth += 1,
            '}' => depth = depth.saturating_sub(1),
            ':' if depth == 0 => return Some(at),
            _ => {}
        }
    }
    None
}
