//! The value of `validity`: the limits beyond which a run's results are unreliable.

use std::time::Duration;

use akrida_criteria::threshold::parse::ratio_ppm;
use akrida_model::validity_limits::{Accepted, ValidityLimits};

use super::Decoder;
use super::cursor::Cursor;
use super::keys::VALIDITY;
use crate::limits::LAG_LIMIT_MAX;

type Accept = fn(&mut Accepted);

/// The words of `accept`.
const ACCEPTED: &[(&str, Accept)] = &[
    ("cpu", |accepted| accepted.cpu = true),
    ("elections", |accepted| accepted.elections = true),
    ("worker_losses", |accepted| accepted.worker_losses = true),
];

impl<'n> Decoder<'n> {
    /// The limits that a document sets; those that it leaves out are the usual ones.
    pub(super) fn validity(&mut self, cursor: &Cursor<'n>) -> Option<ValidityLimits> {
        let object = self.object(cursor, &VALIDITY)?;
        let degraded_us = self.optional(&object, "degraded_lag", Self::lag_us);
        let invalid_us = self.optional(&object, "invalid_lag", Self::lag_us);
        let invalid_lost_ppm = self.optional(&object, "invalid_lost_arrivals", Self::share_ppm);
        let accepted = self.optional(&object, "accept", Self::accepted);
        let usual = ValidityLimits::default();
        let limits = ValidityLimits {
            degraded_us: degraded_us?.unwrap_or(usual.degraded_us),
            invalid_us: invalid_us?.unwrap_or(usual.invalid_us),
            invalid_lost_ppm: invalid_lost_ppm?.unwrap_or(usual.invalid_lost_ppm),
            accepted: accepted?.unwrap_or_default(),
        };
        if limits.degraded_us > limits.invalid_us {
            let [degraded, invalid] = [limits.degraded_us, limits.invalid_us].map(Duration::from_micros);
            let message =
                format!("expected a `degraded_lag` up to the `invalid_lag`, found {degraded:?} and {invalid:?}");
            self.problem(cursor, message);
            return None;
        }
        Some(limits)
    }

    fn lag_us(&mut self, cursor: &Cursor<'n>) -> Option<u64> {
        self.duration(cursor, "a duration such as `10ms`", LAG_LIMIT_MAX).map(|lag| lag.as_micros() as u64)
    }

    fn share_ppm(&mut self, cursor: &Cursor<'n>) -> Option<u64> {
        let text = self.text(cursor, "a share such as `5%`")?;
        ratio_ppm(text).map_err(|reason| self.problem(cursor, reason)).ok()
    }

    /// One word or a list of them.
    fn accepted(&mut self, cursor: &Cursor<'n>) -> Option<Accepted> {
        let items = cursor.items().unwrap_or_else(|| vec![cursor.clone()]);
        let words = self.all(items, |decoder, item| decoder.word(&item, ACCEPTED))?;
        let mut accepted = Accepted::default();
        words.into_iter().for_each(|accept| accept(&mut accepted));
        Some(accepted)
    }
}
