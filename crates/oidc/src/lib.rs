//! Internal to Akrida: its interface may change in any release.
//!
//! OpenID Connect: people sign in at a [`Provider`], and [`Pipelines`] bring a token of their own issuer. `oauth2` makes
//! the requests of the code flow, and `jsonwebtoken` validates tokens. No error has a token or a code in it.

mod attempt;
mod claims;
mod issuer;
mod key_set;
mod limits;
mod person;
mod pipelines;
mod provider;
mod signature;

use akrida_config::oidc::OidcConfig;
use futures_util::future::join_all;

pub use self::attempt::Attempt;
pub use self::pipelines::Pipelines;
pub use self::provider::Provider;

/// The issuers that a master trusts.
#[derive(Debug, Default)]
pub struct Oidc {
    pub provider: Option<Provider>,
    pub pipelines: Pipelines,
}

/// Whom an issuer vouches for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    /// With the prefix of its kind, so that it is no account's name.
    pub name: String,
    pub role: akrida_state::access::Role,
}

/// Why a caller is not admitted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// What the caller brings is wrong.
    #[error("{0}")]
    Invalid(String),
    /// The issuer vouches for a caller to whom the configuration gives no role.
    #[error("{name} has no role here: {reason}")]
    NoRole { name: String, reason: String },
    /// The issuer does not answer, or not as the protocol says.
    #[error("the identity provider is unavailable: {0}")]
    Unavailable(String),
}

impl Rejection {
    fn invalid(reason: impl Into<String>) -> Self {
        Self::Invalid(reason.into())
    }
}

impl Oidc {
    /// Reads certificates, and asks no issuer yet.
    ///
    /// # Errors
    /// When certificates cannot be used.
    pub fn new(config: &OidcConfig) -> Result<Self, String> {
        let provider = config.provider.as_ref().map(Provider::new).transpose()?;
        Ok(Self { provider, pipelines: Pipelines::new(&config.pipelines)? })
    }

    /// Keeps the keys of all issuers up to date. It ends only if there is no issuer.
    pub async fn follow_keys(&self) {
        let issuers = self.provider.iter().map(Provider::issuer).chain(self.pipelines.issuers());
        join_all(issuers.map(issuer::Issuer::follow)).await;
    }
}
