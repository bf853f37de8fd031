//! Compares the two sides of a paired run. What slows both in the same window cancels, and widens no interval.

use std::collections::BTreeSet;

use akrida_model::side::Side;

use crate::caveats::{find_changed_responses, find_changed_streams, find_flaw, find_unknown_names};
use crate::comparison::{Comparison, Rules};
use crate::estimates::{Estimates, Figure, Subject, SubjectKind};
use crate::figure_change::{FigureChange, Outcome};
use crate::measured::MeasuredRun;
use crate::windows::Windows;

/// A name that fails more often than this says nothing about its latency.
const BROKEN_RATIO: f64 = 0.5;

/// A name with so many values is missing on the other side for a reason.
const MISSING_COUNT_MIN: u64 = 20;

/// Counts or rates that differ by this factor are of another mix of requests.
const MIX_FACTOR: f64 = 1.25;

/// A count that is lower by so many standard errors is not so by chance.
const SHARE_STANDARD_ERRORS: f64 = 3.5;

/// The sides of a paired run.
#[derive(Debug)]
pub struct Pair<'a> {
    pub old: MeasuredRun<'a>,
    pub new: MeasuredRun<'a>,
    /// Their hosts, the old one first.
    pub hosts: [&'a str; 2],
    /// What the run itself shows to be wrong with the pair.
    pub caveats: Vec<String>,
}

impl Pair<'_> {
    #[must_use]
    pub fn compare(&self, rules: &Rules) -> Comparison {
        let [old, new] = self.estimate();
        let sides = [(Side::Old, &old.runs[0]), (Side::New, &new.runs[0])];
        let runs = ["Old", "New"].into_iter().zip(self.hosts).zip(sides).map(|((label, host), (_, facts))| {
            format!("{label}: {host}, {} requests, {} failed, {}", facts.requests, facts.failures, facts.validity)
        });
        let mut comparison = Comparison { is_paired: true, runs: runs.collect(), ..Comparison::new(&old, &new, rules) };
        comparison.add_figures(&old, &new, rules);
        let broken = find_broken(&old, &new);
        let of_sides =
            sides.iter().filter_map(|(side, facts)| Some(format!("{} {}", side.as_str(), find_flaw(facts)?)));
        let missing = find_missing(&old, &new);
        let of_names = describe_broken(&broken, &new, rules).into_iter().chain(describe_missing(&missing, rules));
        let of_names = of_names.chain(describe_repeated(&comparison.figures));
        let unequal = Vec::from_iter(of_sides.chain(of_names).chain(self.caveats.iter().cloned()));
        let distorted = Vec::from_iter(broken.iter().copied().chain(find_uneven_ignored(&old, &new, rules)));
        let names: BTreeSet<_> = distorted.iter().map(|subject| subject.key()).collect();
        comparison.figures.iter_mut().for_each(|figure| limit_result(figure, &names, !unequal.is_empty()));
        comparison.caveats.splice(..0, unequal);
        comparison.caveats.extend(describe_lost_share(&old, &new, &names, rules));
        comparison.caveats.extend(find_changed_streams(&old, &new, rules));
        comparison.caveats.extend(find_changed_responses(&old, &new, rules));
        comparison.notes.extend(find_unknown_names(&old, &new, rules));
        comparison.notes.extend(distorted.iter().find(|subject| rules.ignores(subject)).map(|subject| {
            format!("the rates and the aggregate are not judged, since the sides differ in {}", subject.name)
        }));
        comparison.conclude(&old, &new);
        comparison
    }

    /// The old side and the new one. Each has half of the variation of their difference.
    fn estimate(&self) -> [Estimates; 2] {
        let [mut old, mut new] = [&self.old, &self.new].map(|side| Windows::read(side.breakdown));
        old.align(&mut new);
        [self.old.estimate_from(&old, Some(&new)), self.new.estimate_from(&new, Some(&old))].map(|mut estimates| {
            // Only the run as a whole has observed queries.
            estimates
                .subjects
                .retain(|one| one.kind != SubjectKind::Metric || !self.new.observed.contains(&&*one.name));
            estimates
        })
    }
}

/// The names that mostly fail on the old side, or more often than on the new one. The aggregate is the last, and counts
/// alone only if no name does.
fn find_broken<'e>(old: &'e Estimates, new: &Estimates) -> Vec<&'e Subject> {
    let named = new.by_name();
    let is_broken = |subject: &&Subject| {
        let Some(before) = subject.figures.get(&Figure::FailRatio) else { return false };
        let now = named.get(&subject.key()).and_then(|now| now.figures.get(&Figure::FailRatio));
        let change = now.map(|now| FigureChange::new(subject, Figure::FailRatio, [Some(*before), Some(*now)]));
        before.value > BROKEN_RATIO || change.and_then(|change| change.interval[1]).is_some_and(|most| most < 0.0)
    };
    let (all, names): (Vec<_>, Vec<_>) =
        old.subjects.iter().filter(is_broken).partition(|subject| subject.kind == SubjectKind::Aggregate);
    if names.is_empty() { all } else { names }
}

fn describe_broken(broken: &[&Subject], new: &Estimates, rules: &Rules) -> Option<String> {
    let ratio = |subject: &Subject| subject.figures.get(&Figure::FailRatio).map_or(0.0, |ratio| ratio.value);
    let judged = Vec::from_iter(broken.iter().filter(|subject| !rules.ignores(subject)));
    let worst = judged.iter().max_by(|one, other| ratio(one).total_cmp(&ratio(other)))?;
    let [before, now] = [ratio(worst), new.by_name().get(&worst.key()).map_or(0.0, |now| ratio(now))]
        .map(|ratio| Figure::FailRatio.format(ratio));
    let name = if worst.kind == SubjectKind::Aggregate { "all requests" } else { &worst.name };
    Some(format!("the old side fails {before} of {name}, and the new one {now}{}", describe_others(judged.len())))
}

/// The old side may have ended its tasks early, after an error.
fn find_missing<'e>(old: &Estimates, new: &'e Estimates) -> Vec<&'e Subject> {
    let known = old.by_name();
    let is_missing = |one: &&Subject| !known.contains_key(&one.key()) && one.count >= MISSING_COUNT_MIN;
    new.subjects.iter().filter(|one| one.kind != SubjectKind::Aggregate).filter(is_missing).collect()
}

fn describe_missing(missing: &[&Subject], rules: &Rules) -> Option<String> {
    let missing = Vec::from_iter(missing.iter().filter(|one| !rules.ignores(one)));
    let Subject { name, count, .. } = missing.first()?;
    Some(format!("the old side has no values of {name}, and the new one {count}{}", describe_others(missing.len())))
}

/// Ignored names of which the sides have sent different numbers. They move the aggregate, whatever the others do.
fn find_uneven_ignored<'e>(old: &Estimates, new: &'e Estimates, rules: &Rules) -> Vec<&'e Subject> {
    let known = old.by_name();
    let is_uneven = |one: &&Subject| {
        let before = known.get(&one.key()).map_or(0, |before| before.count);
        let (fewer, more) = (before.min(one.count), before.max(one.count));
        more - fewer >= MISSING_COUNT_MIN && more as f64 >= MIX_FACTOR * fewer as f64
    };
    new.subjects.iter().filter(|one| one.kind == SubjectKind::Request && rules.ignores(one)).filter(is_uneven).collect()
}

/// A rate can rise only as far as some request has become faster. Beyond that, users poll or retry more, which is no gain.
fn describe_repeated(figures: &[FigureChange]) -> Option<String> {
    let of = |figure| figures.iter().filter(move |one| (one.kind, one.figure) == (SubjectKind::Request, figure));
    let faster = of(Figure::Mean).filter(|one| one.result == Some(Outcome::Improved));
    let speed_up = faster.filter_map(|one| Some(one.base? / one.new?)).fold(1.0, f64::max);
    let mut higher = of(Figure::Rps).filter(|one| one.result == Some(Outcome::Improved));
    let repeated = higher.find(|one| one.change.is_some_and(|change| 1.0 + change >= MIX_FACTOR * speed_up))?;
    Some(format!(
        "{}, which no faster request explains; if users poll or retry it, time that in a group and add --ignore for it",
        repeated.describe()
    ))
}

/// While rates are not judged, a name that the new side sends less often shows only in its share of the others.
fn describe_lost_share(
    old: &Estimates,
    new: &Estimates,
    distorted: &BTreeSet<(SubjectKind, &str)>,
    rules: &Rules,
) -> Option<String> {
    let is_judged =
        |one: &&Subject| one.kind == SubjectKind::Request && !distorted.contains(&one.key()) && !rules.ignores(one);
    let [all_before, all_now] =
        [old, new].map(|side| side.subjects.iter().filter(is_judged).map(|one| one.count as f64).sum::<f64>());
    let named = new.by_name();
    old.subjects.iter().filter(is_judged).filter(|_| !distorted.is_empty()).find_map(|one| {
        let (before, now) = (one.count as f64, named.get(&one.key()).map_or(0, |now| now.count) as f64);
        let expected = before / all_before * all_now;
        let is_lost = expected >= MIX_FACTOR * now && expected - now >= SHARE_STANDARD_ERRORS * (expected + now).sqrt();
        is_lost.then(|| format!("the new side has sent {} only {now} times, and the old one {before}", one.name))
    })
}

fn describe_others(names: usize) -> String {
    if names > 1 { format!(" (the worst of {names} names)") } else { String::new() }
}

/// Failures are fast, and raise the rate of every name of their users. So they must not make the new side look slow.
fn limit_result(figure: &mut FigureChange, broken: &BTreeSet<(SubjectKind, &str)>, is_unequal: bool) {
    let is_of_all = figure.kind == SubjectKind::Aggregate || figure.figure == Figure::Rps;
    let is_distorted = broken.contains(&(figure.kind, &*figure.endpoint)) || (is_of_all && !broken.is_empty());
    if is_distorted && !(figure.figure == Figure::FailRatio && figure.regression) {
        (figure.result, figure.regression, figure.is_decisive, figure.looks_worse) = (None, false, false, false);
    } else if is_unequal && matches!(figure.result, Some(Outcome::Improved | Outcome::Unchanged)) {
        figure.result = Some(Outcome::Inconclusive);
    } else if !broken.is_empty() && figure.kind == SubjectKind::Request && figure.figure == Figure::P50Us {
        // Only the aggregate could have ruled out a slow-down that is spread over many names.
        figure.is_decisive = figure.result == Some(Outcome::Inconclusive);
    }
}
