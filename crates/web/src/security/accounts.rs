//! The people and pipelines that the configuration admits.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use akrida_config::credentials::{Proof, WebUser};
use akrida_config::limits::WEB_USERS_MAX;
use akrida_config::oidc::OidcConfig;
use akrida_state::access::{Access, LOCAL_OPERATOR, RelayKey, Role, SSO_PREFIX, find_token_user};
use akrida_state::people::{GrantedRole, Person};
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha2::Sha256;

use super::credential::{new_secret, random_bytes, same};
use super::password;
use crate::limits;

/// A configured hash that no password can fit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the hash of {0:?} in master.web is not an argon2id hash; create one with 'akrida hash-password'")]
pub(crate) struct UnusableHash(String);

/// People, and whose password was right recently.
pub(super) struct Accounts {
    by_name: BTreeMap<String, Account>,
    has_pipelines: bool,
    sso: Option<SsoSettings>,
    /// For programs that send name and password with each request: what was right, hashed with a key that only this process
    /// knows, and when.
    right: Mutex<BTreeMap<[u8; 32], Instant>>,
    key: [u8; 32],
}

/// The settings that decide who the people of the identity provider are. They seal what such a person gets, as a password
/// does. Tokens last longer, so theirs are fewer.
struct SsoSettings {
    of_sessions: String,
    /// Those of operators.
    of_tokens: String,
    of_personal_tokens: String,
    roles: BTreeMap<Role, Vec<String>>,
}

struct Account {
    role: Role,
    proof: Proof,
}

impl Accounts {
    pub(super) fn new(users: &[WebUser]) -> Result<Self, UnusableHash> {
        let mut by_name = BTreeMap::new();
        for WebUser { name, proof, role } in users {
            if let Proof::Hash(hash) = proof
                && !password::is_usable(hash.expose())
            {
                return Err(UnusableHash(name.clone()));
            }
            by_name.insert(name.clone(), Account { role: *role, proof: proof.clone() });
        }
        Ok(Self { by_name, has_pipelines: false, sso: None, right: Mutex::default(), key: random_bytes() })
    }

    pub(super) fn with_issuers(self, oidc: &OidcConfig) -> Self {
        let sso = oidc.provider.as_ref().map(|one| {
            let provider = json!([one.issuer, one.client_id, one.name_claim, one.roles_claim]);
            SsoSettings {
                of_sessions: json!([provider, one.roles, one.session_lifetime.as_secs()]).to_string(),
                of_tokens: json!([provider, one.roles.get(&Role::Operator)]).to_string(),
                of_personal_tokens: provider.to_string(),
                roles: one.roles.clone(),
            }
        });
        Self { has_pipelines: !oidc.pipelines.is_empty(), sso, ..self }
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_passwords() && !self.has_pipelines && self.sso.is_none()
    }

    pub(super) fn has_passwords(&self) -> bool {
        !self.by_name.is_empty()
    }

    /// The most that a token of this name and account may do.
    pub(super) fn limit_token(&self, name: &str, account: &str, token: &str, access: &Access) -> Option<Role> {
        if account == LOCAL_OPERATOR {
            return Some(Role::Operator);
        }
        if !account.starts_with(SSO_PREFIX) {
            return self.role_of(account);
        }
        let sealed = self.seal_sso_token(name, token.split_once('.')?.0, access.relay_key()?)?;
        self.find_role_of_person(account, access, Role::Operator).filter(|_| same(sealed.as_bytes(), token.as_bytes()))
    }

    /// A token of a person of the identity provider. An operator's is worth nothing once others are operators.
    pub(super) fn seal_sso_token(&self, name: &str, secret: &str, key: &RelayKey) -> Option<String> {
        let sso = self.sso.as_ref()?;
        let settings = if find_token_user(name).is_some() { &sso.of_personal_tokens } else { &sso.of_tokens };
        Some(format!("{secret}.{}", compute_seal(secret, settings, key)))
    }

    /// The role of their last sign-in, while the settings still give it. `unrecorded` is that of a person whose sign-ins were
    /// all before cluster version 8.
    pub(super) fn find_role_of_person(&self, name: &str, access: &Access, unrecorded: Role) -> Option<Role> {
        match access.people().get(name) {
            Some(Person { is_suspended: true, .. }) => None,
            None | Some(Person { signed_in_ms: None, .. }) => Some(unrecorded),
            Some(Person { role, .. }) => {
                role.as_ref().filter(|role| self.still_grants(role)).map(|granted| granted.role)
            }
        }
    }

    pub(super) fn still_grants(&self, GrantedRole { role, source }: &GrantedRole) -> bool {
        let sources = self.sso.as_ref().and_then(|sso| sso.roles.get(role));
        sources.is_some_and(|sources| sources.iter().any(|listed| *listed == **source))
    }

    pub(super) fn role_of(&self, name: &str) -> Option<Role> {
        self.by_name.get(name).map(|person| person.role)
    }

    /// Whether a session was opened with the password that the user has now; `key` is known to masters alone.
    pub(super) fn opened(&self, name: &str, session: &str, key: &RelayKey) -> bool {
        let parts = session.split_once('.');
        parts.is_some_and(|(secret, seal)| {
            self.seal(name, secret, key).is_some_and(|own| same(own.as_bytes(), seal.as_bytes()))
        })
    }

    /// The secret of a new session, sealed with the password of its owner: it is worth nothing once that is another one.
    pub(super) fn new_session(&self, name: &str, key: &RelayKey) -> Option<String> {
        self.seal_session(name, &new_secret(), key)
    }

    /// The same for a given secret, which has neither a dot nor a colon.
    pub(super) fn seal_session(&self, name: &str, secret: &str, key: &RelayKey) -> Option<String> {
        let seal = self.seal(name, secret, key)?;
        Some(format!("{secret}.{seal}"))
    }

    fn seal(&self, name: &str, secret: &str, key: &RelayKey) -> Option<String> {
        let proof = match self.by_name.get(name).map(|account| &account.proof) {
            Some(Proof::Password(proof) | Proof::Hash(proof)) => proof.expose(),
            None => &self.sso.as_ref().filter(|_| name.starts_with(SSO_PREFIX))?.of_sessions,
        };
        Some(compute_seal(secret, proof, key))
    }

    /// The user's role, if the password is correct. The check is slow, and takes equally long for unknown names.
    pub(super) fn role_by_password(&self, name: &str, given: &str) -> Option<Role> {
        let person = self.by_name.get(name);
        let is_right = match person.map(|person| &person.proof) {
            Some(Proof::Hash(hash)) => password::is_right(given, hash.expose()),
            Some(Proof::Password(known)) => {
                password::is_right(given, password::OF_NOBODY);
                same(known.expose().as_bytes(), given.as_bytes())
            }
            None => password::is_right(given, password::OF_NOBODY),
        };
        let role = person.filter(|_| is_right)?.role;
        let mut right = self.right.lock().unwrap_or_else(PoisonError::into_inner);
        right.retain(|_, since| since.elapsed() < limits::PASSWORD_REMEMBERED);
        if right.len() < WEB_USERS_MAX {
            right.insert(self.mark(name, given), Instant::now());
        }
        Some(role)
    }

    /// The same if this password was right recently, at once.
    pub(super) fn role_by_earlier_check(&self, name: &str, given: &str) -> Option<Role> {
        let right = self.right.lock().unwrap_or_else(PoisonError::into_inner);
        let since = right.get(&self.mark(name, given))?;
        if since.elapsed() < limits::PASSWORD_REMEMBERED { self.role_of(name) } else { None }
    }

    fn mark(&self, name: &str, given: &str) -> [u8; 32] {
        let mut mac = Hmac::<Sha256>::new_from_slice(&self.key).expect("HMAC takes keys of any length");
        // No name has a colon.
        [name, ":", given].iter().for_each(|part| mac.update(part.as_bytes()));
        mac.finalize().into_bytes().into()
    }
}

fn compute_seal(secret: &str, proof: &str, key: &RelayKey) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(&key.0).expect("HMAC takes keys of any length");
    // No secret has a colon.
    [secret, ":", proof].iter().for_each(|part| mac.update(part.as_bytes()));
    BASE64_URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes())
}

#[cfg(test)]
mod tests {
    use akrida_config::secret::Secret;

    use super::*;

    fn user(name: &str, proof: Proof, role: Role) -> WebUser {
        WebUser { name: name.to_owned(), proof, role }
    }

    #[test]
    fn a_session_is_worth_nothing_after_a_change_of_the_password() {
        let accounts = |password: &str| {
            Accounts::new(&[user("ann", Proof::Password(Secret::new(password)), Role::Operator)]).expect("usable")
        };
        let (key, before) = (RelayKey([7; 32]), accounts("old"));
        let session = before.new_session("ann", &key).expect("a session");
        assert!(accounts("old").opened("ann", &session, &key), "on another master");
        assert!(!accounts("new").opened("ann", &session, &key));
        assert!(!before.opened("bob", &session, &key) && !before.opened("ann", &session, &RelayKey([8; 32])));
        assert!(!before.opened("ann", "x", &key) && !before.opened("ann", "", &key));
        assert_eq!(before.new_session("bob", &key), None);
    }

    #[test]
    fn a_password_is_checked_as_it_is_configured() {
        let hash = password::hash("hashed").expect("a hash");
        let accounts = Accounts::new(&[
            user("ann", Proof::Password(Secret::new("plain")), Role::Operator),
            user("bob", Proof::Hash(Secret::new(hash)), Role::Viewer),
        ]);
        let accounts = accounts.expect("usable");
        assert_eq!(accounts.role_by_earlier_check("ann", "plain"), None);
        for (name, given, role) in [
            ("ann", "plain", Some(Role::Operator)),
            ("bob", "hashed", Some(Role::Viewer)),
            ("ann", "hashed", None),
            ("bob", "plain", None),
            ("eve", "plain", None),
            ("ann", "", None),
        ] {
            assert_eq!(accounts.role_by_password(name, given), role, "{name} {given}");
            assert_eq!(accounts.role_by_earlier_check(name, given), role, "{name} {given}, again");
        }
        let bad = Accounts::new(&[user("eve", Proof::Hash(Secret::new("x")), Role::Viewer)]);
        assert_eq!(bad.err(), Some(UnusableHash("eve".to_owned())));
    }
}
