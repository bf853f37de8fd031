//! Compares this master's wall clock with those of the others. One that was wrong from the start never jumps.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant, replace};
use std::sync::Arc;
use std::time::Duration;

/// Clocks that differ by no more agree.
pub(crate) const TOLERANCE_MS: u64 = 10_000;

/// An older reading is from a master that is gone.
const READING_AGE_MAX: Duration = Duration::from_secs(5);

/// The last reading of each other master's clock, in milliseconds since the Unix epoch, and when it arrived by
/// this master's monotonic clock.
#[derive(Debug, Default)]
pub struct PeerClocks(BTreeMap<Arc<str>, (u64, Duration)>);

/// What the other masters' clocks show of this one.
#[derive(Debug, PartialEq, Eq)]
pub enum Agreement {
    /// A majority of the voters, this master included, has the same time.
    Confirmed,
    /// Too few have reported.
    Unknown,
    /// No majority has this time, and this master has another: so many seconds later.
    Contradicted(Arc<str>, i64),
    /// A majority has another time: this one, in milliseconds since the Unix epoch, which is so many seconds later.
    Outvoted(u64, i64),
}

impl PeerClocks {
    pub fn record(&mut self, master: &Arc<str>, unix_ms: u64, now: Duration) {
        self.0.insert(Arc::clone(master), (unix_ms, now));
    }

    /// `others` are the other voters, each with whether its release reports its clock. One that cannot is taken to
    /// agree, so that schedules run during an upgrade.
    #[must_use]
    pub fn compare(&self, others: &[(Arc<str>, bool)], now: Duration, unix_ms: u64) -> Agreement {
        let readings: Vec<_> = others.iter().filter_map(|(name, _)| Some((name, self.read(name, now)?))).collect();
        let older = others.iter().filter(|(name, reports)| !reports && self.read(name, now).is_none()).count();
        let agree = |one_ms: u64, other_ms: u64| one_ms.abs_diff(other_ms) <= TOLERANCE_MS;
        let count_agreeing = |time_ms| readings.iter().filter(|(_, read_ms)| agree(*read_ms, time_ms)).count();
        let is_majority = |count: usize| 2 * count > others.len() + 1;
        let ahead_s = |time_ms: u64| time_ms.cast_signed().saturating_sub(unix_ms.cast_signed()) / 1_000;
        if is_majority(1 + older + count_agreeing(unix_ms)) {
            return Agreement::Confirmed;
        }
        let differing = || readings.iter().filter(|(_, read_ms)| !agree(*read_ms, unix_ms));
        match (differing().find(|(_, read_ms)| is_majority(count_agreeing(*read_ms))), differing().next()) {
            (Some((_, read_ms)), _) => Agreement::Outvoted(*read_ms, ahead_s(*read_ms)),
            (None, Some((name, read_ms))) => Agreement::Contradicted(Arc::clone(name), ahead_s(*read_ms)),
            (None, None) => Agreement::Unknown,
        }
    }

    /// What a master's clock shows now, if it has reported lately.
    fn read(&self, master: &str, now: Duration) -> Option<u64> {
        let (read_ms, at) = self.0.get(master)?;
        let age = now.saturating_sub(*at);
        (age <= READING_AGE_MAX).then(|| read_ms.saturating_add(age.as_millis() as u64))
    }
}

impl Agreement {
    #[must_use]
    pub fn to_warning(&self, own: &str) -> Option<String> {
        let (other, ahead_s) = match self {
            Self::Confirmed | Self::Unknown => return None,
            Self::Contradicted(other, ahead_s) => {
                (format!("{other}, and no majority agrees with it, so runs and logins may get wrong dates"), ahead_s)
            }
            Self::Outvoted(_, ahead_s) => ("the majority, whose time it uses instead".to_owned(), ahead_s),
        };
        let (seconds, relation) = (ahead_s.unsigned_abs(), if *ahead_s > 0 { "behind" } else { "ahead of" });
        Some(format!(
            "the clock of {own} is {seconds} s {relation} that of {other}: no schedule starts while {own} is the leader"
        ))
    }
}

/// Keeps the log's last line about the clock true. Readings arrive one by one, so the first disagreement may not last.
#[derive(Debug, Default)]
pub struct AgreementLog {
    warned_of: Option<Discriminant<Agreement>>,
}

impl AgreementLog {
    /// Returns whether this agreement is to be logged.
    pub fn note(&mut self, agreement: &Agreement) -> bool {
        let warns_of = match agreement {
            Agreement::Unknown => return false,
            Agreement::Confirmed => None,
            Agreement::Contradicted(..) | Agreement::Outvoted(..) => Some(discriminant(agreement)),
        };
        replace(&mut self.warned_of, warns_of) != warns_of
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOON_MS: u64 = 1_700_000_000_000;

    /// Each other master has a clock that is so many seconds ahead, or sends none.
    fn compare(ahead_s: &[Option<i64>], reports: bool, age_s: u64) -> Agreement {
        let (start, mut clocks) = (Duration::from_secs(7), PeerClocks::default());
        let others: Vec<_> = (0..ahead_s.len()).map(|at| (Arc::from(format!("m{at}")), reports)).collect();
        for ((name, _), ahead_s) in others.iter().zip(ahead_s) {
            ahead_s
                .iter()
                .for_each(|ahead_s| clocks.record(name, NOON_MS.saturating_add_signed(ahead_s * 1_000), start));
        }
        clocks.compare(&others, start + Duration::from_secs(age_s), NOON_MS + age_s * 1_000)
    }

    #[test]
    fn a_clock_needs_a_majority() {
        assert_eq!(compare(&[], true, 0), Agreement::Confirmed);
        assert_eq!(compare(&[Some(10), Some(28_800)], true, 4), Agreement::Confirmed);
        assert_eq!(compare(&[Some(0), None], true, 0), Agreement::Confirmed);
        assert_eq!(compare(&[Some(11), None], true, 0), Agreement::Contradicted("m0".into(), 11));
        let warning = compare(&[Some(-28_800); 2], true, 1).to_warning("m").expect("a warning");
        assert!(warning.starts_with("the clock of m is 28800 s ahead of that of the majority"), "{warning}");
    }

    #[test]
    fn only_a_majority_of_all_voters_gives_another_time() {
        assert_eq!(compare(&[Some(60), Some(65)], true, 2), Agreement::Outvoted(NOON_MS + 62_000, 60));
        assert_eq!(compare(&[Some(60), Some(90)], true, 0), Agreement::Contradicted("m0".into(), 60));
        assert_eq!(compare(&[Some(60), Some(60), None, None], true, 0), Agreement::Contradicted("m0".into(), 60));
        let one_more_is_wrong = [Some(-900), Some(60), Some(60), Some(60)];
        assert_eq!(compare(&one_more_is_wrong, true, 0), Agreement::Outvoted(NOON_MS + 60_000, 60));
    }

    #[test]
    fn a_warning_is_logged_once_and_corrected_when_more_clocks_are_known() {
        use Agreement::{Confirmed, Contradicted, Outvoted, Unknown};
        let mut log = AgreementLog::default();
        for (agreement, is_logged) in [
            (Confirmed, false),
            (Contradicted("m0".into(), 60), true),
            (Contradicted("m0".into(), 61), false),
            (Outvoted(NOON_MS, 60), true),
            (Unknown, false),
            (Outvoted(NOON_MS + 200, 60), false),
            (Confirmed, true),
            (Confirmed, false),
        ] {
            assert_eq!(log.note(&agreement), is_logged, "{agreement:?}");
        }
    }

    #[test]
    fn silence_confirms_nothing_unless_the_release_sends_no_clock() {
        assert_eq!(compare(&[None, None], true, 0), Agreement::Unknown);
        assert_eq!(compare(&[Some(0), Some(0)], true, 6), Agreement::Unknown);
        assert_eq!(compare(&[None, None], false, 0), Agreement::Confirmed);
    }
}
