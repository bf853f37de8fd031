//! Callers that a master rejected: logged now and then, and remembered for a while.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use akrida_text::one_line::one_line;
use akrida_wire::refused::{RefusedCaller, RefusedCallers};

/// Callers that a master rejected. Clones are the same.
#[derive(Clone, Debug)]
pub struct RejectedPeers {
    callers: Arc<Mutex<RefusedCallers>>,
    since: Instant,
}

impl Default for RejectedPeers {
    fn default() -> Self {
        Self { callers: Arc::default(), since: Instant::now() }
    }
}

impl RejectedPeers {
    /// Notes a caller, and why it was rejected. The reason may be in the caller's own words.
    pub(super) fn note(&self, caller: &str, reason: &str) {
        let reason = &*one_line(reason);
        let due = self.callers().note(caller, reason, self.since.elapsed());
        if let Some(times) = due {
            tracing::warn!(caller, times, "connection was not accepted: {reason}");
        }
    }

    /// Who was rejected recently, the latest first.
    #[must_use]
    pub fn recent(&self) -> Vec<RefusedCaller> {
        self.callers().recent(self.since.elapsed())
    }

    fn callers(&self) -> MutexGuard<'_, RefusedCallers> {
        self.callers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A caller that has not been admitted: noted when this is dropped before it was.
#[derive(Debug)]
pub(super) struct Caller {
    rejected_peers: RejectedPeers,
    address: IpAddr,
    pub(super) claimed: Option<String>,
    ended: Option<String>,
}

impl Caller {
    pub(super) fn new(rejected_peers: RejectedPeers, address: IpAddr) -> Self {
        // The reason that applies if the handshake is aborted before it completes.
        let ended = Some("too slow while others were waiting".to_owned());
        Self { rejected_peers, address, claimed: None, ended }
    }

    /// What came of it.
    pub(super) fn end(&mut self, ended: Result<(), String>) {
        self.ended = ended.err();
    }
}

impl Drop for Caller {
    fn drop(&mut self) {
        let Some(reason) = &self.ended else { return };
        let address = self.address.to_canonical();
        match &self.claimed {
            Some(claimed) => self.rejected_peers.note(&format!("{claimed} at {address}"), reason),
            None => self.rejected_peers.note(&address.to_string(), reason),
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn the_words_of_strangers_are_one_short_line() {
        let rejected_peers = RejectedPeers::default();
        rejected_peers.note("10.0.0.1", &format!("no\n\u{1b}[2J{}", "x".repeat(10_000)));
        let reason = &rejected_peers.recent()[0].reason;
        assert!(reason.starts_with("no  [2Jx"), "{reason:?}");
        assert_eq!(reason.chars().count(), akrida_text::limits::REASON_CHARS_MAX);
    }
}
