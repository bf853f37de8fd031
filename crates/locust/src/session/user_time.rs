//! The time of the users of Locust's own workers, which report only how many they have.

use std::time::Duration;

use akrida_model::stats::metrics::builtin::INTERVALS_WITH_UNEXPLAINED_ENDS;
use akrida_model::stats::user_time::ClassTime;

use super::peer::Ending;
use super::{Phase, Session};

impl Session {
    /// Adds their time since the last call to the measurements. Those that have ended count as finished: to tell gone
    /// ones by the failures of their worker would fail healthy tests.
    pub(super) fn count_user_time(&mut self, now: Duration) {
        let elapsed_us = now.saturating_sub(self.counted_at.replace(now).unwrap_or(now)).as_micros() as u64;
        if self.phase != Phase::Running || self.is_paused {
            return;
        }
        let mut has_ends = false;
        for peer in self.peers.values().filter(|peer| self.manners.is_locusts_own(peer) && peer.ending == Ending::Not) {
            for ((class, told), reported) in self.run.classes.iter().zip(&peer.order.told).zip(&peer.reported) {
                let ended = if peer.order.is_done { told.saturating_sub(*reported) } else { 0 };
                let [live_us, finished_us] = [told - ended, ended].map(|users| users.saturating_mul(elapsed_us));
                self.measured.user_time.add(class, &ClassTime { live_us, finished_us, ..ClassTime::default() });
                has_ends |= ended > 0;
            }
        }
        self.measured.add(&INTERVALS_WITH_UNEXPLAINED_ENDS, u64::from(has_ends));
    }
}
