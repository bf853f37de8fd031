//! Sessions, API tokens, and the key with which masters prove themselves to each other.
//!
//! Of a secret that a client else keeps, only a hash is here. People and their passwords are in the configuration of
//! the masters.

mod sign_ins;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use akrida_model::layout;
use serde::{Deserialize, Serialize};

use crate::audit::Author;
use crate::cluster_version::{RELEASE_0_3, RELEASE_0_5};
use crate::command::Refusal;
pub use crate::people::Role;
use crate::people::{GrantedRole, Person};
pub use crate::secret_hash::SecretHash;
use crate::{ClusterState, limits};

/// Precedes the name of a token where that of an account could stand.
pub const TOKEN_PREFIX: &str = "token:";

/// Precedes the name of a person who has signed in at the identity provider.
pub const SSO_PREFIX: &str = "sso:";

/// Precedes the name of a pipeline that brings a token of its own issuer.
pub const PIPELINE_PREFIX: &str = "pipeline:";

/// The name of whoever can read the encryption key on a master's machine.
pub const LOCAL_OPERATOR: &str = "local:operator";

/// The name of every caller on a cluster without accounts.
pub const ANYBODY: &str = "anonymous";

/// The HMAC key that authenticates the client details which masters forward. Every replica of the state has it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayKey(pub [u8; 32]);

impl std::fmt::Debug for RelayKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("***")
    }
}

/// A user who is signed in.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Session {
    pub user: Arc<str>,
    pub from: Arc<str>,
    /// Since when, in milliseconds since the Unix epoch.
    pub since_ms: u64,
    /// When it was last used, to some minutes.
    pub used_ms: u64,
    /// Present if the user is not in the configuration, but has signed in at the identity provider.
    #[serde(default)]
    pub sso: Option<SsoGrant>,
    /// Present if it is not a browser's, but was opened for `akrida login`.
    #[serde(default)]
    pub command_line: Option<CommandLine>,
}

layout!(Session { user, from, since_ms, used_ms } since 7 { sso } since 8 { command_line });

/// A command line that a user has confirmed in a browser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandLine {
    /// The name that its machine has given itself.
    pub machine: Arc<str>,
    /// The address from which it has asked.
    pub from: Arc<str>,
    /// What it knows its login by, until it has its credential.
    pub attempt: SecretHash,
}

/// The public keys of a pipeline's issuer, for masters that start while it is down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuerKeys {
    /// The issuer as its tokens name it.
    pub issuer: Arc<str>,
    /// A JWK set.
    pub json: Arc<str>,
    /// In milliseconds since the Unix epoch.
    pub fetched_ms: u64,
}

/// What a session of single sign-on allows, and for how long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SsoGrant {
    pub role: Role,
    pub lives_ms: u64,
}

/// What a program signs in with.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ApiToken {
    /// What it may do.
    pub role: Role,
    /// SHA-256 of the token.
    pub hash: SecretHash,
    pub made_by: Arc<str>,
    /// When, in milliseconds since the Unix epoch.
    pub made_ms: u64,
    /// From when on it is worth nothing; never if `None`.
    pub expires_ms: Option<u64>,
    /// The account behind the token that made it, which may be revoked first.
    #[serde(default)]
    pub account: Option<Arc<str>>,
}

layout!(ApiToken { role, hash, made_by, made_ms, expires_ms } since 6 { account });

/// Everything about who may do what that is not in the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Access {
    relay_key: Option<RelayKey>,
    sessions: BTreeMap<SecretHash, Session>,
    tokens: BTreeMap<Arc<str>, ApiToken>,
    /// The latest attempts of single sign-on that have opened a session, and when; oldest first.
    #[serde(default)]
    finished: VecDeque<(SecretHash, u64)>,
    #[serde(default)]
    people: BTreeMap<Arc<str>, Person>,
    /// By the URL that they are from.
    #[serde(default)]
    issuer_keys: BTreeMap<Arc<str>, IssuerKeys>,
}

layout!(Access { relay_key, sessions, tokens } since 7 { finished } since 8 { people, issuer_keys });

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessChange {
    /// Gives masters something to prove themselves with, unless they have it.
    SetRelayKey(RelayKey),
    /// A user has signed in.
    OpenSession {
        /// What the session is known by.
        hash: SecretHash,
    },
    /// A session is used.
    UseSession { hash: SecretHash },
    /// A user signs out.
    CloseSession {
        /// Which session.
        hash: SecretHash,
    },
    /// Ends all sessions of a user.
    CloseSessionsOf { user: Arc<str> },
    /// Makes an API token.
    MakeToken {
        /// Its name; no other has it.
        name: Arc<str>,
        /// What it may do.
        role: Role,
        /// SHA-256 of it.
        hash: SecretHash,
        /// After how long it is worth nothing; never if `None`.
        lives_ms: Option<u64>,
    },
    /// Ends an API token.
    RevokeToken { name: Arc<str> },
    /// Ends what has expired. Nothing else does, so that a clock that is wrong for a moment ends nothing by the way.
    Expire,
    /// Authentication failed.
    Refuse,
    /// A person has signed in at the identity provider. Each attempt opens one session. From cluster version 7 on.
    OpenSsoSession { hash: SecretHash, grant: SsoGrant, attempt: SecretHash },
    /// The identity provider has vouched for the author. This and the following are from cluster version 8 on.
    SetRole { subject: SecretHash, role: Option<GrantedRole> },
    /// Suspending a person also ends their sessions, and pauses their schedules.
    SetSuspended { user: Arc<str>, is_suspended: bool },
    /// The author has confirmed a command line. Each attempt opens one session.
    OpenCommandLineSession { hash: SecretHash, grant: Option<SsoGrant>, command_line: CommandLine },
    /// Replaces those from this URL.
    SetIssuerKeys { url: Arc<str>, keys: IssuerKeys },
}

/// The name of a token that acts as the tester or viewer who made it. Other tokens have no colon in their names, and own
/// their runs themselves.
#[must_use]
pub fn name_personal_token(user: &str, name: &str) -> String {
    format!("{user}:{name}")
}

/// The user whose personal token this is.
#[must_use]
pub fn find_token_user(name: &str) -> Option<&str> {
    name.rsplit_once(':').map(|(user, _)| user)
}

impl Access {
    /// What masters prove themselves with; `None` until the first leader has drawn it.
    #[must_use]
    pub fn relay_key(&self) -> Option<&RelayKey> {
        self.relay_key.as_ref()
    }

    /// The session that is known by this, also if its time is over.
    #[must_use]
    pub fn session(&self, hash: &SecretHash) -> Option<&Session> {
        self.sessions.get(hash)
    }

    /// The sessions of all signed-in users.
    pub fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.sessions.values()
    }

    /// The API token with this hash, also if its time is over, and its name.
    #[must_use]
    pub fn token(&self, hash: &SecretHash) -> Option<(&Arc<str>, &ApiToken)> {
        self.tokens.iter().find(|(_, token)| token.hash == *hash)
    }

    /// The account that made a token, itself or through other tokens, if that is known.
    #[must_use]
    pub fn account_of<'a>(&'a self, token: &'a ApiToken) -> Option<&'a Arc<str>> {
        let makers = std::iter::successors(Some(token), |token| self.find_by_author(&token.made_by));
        let mut names = makers.take(self.tokens.len()).map(|token| token.account.as_ref().unwrap_or(&token.made_by));
        names.find(|name| !name.starts_with(TOKEN_PREFIX)).filter(|name| ***name != *ANYBODY)
    }

    /// A token whose account is none of these, unless the cluster has no accounts. A later namesake must not inherit it.
    /// [`SSO_PREFIX`] stands for all people of the identity provider.
    #[must_use]
    pub fn find_orphaned_token(&self, accounts: &[String]) -> Option<&Arc<str>> {
        let is_removed = |account: &Arc<str>| {
            let listed_as = if account.starts_with(SSO_PREFIX) { SSO_PREFIX } else { account };
            !accounts.is_empty() && listed_as != LOCAL_OPERATOR && accounts.iter().all(|name| name != listed_as)
        };
        self.tokens.iter().find(|(_, token)| self.account_of(token).is_some_and(is_removed)).map(|(name, _)| name)
    }

    /// Whether an attempt of single sign-on has opened a session already.
    #[must_use]
    pub fn is_finished(&self, attempt: &SecretHash) -> bool {
        self.finished.iter().any(|(finished, _)| finished == attempt)
    }

    /// The token that a caller of this name has come with.
    #[must_use]
    pub fn find_by_author(&self, who: &str) -> Option<&ApiToken> {
        self.tokens.get(who.strip_prefix(TOKEN_PREFIX)?)
    }

    /// All API tokens by name.
    #[must_use]
    pub fn tokens(&self) -> &BTreeMap<Arc<str>, ApiToken> {
        &self.tokens
    }

    /// Those who have signed in at the identity provider, by name.
    #[must_use]
    pub fn people(&self) -> &BTreeMap<Arc<str>, Person> {
        &self.people
    }

    /// The users with a session or a token, some of them several times.
    pub fn list_holders(&self) -> impl Iterator<Item = &Arc<str>> {
        let of_tokens = self.tokens.values().filter_map(|token| self.account_of(token));
        self.sessions.values().map(|session| &session.user).chain(of_tokens)
    }

    /// The keys from a URL, unless they are too old.
    #[must_use]
    pub fn issuer_keys(&self, url: &str, time_ms: u64) -> Option<&IssuerKeys> {
        self.issuer_keys.get(url).filter(|keys| !keys.is_over(time_ms))
    }

    /// Whether something would go if time came to this.
    #[must_use]
    pub fn has_expired_at(&self, time_ms: u64) -> bool {
        self.sessions.values().any(|session| session.is_over(time_ms))
            || self.tokens.values().any(|token| token.is_over(time_ms))
    }

    fn expire(&mut self, time_ms: u64) {
        self.sessions.retain(|_, session| !session.is_over(time_ms));
        self.tokens.retain(|_, token| !token.is_over(time_ms));
    }

    fn change(&mut self, change: &AccessChange, author: &Author, time_ms: u64, version: u32) -> Result<(), Refusal> {
        let (user, from) = (Arc::clone(&author.who), Arc::clone(&author.from));
        let session = Session { user, from, since_ms: time_ms, used_ms: time_ms, sso: None, command_line: None };
        match change {
            AccessChange::MakeToken { .. } | AccessChange::OpenCommandLineSession { .. }
                if version >= RELEASE_0_5 && self.is_unrecorded(&author.who) =>
            {
                return Err(Refusal::NotLetIn);
            }
            AccessChange::SetRelayKey(key) => {
                self.relay_key.get_or_insert_with(|| key.clone());
            }
            AccessChange::OpenSession { hash } => self.open(*hash, session, version),
            AccessChange::OpenSsoSession { hash, grant, attempt } => {
                self.finish(*attempt, time_ms)?;
                self.open(*hash, Session { sso: Some(*grant), ..session }, version);
            }
            AccessChange::OpenCommandLineSession { hash, grant, command_line } => {
                self.finish(command_line.attempt, time_ms)?;
                let (from, command_line) = (Arc::clone(&command_line.from), Some(command_line.clone()));
                self.open(*hash, Session { from, sso: *grant, command_line, ..session }, version);
            }
            AccessChange::SetRole { subject, role } => self.set_role(&author.who, *subject, role.as_ref(), time_ms),
            AccessChange::SetSuspended { user, is_suspended } => self.set_suspended(user, *is_suspended),
            AccessChange::SetIssuerKeys { url, keys } => {
                self.issuer_keys.retain(|_, keys| !keys.is_over(time_ms));
                self.issuer_keys.insert(Arc::clone(url), keys.clone());
            }
            AccessChange::UseSession { hash } => {
                // One whose time is over stays until `Expire`, and must not begin again until then.
                if let Some(session) = self.sessions.get_mut(hash).filter(|session| !session.is_over(time_ms)) {
                    session.used_ms = time_ms;
                }
            }
            AccessChange::CloseSession { hash } => {
                self.sessions.remove(hash);
            }
            AccessChange::CloseSessionsOf { user } => self.sessions.retain(|_, session| session.user != *user),
            AccessChange::MakeToken { name, role, hash, lives_ms } => {
                if self.tokens.contains_key(name) {
                    return Err(Refusal::TokenExists);
                }
                if !self.has_room_for_token(name) {
                    return Err(Refusal::TooManyTokens);
                }
                let expires_ms = lives_ms.map(|lives_ms| time_ms.saturating_add(lives_ms));
                let made_by = Arc::clone(&author.who);
                let maker = self.find_by_author(&made_by).filter(|_| version >= RELEASE_0_3);
                let account = maker.and_then(|maker| self.account_of(maker)).cloned();
                let token = ApiToken { role: *role, hash: *hash, made_by, made_ms: time_ms, expires_ms, account };
                self.tokens.insert(Arc::clone(name), token);
            }
            AccessChange::RevokeToken { name } => {
                self.tokens.remove(name).ok_or(Refusal::NoSuchToken)?;
            }
            AccessChange::Expire => self.expire(time_ms),
            AccessChange::Refuse => return Err(Refusal::NotLetIn),
        }
        Ok(())
    }

    /// Personal tokens take no room from those of operators, and each user has only a part of theirs.
    fn has_room_for_token(&self, name: &str) -> bool {
        let users = || self.tokens.keys().map(|name| find_token_user(name));
        match find_token_user(name) {
            None => users().filter(Option::is_none).count() < limits::API_TOKENS_MAX,
            Some(user) => {
                users().flatten().count() < limits::PERSONAL_TOKENS_MAX
                    && users().flatten().filter(|other| *other == user).count() < limits::PERSONAL_TOKENS_OF_ONE_MAX
            }
        }
    }

    fn finish(&mut self, attempt: SecretHash, time_ms: u64) -> Result<(), Refusal> {
        if self.is_finished(&attempt) {
            return Err(Refusal::NotLetIn);
        }
        // An attempt is valid for that long on either side of its start, since clocks differ.
        let kept_ms = 2 * limits::SSO_ATTEMPT_AGE_MAX.as_millis() as u64;
        self.finished.retain(|(_, at_ms)| time_ms.abs_diff(*at_ms) <= kept_ms);
        self.finished.push_back((attempt, time_ms));
        self.finished.drain(..self.finished.len().saturating_sub(limits::SESSIONS_MAX));
        Ok(())
    }

    /// Evicts the least recently used session to make room, so that abandoned sessions lock no user out. A user who
    /// opens too many loses one of their own.
    fn open(&mut self, hash: SecretHash, opened: Session, version: u32) {
        let user = Arc::clone(&opened.user);
        let own = self.sessions.values().filter(|session| session.user == user).count();
        let is_full = self.sessions.len() >= limits::SESSIONS_MAX;
        // Masters of earlier versions evict anybody's session from a full table.
        let evicts_own = own >= limits::SESSIONS_OF_ONE_MAX && (version >= RELEASE_0_5 || !is_full);
        if evicts_own || is_full {
            let of_them = self.sessions.iter().filter(|(_, session)| !evicts_own || session.user == user);
            let oldest = of_them.min_by_key(|(_, session)| session.used_ms).map(|(hash, _)| *hash);
            oldest.and_then(|oldest| self.sessions.remove(&oldest));
        }
        self.sessions.insert(hash, opened);
    }
}

impl Session {
    /// Whether its time is over. One that was opened long after now was opened by a clock that was ahead, and would not end
    /// otherwise.
    #[must_use]
    pub fn is_over(&self, time_ms: u64) -> bool {
        let (unused, open) = (time_ms.abs_diff(self.used_ms), time_ms.abs_diff(self.since_ms));
        let lives_ms = self.sso.map_or(limits::SESSION_AGE_MAX.as_millis() as u64, |grant| grant.lives_ms);
        unused > limits::SESSION_IDLE_MAX.as_millis() as u64 || open > lives_ms
    }

    /// Whether its continued use should be recorded in the state.
    #[must_use]
    pub fn should_be_noted_at(&self, time_ms: u64) -> bool {
        time_ms.abs_diff(self.used_ms) > limits::SESSION_NOTED_EVERY.as_millis() as u64
    }
}

impl ApiToken {
    #[must_use]
    pub fn is_over(&self, time_ms: u64) -> bool {
        self.expires_ms.is_some_and(|end_ms| time_ms >= end_ms)
    }
}

impl IssuerKeys {
    fn is_over(&self, time_ms: u64) -> bool {
        time_ms.abs_diff(self.fetched_ms) > limits::ISSUER_KEYS_AGE_MAX.as_millis() as u64
    }
}

impl ClusterState {
    /// Who is signed in, and which API tokens there are. It is another one whenever something has changed.
    #[must_use]
    pub fn access(&self) -> &Arc<Access> {
        &self.access
    }

    pub(super) fn change_access(&mut self, change: &AccessChange, author: &Author) -> Result<(), Refusal> {
        Arc::make_mut(&mut self.access).change(change, author, self.clock_ms, self.cluster_version)?;
        if let AccessChange::SetSuspended { user, is_suspended: true } = change {
            let (access, names) = (&self.access, self.access.list_names_of(user));
            let is_theirs = |owner: &Arc<str>| {
                names.contains(access.find_by_author(owner).and_then(|token| access.account_of(token)).unwrap_or(owner))
            };
            let theirs = self.schedules.values_mut().filter(|schedule| is_theirs(&schedule.spec.owner.name));
            theirs.for_each(|schedule| schedule.is_paused = true);
        }
        Ok(())
    }
}
