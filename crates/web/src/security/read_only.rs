//! Read-only sessions, which let people see why a cluster has no quorum.
//!
//! Without a quorum no session can be written to the log, so this kind is stored nowhere: the cookie holds the user and
//! the time, sealed like an ordinary session, and every surviving master can verify it. It cannot be revoked, so it
//! has the role of a viewer and ends with the outage in which it was opened.

use std::time::Duration;

use akrida_state::access::RelayKey;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;

use super::accounts::Accounts;
use crate::limits;

/// No ordinary session has a `~`.
const PREFIX: &str = "read-only~";

/// Whether the value of a cookie claims to be a read-only session.
pub(super) fn is_read_only(session: &str) -> bool {
    session.starts_with(PREFIX)
}

/// A session for a user whose password was checked.
pub(super) fn issue(accounts: &Accounts, key: &RelayKey, user: &str, now_unix_ms: u64) -> Option<String> {
    accounts.seal_session(user, &format!("{PREFIX}{now_unix_ms}~{}", BASE64_URL_SAFE_NO_PAD.encode(user)), key)
}

/// The user of a session that is authentic, has not expired, and is no older than the outage.
pub(super) fn verify(
    accounts: &Accounts,
    key: &RelayKey,
    session: &str,
    now_unix_ms: u64,
    outage: Duration,
) -> Option<String> {
    let (claims, _seal) = session.strip_prefix(PREFIX)?.split_once('.')?;
    let (issued_unix_ms, user) = claims.split_once('~')?;
    // The clock of the master that issued it may be ahead.
    let age = Duration::from_millis(now_unix_ms.abs_diff(issued_unix_ms.parse().ok()?));
    let user = String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(user).ok()?).ok()?;
    (accounts.opened(&user, session, key) && age <= outage.min(limits::READ_ONLY_SESSION_AGE_MAX)).then_some(user)
}

#[cfg(test)]
mod tests {
    use akrida_config::credentials::{Proof, WebUser};
    use akrida_config::secret::Secret;
    use akrida_state::access::Role;

    use super::*;

    const KEY: RelayKey = RelayKey([7; 32]);
    const MINUTE: Duration = Duration::from_secs(60);

    fn accounts(password: &str) -> Accounts {
        let user = |name: &str| WebUser {
            name: name.to_owned(),
            proof: Proof::Password(Secret::new(password)),
            role: Role::Operator,
        };
        Accounts::new(&[user("ä.nn~"), user("bob")]).expect("usable")
    }

    #[test]
    fn a_session_is_valid_on_every_master_during_its_outage() {
        let session = issue(&accounts("pw"), &KEY, "ä.nn~", 1_000).expect("a session");
        let user = |now_unix_ms, outage| verify(&accounts("pw"), &KEY, &session, now_unix_ms, outage);
        assert_eq!(user(61_000, MINUTE).as_deref(), Some("ä.nn~"));
        assert_eq!(user(61_001, MINUTE), None, "it is of an earlier outage");
        assert!(user(3_601_000, Duration::MAX).is_some() && user(3_601_001, Duration::MAX).is_none());
    }

    #[test]
    fn a_session_that_was_changed_or_has_another_password_or_key_is_invalid() {
        let own = accounts("pw");
        let session = issue(&own, &KEY, "ä.nn~", 1_000).expect("a session");
        let [ann, bob] = ["ä.nn~", "bob"].map(|user| BASE64_URL_SAFE_NO_PAD.encode(user));
        let ordinary = own.new_session("bob", &KEY).expect("a session");
        for changed in [
            session.replace("~1000~", "~1001~"),
            session.replace(&ann, &bob),
            session[..session.len() - 1].to_owned(),
            format!("{PREFIX}1000~{bob}.{}", ordinary.split_once('.').expect("a seal").1),
            PREFIX.to_owned(),
        ] {
            assert_eq!(verify(&own, &KEY, &changed, 1_000, MINUTE), None, "{changed}");
        }
        assert_eq!(verify(&accounts("new"), &KEY, &session, 1_000, MINUTE), None);
        assert_eq!(verify(&own, &RelayKey([8; 32]), &session, 1_000, MINUTE), None);
    }
}
