//! Whom the web port admits. The shared settings can replace that while it runs.

use std::fmt;
use std::sync::Arc;

use akrida_config::credentials::WebUser;
use akrida_config::network::TrustedProxy;
use akrida_config::oidc::OidcConfig;
use akrida_oidc::Oidc;
use akrida_state::access::{Access, AccessChange};
use tokio::sync::watch;

use super::access_digest::AccessDigest;
use super::accounts::Accounts;

#[derive(Clone, Default, PartialEq, Eq)]
pub struct AccessSettings {
    /// The accounts that have a password.
    pub users: Vec<WebUser>,
    pub oidc: OidcConfig,
    /// Whose word about a client is believed.
    pub trusted_proxies: Vec<TrustedProxy>,
    /// The API token of whoever can read the encryption key on a master's machine.
    pub local_token: Option<String>,
    /// Whether the cluster has accounts that this master does not know yet. Without any, it would admit everybody.
    pub is_incomplete: bool,
}

/// Settings that were found usable.
pub struct AccessPolicy {
    pub(super) settings: AccessSettings,
    pub(super) accounts: Accounts,
    pub(crate) digest: AccessDigest,
    pub(super) oidc: Arc<Oidc>,
}

/// The policy in effect. Clones share it.
#[derive(Clone, Debug)]
pub struct AccessControl(watch::Sender<Arc<AccessPolicy>>);

impl AccessPolicy {
    /// # Errors
    /// When the hash of a password is none, or an issuer's certificates cannot be used.
    pub fn new(settings: AccessSettings) -> Result<Self, String> {
        let AccessSettings { users, oidc, .. } = &settings;
        Ok(Self {
            accounts: Accounts::new(users).map_err(|error| error.to_string())?.with_issuers(oidc),
            digest: AccessDigest::new(users, oidc),
            oidc: Arc::new(Oidc::new(oidc)?),
            settings,
        })
    }

    /// Whether authentication is enabled.
    pub(super) fn asks(&self) -> bool {
        !self.accounts.is_empty() || self.settings.is_incomplete
    }
}

impl AccessControl {
    #[must_use]
    pub fn new(policy: AccessPolicy) -> Self {
        Self(watch::Sender::new(Arc::new(policy)))
    }

    /// Applies to every request from now on. Issuers that stay keep their keys, since they may be down just now.
    pub fn replace(&self, mut policy: AccessPolicy) {
        let old = self.current();
        if old.settings.oidc == policy.settings.oidc {
            policy.oidc = Arc::clone(&old.oidc);
        }
        if old.settings != policy.settings {
            self.0.send_replace(Arc::new(policy));
        }
    }

    /// The next change that brings the issuers' keys in the state up to date.
    #[must_use]
    pub fn find_keys_to_store(&self, access: &Access) -> Option<AccessChange> {
        self.current().oidc.pipelines.find_keys_to_store(access)
    }

    pub(super) fn current(&self) -> Arc<AccessPolicy> {
        Arc::clone(&self.0.borrow())
    }

    /// Keeps the keys of the issuers in effect up to date.
    pub(crate) async fn follow_keys(self) {
        let mut policies = self.0.subscribe();
        loop {
            let oidc = Arc::clone(&policies.borrow_and_update().oidc);
            let following = async {
                oidc.follow_keys().await;
                std::future::pending().await
            };
            tokio::select! {
                () = following => {}
                _ = policies.wait_for(|policy| !Arc::ptr_eq(&policy.oidc, &oidc)) => {}
            }
        }
    }
}

impl fmt::Debug for AccessSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccessSettings").field("users", &self.users).finish_non_exhaustive()
    }
}

impl fmt::Debug for AccessPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.settings.fmt(f)
    }
}
