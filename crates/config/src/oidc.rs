//! Who may sign in without a password: people at an identity provider, and pipelines with a token of their issuer.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use akrida_model::receiver::parse_url;
use akrida_state::access::{PIPELINE_PREFIX, Role};
use url::{Host, Url};

use crate::owner_claims::{Reach, find_reach};
use crate::secret::Secret;

/// `master.web.oidc` and `master.web.pipelines`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OidcConfig {
    pub provider: Option<ProviderConfig>,
    pub pipelines: Vec<PipelineConfig>,
}

/// `master.web.oidc`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProviderConfig {
    /// As in its tokens. Discovery corrects a slash at its end.
    pub issuer: String,
    pub client_id: String,
    /// A public client has none.
    pub client_secret: Option<Secret>,
    /// The login page, as browsers reach it.
    pub redirect_url: Url,
    /// Those beside `openid`.
    pub scopes: Vec<String>,
    pub name_claim: String,
    pub roles_claim: String,
    /// Patterns for the values of that claim.
    pub roles: BTreeMap<Role, Vec<String>>,
    pub session_lifetime: Duration,
    /// The most for an API token that a person makes.
    pub token_lifetime_days: u32,
    /// Certificates that are trusted in addition to the system's.
    pub ca: Option<PathBuf>,
    /// The URL of an HTTP proxy, which may have a password.
    pub proxy: Option<Secret>,
}

/// One entry of `master.web.pipelines`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PipelineConfig {
    pub name: String,
    pub issuer: IssuerConfig,
    pub audience: String,
    /// A token must fit one pattern of each claim.
    pub claims: BTreeMap<String, Vec<String>>,
    pub role: Role,
}

/// An issuer of tokens, and how its keys are fetched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuerConfig {
    /// As in its tokens. Discovery corrects a slash at its end.
    pub issuer: String,
    /// Takes the place of discovery.
    pub keys_url: Option<Url>,
    /// Has the bearer token for fetching them.
    pub token_file: Option<PathBuf>,
    /// Certificates that are trusted in addition to the system's.
    pub ca: Option<PathBuf>,
    /// The URL of an HTTP proxy, which may have a password.
    pub proxy: Option<Secret>,
}

impl PipelineConfig {
    /// Its name as an owner and in the audit log.
    #[must_use]
    pub fn account(&self) -> String {
        format!("{PIPELINE_PREFIX}{}", self.name)
    }

    #[must_use]
    pub fn find_reach(&self) -> Reach {
        find_reach(&self.issuer.issuer, &self.claims)
    }

    /// What is wrong with its claims, and what to write.
    #[must_use]
    pub fn describe_reach(&self) -> Option<(String, String)> {
        let Self { name, issuer: IssuerConfig { issuer, .. }, .. } = self;
        let (cause, claim) = match self.find_reach() {
            Reach::Owners => return None,
            Reach::WholeIssuer => (
                format!("pipeline {name} may admit any project of {issuer}"),
                "`sub`, `repository` or `project_path`".to_owned(),
            ),
            Reach::Strangers { claim } => (
                format!("pipeline {name} admits nobody, because the tokens of strangers at {issuer} would fit"),
                format!("`{claim}`"),
            ),
        };
        Some((cause, format!("add {claim} to its claims, with no `*` in the owner")))
    }
}

/// A URL from which keys or tokens may be taken.
///
/// # Errors
/// When it is none, or could be read and changed on its way.
pub fn parse_secure_url(text: &str) -> Result<Url, String> {
    let url = parse_url(text)?;
    let is_loopback = match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    };
    if !url.username().is_empty() || url.password().is_some() {
        return Err("a URL with credentials is not allowed here".to_owned());
    }
    if url.scheme() != "https" && !is_loopback {
        return Err("expected https://; http:// is allowed only on loopback".to_owned());
    }
    Ok(url)
}
