//! Limits how often a password may be wrong. Decisions only: the time comes in.
//!
//! Each attempt counts until it has turned out to be right, so that many at once are no way around. Of an address only so
//! many may be wrong, and of an account from all addresses together; one is forgiven now and then. A client that has
//! signed in to the account from the same address before is not kept out by what others try.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use akrida_config::limits::{USER_NAME_CHARS_MAX, WEB_USERS_MAX};

use super::client_address::Network;
use crate::limits;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum AttemptKey {
    Address(Network),
    Account(String),
}

/// Wrong attempts, and when the first of them that is not forgiven yet was made.
#[derive(Clone, Copy, Debug, Default)]
struct Wrong {
    count: u32,
    since: Duration,
}

/// Recent attempts.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    wrong: BTreeMap<AttemptKey, Wrong>,
    /// From where accounts were signed in to, the latest last.
    known: VecDeque<(String, Network)>,
}

impl Wrong {
    fn at(self, now: Duration) -> Self {
        let forgiven = now.saturating_sub(self.since).as_secs() / limits::WRONG_PASSWORD_FORGIVEN_EVERY.as_secs();
        let forgiven = u32::try_from(forgiven).unwrap_or(u32::MAX);
        match self.count.checked_sub(forgiven) {
            None | Some(0) => Self { count: 0, since: now },
            Some(count) => {
                Self { count, since: self.since + limits::WRONG_PASSWORD_FORGIVEN_EVERY.saturating_mul(forgiven) }
            }
        }
    }
}

impl Attempts {
    /// Whether there may be one more attempt.
    ///
    /// # Errors
    /// How long to wait, if there were too many.
    pub(super) fn allow(&self, account: &str, from: Network, now: Duration) -> Result<(), Duration> {
        let account = counted_name(account);
        let is_known = self.known.iter().any(|(known, network)| *known == account && *network == from);
        let of_account = if is_known { u32::MAX } else { limits::WRONG_PASSWORDS_OF_ACCOUNT_MAX };
        let of_address = limits::WRONG_PASSWORDS_OF_ADDRESS_MAX;
        for (counted, most) in [(AttemptKey::Address(from), of_address), (AttemptKey::Account(account), of_account)] {
            let wrong = self.wrong.get(&counted).copied().unwrap_or_default().at(now);
            if wrong.count >= most {
                return Err((wrong.since + limits::WRONG_PASSWORD_FORGIVEN_EVERY).saturating_sub(now));
            }
        }
        Ok(())
    }

    /// Counts an attempt.
    ///
    /// # Errors
    /// As [`Self::allow`].
    pub(super) fn begin(&mut self, account: &str, from: Network, now: Duration) -> Result<(), Duration> {
        self.allow(account, from, now)?;
        self.make_room(now);
        for counted in [AttemptKey::Address(from), AttemptKey::Account(counted_name(account))] {
            let wrong = self.wrong.entry(counted).or_default();
            *wrong = wrong.at(now);
            wrong.count = wrong.count.saturating_add(1);
        }
        Ok(())
    }

    /// An attempt that was counted was right.
    pub(super) fn succeeded(&mut self, account: &str, from: Network, now: Duration) {
        for counted in [AttemptKey::Address(from), AttemptKey::Account(account.to_owned())] {
            if let Some(wrong) = self.wrong.get_mut(&counted) {
                *wrong = wrong.at(now);
                wrong.count = wrong.count.saturating_sub(1);
            }
        }
        let known = (account.to_owned(), from);
        if self.known.back() != Some(&known) {
            self.known.retain(|other| *other != known);
            self.known.push_back(known);
            if self.known.len() > WEB_USERS_MAX {
                self.known.pop_front();
            }
        }
    }

    /// Forgets what is forgiven, and if that is not enough, those who were wrong least.
    fn make_room(&mut self, now: Duration) {
        if self.wrong.len() < limits::WRONG_PASSWORDS_COUNTED_MAX {
            return;
        }
        self.wrong.retain(|_, wrong| wrong.at(now).count > 0);
        let mut least = 1;
        while self.wrong.len() >= limits::WRONG_PASSWORDS_COUNTED_MAX {
            self.wrong.retain(|_, wrong| wrong.count > least);
            least += 1;
        }
    }
}

/// The name under which an attempt is counted. Unknown names are counted too, and must not exhaust memory.
fn counted_name(account: &str) -> String {
    account.chars().take(USER_NAME_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from(last: u8) -> Network {
        Network::from_address([10, 0, 0, last].into())
    }

    const NOW: Duration = Duration::from_secs(1_000);

    #[test]
    fn an_address_may_be_wrong_some_times_and_then_now_and_then() {
        let mut attempts = Attempts::default();
        for at in 0..limits::WRONG_PASSWORDS_OF_ADDRESS_MAX {
            assert_eq!(attempts.begin(&at.to_string(), from(1), NOW), Ok(()), "{at}");
        }
        let wait = attempts.begin("ann", from(1), NOW).expect_err("too many");
        assert_eq!(wait, limits::WRONG_PASSWORD_FORGIVEN_EVERY);
        assert_eq!(attempts.begin("ann", from(2), NOW), Ok(()), "another one");
        assert_eq!(attempts.begin("ann", from(1), NOW + wait), Ok(()));
        assert!(attempts.begin("ann", from(1), NOW + wait).is_err(), "one was forgiven, no more");
        assert_eq!(attempts.begin("ann", from(1), NOW * 9), Ok(()));
    }

    #[test]
    fn right_ones_do_not_count() {
        let mut attempts = Attempts::default();
        for _ in 0..1_000 {
            assert_eq!(attempts.begin("ann", from(1), NOW), Ok(()));
            attempts.succeeded("ann", from(1), NOW);
        }
    }

    #[test]
    fn an_account_is_tried_from_many_addresses_in_vain_and_still_open_to_its_owner() {
        let mut attempts = Attempts::default();
        attempts.begin("ann", from(0), NOW).expect("the first");
        attempts.succeeded("ann", from(0), NOW);
        let tried = (1..=200).filter(|last| attempts.begin("ann", from(*last), NOW).is_ok()).count();
        assert_eq!(tried as u32, limits::WRONG_PASSWORDS_OF_ACCOUNT_MAX);
        assert_eq!(attempts.begin("ann", from(0), NOW), Ok(()));
        assert_eq!(attempts.begin("bob", from(201), NOW), Ok(()));
    }

    #[test]
    fn memory_is_bounded() {
        let mut attempts = Attempts::default();
        for at in 0..3 * limits::WRONG_PASSWORDS_COUNTED_MAX as u32 {
            let from = Network::from_address(std::net::Ipv4Addr::from(at).into());
            attempts.begin(&at.to_string(), from, NOW).expect("all are new");
        }
        assert!(attempts.wrong.len() <= limits::WRONG_PASSWORDS_COUNTED_MAX + 1);
    }
}
