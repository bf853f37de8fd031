//! What sets thresholds on built-in metrics apart from those on custom ones.

use akrida_model::stats::metrics::MetricKind;
use akrida_model::stats::metrics::builtin::{Builtin, PREFIX};
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;

use super::{Judged, Metric, Threshold};

impl Threshold {
    /// The built-in metric that it names.
    #[must_use]
    pub fn builtin(&self) -> Option<&'static Builtin> {
        Builtin::find(self.target.as_deref()?)
    }

    pub(super) fn check_builtin(&self, name: &str) -> Result<(), String> {
        let Some(short) = name.strip_prefix(PREFIX) else { return Ok(()) };
        let is_total = self.metric == Metric::Count && !matches!(self.judged, Judged::Sustained { .. });
        match self.builtin().map(Builtin::kind) {
            // Several grow when users stop, which is in no window, and after the time that a rate is of.
            Some(MetricKind::Counter) if !is_total => {
                Err(format!("`{name}` is a built-in counter; allowed: count with a number, without `for`"))
            }
            // Any other name may be that of a request.
            None if self.is_custom() || closest(short, Builtin::short_names()).is_some() => {
                let names: Vec<_> = Builtin::short_names().collect();
                Err(format!(
                    "unknown built-in metric `{}` (allowed after `{PREFIX}`: {})",
                    shown(name),
                    names.join(", ")
                ))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::metrics::MetricKinds;
    use akrida_model::stats::metrics::builtin::{ARRIVALS_DUE, ARRIVALS_LATE};
    use akrida_model::stats::run::RunStats;

    use crate::threshold::evaluate::{Observations, ThresholdWatch};
    use crate::threshold::parse::{Options, parse};
    use crate::threshold::result::Verdict;

    #[test]
    fn typos_and_figures_that_would_miss_values_are_refused() {
        let check = |text| parse(text, Options::default()).unwrap().check_metric(&MetricKinds::new());
        for (text, expected) in [
            ("count(akrida.interrupted) == 0 for 1s", "without `for`"),
            ("rate(akrida.arrivals_started) > 9/s", "allowed: count"),
            ("p99(akrida.schedul_lag) < 1s", "unknown built-in metric"),
            ("count(akrida.x) > 1", "unknown built-in metric"),
            ("count(arrivals_late) == 0", "`akrida.arrivals_late`"),
        ] {
            assert!(check(text).unwrap_err().contains(expected), "{text}");
        }
        for text in ["p99(akrida.schedule_lag) < 1s for 5s", "p99(akrida.test.Echo/Say) < 1s"] {
            assert_eq!(check(text), Ok(()));
        }
    }

    #[test]
    fn a_counter_that_the_run_does_not_measure_passes_no_threshold() {
        let thresholds = [parse("count(akrida.arrivals_late) == 0", Options::default()).unwrap()];
        let judge = |(due, late)| {
            let mut stats = RunStats::default();
            stats.total.add(&ARRIVALS_DUE, due);
            stats.total.add(&ARRIVALS_LATE, late);
            let figures = Observations { stats: &stats, until_us: 1, missed_arrivals: 0 };
            ThresholdWatch::default().results(&thresholds, &figures)[0].verdict
        };
        assert_eq!([(0, 0), (5, 0), (5, 1)].map(judge), [Verdict::NoData, Verdict::Passed, Verdict::Failed]);
    }
}
