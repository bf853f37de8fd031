//! Masks secrets in the texts of statistics.

use super::errors::ErrorKey;
use super::measurements::{ExceptionKey, Measurements};

/// Masks the texts of failures and exceptions. Those that become equal are counted together.
pub fn mask_measurements(measurements: &mut Measurements, mask: impl Fn(&str) -> String) {
    measurements.script.exits.values_mut().for_each(|reason| *reason = mask(reason).into());
    measurements.omissions.0.values_mut().for_each(|row| row.unsent_reason = mask(&row.unsent_reason).into());
    measurements.response_history.map_landings(&mask);
    measurements.failure_groups.mask(&mask);
    for (key, count) in std::mem::take(&mut measurements.errors) {
        let key = ErrorKey { text: mask(&key.text).into(), ..key };
        measurements.errors.entry(key).and_modify(|known| known.merge(count)).or_insert(count);
    }
    for (key, count) in std::mem::take(&mut measurements.exceptions) {
        let key = ExceptionKey { message: mask(&key.message).into(), traceback: mask(&key.traceback).into() };
        measurements.merge(&Measurements { exceptions: [(key, count)].into(), ..Measurements::default() });
    }
}

#[cfg(test)]
mod tests {
    use akrida_text::secrets::Secrets;

    use super::*;
    use crate::stats::recorder::Recorder;

    #[test]
    fn texts_that_become_equal_are_counted_together() {
        let secrets = Secrets::from_values(&["first-token", "second-token"].map(String::from));
        let mut recorder = Recorder::default();
        recorder.record_exception("bad first-token", "");
        recorder.record_exception("bad second-token", "");
        let mut measured = recorder.drain();
        mask_measurements(&mut measured, |text| secrets.mask(text).into_owned());
        let exceptions: Vec<_> = measured.exceptions.iter().map(|(key, seen)| (&*key.message, seen.count)).collect();
        assert_eq!(exceptions, [("bad ***", 2)]);
    }
}
