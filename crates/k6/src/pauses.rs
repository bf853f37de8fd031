//! Finds the time in which k6 did not run: it samples `vus` once a second, unless it is paused.

use jiff::{SignedDuration, Timestamp};

/// Fewer missing samples are no pause. One may fall just after the end.
const PAUSE_MIN_S: u64 = 2;

/// The samples of one process since its launch.
#[derive(Default)]
pub(crate) struct Pauses {
    ticks: u64,
    reported_s: u64,
    /// By k6's own clock, since its samples may be read late.
    last_time: Vec<u8>,
}

impl Pauses {
    pub(crate) fn add_sample(&mut self, metric: &[u8], time: &[u8]) {
        self.ticks += u64::from(metric == b"vus");
        if matches!(metric, b"vus" | b"data_sent") {
            time.clone_into(&mut self.last_time);
        }
    }

    /// The seconds of pauses that no earlier call has returned, if there are any.
    pub(crate) fn take_s(&mut self, now: Timestamp, since_launch_us: u64) -> Option<u64> {
        let new_s = self.count_s(now, since_launch_us)?.checked_sub(self.reported_s).filter(|new_s| *new_s > 0)?;
        self.reported_s += new_s;
        Some(new_s)
    }

    /// `None` without a pause.
    fn count_s(&self, now: Timestamp, since_launch_us: u64) -> Option<u64> {
        let last: Timestamp = str::from_utf8(&self.last_time).ok()?.parse().ok()?;
        let age = now.duration_since(last).max(SignedDuration::ZERO).unsigned_abs();
        let ran_s = since_launch_us.saturating_sub(age.as_micros() as u64) / 1_000_000;
        ran_s.checked_sub(self.ticks).filter(|missing| *missing >= PAUSE_MIN_S)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_samples_are_a_pause_and_late_ones_are_not() {
        let count_s = |seconds: &[u64]| {
            let mut pauses = Pauses::default();
            for second in seconds {
                pauses.add_sample(b"vus", format!("2026-01-01T01:00:{second:02}.5+01:00").as_bytes());
            }
            pauses.count_s("2026-01-01T00:00:30Z".parse().unwrap(), 30_000_000)
        };
        assert_eq!([&[1, 2, 3, 4][..], &[1, 2, 4], &[1, 2, 9], &[]].map(count_s), [None, None, Some(6), None]);
    }
}
