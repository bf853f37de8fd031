//! Skipped requests that a backlog from the warm-up hides.
//!
//! A backlog raises the measured rates and widens their intervals. Arrivals and iterations are a fixed amount of work, so
//! the counts of the whole run still show what is missing.

use akrida_text::numbers::whole;

use crate::comparison::Rules;
use crate::distributions::{count_errors_below, critical_z};
use crate::estimates::{Estimates, Figure, SubjectKind};

/// Maximum number of requests that a message names.
const NAMES_MAX: usize = 3;

/// The requests of a baseline and a new run whose warm-ups are equally long.
pub(crate) struct RunCounts<'e> {
    runs: [&'e Estimates; 2],
    requests: Vec<RequestCounts<'e>>,
    has_fixed_work: bool,
    tolerance: f64,
    /// Standard errors by which counts may differ by chance.
    z: f64,
}

struct RequestCounts<'e> {
    name: &'e str,
    is_judged: bool,
    warm_up: [f64; 2],
    /// That of the baseline is scaled to the new run's length.
    measured: [f64; 2],
}

impl RequestCounts<'_> {
    fn total(&self, side: usize) -> f64 {
        self.warm_up[side] + self.measured[side]
    }

    fn missing(&self) -> f64 {
        self.total(0) - self.total(1)
    }
}

impl<'e> RunCounts<'e> {
    pub(crate) fn new(base: &'e Estimates, new: &'e Estimates, rules: &Rules) -> Self {
        let has_iterations = new.runs.iter().all(|run| run.load.means.is_empty());
        let base_s = base.runs.iter().map(|run| run.elapsed_s).sum::<f64>() / base.runs.len() as f64;
        let scale = if has_iterations { 1.0 } else { new.elapsed_s() / base_s };
        let named = new.by_name();
        let requests = base.subjects.iter().filter(|one| one.kind == SubjectKind::Request).filter_map(|before| {
            let now = named.get(&before.key())?;
            let warm_ups = [before.warm_up?, now.warm_up?];
            (warm_ups[0].length_ms == warm_ups[1].length_ms).then(|| RequestCounts {
                name: &before.name,
                is_judged: rules.judges(before),
                warm_up: warm_ups.map(|one| one.requests as f64),
                measured: [before.count as f64 * scale, now.count as f64],
            })
        });
        let requests: Vec<_> = requests.collect();
        Self {
            runs: [base, new],
            has_fixed_work: has_iterations || new.runs.iter().all(|run| run.load.arrivals_per_s > 0.0),
            tolerance: rules.tolerance(),
            z: critical_z(requests.len()),
            requests,
        }
    }

    /// Whether either run shows a backlog at the end of its warm-up.
    pub(crate) fn has_backlog(&self) -> bool {
        [0, 1].into_iter().any(|side| {
            let has_moved = |one: &RequestCounts<'_>| {
                self.is_late(one, side) && one.measured[side] > (1.0 + self.tolerance) * one.measured[1 - side]
            };
            self.requests.iter().any(has_moved) || self.has_many_in_flight(self.runs[side])
        })
    }

    /// A caveat and no regression, since failures or dropped arrivals in the warm-up lose requests too.
    pub(crate) fn describe_loss(&self) -> Option<String> {
        let is_mixed = self.runs[1].runs.iter().any(|run| run.load.is_mixed);
        let missing = self.describe_missing().filter(|_| !is_mixed && self.has_backlog())?;
        Some(format!("{missing}, and a backlog at its end hides that in the rates; make the warm-up longer"))
    }

    /// What the new run lacks as a whole, whatever the cause.
    pub(crate) fn describe_missing(&self) -> Option<String> {
        let fewer = self.list_judged(|one| self.is_notable(one, one.missing(), one.total(0)));
        // Requests in flight are not counted by name. Those of the baseline show as a surplus if theirs was another.
        let [before, now] = self.runs.map(Estimates::count_sent_before_reset);
        let surplus: f64 = self.requests.iter().map(|one| (-one.missing()).max(0.0)).sum();
        let in_flight = (now - before + surplus.min(before)).max(0.0);
        let missing = fewer.iter().map(|one| one.missing()).sum::<f64>() - in_flight;
        (self.has_fixed_work && fewer.iter().any(|one| self.is_notable(one, missing, one.total(0)))).then(|| {
            let names = join_names(&fewer, self.has_many_in_flight(self.runs[0]));
            format!("about {} requests of {names} are missing, warm-up included", whole(missing))
        })
    }

    /// A note for what the counts cannot decide: a loss within chance, or one that equals the backlog.
    pub(crate) fn describe_delay(&self) -> Option<String> {
        let late = self.list_judged(|one| self.is_late(one, 1));
        (!late.is_empty() && (self.has_fixed_work || self.has_backlog())).then(|| {
            let [before, now] = [0, 1].map(|side| whole(late.iter().map(|one| one.warm_up[side]).sum::<f64>()));
            format!(
                "{now} instead of {before} requests of {} ended in the warm-up; \
                 any that were put off raise the rates, and can hide skipped requests",
                join_names(&late, false)
            )
        })
    }

    fn list_judged(&self, is_wanted: impl Fn(&RequestCounts<'_>) -> bool) -> Vec<&RequestCounts<'e>> {
        self.requests.iter().filter(|one| one.is_judged && is_wanted(one)).collect()
    }

    /// Whether this side has sent fewer in its warm-up.
    fn is_late(&self, request: &RequestCounts<'_>, side: usize) -> bool {
        let expected = request.warm_up[1 - side];
        self.is_notable(request, expected - request.warm_up[side], expected)
    }

    fn is_notable(&self, request: &RequestCounts<'_>, missing: f64, expected: f64) -> bool {
        missing > self.tolerance * request.measured[0] && self.is_clearly_fewer((expected - missing).max(0.0), expected)
    }

    fn is_clearly_fewer(&self, count: f64, expected: f64) -> bool {
        count_errors_below(count, expected) > self.z
    }

    /// Whether the warm-up ended with more requests in flight than the run had on average, by Little's law.
    fn has_many_in_flight(&self, run: &Estimates) -> bool {
        let read = |figure| Some(run.find_aggregate()?.figures.get(&figure)?.value);
        let average = read(Figure::Rps).zip(read(Figure::Mean)).map(|(per_s, mean_us)| per_s * mean_us / 1e6);
        average.is_some_and(|average| self.is_clearly_fewer(average, run.count_sent_before_reset()))
    }
}

fn join_names(requests: &[&RequestCounts<'_>], is_incomplete: bool) -> String {
    let others = (is_incomplete || requests.len() > NAMES_MAX).then_some("others");
    Vec::from_iter(requests.iter().take(NAMES_MAX).map(|one| one.name).chain(others)).join(" or ")
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::metrics::builtin::SENT_BEFORE_RESET;

    use super::*;
    use crate::comparison::Comparison;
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
        let load = PlannedLoad { means: vec![100.0], ..PlannedLoad::from_peak(0, Some(100.0)) };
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
        RunCounts::new(base, new, &Rules::new(None)).describe_loss()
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
        assert_eq!(describe(&cold(), &run([500, 1_000], [100, 1_000], 420)), None, "another request is in flight");
    }

    #[test]
    fn a_loss_that_shows_only_in_the_whole_run_is_noted() {
        let notes = Comparison::between(&steady(), &run([500, 1_000], [410, 910], 20), &Rules::new(None)).notes;
        assert!(notes.iter().any(|note| note.starts_with("about 180 requests of GET /pay")), "{notes:?}");
    }

    #[test]
    fn a_request_that_may_have_been_put_off_is_noted_and_lowers_no_share() {
        let notes = |new| Comparison::between(&steady(), &new, &Rules::new(None)).notes.join("\n");
        for measured in [1_000, 1_600] {
            let notes = notes(run([500, 1_000], [0, measured], 20));
            assert!(notes.contains("0 instead of 500 requests of GET /pay") && !notes.contains("/cart"), "{notes}");
        }
        assert!(!notes(run([480, 1_020], [450, 1_050], 30)).contains("warm-up"));
    }

    #[test]
    fn only_judged_requests_of_a_fixed_amount_of_work_count() {
        let mut new = run([100, 1_000], [70, 980], 420);
        for rules in [Rules { ignored: vec!["/pay".to_owned()], ..Rules::new(None) }, Rules::new(Some(0.5))] {
            assert_eq!(RunCounts::new(&steady(), &new, &rules).describe_loss(), None);
        }
        new.runs[0].load.is_mixed = true;
        assert_eq!(describe(&steady(), &new), None, "arrivals beside users for a time");
        new.runs[0].load = PlannedLoad::from_peak(20, None);
        assert!(describe(&steady(), &new).is_some(), "iterations");
        new.runs[0].load.means = vec![20.0];
        assert_eq!(describe(&steady(), &new), None, "users for a time");
    }
}
