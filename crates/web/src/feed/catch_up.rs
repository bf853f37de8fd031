//! Decides how long a feed waits for its master to have applied what the client has seen elsewhere.

use akrida_model::ids::LogIndex;
use tokio::time::Instant;

use crate::limits;

/// How a master gets on, as one feed sees it.
#[derive(Debug)]
pub(super) struct CatchUp {
    /// Up to where it had applied the log, and since when it has not gone on.
    stands_at: (LogIndex, Instant),
    /// Since when it is behind what the client knows.
    behind_since: Option<Instant>,
}

impl CatchUp {
    /// A master that has applied the log up to an entry.
    pub(super) fn new(index: LogIndex, now: Instant) -> Self {
        Self { stands_at: (index, now), behind_since: None }
    }

    /// Whether a master that has now applied the log up to `index` will not get to what the client knows: it is of another
    /// cluster, or its log was begun again or restored. Such a log may grow all the time and be shorter for hours.
    pub(super) fn is_in_vain(&mut self, index: LogIndex, known: Option<LogIndex>, now: Instant) -> bool {
        if index != self.stands_at.0 {
            self.stands_at = (index, now);
        }
        if known.is_none_or(|known| index >= known) {
            self.behind_since = None;
            return false;
        }
        let behind_since = *self.behind_since.get_or_insert(now);
        now - self.stands_at.1 > limits::WEB_FEED_CATCH_UP_WAIT || now - behind_since > limits::WEB_FEED_BEHIND_MAX
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// After how many seconds a master is given up that applies so many entries a second and has 1000 of them.
    fn given_up_after(entries_per_s: u64, known: u64) -> Option<u64> {
        let began = Instant::now();
        let mut catch_up = CatchUp::new(LogIndex(1_000), began);
        (0..3_600).find(|second| {
            let index = LogIndex(1_000 + entries_per_s * second);
            catch_up.is_in_vain(index, Some(LogIndex(known)), began + Duration::from_secs(*second))
        })
    }

    #[test]
    fn a_master_is_waited_for_while_it_may_catch_up() {
        let (wait, most) = (limits::WEB_FEED_CATCH_UP_WAIT.as_secs(), limits::WEB_FEED_BEHIND_MAX.as_secs());
        assert_eq!(given_up_after(0, 1_001), Some(wait + 1), "it stands still");
        assert_eq!(given_up_after(100, 1_000 + 100 * most), None, "it gets there");
        assert_eq!(given_up_after(3, 1_000_000), Some(most + 1), "it goes on, in another log");
        assert_eq!(given_up_after(0, 1_000), None, "there is nothing to catch up with");
    }
}
