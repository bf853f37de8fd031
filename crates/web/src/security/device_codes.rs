//! The logins of command lines that wait at the leader. Decisions only: the time comes in.
//!
//! Anybody can begin one, so none is in the log. A command line names its attempt with each poll, from which a new leader
//! derives the same code.

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_api::device_login::Device;

use super::attempts::Attempts;
use super::client_address::Network;
use super::credential::hash_of;
use crate::limits;

/// As RFC 8628 suggests: they form no words, and none looks like a digit.
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Waiting {
    pub(super) attempt: String,
    pub(super) device: Device,
    pub(super) network: Network,
}

#[derive(Default)]
pub(super) struct DeviceCodes {
    /// With the time of the last poll.
    by_code: BTreeMap<String, (Waiting, Duration)>,
    guesses: Attempts,
}

/// Two groups of four letters.
pub(super) fn to_code(secret: &str) -> String {
    let hash = hash_of(secret).0;
    group(hash.chunks(4).map(|bytes| char::from(LETTERS[(usize::from(bytes[0]) * 256 + usize::from(bytes[1])) % 20])))
}

fn group(letters: impl Iterator<Item = char> + Clone) -> String {
    letters.clone().take(4).chain(['-']).chain(letters.skip(4)).collect()
}

impl DeviceCodes {
    /// Notes a poll, if there is room. A code stays with the attempt and the machine that had it first.
    pub(super) fn note(&mut self, code: &str, waiting: Waiting, now: Duration) -> bool {
        self.forget_silent(now);
        let of_network = self.by_code.values().filter(|(other, _)| other.network == waiting.network).count();
        if self.by_code.len() < limits::DEVICE_LOGINS_MAX && of_network < limits::DEVICE_LOGINS_OF_NETWORK_MAX {
            self.by_code.entry(code.to_owned()).or_insert_with(|| (waiting.clone(), now));
        }
        let own = self.by_code.get_mut(code).filter(|(known, _)| known.attempt == waiting.attempt);
        own.map(|(_, polled)| *polled = now).is_some()
    }

    /// Counts a guess, until [`Self::find`] shows that it was right.
    ///
    /// # Errors
    /// How long to wait, if too many codes of this user or network were wrong.
    pub(super) fn begin_guess(&mut self, user: &str, network: Network, now: Duration) -> Result<(), Duration> {
        self.guesses.begin(user, network, now)
    }

    /// The login with a code, however that is typed.
    pub(super) fn find(&mut self, typed: &str, (user, network): (&str, Network), now: Duration) -> Option<Waiting> {
        self.forget_silent(now);
        let code = group(typed.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()));
        let (found, _) = self.by_code.get(&code)?;
        self.guesses.succeeded(user, network, now);
        Some(found.clone())
    }

    fn forget_silent(&mut self, now: Duration) {
        self.by_code.retain(|_, (_, polled)| now.saturating_sub(*polled) <= limits::DEVICE_SILENCE_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from(last: u8) -> Network {
        Network::from_address([10, 0, 0, last].into())
    }

    fn waiting(attempt: &str, last: u8) -> Waiting {
        let device = Device { machine: "laptop".to_owned(), from: String::new() };
        Waiting { attempt: attempt.to_owned(), device, network: from(last) }
    }

    #[test]
    fn a_code_is_its_first_attempts_while_that_polls() {
        let (mut codes, silence) = (DeviceCodes::default(), limits::DEVICE_SILENCE_MAX);
        assert!(codes.note("BCDF-GHJK", waiting("a", 1), Duration::ZERO));
        assert!(
            !codes.note("BCDF-GHJK", waiting("b", 2), silence) && codes.note("BCDF-GHJK", waiting("a", 1), silence)
        );
        let mut find = |now| codes.find(" bcdf ghjk", ("ann", from(1)), now).map(|found| found.attempt);
        assert_eq!([find(silence * 2), find(silence * 3)], [Some("a".to_owned()), None]);
    }

    #[test]
    fn one_network_cannot_fill_the_table() {
        let mut codes = DeviceCodes::default();
        let mut note = |at: usize, last| codes.note(&to_code(&at.to_string()), waiting("a", last), Duration::ZERO);
        assert_eq!((0..99).filter(|at| note(*at, 1)).count(), limits::DEVICE_LOGINS_OF_NETWORK_MAX);
        assert!(note(0, 1) && note(100, 2));
    }
}
