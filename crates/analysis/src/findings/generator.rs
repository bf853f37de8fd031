//! Whether the load generator was healthy during a period.

use std::ops::Range;

use akrida_model::stats::histogram::Histogram;

use super::format_us;

/// The effects of an incident may show so much later, or be reported so much earlier.
const MARGIN_US: u64 = 2_000_000;

/// A single start that is so late means that the generator was paused.
const PAUSE_MIN_US: u64 = 1_000_000;

const INCIDENTS_SHOWN: usize = 2;

/// What is known about the load generator of a run.
#[derive(Clone, Debug, Default)]
pub struct Generator {
    pub incidents: Vec<Incident>,
    /// How late it started planned work, if the run's validity does not already object to that.
    pub lag: Option<Histogram>,
    /// Whether the run is INVALID.
    pub is_invalid: bool,
}

/// A problem of the generator.
#[derive(Clone, Debug)]
pub struct Incident {
    /// In plan time; `None` if the statistics do not record when.
    pub during_us: Option<Range<u64>>,
    /// A clause, such as "worker a was lost at 0:12".
    pub text: String,
}

/// The latency that a period has added to each of so many requests.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delay {
    pub(super) added_us: f64,
    pub(super) requests: f64,
}

impl Generator {
    /// A sentence on its problems during a period; `None` if it had none.
    pub(super) fn describe_problems(&self, period_us: &Range<u64>, delay: Option<Delay>) -> Option<String> {
        let overlaps = |during: &Range<u64>| {
            during.start < period_us.end.saturating_add(MARGIN_US)
                && period_us.start < during.end.saturating_add(MARGIN_US)
        };
        let timed = self.incidents.iter().filter(|one| one.during_us.as_ref().is_some_and(overlaps));
        let untimed = self.incidents.iter().filter(|one| one.during_us.is_none());
        let timed = Vec::from_iter(timed.map(|one| one.text.clone()).take(INCIDENTS_SHOWN));
        let untimed = untimed.map(|one| one.text.clone()).chain(delay.and_then(|delay| self.describe_lag(delay)));
        let untimed = Vec::from_iter(untimed.take(INCIDENTS_SHOWN));
        let invalid = if self.is_invalid { ", and the run is INVALID" } else { "" };
        match (timed.is_empty(), untimed.is_empty()) {
            (false, _) => Some(format!("The generator was not healthy then{invalid}: {}.", timed.join("; "))),
            // Lateness explains a slow period, and hardly the failures that a server reports.
            (true, false) if delay.is_none() => {
                Some(format!("The generator was not healthy at some time{invalid}: {}.", untimed.join("; ")))
            }
            (true, false) => Some(format!("The generator may be the cause{invalid}: {}.", untimed.join("; "))),
            (true, true) => self.is_invalid.then(|| "The run is INVALID.".to_owned()),
        }
    }

    /// The validity judges the 99th percentile of the whole run, which a short period does not move.
    fn describe_lag(&self, delay: Delay) -> Option<String> {
        let lag = self.lag.as_ref()?;
        let long = lag.buckets().filter(|(lowest_us, ..)| *lowest_us as f64 >= delay.added_us / 2.0);
        let (count, longest_us) = (long.map(|(.., count)| count as f64).sum::<f64>(), lag.max_us()?);
        (count > 0.0 && (count >= delay.requests / 4.0 || longest_us >= PAUSE_MIN_US))
            .then(|| format!("it started work up to {} late", format_us(longest_us as f64)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PERIOD_US: Range<u64> = 20_000_000..30_000_000;

    #[test]
    fn an_incident_counts_if_it_is_near_the_period_or_has_no_time() {
        let describe = |during_us, is_invalid| {
            let incidents = vec![Incident { during_us, text: "it broke".to_owned() }];
            Generator { incidents, lag: None, is_invalid }.describe_problems(&PERIOD_US, None)
        };
        assert_eq!(describe(Some(5_000_000..9_000_000), false), None);
        assert_eq!(describe(Some(5_000_000..9_000_000), true).unwrap(), "The run is INVALID.");
        assert_eq!(
            describe(Some(15_000_000..19_000_000), false).unwrap(),
            "The generator was not healthy then: it broke."
        );
        assert_eq!(
            describe(None, true).unwrap(),
            "The generator was not healthy at some time, and the run is INVALID: it broke."
        );
    }

    #[test]
    fn late_starts_count_if_they_could_account_for_the_delay() {
        let is_suspect = |count, lag_us, added_us| {
            let mut lag = Histogram::new(2);
            (0..count).for_each(|_| lag.record(lag_us));
            let generator = Generator { lag: Some(lag), ..Generator::default() };
            generator.describe_problems(&PERIOD_US, Some(Delay { added_us, requests: 100.0 })).is_some()
        };
        assert!(is_suspect(50, 80_000, 100e3) && is_suspect(1, 4_000_000, 5e6));
        assert!(!is_suspect(50, 8_000, 100e3) && !is_suspect(2, 80_000, 100e3));
    }
}
