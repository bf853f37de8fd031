//! Finds the responses that an endpoint did not give at first, or gave far less often.

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::response_history::{Occurrences, Responses, SPANS_MAX, Shape};

/// Responses are a change if, spread at random over the run, they would less often come so late or so close together.
const CHANCE_MAX: f64 = 1e-3;

/// With fewer earlier responses, nothing is usual yet.
const EARLIER_MIN: f64 = 3.0;

/// Responses that were there before must grow by more than this factor, in their share and in their number. Those that
/// each user gets once in each round of its tasks do not.
pub(super) const GROWTH_MIN: f64 = 2.0;

/// The responses of one shape from some time on.
#[derive(Clone)]
pub(super) struct Change<'r> {
    pub key: &'r EndpointKey,
    pub all: &'r Responses,
    /// Without a size class, it stands for all sizes.
    pub shape: Shape,
    /// With those before the change.
    pub seen: Occurrences,
    pub from_us: u64,
}

/// Those from the earliest time on at which chance does not explain them together.
pub(super) fn keep_significant(mut changes: Vec<Change<'_>>) -> Vec<Change<'_>> {
    changes.sort_by_key(|change| change.from_us);
    let starts =
        Vec::from_iter((0..changes.len()).filter(|at| *at == 0 || changes[at - 1].from_us < changes[*at].from_us));
    let first = starts.iter().copied().find(|at| find_chance(&changes[*at..]) * (starts.len() as f64) < CHANCE_MAX);
    first.map_or_else(Vec::new, |at| changes.split_off(at))
}

/// How often chance would put so many of their responses after the first, or between the first and the last.
fn find_chance(changes: &[Change<'_>]) -> f64 {
    find_ln_chance(changes).exp()
}

fn find_ln_chance(changes: &[Change<'_>]) -> f64 {
    let Some(first) = changes.first() else { return 0.0 };
    let last_us = changes.iter().map(|change| change.seen.to_us).max().unwrap_or(0);
    let find_within =
        |to_us| -> f64 { changes.iter().map(|change| change.find_ln_chance_between(first.from_us, to_us)).sum() };
    // The first of them may be anywhere, if both ends are chosen to fit.
    let places =
        changes.iter().map(Change::count_later).sum::<f64>() / first.find_share_between(first.from_us, last_us);
    find_within(u64::MAX).min(find_within(last_us) + places.ln())
}

impl<'r> Change<'r> {
    /// It begins with the first response of a shape that is new, and else where the share of the shape has grown most clearly.
    pub(super) fn find(key: &'r EndpointKey, all: &'r Responses, shape: Shape, seen: Occurrences) -> Option<Self> {
        let mut change = Self { key, all, shape, from_us: seen.from_us, seen };
        let starts_us = change.seen.spans.iter().map(|(times_us, _)| times_us.start).skip(1);
        let mut starts = Vec::new();
        for from_us in Vec::from_iter([change.from_us].into_iter().chain(starts_us)) {
            change.from_us = from_us;
            if change.has_grown() {
                let ln_chance = find_ln_chance(std::slice::from_ref(&change));
                if change.is_new() && ln_chance < CHANCE_MAX.ln() {
                    return Some(change);
                }
                starts.extend((change.is_new() || ln_chance < 0.0).then_some((ln_chance, from_us)));
            }
        }
        (_, change.from_us) = starts.into_iter().min_by(|one, other| one.0.total_cmp(&other.0))?;
        Some(change)
    }

    fn is_new(&self) -> bool {
        self.from_us == self.seen.from_us
    }

    fn has_grown(&self) -> bool {
        let earlier = self.estimate_until(self.from_us);
        earlier - self.count_earlier() >= EARLIER_MIN
            && self.count_later() > GROWTH_MIN * self.count_earlier().max(self.count_expected())
    }

    /// An upper bound on the tail of the binomial distribution, after Chernoff. It is exact for a shape that is new.
    fn find_ln_chance_between(&self, from_us: u64, to_us: u64) -> f64 {
        let share = self.find_share_between(from_us, to_us);
        if self.is_new() {
            return self.seen.count as f64 * share.ln();
        }
        let (later, responses) = (self.count_later(), self.estimate_until(u64::MAX));
        let weigh_since = |since_us: u64| {
            let earlier = self.seen.count as f64 - later - self.seen.estimate_until(since_us);
            let share = share / (1.0 - self.estimate_until(since_us) / responses);
            let all = later + earlier;
            let weigh = |count: f64, share: f64| if count > 0.0 { count * (share * all / count).ln() } else { 0.0 };
            if share < 1.0 && later > share * all { weigh(later, share) + weigh(earlier, 1.0 - share) } else { 0.0 }
        };
        // What users get at their start is not usual for the time after it. Each time that is chosen to fit has its price.
        let ln_choices = (SPANS_MAX as f64).ln();
        let ends_us = self.seen.spans.iter().map(|(times_us, _)| times_us.end).filter(|end_us| *end_us < self.from_us);
        let bound = ends_us.map(|end_us| weigh_since(end_us) + ln_choices).fold(weigh_since(0), f64::min);
        (bound + ln_choices).min(0.0)
    }

    /// The share of the endpoint's responses that came between two plan times.
    fn find_share_between(&self, from_us: u64, to_us: u64) -> f64 {
        let between = self.estimate_until(to_us) - self.estimate_until(from_us);
        between.max(self.count_later()) / self.estimate_until(u64::MAX)
    }

    /// The responses of the endpoint until a plan time.
    pub(super) fn estimate_until(&self, at_us: u64) -> f64 {
        self.all.0.iter().map(|(_, seen)| seen.estimate_until(at_us)).sum()
    }

    pub(super) fn count_earlier(&self) -> f64 {
        self.seen.estimate_until(self.from_us)
    }

    pub(super) fn count_later(&self) -> f64 {
        self.seen.count as f64 - self.count_earlier()
    }

    /// The later ones, if their share had stayed.
    fn count_expected(&self) -> f64 {
        let earlier = self.estimate_until(self.from_us);
        self.count_earlier() / earlier.max(1.0) * (self.estimate_until(self.seen.to_us) - earlier)
    }

    /// The share of the endpoint's responses that the change has cost.
    pub(super) fn find_share(&self) -> f64 {
        (self.count_later() - self.count_expected()) / self.estimate_until(u64::MAX)
    }

    /// The other shapes that the endpoint had before.
    pub(super) fn list_earlier(&self) -> impl Iterator<Item = &(Shape, Occurrences)> {
        let is_own = |shape: &Shape| match self.shape.size_class {
            Some(_) => *shape == self.shape,
            None => Shape { size_class: None, ..shape.clone() } == self.shape,
        };
        self.all.0.iter().filter(move |(shape, seen)| seen.from_us < self.from_us && !is_own(shape))
    }
}
