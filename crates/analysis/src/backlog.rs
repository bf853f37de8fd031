//! Skipped requests that a backlog from the warm-up hides.
//!
//! A backlog raises the measured rates and widens their intervals. Arrivals and iterations are a fixed amount of work, so
//! the counts of the whole run still show what is missing.

use akrida_model::numbers::whole;
use akrida_model::stats::metrics::builtin::SENT_BEFORE_RESET;

use crate::comparison::Rules;
use crate::estimates::{Estimates, Figure, SubjectKind};
use crate::mix::is_clearly_fewer;

/// How often a request was sent in the baseline and in the new run.
struct Counts {
    is_judged: bool,
    warm_up: [f64; 2],
    /// That of the baseline is scaled to the new run's length.
    measured: [f64; 2],
}

impl Counts {
    fn total(&self, side: usize) -> f64 {
        self.warm_up[side] + self.measured[side]
    }

    fn missing(&self) -> f64 {
        self.total(0) - self.total(1)
    }

    fn is_notable(&self, missing: f64, tolerance: f64) -> bool {
        missing > tolerance * self.measured[0] && is_clearly_fewer(self.total(0) - missing, self.total(0))
    }

    /// Whether one run has fewer in the warm-up, and more after it.
    fn has_moved(&self) -> bool {
        [(0, 1), (1, 0)].into_iter().any(|(late, other)| {
            is_clearly_fewer(self.warm_up[late], self.warm_up[other])
                && is_clearly_fewer(self.measured[other], self.measured[late])
        })
    }
}

/// A caveat and no regression, since the requests may have been lost to failures or dropped arrivals in the warm-up.
pub(crate) fn describe_hidden_loss(base: &Estimates, new: &Estimates, rules: &Rules) -> Option<String> {
    let (all, tolerance) = (list_counts(base, new, rules)?, rules.tolerance());
    let has_backlog = all.iter().any(Counts::has_moved) || [base, new].into_iter().any(has_many_in_flight);
    let fewer = Vec::from_iter(all.iter().filter(|one| one.is_notable(one.missing(), tolerance)));
    // Requests in flight are not counted by name, so any of these names may be the one that lacks the rest.
    let in_flight = (count_in_flight(new) - count_in_flight(base)).max(0.0);
    let missing = fewer.iter().map(|one| one.missing()).sum::<f64>() - in_flight;
    (has_backlog && fewer.iter().any(|one| one.is_judged && one.is_notable(missing, tolerance))).then(|| {
        format!(
            "about {} requests are missing, warm-up included, and a backlog at its end hides that in the rates; \
             make the warm-up longer",
            whole(missing)
        )
    })
}

/// `None` if the amount of work depends on the target's speed.
fn list_counts(base: &Estimates, new: &Estimates, rules: &Rules) -> Option<Vec<Counts>> {
    let load = &new.runs.first()?.load;
    let scale = if load.means.is_empty() {
        // It has iterations.
        1.0
    } else {
        let base_s = base.runs.iter().map(|run| run.elapsed_s).sum::<f64>() / base.runs.len() as f64;
        (load.arrivals_per_s > 0.0).then(|| new.elapsed_s() / base_s)?
    };
    let named = new.by_name();
    let counts = base.subjects.iter().filter(|one| one.kind == SubjectKind::Request).filter_map(|before| {
        let now = named.get(&before.key())?;
        let warm_ups = [before.warm_up?, now.warm_up?];
        (warm_ups[0].length_ms == warm_ups[1].length_ms).then(|| Counts {
            is_judged: rules.judges(before),
            warm_up: warm_ups.map(|one| one.requests as f64),
            measured: [before.count as f64 * scale, now.count as f64],
        })
    });
    Some(counts.collect())
}

/// At the end of the warm-up.
fn count_in_flight(run: &Estimates) -> f64 {
    run.other_metrics.get(SENT_BEFORE_RESET.name()).and_then(|(_, count)| *count).unwrap_or(0.0)
}

/// Whether the warm-up ended with more requests in flight than the run had on average, by Little's law.
fn has_many_in_flight(run: &Estimates) -> bool {
    let read = |figure| Some(run.find_aggregate()?.figures.get(&figure)?.value);
    let average = read(Figure::Rps).zip(read(Figure::Mean)).map(|(per_s, mean_us)| per_s * mean_us / 1e6);
    average.is_some_and(|average| is_clearly_fewer(average, count_in_flight(run)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::estimates::{Estimate, RunFacts, Subject};
    use crate::load::PlannedLoad;
    use crate::warm_up::WarmUp;

    /// Each request has its count in the warm-up, and in the 10 s after it. On average, 20 are in flight.
    fn run(cart: [u64; 2], pay: [u64; 2], in_flight: u32) -> Estimates {
        let figures = [(Figure::Rps, 200.0), (Figure::Mean, 100_000.0)];
        let aggregate = Subject {
            figures: figures.map(|(figure, value)| (figure, Estimate::from_margins(value, 1.0, 1.0))).into(),
            ..Subject::new(SubjectKind::Aggregate, "", "Aggregated", cart[1] + pay[1])
        };
        let [cart, pay] = [("/cart", cart), ("/pay", pay)].map(|(name, [requests, count])| Subject {
            warm_up: Some(WarmUp { length_ms: 5_000, requests }),
            ..Subject::new(SubjectKind::Request, "GET", name, count)
        });
        let load = PlannedLoad { users: 0, arrivals_per_s: 100.0, means: vec![100.0] };
        Estimates {
            runs: vec![RunFacts { load, elapsed_s: 10.0, ..RunFacts::default() }],
            subjects: vec![aggregate, cart, pay],
            other_metrics: [(SENT_BEFORE_RESET.name().to_owned(), (String::new(), Some(in_flight.into())))].into(),
        }
    }

    fn steady() -> Estimates {
        run([500, 1_000], [500, 1_000], 20)
    }

    fn cold() -> Estimates {
        run([100, 1_000], [100, 1_400], 420)
    }

    fn describe(base: &Estimates, new: &Estimates) -> Option<String> {
        describe_hidden_loss(base, new, &Rules::new(None))
    }

    #[test]
    fn skipped_requests_are_counted_whichever_run_has_the_backlog() {
        for (base, new) in [
            (steady(), run([100, 1_000], [70, 980], 420)),
            (steady(), run([100, 1_400], [70, 980], 20)),
            (cold(), run([100, 1_000], [70, 980], 420)),
            (cold(), run([500, 1_000], [350, 700], 20)),
        ] {
            assert!(describe(&base, &new).is_some_and(|text| text.starts_with("about 450 requests")), "{new:?}");
        }
    }

    #[test]
    fn a_backlog_alone_is_no_caveat_and_neither_is_a_loss_in_the_warm_up() {
        let mut shorter = run([100, 500], [100, 900], 420);
        shorter.runs[0].elapsed_s = 5.0;
        for new in [cold(), shorter, run([100, 1_400], [100, 1_400], 20), run([500, 1_000], [0, 1_000], 20)] {
            assert_eq!(describe(&steady(), &new), None, "{new:?}");
        }
        assert_eq!(describe(&cold(), &steady()), None);
    }

    #[test]
    fn only_judged_requests_of_a_fixed_amount_of_work_count() {
        let mut new = run([100, 1_400], [70, 980], 20);
        for rules in [Rules { ignored: vec!["/pay".to_owned()], ..Rules::new(None) }, Rules::new(Some(0.5))] {
            assert_eq!(describe_hidden_loss(&steady(), &new, &rules), None);
        }
        new.runs[0].load = PlannedLoad::from_peak(20, None);
        assert!(describe(&steady(), &new).is_some(), "iterations");
        new.runs[0].load.means = vec![20.0];
        assert_eq!(describe(&steady(), &new), None, "users for a time");
    }
}
