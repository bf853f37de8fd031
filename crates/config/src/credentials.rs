//! The credentials of people and programs: passwords, their hashes, and certificates.

use std::path::PathBuf;

use akrida_state::access::Role;
use akrida_text::line_break::without_line_break;

use crate::limits;
use crate::secret::Secret;

/// The credentials in the reference configuration, which are therefore public.
const SAMPLE: (&str, &str) = ("admin", "secure_password");

/// A name and a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credentials {
    /// The name; no colon in it.
    pub user: String,
    pub password: Secret,
}

/// A name and what a password is checked against.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HashedCredentials {
    /// The name; no colon in it.
    pub user: String,
    /// The hash of the password, in the form that the web server writes and reads.
    pub hash: Secret,
}

/// A user who may log in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebUser {
    /// The name; no colon in it.
    pub name: String,
    /// What a user's password is checked against.
    pub proof: Proof,
    /// What they may do.
    pub role: Role,
}

/// What a password is compared with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The password itself.
    Password(Secret),
    /// Its hash, as `akrida hash-password` makes it.
    Hash(Secret),
}

impl WebUser {
    /// Whether these are the name and password of the reference configuration.
    #[must_use]
    pub fn is_the_sample(&self) -> bool {
        matches!(&self.proof, Proof::Password(password) if (self.name.as_str(), password.expose()) == SAMPLE)
    }
}

impl From<Credentials> for WebUser {
    fn from(Credentials { user, password }: Credentials) -> Self {
        Self { name: user, proof: Proof::Password(password), role: Role::Operator }
    }
}

impl From<HashedCredentials> for WebUser {
    fn from(HashedCredentials { user, hash }: HashedCredentials) -> Self {
        Self { name: user, proof: Proof::Hash(hash), role: Role::Operator }
    }
}

/// The name of a user who may log in.
///
/// # Errors
/// What is wrong with it.
pub fn user_name(text: &str) -> Result<String, String> {
    let is_short = (1..=limits::USER_NAME_CHARS_MAX).contains(&text.chars().count());
    if is_short && text.trim() == text && !text.contains(|c: char| c == ':' || c.is_control()) {
        return Ok(text.to_owned());
    }
    Err(format!("invalid user name; allowed: 1 to {} characters, no colon", limits::USER_NAME_CHARS_MAX))
}

impl Credentials {
    /// Reads `user:password`.
    ///
    /// # Errors
    /// What is wrong, without the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (user, password) = user_and_rest(text, "password")?;
        Ok(Self { user: user.to_owned(), password: Secret::new(password) })
    }
}

impl HashedCredentials {
    /// Reads `user:hash`.
    ///
    /// # Errors
    /// What is wrong, without the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (user, hash) = user_and_rest(text, "hash")?;
        Ok(Self { user: user.to_owned(), hash: Secret::new(hash) })
    }
}

fn user_and_rest<'t>(text: &'t str, rest_name: &str) -> Result<(&'t str, &'t str), String> {
    match without_line_break(text).split_once(':') {
        Some((user, rest)) if !user.is_empty() && !rest.is_empty() => {
            user_name(user)?;
            Ok((user, rest))
        }
        _ => Err(format!("invalid credentials, expected `user:{rest_name}`")),
    }
}

/// What the web port of a master proves to browsers who it is with, in PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebTlsFiles {
    /// The certificate and those that lead from it to one that browsers know.
    pub certificate: PathBuf,
    pub key: PathBuf,
}

/// The files of mutual TLS between masters and workers, all in PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    /// The authority that all certificates of the cluster are signed by.
    pub ca: PathBuf,
    /// The own certificate chain.
    pub certificate: PathBuf,
    pub key: PathBuf,
}
