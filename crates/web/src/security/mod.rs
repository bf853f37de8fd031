//! Access control of the web port.
//!
//! A user named in the configuration signs in with a password and gets a session; programs have API tokens. Sessions
//! and tokens are in the replicated state, as hashes, so that each master knows them. A master that forwards a request
//! includes its credentials, and the leader verifies them again: no master trusts another one about a caller's
//! identity.
//!
//! - `rules`: what a request needs
//! - `credential`: what a request brings
//! - `guard`: puts the two together, before anything else happens
//! - `policy`: whom the settings admit
//! - `accounts`, `password`: those of the configuration, and how their passwords are checked
//! - `attempts`: how often a client may be wrong
//! - `origin`: from which page of a browser a request comes; `client_address`: from which machine
//! - `login`: signs people in and out; `tokens`: makes and ends API tokens
//! - `sso`: signs people in at the identity provider; `rejection`: when an issuer does not vouch for a caller
//! - `people`: lists and suspends those; `device_login`, `device_codes`: sign a command line in through a browser
//! - `access_digest`: whether masters admit the same callers
//! - `read_only`: sessions that are opened without a quorum

pub(crate) mod access_digest;
mod accounts;
mod attempts;
mod caller;
mod client_address;
mod credential;
mod device_codes;
pub(super) mod device_login;
#[cfg(feature = "ui")]
mod form;
pub(super) mod guard;
pub(super) mod login;
pub(super) mod origin;
mod owner;
pub(super) mod password;
pub(super) mod people;
pub(super) mod policy;
mod read_only;
mod rejection;
pub(super) mod rules;
pub(super) mod sso;
pub(super) mod tokens;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use akrida_config::limits::WEB_HOLD;
use akrida_state::access::{Access, RelayKey, Role, Session};
use akrida_wire::refused::RefusedCallers;
use attempts::Attempts;
pub(super) use caller::Caller;
use client_address::Client;
pub(super) use credential::is_session_cookie;
pub use credential::new_secret;
use device_codes::DeviceCodes;
use policy::{AccessControl, AccessPolicy};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::failure::Failure;
use crate::{limits, metrics};

/// What all threads of a web port know about who may do what.
pub(super) struct Security {
    access: AccessControl,
    /// Wrong join tokens, by the client's network.
    joins: Mutex<Attempts>,
    attempts: Mutex<Attempts>,
    devices: Mutex<DeviceCodes>,
    /// Those for which no issuer has vouched, and that were audited.
    rejections: Mutex<Attempts>,
    /// Those that were rejected, for the log.
    refused: Mutex<RefusedCallers>,
    started: Instant,
    /// Passwords that may be checked at once: each takes tens of megabytes and milliseconds.
    turns: Semaphore,
    /// Seals read-only sessions on a master whose replica has no relay key yet.
    local_key: RelayKey,
}

/// What a request may be refused for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Denied {
    /// The name or the password is wrong; which one is not disclosed.
    Wrong,
    /// There were too many of those; in so many seconds it may be tried again.
    TooMany { seconds: u64 },
    /// Too many others are signing in.
    Busy,
    /// This master does not know the accounts of its cluster yet.
    Incomplete,
}

/// What masters prove themselves with to each other, drawn again.
#[must_use]
pub fn new_relay_key() -> RelayKey {
    RelayKey(credential::random_bytes())
}

impl Security {
    pub(super) fn new(access: AccessControl) -> Self {
        Self {
            access,
            joins: Mutex::default(),
            rejections: Mutex::default(),
            attempts: Mutex::default(),
            devices: Mutex::default(),
            refused: Mutex::default(),
            started: Instant::now(),
            turns: Semaphore::new(limits::PASSWORD_CHECKS_AT_ONCE_MAX),
            local_key: new_relay_key(),
        }
    }

    pub(super) fn policy(&self) -> Arc<AccessPolicy> {
        self.access.current()
    }

    /// # Errors
    /// When too many join tokens of this client were wrong.
    pub(super) fn allow_join(&self, client: &Client) -> Result<(), Failure> {
        let joins = self.joins.lock().unwrap_or_else(PoisonError::into_inner);
        let allowed = joins.allow(&client.to_string(), client.network(), self.started.elapsed());
        allowed.map_err(|wait| Failure::too_many_attempts("wrong join tokens", wait.as_secs() + 1))
    }

    /// Each address is an account of its own, so that nobody can keep others from joining.
    pub(super) fn count_wrong_join(&self, client: &Client) {
        self.log_refusal("(a join token)", client, "wrong");
        let mut joins = self.joins.lock().unwrap_or_else(PoisonError::into_inner);
        // Past the limit, there is nothing more to count.
        let _ = joins.begin(&client.to_string(), client.network(), self.started.elapsed());
    }

    /// The name that is safe to log for a rejected user. The input may be anything, even a password.
    fn name_to_log<'t>(&self, typed: &'t str) -> &'t str {
        if self.policy().accounts.role_of(typed).is_some() { typed } else { "(unknown)" }
    }

    /// What a user may do who has this session; nothing if their password, or the provider's settings, have changed since.
    fn role_in(&self, secret: &str, session: &Session, access: &Access) -> Option<Role> {
        let accounts = &self.policy().accounts;
        let role = match session.sso {
            Some(grant) => accounts.find_role_of_person(&session.user, access, grant.role),
            None => accounts.role_of(&session.user),
        };
        role.filter(|_| access.relay_key().is_some_and(|key| accounts.opened(&session.user, secret, key)))
    }

    /// The secret of a new session of a user whom the configuration admits.
    fn new_session(&self, user: &str, key: &RelayKey) -> Option<String> {
        self.policy().accounts.new_session(user, key)
    }

    /// What a user may do, if they know their password.
    async fn check(&self, user: &str, password: &str, client: &Client) -> Result<Role, Denied> {
        if self.policy().settings.is_incomplete {
            return Err(Denied::Incomplete);
        }
        let checked = self.role_by(user, password, client).await;
        checked.inspect_err(|denied| {
            metrics::signed_in(denied.as_str());
            self.log_refusal(self.name_to_log(user), client, denied.as_str());
        })
    }

    /// Logs a failed authentication; rate-limited, since programs retry.
    fn log_refusal(&self, who: &str, client: &Client, why: &str) {
        let caller = format!("{who} from {client}");
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(times) = refused.note(&caller, why, self.started.elapsed()) {
            tracing::warn!(%who, from = %client, why, times, "authentication failed");
        }
    }

    async fn role_by(&self, user: &str, password: &str, client: &Client) -> Result<Role, Denied> {
        let network = client.network();
        // A locked-out client does not wait for a permit: the delay would reveal whether the password is correct.
        self.attempts().allow(user, network, self.started.elapsed()).map_err(Denied::until)?;
        let known = self.policy().accounts.role_by_earlier_check(user, password);
        let _turn = if known.is_none() { Some(self.turn().await?) } else { None };
        // Not sooner: many right ones at once would count as wrong while they wait.
        let now = self.started.elapsed();
        self.attempts().begin(user, network, now).map_err(Denied::until)?;
        // Another one may have shown meanwhile that it is right.
        let role = match known.or_else(|| self.policy().accounts.role_by_earlier_check(user, password)) {
            Some(role) => role,
            None => self.role_by_password(user, password).await?,
        };
        self.attempts().succeeded(user, network, now);
        Ok(role)
    }

    /// Waits until a password may be checked.
    async fn turn(&self) -> Result<SemaphorePermit<'_>, Denied> {
        match timeout(WEB_HOLD, self.turns.acquire()).await {
            Ok(Ok(turn)) => Ok(turn),
            Ok(Err(_)) | Err(_) => Err(Denied::Busy),
        }
    }

    async fn role_by_password(&self, user: &str, password: &str) -> Result<Role, Denied> {
        let (policy, name, given) = (self.policy(), user.to_owned(), password.to_owned());
        let checked = actix_web::web::block(move || policy.accounts.role_by_password(&name, &given)).await;
        let role = checked.map_err(|_| Denied::Busy)?.ok_or(Denied::Wrong)?;
        // Programs that send their password with each request have signed in once.
        metrics::signed_in("ok");
        Ok(role)
    }

    fn devices(&self) -> std::sync::MutexGuard<'_, DeviceCodes> {
        self.devices.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn attempts(&self) -> std::sync::MutexGuard<'_, Attempts> {
        self.attempts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Denied {
    fn until(wait: Duration) -> Self {
        // Rounded up, so that who waits so long is not too early.
        Self::TooMany { seconds: wait.as_secs() + 1 }
    }

    /// The word for it in metrics.
    fn as_str(&self) -> &'static str {
        match self {
            Self::Wrong => "wrong",
            Self::TooMany { .. } => "too_many",
            Self::Busy | Self::Incomplete => "busy",
        }
    }
}

impl From<Denied> for Failure {
    fn from(denied: Denied) -> Self {
        match denied {
            Denied::Wrong => Self::not_let_in("wrong user name or password"),
            Denied::TooMany { seconds } => Self::too_many_attempts("failed logins", seconds),
            Denied::Incomplete => Self::busy("this master does not have the shared settings of its cluster yet"),
            Denied::Busy => Self::busy("too many concurrent logins"),
        }
    }
}
