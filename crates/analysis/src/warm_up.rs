//! Rates that differ only because of where a warm-up ends.
//!
//! Arrivals, iterations and logins are a fixed amount of work. A slower target does less of it in the warm-up and more
//! afterwards, which gives it the higher rate.

use akrida_text::numbers::grouped;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::comparison::Rules;
use crate::estimates::{Estimates, Figure, Subject, SubjectKind};
use crate::figure_change::{FigureChange, Outcome};

/// The share of a difference that the warm-up must make up for.
const EXPLAINED_MIN: f64 = 0.75;

/// The requests of a subject in a warm-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WarmUp {
    /// The planned length of the warm-up.
    pub length_ms: u64,
    /// Requests that ended in it, failed ones included.
    pub requests: u64,
}

impl WarmUp {
    /// `None` unless all have one of the same length.
    pub(crate) fn sum(all: impl Iterator<Item = Option<Self>>) -> Option<Self> {
        all.reduce(|sum, next| {
            let (sum, next) = sum.zip(next).filter(|(sum, next)| sum.length_ms == next.length_ms)?;
            Some(Self { requests: sum.requests.saturating_add(next.requests), ..sum })
        })?
    }
}

/// Why a rate that looks better or worse cannot be judged, if the opposite difference in the warm-up explains it.
pub(crate) fn describe_shift(rate: &FigureChange, [base, new]: [Option<&Subject>; 2]) -> Option<String> {
    let (before, now) = base?.warm_up.zip(new?.warm_up).filter(|(before, now)| before.length_ms == now.length_ms)?;
    let is_telling = rate.regression || rate.looks_worse || rate.result == Some(Outcome::Improved);
    let has_changed = rate.figure == Figure::Rps && is_telling;
    let missing = (rate.base? / rate.new? - 1.0) * new?.count as f64;
    (has_changed && (now.requests as f64 - before.requests as f64) / missing >= EXPLAINED_MIN).then(|| {
        format!(
            "{} is not judged, since the warm-up had {} of these requests instead of {}; end it while the load is steady",
            rate.describe(),
            grouped(now.requests),
            grouped(before.requests)
        )
    })
}

/// Whether the new run lacks a judged request, and sent all that it lacks in its warm-up. Only its aggregate counts them
/// there.
pub(crate) fn has_finished_early(base: &Estimates, new: &Estimates, rules: &Rules) -> bool {
    let named = new.by_name();
    let removed = Vec::from_iter(list_requests(base).filter(|one| !named.contains_key(&one.key())));
    if !removed.iter().any(|one| rules.judges(one)) {
        return false;
    }
    let [before, now] = [base, new].map(|side| {
        let all = side.find_aggregate()?.warm_up?;
        let kept = list_requests(side).filter(|one| named.contains_key(&one.key()));
        let of_kept: f64 = kept.filter_map(|one| Some(one.warm_up?.requests as f64)).sum();
        Some((all.length_ms, all.requests as f64 - of_kept))
    });
    let missing: f64 = removed.iter().map(|one| one.count as f64).sum();
    before.zip(now).is_some_and(|((before_ms, before), (now_ms, now))| {
        before_ms == now_ms && missing > 0.0 && now - before >= EXPLAINED_MIN * missing
    })
}

fn list_requests(run: &Estimates) -> impl Iterator<Item = &Subject> {
    run.subjects.iter().filter(|one| one.kind == SubjectKind::Request)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::comparison::Comparison;
    use crate::estimates::{Estimate, RunFacts};

    /// A run with so many requests in its warm-up, and in the 10 s after it.
    fn run(length_ms: u64, requests: u64, count: u64) -> Estimates {
        let figures = [(Figure::Rps, count as f64 / 10.0), (Figure::P50Us, 5_000.0)];
        let subject = Subject {
            warm_up: Some(WarmUp { length_ms, requests }),
            figures: figures.map(|(figure, value)| (figure, Estimate::from_margins(value, 1.0, 1.0))).into(),
            ..Subject::new(SubjectKind::Request, "GET", "/", count)
        };
        let facts = RunFacts { elapsed_s: 10.0, requests: count, is_finished: true, ..RunFacts::default() };
        Estimates { runs: vec![facts], subjects: vec![subject], ..Estimates::default() }
    }

    fn to_aggregate(mut run: Estimates) -> Estimates {
        (run.subjects[0].kind, run.subjects[0].name) = (SubjectKind::Aggregate, "Aggregated".to_owned());
        run
    }

    #[test]
    fn a_name_that_is_not_judged_may_move_into_the_warm_up() {
        for (ignored, is_occasional) in [(vec!["GET /".to_owned()], false), (Vec::new(), true)] {
            let mut base = to_aggregate(run(3_000, 500, 10_000));
            base.subjects.push(Subject { is_occasional, ..run(3_000, 60, 100).subjects.remove(0) });
            let new = to_aggregate(run(3_000, 600, 9_900));
            let comparison = Comparison::between(&base, &new, &Rules { ignored, ..Rules::new(None) });
            assert_eq!(comparison.result, Outcome::Unchanged, "{}", comparison.message);
        }
    }

    #[test]
    fn a_name_that_has_disappeared_is_a_regression_unless_it_was_sent_in_the_warm_up() {
        let mut base = to_aggregate(run(3_000, 500, 10_000));
        base.subjects.extend(run(3_000, 60, 100).subjects);
        for (requests, expected) in [(600, Outcome::Inconclusive), (500, Outcome::Regressed), (440, Outcome::Regressed)]
        {
            let new = to_aggregate(run(3_000, requests, 9_900));
            assert_eq!(Comparison::between(&base, &new, &Rules::new(None)).result, expected, "{requests}");
        }
    }

    #[test]
    fn a_rate_is_judged_unless_a_warm_up_of_the_same_length_makes_up_for_it() {
        for (new, expected) in [
            (run(3_000, 800, 700), Outcome::Inconclusive),
            (run(3_000, 200, 1_300), Outcome::Unchanged),
            (run(3_000, 600, 700), Outcome::Regressed),
            (run(3_000, 350, 700), Outcome::Regressed),
            (run(9_000, 800, 700), Outcome::Regressed),
            (run(3_000, 650, 1_300), Outcome::Improved),
            (run(3_000, 520, 980), Outcome::Unchanged),
        ] {
            let comparison = Comparison::between(&run(3_000, 500, 1_000), &new, &Rules::new(None));
            assert_eq!(comparison.result, expected, "{new:?}: {}", comparison.message);
        }
    }
}
