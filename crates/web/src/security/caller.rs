//! The caller of a request, and what they may do.

use std::sync::Arc;

use actix_web::http::header::HeaderName;
use actix_web::{HttpMessage as _, HttpRequest};
use akrida_config::credentials::user_name;
use akrida_state::access::{ANYBODY, RelayKey, Role};
use akrida_state::audit::Author;
use akrida_state::owner::Owner;

use super::client_address::{Client, WORD_OF_MASTER};
use super::credential::Credential;

/// The maximum length of a request's description in the audit.
const WHAT_CHARS_MAX: usize = 200;

/// Who makes a request, and what they may do.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    /// The name of an account, or a name after `sso:`, `pipeline:` or `token:`.
    pub(crate) who: Arc<str>,
    pub(crate) role: Role,
    pub(crate) client: Client,
    /// What was proved with that it is so.
    pub(super) credential: Option<Credential>,
}

impl Caller {
    /// An anonymous client, which did not have to authenticate.
    pub(super) fn anybody(client: Client) -> Self {
        Self { who: ANYBODY.into(), role: Role::Operator, client, credential: None }
    }

    /// Whom the guard has admitted with a request.
    pub(crate) fn from_request(request: &HttpRequest) -> Self {
        request.extensions().get::<Self>().cloned().unwrap_or_else(|| Self::anybody(Client::default()))
    }

    /// Whether they came with a session that was opened without a quorum.
    pub(super) fn is_read_only(&self) -> bool {
        self.credential.as_ref().is_some_and(Credential::is_read_only)
    }

    /// Whether they came with a password or a browser's session, and not with something that a program keeps.
    pub(super) fn is_in_person(&self) -> bool {
        matches!(self.credential, Some(Credential::Session(_) | Credential::Password { .. })) && !self.is_read_only()
    }

    /// As the audit names them, with what they ask for: one short line, whatever a client sent.
    pub(crate) fn author(&self, what: &str) -> Author {
        let what: String = what.chars().map(|c| if c.is_control() { ' ' } else { c }).take(WHAT_CHARS_MAX).collect();
        let is_restricted = self.role == Role::Tester;
        Author { who: Arc::clone(&self.who), from: self.client.to_string().into(), what: what.into(), is_restricted }
    }

    /// As the owner of what they start or save. The `claimed` name counts only without authentication, and if it is valid.
    pub(crate) fn owner(&self, claimed: Option<&str>) -> Owner {
        if self.credential.is_some() {
            return Owner { name: Arc::clone(&self.who), address: None };
        }
        let name = claimed.and_then(|name| user_name(name).ok()).map_or_else(|| Arc::clone(&self.who), Arc::from);
        Owner { name, address: Some(self.client.to_string().into()) }
    }

    /// The headers with which a request for this path is passed on: what it came with, and from where.
    pub(crate) fn headers(&self, path: &str, key: Option<&RelayKey>) -> Vec<(HeaderName, String)> {
        let word = key.map(|key| (HeaderName::from_static(WORD_OF_MASTER), self.client.word(path, key)));
        self.credential.as_ref().map(Credential::header).into_iter().chain(word).collect()
    }
}
