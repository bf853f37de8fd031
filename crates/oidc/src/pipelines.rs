//! Admits pipelines by a token of their own issuer, such as GitHub Actions or Kubernetes.

use std::collections::BTreeSet;

use akrida_config::oidc::PipelineConfig;
use akrida_text::excerpt::cut_text;
use jsonwebtoken::dangerous::insecure_decode_claims;

use crate::claims::Claims;
use crate::issuer::Issuer;
use crate::limits::NAME_CHARS_MAX;
use crate::{Principal, Rejection};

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
    pub async fn verify(&self, token: &str) -> Result<Principal, Rejection> {
        let trusted = self.find_issuer(token)?;
        trusted.identify(&trusted.issuer.verify(token, &trusted.list_audiences()).await?)
    }

    /// Whether a token is valid by the cached keys.
    #[must_use]
    pub fn is_valid(&self, token: &str) -> bool {
        let verify = |trusted: &TrustedIssuer| trusted.issuer.verify_cached(token, &trusted.list_audiences());
        self.find_issuer(token).ok().and_then(verify).is_some()
    }

    /// The claim is not verified yet: it only chooses among the configured issuers.
    fn find_issuer(&self, token: &str) -> Result<&TrustedIssuer, Rejection> {
        let claims =
            insecure_decode_claims(token).map(Claims).map_err(|_| Rejection::invalid("the token is malformed"))?;
        let trusted = self.0.iter().find(|trusted| claims.text("iss") == Some(&trusted.issuer.config.issuer));
        trusted.ok_or_else(|| Rejection::invalid("the token's issuer is not in `master.web.pipelines`"))
    }
}

impl TrustedIssuer {
    fn list_audiences(&self) -> Vec<&str> {
        self.pipelines.iter().map(|pipeline| &*pipeline.audience).collect()
    }

    fn identify(&self, claims: &Claims) -> Result<Principal, Rejection> {
        let candidates = || self.pipelines.iter().filter(|pipeline| claims.values("aud").contains(&pipeline.audience));
        let find_misfit = |pipeline: &PipelineConfig| {
            pipeline
                .claims
                .iter()
                .find(|(name, patterns)| !claims.matches(name, patterns))
                .map(|(name, _)| format!("`{name}`"))
        };
        let pipeline = candidates().find(|pipeline| find_misfit(pipeline).is_none()).ok_or_else(|| {
            let misfits = Vec::from_iter(BTreeSet::from_iter(candidates().filter_map(find_misfit))).join(" or ");
            Rejection::NoRole {
                name: cut_text(claims.text("sub").unwrap_or_default(), NAME_CHARS_MAX).replace(char::is_control, "?"),
                reason: format!("its claims fit no entry of `master.web.pipelines`, because of {misfits}"),
            }
        })?;
        Ok(Principal { name: pipeline.account(), role: pipeline.role })
    }
}
