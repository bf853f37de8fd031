//! Admits pipelines by a token of their own issuer, such as GitHub Actions or Kubernetes.

use std::collections::BTreeSet;

use akrida_api::AccessFinding;
use akrida_config::oidc::PipelineConfig;
use akrida_config::owner_claims::Reach;
use akrida_state::access::{Access, AccessChange};
use akrida_text::excerpt::cut_text;
use futures_util::future::join_all;
use jsonwebtoken::dangerous::insecure_decode_claims;

use crate::claims::Claims;
use crate::issuer::{Issuer, is_same_issuer};
use crate::limits::NAME_CHARS_MAX;
use crate::{Principal, Rejection, to_finding};

#[derive(Debug, Default)]
pub struct Pipelines(Vec<TrustedIssuer>);

#[derive(Debug)]
struct TrustedIssuer {
    issuer: Issuer,
    /// In the order of the configuration.
    pipelines: Vec<PipelineConfig>,
}

impl Pipelines {
    pub(crate) fn new(pipelines: &[PipelineConfig]) -> Result<Self, String> {
        let mut trusted: Vec<TrustedIssuer> = Vec::new();
        for pipeline in pipelines {
            if let Some(known) = trusted.iter_mut().find(|known| known.issuer.config == pipeline.issuer) {
                known.pipelines.push(pipeline.clone());
            } else {
                let issuer = Issuer::new(pipeline.issuer.clone());
                let issuer = issuer.map_err(|error| format!("pipeline {}: {error}", pipeline.name))?;
                trusted.push(TrustedIssuer { issuer, pipelines: vec![pipeline.clone()] });
            }
        }
        Ok(Self(trusted))
    }

    pub(crate) fn issuers(&self) -> impl Iterator<Item = &Issuer> {
        self.0.iter().map(|trusted| &trusted.issuer)
    }

    /// Whether a bearer token is a JWT, which no API token is.
    #[must_use]
    pub fn is_jwt(token: &str) -> bool {
        token.split('.').count() == 3
    }

    /// The first pipeline that a token fits.
    ///
    /// # Errors
    /// When there is none.
    pub async fn verify(&self, token: &str, access: &Access) -> Result<Principal, Rejection> {
        let trusted = self.find_issuer(&read_unverified(token)?)?;
        identify(&trusted.pipelines, &trusted.verify(token, access).await?)
    }

    /// The same by the keys that are known.
    #[must_use]
    pub fn verify_cached(&self, token: &str, access: &Access) -> Option<Principal> {
        let trusted = self.find_issuer(&read_unverified(token).ok()?).ok()?;
        let claims = trusted.issuer.cached_or_stored(Some(access))?.verify(token, &trusted.list_audiences());
        identify(&trusted.pipelines, &claims.ok()?).ok()
    }

    /// The next change that brings the stored keys up to date.
    #[must_use]
    pub fn find_keys_to_store(&self, access: &Access) -> Option<AccessChange> {
        self.issuers().find_map(|issuer| issuer.find_keys_to_store(access))
    }

    /// Fetches the keys of each issuer, and judges each entry.
    pub(crate) async fn check(&self) -> Vec<AccessFinding> {
        let fetched = join_all(self.issuers().map(async |issuer| {
            let keys = issuer.fetch().await.map(|_| "it publishes its keys".to_owned());
            to_finding(format!("issuer {}", issuer.config.issuer), keys)
        }));
        let open = self.0.iter().flat_map(|trusted| &trusted.pipelines).filter_map(|pipeline| {
            let (cause, remedy) = pipeline.describe_reach()?;
            let is_ok = pipeline.find_reach() == Reach::WholeIssuer;
            Some(AccessFinding { subject: "claims".to_owned(), is_ok, text: format!("{cause}; {remedy}") })
        });
        fetched.await.into_iter().chain(open).collect()
    }

    /// Whether a token is valid, and which entry it fits. One that has expired is compared all the same.
    pub(crate) async fn explain(&self, token: &str, claims: &Claims, access: &Access) -> Vec<AccessFinding> {
        let trusted = match self.find_issuer(claims) {
            Ok(trusted) => trusted,
            Err(rejection) => {
                let text = format!("{rejection}: {}", describe_values(claims, "iss"));
                return vec![AccessFinding { subject: "token".to_owned(), is_ok: false, text }];
            }
        };
        let validity = trusted.verify(token, access).await.map(|_| "it is valid".to_owned());
        let explain = |pipeline: &PipelineConfig| {
            let misfit = find_misfit(pipeline, claims).map(|misfit| match misfit {
                Misfit::Claim(name, allowed) => format!("{}; allowed: {allowed:?}", describe_values(claims, name)),
                Misfit::Disabled => "the token's claims fit, but the entry admits nobody".to_owned(),
            });
            let (subject, is_ok) = (format!("pipeline {}", pipeline.name), misfit.is_none());
            AccessFinding { subject, is_ok, text: misfit.unwrap_or_else(|| format!("it fits, as {}", pipeline.role)) }
        };
        let all = Vec::from_iter(trusted.pipelines.iter().map(explain));
        let entries = all.iter().find(|finding| finding.is_ok).map_or(&all[..], std::slice::from_ref);
        [&[to_finding("token".to_owned(), validity)], entries].concat()
    }

    pub(crate) fn has_issuer_of(&self, claims: &Claims) -> bool {
        self.find_issuer(claims).is_ok()
    }

    /// The claim is not verified yet: it only chooses among the configured issuers.
    fn find_issuer(&self, claims: &Claims) -> Result<&TrustedIssuer, Rejection> {
        let named = claims.text("iss").unwrap_or_default();
        let alike = self.0.iter().filter(|trusted| is_same_issuer(named, &trusted.issuer.config.issuer));
        let trusted = alike.min_by_key(|trusted| trusted.issuer.config.issuer != named);
        trusted.ok_or_else(|| Rejection::invalid("the token's issuer is not in `master.web.pipelines`"))
    }
}

impl TrustedIssuer {
    fn list_audiences(&self) -> Vec<&str> {
        self.pipelines.iter().map(|pipeline| &*pipeline.audience).collect()
    }

    async fn verify(&self, token: &str, access: &Access) -> Result<Claims, Rejection> {
        self.issuer.verify(token, Some(access), &self.list_audiences()).await
    }
}

/// Why an entry does not admit a token.
enum Misfit<'p> {
    /// A claim, and the patterns for it.
    Claim(&'p str, &'p [String]),
    /// It would admit strangers too.
    Disabled,
}

pub(crate) fn read_unverified(token: &str) -> Result<Claims, Rejection> {
    insecure_decode_claims(token).map(Claims).map_err(|_| Rejection::invalid("the token is malformed"))
}

fn find_misfit<'p>(pipeline: &'p PipelineConfig, claims: &Claims) -> Option<Misfit<'p>> {
    if !claims.values("aud").contains(&pipeline.audience) {
        return Some(Misfit::Claim("aud", std::slice::from_ref(&pipeline.audience)));
    }
    let other = pipeline.claims.iter().find(|(name, patterns)| !claims.matches(name, patterns));
    let is_disabled = || matches!(pipeline.find_reach(), Reach::Strangers { .. });
    other.map(|(name, patterns)| Misfit::Claim(name, patterns)).or_else(|| is_disabled().then_some(Misfit::Disabled))
}

fn identify(pipelines: &[PipelineConfig], claims: &Claims) -> Result<Principal, Rejection> {
    let mut causes = BTreeSet::new();
    for pipeline in pipelines {
        match find_misfit(pipeline, claims) {
            None => return Ok(Principal { name: pipeline.account(), role: pipeline.role }),
            Some(Misfit::Claim("aud", _)) if !pipeline.claims.contains_key("aud") => {}
            Some(Misfit::Claim(name, _)) => _ = causes.insert(format!("`{name}`")),
            Some(Misfit::Disabled) => {
                _ = causes.insert("an entry that names no owner, and so admits nobody".to_owned())
            }
        }
    }
    let causes = Vec::from_iter(causes).join(" or ");
    Err(Rejection::NoRole {
        name: cut_text(&claims.single("sub").unwrap_or_default(), NAME_CHARS_MAX).replace(char::is_control, "?"),
        reason: format!("its claims fit no entry of `master.web.pipelines`, because of {causes}"),
    })
}

fn describe_values(claims: &Claims, name: &str) -> String {
    match &claims.values(name)[..] {
        [] => format!("the token has no claim `{name}`"),
        values => format!("`{name}` is {:?}", cut_text(&values.join(", "), NAME_CHARS_MAX)),
    }
}

#[cfg(test)]
mod tests;
