//! Requests that have become a smaller share of all. In a closed model, a faster target can hide that in their rate.

use crate::comparison::Rules;
use crate::distributions::count_errors_below;
use crate::estimates::{Estimates, Figure, Subject, SubjectKind};
use crate::figure_change::{FigureChange, Outcome};

/// Counts or rates that differ by this factor are of another mix of requests.
pub(crate) const MIX_FACTOR: f64 = 1.25;

/// A count that is lower by so many standard errors is not so by chance.
const SHARE_STANDARD_ERRORS: f64 = 3.5;

/// From so many on, a lower count is worth a look.
const SUSPECT_STANDARD_ERRORS: f64 = 2.0;

/// A request in the baseline and in the new run.
pub(crate) struct LostShare<'e> {
    pub(crate) name: &'e str,
    pub(crate) counts: [u64; 2],
    shares: [f64; 2],
}

pub(crate) fn list_lost_shares<'e>(
    base: &'e Estimates,
    new: &'e Estimates,
    rules: &'e Rules,
) -> impl Iterator<Item = LostShare<'e>> {
    let is_judged = |one: &&Subject| one.kind == SubjectKind::Request && !rules.ignores(one);
    let totals =
        [base, new].map(|side| side.subjects.iter().filter(is_judged).map(|one| one.count as f64).sum::<f64>());
    let named = new.by_name();
    base.subjects.iter().filter(is_judged).filter_map(move |one| {
        let counts = [one.count, named.get(&one.key()).map_or(0, |now| now.count)];
        let shares = [0, 1].map(|at| counts[at] as f64 / totals[at]);
        let (expected, now) = (shares[0] * totals[1], counts[1] as f64);
        let is_lower = expected >= MIX_FACTOR * now && count_errors_below(now, expected) >= SHARE_STANDARD_ERRORS;
        let is_lost = is_lower || (counts[0] > 0 && totals[1] == 0.0);
        is_lost.then_some(LostShare { name: &one.name, counts, shares })
    })
}

/// Only a note, since a class of users that has become faster lowers the shares of the others too.
pub(crate) fn describe_changed_mix(base: &Estimates, new: &Estimates, rules: &Rules) -> Option<String> {
    let LostShare { name, shares, .. } = list_lost_shares(base, new, rules).find(|one| one.counts[1] > 0)?;
    let [before, now] = shares.map(|share| Figure::FailRatio.format(share));
    Some(format!("{name} is {now} of the requests instead of {before}; check that users do not skip it"))
}

/// A much lower rate of one request that is too rare or too uneven to judge. It does not decide the result.
pub(crate) fn describe_lower_rate(figures: &[FigureChange], elapsed_s: f64) -> Option<String> {
    let rates = figures.iter().filter(|one| one.kind == SubjectKind::Request && one.figure == Figure::Rps);
    let lower = rates.filter(|one| one.is_suspect && one.result == Some(Outcome::Inconclusive)).filter_map(|one| {
        let (expected, now) = (one.base? * elapsed_s, one.new? * elapsed_s);
        let errors = count_errors_below(now, expected);
        (expected >= MIX_FACTOR * now && errors >= SUSPECT_STANDARD_ERRORS).then_some((errors, one))
    });
    let (_, rate) = lower.max_by(|one, other| one.0.total_cmp(&other.0))?;
    Some(format!("{}, which may be chance; check that users do not skip it", rate.describe()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::comparison::Comparison;
    use crate::estimates::{Estimate, RunFacts};

    fn run([a, b]: [u64; 2]) -> Estimates {
        let subjects =
            [("/a", a), ("/b", b)].map(|(name, count)| Subject::new(SubjectKind::Request, "GET", name, count));
        Estimates { runs: vec![RunFacts::default()], subjects: subjects.into(), ..Estimates::default() }
    }

    #[test]
    fn a_much_lower_rate_with_a_wide_interval_is_named() {
        let uneven = |count| {
            let mut run = run([1_000, count]);
            run.runs[0].elapsed_s = 1.0;
            run.subjects[1].figures.insert(Figure::Rps, Estimate::from_margins(count as f64, 5.0, 100.0));
            run
        };
        for (before, now, is_named) in [(157, 118, true), (157, 140, false), (20, 12, false)] {
            let notes = Comparison::between(&uneven(before), &uneven(now), &Rules::new(None)).notes.join("\n");
            assert_eq!(notes.contains("GET /b: rate"), is_named, "{notes}");
        }
    }

    #[test]
    fn a_request_that_keeps_its_count_and_loses_its_share_is_named() {
        let notes = |counts| Comparison::between(&run([350, 350]), &run(counts), &Rules::new(None)).notes.join("\n");
        assert!(notes([650, 350]).contains("GET /b is 35.0 % of the requests instead of 50.0 %"));
        assert!([[650, 650], [13, 7]].into_iter().all(|counts| !notes(counts).contains("GET /b")));
    }

    #[test]
    fn a_run_without_requests_has_lost_every_share() {
        let (base, new, rules) = (run([350, 0]), run([0, 0]), Rules::new(None));
        assert_eq!(Vec::from_iter(list_lost_shares(&base, &new, &rules).map(|one| one.name)), ["GET /a"]);
    }
}
