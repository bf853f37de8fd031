//! Internal to Akrida: its interface may change in any release.
//!
//! OpenID Connect: people sign in at a [`Provider`], and [`Pipelines`] bring a token of their own issuer. `oauth2` begins
//! the code flow, and `jsonwebtoken` verifies signatures. No error has a token or a code in it.

mod attempt;
mod claims;
mod issuer;
mod key_set;
mod limits;
mod person;
mod pipelines;
mod provider;
mod redemption;
mod signature;

use akrida_api::AccessFinding;
use akrida_config::oidc::OidcConfig;
use akrida_state::access::Access;
use akrida_state::people::GrantedRole;
use futures_util::future::{join_all, join3};

pub use self::attempt::Attempt;
pub use self::pipelines::Pipelines;
pub use self::provider::Provider;

/// The issuers that a master trusts.
#[derive(Debug, Default)]
pub struct Oidc {
    pub provider: Option<Provider>,
    pub pipelines: Pipelines,
}

/// A pipeline that an issuer vouches for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    /// With the prefix of its kind, so that it is no account's name.
    pub name: String,
    pub role: akrida_state::access::Role,
}

/// A person whom the provider vouches for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedIn {
    /// With the prefix of its kind.
    pub name: String,
    /// Their account at the provider, which outlasts a name, after that of the provider.
    pub subject: String,
    /// Or why they have none.
    pub role: Result<GrantedRole, String>,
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

    /// Tries the configuration against its issuers, and a token against the configuration.
    pub async fn check(&self, token: Option<&str>, access: &Access) -> Vec<AccessFinding> {
        let of_token = join_all(token.map(|token| self.explain(token, access)));
        let (of_provider, of_pipelines, of_token) =
            join3(join_all(self.provider.iter().map(Provider::check)), self.pipelines.check(), of_token).await;
        [of_provider, of_pipelines, of_token.concat()].concat()
    }

    async fn explain(&self, token: &str, access: &Access) -> Vec<AccessFinding> {
        let Ok(claims) = pipelines::read_unverified(token) else {
            return vec![to_finding("token".to_owned(), Err(Rejection::invalid("it is no JSON Web Token")))];
        };
        let provider = self.provider.as_ref().filter(|Provider { config, .. }| {
            issuer::is_same_issuer(claims.text("iss").unwrap_or_default(), &config.issuer)
                && (claims.values("aud").contains(&config.client_id) && claims.has("nonce")
                    || !self.pipelines.has_issuer_of(&claims))
        });
        match provider {
            Some(provider) => provider.explain(token, &claims).await,
            None => self.pipelines.explain(token, &claims, access).await,
        }
    }
}

fn to_finding(subject: String, outcome: Result<String, Rejection>) -> AccessFinding {
    AccessFinding { subject, is_ok: outcome.is_ok(), text: outcome.unwrap_or_else(|rejection| rejection.to_string()) }
}
