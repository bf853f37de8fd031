//! Requests that have become a smaller share of all. In a closed model, a faster target can hide that in their rate.

use crate::comparison::Rules;
use crate::estimates::{Estimates, Figure, Subject, SubjectKind};

/// Counts or rates that differ by this factor are of another mix of requests.
pub(crate) const MIX_FACTOR: f64 = 1.25;

/// A count that is lower by so many standard errors is not so by chance.
const SHARE_STANDARD_ERRORS: f64 = 3.5;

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
        let is_lost = expected >= MIX_FACTOR * now && expected - now >= SHARE_STANDARD_ERRORS * (expected + now).sqrt();
        is_lost.then_some(LostShare { name: &one.name, counts, shares })
    })
}

/// Only a note, since a class of users that has become faster lowers the shares of the others too.
pub(crate) fn describe_changed_mix(base: &Estimates, new: &Estimates, rules: &Rules) -> Option<String> {
    let LostShare { name, shares, .. } = list_lost_shares(base, new, rules).find(|one| one.counts[1] > 0)?;
    let [before, now] = shares.map(|share| Figure::FailRatio.format(share));
    Some(format!("{name} is {now} of the requests instead of {before}; check that users do not skip it"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::comparison::Comparison;
    use crate::estimates::RunFacts;

    fn run([a, b]: [u64; 2]) -> Estimates {
        let subjects =
            [("/a", a), ("/b", b)].map(|(name, count)| Subject::new(SubjectKind::Request, "GET", name, count));
        Estimates { runs: vec![RunFacts::default()], subjects: subjects.into(), ..Estimates::default() }
    }

    #[test]
    fn a_request_that_keeps_its_count_and_loses_its_share_is_named() {
        let notes = |counts| Comparison::between(&run([350, 350]), &run(counts), &Rules::new(None)).notes.join("\n");
        assert!(notes([650, 350]).contains("GET /b is 35.0 % of the requests instead of 50.0 %"));
        assert!([[650, 650], [13, 7]].into_iter().all(|counts| !notes(counts).contains("GET /b")));
    }
}
