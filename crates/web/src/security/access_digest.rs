//! Notices masters that admit different callers. Each judges by its own configuration, so access would depend on who leads.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use actix_web::HttpRequest;
use akrida_api::FORWARDED_BY;
use akrida_config::credentials::WebUser;
use akrida_config::oidc::OidcConfig;
use akrida_model::limits::MASTERS_MAX;
use akrida_text::one_line::one_line;
use serde_json::json;
use sha2::{Digest, Sha256};

/// The header in which a master forwards its digest.
pub(crate) const HEADER: &str = "x-akrida-access";

/// Covers no secret.
pub(crate) struct AccessDigest {
    pub(crate) own: String,
    logged: Mutex<BTreeSet<String>>,
}

impl AccessDigest {
    pub(super) fn new(users: &[WebUser], oidc: &OidcConfig) -> Self {
        let users = BTreeSet::from_iter(users.iter().map(|user| (&user.name, user.role)));
        let provider = oidc.provider.as_ref().map(|one| {
            let lifetimes = (one.session_lifetime.as_secs(), one.token_lifetime_days);
            json!([one.issuer, one.client_id, one.name_claim, one.roles_claim, one.roles, lifetimes])
        });
        let pipelines = oidc.pipelines.iter();
        let pipelines = pipelines.map(|one| json!([one.name, one.issuer.issuer, one.audience, one.claims, one.role]));
        let digest = Sha256::digest(json!([users, provider, Vec::from_iter(pipelines)]).to_string());
        Self { own: digest[..8].iter().map(|byte| format!("{byte:02x}")).collect(), logged: Mutex::default() }
    }

    /// A warning if the master that forwarded this request has another one. It is logged once.
    pub(crate) fn compare(&self, request: &HttpRequest) -> Option<String> {
        let header = |name| request.headers().get(name)?.to_str().ok();
        header(HEADER).filter(|digest| *digest != self.own)?;
        let warning = format!(
            "{} has other users, oidc or pipelines under master.web than the leader; give all masters the same",
            one_line(header(FORWARDED_BY)?)
        );
        let mut logged = self.logged.lock().unwrap_or_else(PoisonError::into_inner);
        if logged.len() < MASTERS_MAX && logged.insert(warning.clone()) {
            tracing::warn!("{warning}");
        }
        Some(warning)
    }
}
