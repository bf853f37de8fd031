//! Measures by how much statistics exceed the rate that the log is to carry.

use crate::limits;

/// What was proposed recently, as a debt that is paid off at a fixed rate.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MergeThrottle {
    debt_bytes: u64,
    since_us: u64,
}

impl MergeThrottle {
    /// Notes an entry.
    pub(super) fn propose(&mut self, bytes: u64, bytes_per_s: u64, now_us: u64) {
        let debt_bytes = self.debt_bytes(bytes_per_s, now_us).saturating_add(bytes);
        self.debt_bytes = debt_bytes.min(bytes_per_s.saturating_mul(limits::EXCESS_MAX_S));
        self.since_us = now_us;
    }

    /// Whether the debt takes longer than so many seconds to pay off.
    pub(super) fn exceeds(&self, seconds: u64, bytes_per_s: u64, now_us: u64) -> bool {
        self.debt_bytes(bytes_per_s, now_us) > bytes_per_s.saturating_mul(seconds)
    }

    fn debt_bytes(&self, bytes_per_s: u64, now_us: u64) -> u64 {
        let passed_us = u128::from(now_us.saturating_sub(self.since_us));
        let paid = passed_us * u128::from(bytes_per_s) / 1_000_000;
        self.debt_bytes.saturating_sub(u64::try_from(paid).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATE: u64 = 1_000_000;

    #[test]
    fn a_debt_is_paid_off_at_the_rate_and_is_bounded() {
        let mut pace = MergeThrottle::default();
        pace.propose(RATE, RATE, 0);
        assert!(!pace.exceeds(1, RATE, 0), "what a second pays off");
        pace.propose(RATE, RATE, 0);
        assert!(pace.exceeds(1, RATE, 999_999) && !pace.exceeds(1, RATE, 1_000_000));
        pace.propose(u64::MAX, RATE, 0);
        assert!(pace.exceeds(1, RATE, 10_000_000) && !pace.exceeds(0, RATE, limits::EXCESS_MAX_S * 1_000_000));
    }

    #[test]
    fn below_the_rate_no_debt_accumulates() {
        let mut pace = MergeThrottle::default();
        for tenth in 0..1_000 {
            assert!(!pace.exceeds(0, RATE, tenth * 100_000));
            pace.propose(RATE / 10, RATE, tenth * 100_000);
        }
    }
}
