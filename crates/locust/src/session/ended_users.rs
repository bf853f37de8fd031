//! The time of the users of Locust's own workers, which report only how many they have.

use std::time::Duration;

use akrida_model::stats::user_time::ClassTime;

use super::peer::Ending;
use super::{Phase, Session};

/// The users of one process that have ended by themselves and were not replaced.
#[derive(Debug, Default)]
pub(super) struct EndedUsers {
    /// By class; empty before the first report.
    classes: Vec<Ended>,
    /// Failures of the last report that no ended user accounts for. A user may end just after that report.
    unclaimed_failures: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Ended {
    all: u64,
    /// Those for which there was a failure at about that time. Which user had it is unknown.
    gone: u64,
}

impl EndedUsers {
    /// An exception may have ended a user, as a failure may.
    pub(super) fn note_exception(&mut self) {
        self.unclaimed_failures += 1;
    }

    /// Takes the report of a process that has executed the command for `told` users.
    pub(super) fn update(&mut self, told: &[u64], reported: &[u64], failures: u64) {
        self.classes.resize(told.len(), Ended::default());
        let mut unclaimed = failures.saturating_add(self.unclaimed_failures);
        for ((ended, told), reported) in self.classes.iter_mut().zip(told).zip(reported) {
            let all = told.saturating_sub(*reported);
            let newly_gone = all.saturating_sub(ended.all).min(unclaimed);
            unclaimed -= newly_gone;
            *ended = Ended { all, gone: all.min(ended.gone + newly_gone) };
        }
        self.unclaimed_failures = unclaimed.min(failures);
    }
}

impl Session {
    /// Adds the time of those users since the last call to the measurements.
    pub fn count_user_time(&mut self, now: Duration) {
        let elapsed_us = now.saturating_sub(self.counted_at.replace(now).unwrap_or(now)).as_micros() as u64;
        if self.phase != Phase::Running || self.is_paused {
            return;
        }
        for peer in self.peers.values().filter(|peer| peer.ending == Ending::Not) {
            for ((class, ended), told) in self.run.classes.iter().zip(&peer.ended.classes).zip(&peer.order.told) {
                let Ended { all, gone } = Ended { all: ended.all.min(*told), gone: ended.gone.min(*told) };
                let [live_us, finished_us, gone_us] =
                    [told - all, all - gone, gone].map(|users| users.saturating_mul(elapsed_us));
                self.measured
                    .user_time
                    .add(class, &ClassTime { live_us, finished_us, gone_us, ..ClassTime::default() });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Ended and gone users of ten, after reports with so many users and failures.
    fn count(reports: &[(u64, u64)]) -> (u64, u64) {
        let mut ended = EndedUsers::default();
        reports.iter().for_each(|(users, failures)| ended.update(&[10], &[*users], *failures));
        (ended.classes[0].all, ended.classes[0].gone)
    }

    #[test]
    fn a_user_is_gone_if_there_was_a_failure_for_it_when_it_ended() {
        assert_eq!(count(&[(10, 0), (4, 0)]), (6, 0));
        assert_eq!(count(&[(10, 0), (4, 2)]), (6, 2));
        assert_eq!(count(&[(10, 6), (4, 0)]), (6, 6), "they waited after the failure");
        assert_eq!(count(&[(10, 6), (10, 0), (4, 0)]), (6, 0), "they went on after it");
        assert_eq!(count(&[(8, 2), (4, 0)]), (6, 2), "a failure counts once");
        assert_eq!(count(&[(4, 6), (9, 0)]), (1, 1), "Locust has replaced some");
    }
}
