//! Logins, sessions, API tokens and the audit over HTTP.

use akrida_state::access::{ApiToken, Role, Session};
use akrida_state::audit::Audited;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::openapi::of_core;

/// Signs a user in.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Login {
    /// An account of the masters' configuration.
    pub user: String,
    /// The password of that account, in plain text.
    pub password: String,
}

/// The ways in which people can sign in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LoginMethods {
    /// Whether any account has a password.
    pub has_passwords: bool,
    /// The login page to which the identity provider returns browsers; null without single sign-on.
    pub sso_login_url: Option<String>,
    /// The id of the cluster, by which a client finds the credential that it has stored; absent until there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
}

/// Begins single sign-on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BeginSso {
    /// The page that the browser wants afterwards, relative to the login page.
    #[serde(default)]
    pub next: String,
}

/// An attempt of single sign-on.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SsoBegun {
    /// Where the browser signs in.
    pub url: String,
    /// A secret that the browser keeps until it returns.
    pub attempt: String,
}

/// Finishes single sign-on.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FinishSso {
    /// The secret that the browser has kept.
    pub attempt: String,
    /// The parameter `state` of the provider's redirect.
    pub state: String,
    /// The parameter `code` of that redirect.
    pub code: String,
}

/// Who makes a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Identity {
    /// The name of an account, or a name after `sso:`, `pipeline:` or `token:`; `anonymous` if authentication is disabled.
    pub name: String,
    /// The role that limits what the caller may do.
    #[schema(schema_with = of_core::role)]
    pub role: Role,
    /// Whether people have to sign in, and so can sign out.
    pub may_sign_out: bool,
    /// Present for a session that was opened without a quorum: it is a viewer's, and ends with the outage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_read_only: bool,
    /// The caller's address, present if authentication is disabled: the `owner` of their runs ends with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

impl Identity {
    /// A user who has signed in.
    #[must_use]
    pub fn new(name: &str, role: Role) -> Self {
        Self { name: name.to_owned(), role, may_sign_out: true, is_read_only: false, address: None }
    }

    /// A user who has signed in without a quorum.
    #[must_use]
    pub fn read_only(name: &str) -> Self {
        Self { is_read_only: true, ..Self::new(name, Role::Viewer) }
    }
}

/// Makes an API token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MakeToken {
    /// Its name; no other token has it. That of a tester or viewer is listed after their own name and a colon.
    pub name: String,
    /// The role of requests that carry the token.
    #[schema(schema_with = of_core::role)]
    pub role: Role,
    /// How many days the token is valid; without this it never expires, or after `token_lifetime_days` with single sign-on.
    #[serde(default)]
    pub days: Option<u32>,
}

/// A new API token. This is the only response that has its secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MadeToken {
    /// The name under which the token is listed and revoked.
    pub name: String,
    /// The secret, to be sent as `Authorization: Bearer`.
    pub token: String,
    /// How many days it is valid; absent if it never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<u32>,
}

/// Names an API token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NamedToken {
    /// The name under which the token is listed and revoked.
    pub name: String,
}

/// Names a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NamedUser {
    /// The name with which they sign in.
    pub user: String,
}

/// The answer to ending the sessions of a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionsEnded {
    /// Always true.
    pub done: bool,
    /// How many sessions had exactly this name.
    #[serde(default)]
    pub ended: u64,
}

/// An API token in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenListed {
    /// The name under which the token is listed and revoked.
    pub name: String,
    /// The role of requests that carry the token.
    #[schema(schema_with = of_core::role)]
    pub role: Role,
    /// The account or token that created it.
    pub made_by: String,
    /// When, in milliseconds since the Unix epoch.
    pub made_unix_ms: u64,
    /// When it ends; never if `None`.
    pub expires_unix_ms: Option<u64>,
    /// `tester` for a token of that role, whose `role` is `operator` for clients that know only two roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub restricted_to: Option<Role>,
}

impl TokenListed {
    /// A token as it is listed.
    #[must_use]
    pub fn new(name: &str, token: &ApiToken) -> Self {
        let restricted_to = Some(token.role).filter(|role| *role == Role::Tester);
        Self {
            name: name.to_owned(),
            role: restricted_to.map_or(token.role, |_| Role::Operator),
            restricted_to,
            made_by: token.made_by.to_string(),
            made_unix_ms: token.made_ms,
            expires_unix_ms: token.expires_ms,
        }
    }
}

/// A user who is signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionListed {
    /// The account that signed in.
    pub user: String,
    /// The address of the client that signed in.
    pub from: String,
    /// Since when, in milliseconds since the Unix epoch.
    pub since_unix_ms: u64,
    /// When it was last used, to some minutes.
    pub used_unix_ms: u64,
    /// The name of the machine, for a session of `akrida login`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
}

impl SessionListed {
    /// A session as it is listed.
    #[must_use]
    pub fn from_session(session: &Session) -> Self {
        Self {
            user: session.user.to_string(),
            from: session.from.to_string(),
            since_unix_ms: session.since_ms,
            used_unix_ms: session.used_ms,
            machine: session.command_line.as_ref().map(|command_line| command_line.machine.to_string()),
        }
    }
}

/// A person who has signed in at the identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PersonListed {
    /// Their name, after `sso:`.
    pub user: String,
    /// The role that their sessions have now; null if they have none.
    #[schema(value_type = Option<String>)]
    pub role: Option<Role>,
    /// The claim and the value that gave it, or why there is none.
    pub source: String,
    /// Their last sign-in, in milliseconds since the Unix epoch; null if it was before release 0.5.0.
    pub signed_in_unix_ms: Option<u64>,
    /// Whether an operator has taken their access away.
    pub is_suspended: bool,
}

/// Tries the settings of single sign-on.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CheckAccess {
    /// A pipeline's token or a person's ID token, to compare with them.
    #[serde(default)]
    pub token: Option<String>,
}

/// One result of trying them. It has no token in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessFinding {
    /// What was tried, such as an issuer or an entry.
    pub subject: String,
    /// Whether it works.
    pub is_ok: bool,
    /// What came of it.
    pub text: String,
}

/// Something that was done, or refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditListed {
    /// Its number: 1 for the first one ever.
    pub number: u64,
    /// When, in milliseconds since the Unix epoch.
    pub unix_ms: u64,
    /// The account or token that made the request.
    pub who: String,
    /// The address of the client.
    pub from: String,
    /// The action that was requested.
    pub what: String,
    /// What exactly, such as the run; may be empty.
    pub detail: String,
    /// Why it was refused; `None` if it was done.
    pub refusal: Option<String>,
}

impl AuditListed {
    /// An action as it is listed.
    #[must_use]
    pub fn from_audited(audited: &Audited) -> Self {
        Self {
            number: audited.number,
            unix_ms: audited.time_ms,
            who: audited.author.who.to_string(),
            from: audited.author.from.to_string(),
            what: audited.author.what.to_string(),
            detail: audited.detail.to_string(),
            refusal: audited.refusal.as_deref().map(str::to_owned),
        }
    }
}
