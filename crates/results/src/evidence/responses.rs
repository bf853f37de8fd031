//! Compares the later responses of each endpoint with its earlier ones.
//!
//! A change is a note. It is a gap if the test has lost its way: it is redirected where it was not, or endpoints that had
//! their own responses now get the same one.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::limits::OTHER;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::response_history::{Occurrences, Responses, Shape};
use akrida_notice::Code;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;
use akrida_text::one_line::one_line;

use super::{Scope, unless};
use crate::check::{Check, Status, to_s};

/// The share of an endpoint's responses that may be diverted, as when each user has to log in again.
const DIVERTED_SHARE_MAX: f64 = 0.1;

/// Responses are a change if, spread at random over the run, they would less often come so late or so close together.
const CHANCE_MAX: f64 = 1e-3;

/// A load that starts late has its first responses within so long.
const LOAD_START_US: u64 = 1_000_000;

/// With fewer earlier responses, nothing is usual yet.
const EARLIER_MIN: f64 = 3.0;

/// The sizes of one page differ by so much, since it may repeat the path that was asked for.
const SAME_SIZE_SHARE: f64 = 0.02;

/// Responses that an endpoint did not give at first.
struct Change<'r> {
    key: &'r EndpointKey,
    all: &'r Responses,
    /// Without a size class, it stands for all sizes.
    shape: Shape,
    seen: Occurrences,
}

pub(super) fn check(run: &Run, scope: Scope) -> Vec<Check> {
    if scope != Scope::Ended {
        return Vec::new();
    }
    let history = &run.stats().total.response_history.0;
    let list_changes = |list_shapes: fn(&Responses) -> Vec<(Shape, Occurrences)>| {
        let all = history.iter().flat_map(|(key, all)| {
            list_shapes(all).into_iter().map(move |(shape, seen)| Change { key, all, shape, seen })
        });
        let is_late = |change: &Change<'_>| {
            change.seen.to_us > run.stats().since_us && change.estimate_until(change.seen.from_us) >= EARLIER_MIN
        };
        // A few users that are lost show on several endpoints, and on each only a little.
        let mut related: BTreeMap<Option<Shape>, Vec<Change<'_>>> = BTreeMap::new();
        for change in all.filter(is_late) {
            related.entry(Some(change.shape.clone()).filter(|_| !change.is_diversion())).or_default().push(change);
        }
        Vec::from_iter(related.into_values().flat_map(keep_significant))
    };
    let (of_kinds, of_sizes) = (list_changes(sum_sizes), list_changes(list_constant_sizes));
    let shared = of_sizes.iter().filter(|change| change.is_shared(&of_sizes, history.len()));
    let diverted =
        of_kinds.iter().filter(|change| change.is_diversion()).map(|change| (change, change.describe_kind()));
    let diverted = diverted.chain(shared.map(|change| (change, change.describe_page())));
    let shrunk = of_sizes.iter().filter(|change| change.has_shrunk());
    let shrunk = shrunk.map(|change| (change, format!("shrank to about {} bytes", change.round_size())));
    let changed = of_kinds.iter().map(|change| (change, change.describe_kind())).chain(shrunk);

    // One check for each endpoint: a gap before a note, and then the most responses.
    let diverted = diverted.map(|(change, what)| {
        let status = unless(change.find_share() <= DIVERTED_SHARE_MAX || begins_with_load(run, change), Status::Gap);
        (change, Code::ResponsesDiverted, status, what)
    });
    let mut found =
        Vec::from_iter(diverted.chain(changed.map(|(one, what)| (one, Code::ResponsesChanged, Status::Note, what))));
    found.sort_by_key(|(change, code, ..)| (change.key, *code, std::cmp::Reverse(change.seen.count)));
    found.dedup_by_key(|(change, ..)| change.key);
    // Neighbours with the same cause share a message.
    found.sort_by(|one, other| (one.2 == Status::Note, &one.3).cmp(&(other.2 == Status::Note, &other.3)));
    found.into_iter().map(|(change, code, status, what)| change.to_check(code, status, &what)).collect()
}

/// Other classes may get other responses to the same name.
fn begins_with_load(run: &Run, change: &Change<'_>) -> bool {
    let mut starts_us = run.plan().loads().iter().filter_map(ClassLoad::starts_at_us).filter(|at_us| *at_us > 0);
    starts_us.any(|at_us| at_us.abs_diff(change.seen.from_us) <= LOAD_START_US)
}

/// Those from the earliest time on at which chance does not explain them together.
fn keep_significant(mut changes: Vec<Change<'_>>) -> Vec<Change<'_>> {
    changes.sort_by_key(|change| change.seen.from_us);
    let starts = Vec::from_iter(
        (0..changes.len()).filter(|at| *at == 0 || changes[at - 1].seen.from_us < changes[*at].seen.from_us),
    );
    let first = starts.iter().copied().find(|at| find_chance(&changes[*at..]) * (starts.len() as f64) < CHANCE_MAX);
    first.map_or_else(Vec::new, |at| changes.split_off(at))
}

/// How often chance would put all of their responses after the first, or between the first and the last.
fn find_chance(changes: &[Change<'_>]) -> f64 {
    let Some(mut all) = changes.first().map(|change| change.seen) else { return 1.0 };
    changes[1..].iter().for_each(|change| all.merge(&change.seen));
    let find_within = |to_us| -> f64 {
        changes
            .iter()
            .map(|change| change.find_share_between(all.from_us, to_us).powf(change.seen.count as f64))
            .product()
    };
    // The first of them may be anywhere, if both ends are chosen to fit.
    let places = all.count as f64 / changes[0].find_share_between(all.from_us, all.to_us);
    find_within(u64::MAX).min(find_within(all.to_us) * places)
}

/// The shapes without their sizes. An endpoint that ends at ever new pages has none that is usual.
fn sum_sizes(all: &Responses) -> Vec<(Shape, Occurrences)> {
    let has_endless_landings = all.0.iter().any(|(shape, _)| shape.landing.as_deref() == Some(OTHER));
    let mut kinds: BTreeMap<Shape, Occurrences> = BTreeMap::new();
    for (shape, seen) in &all.0 {
        let landing =
            shape.landing.as_ref().map(|own| if has_endless_landings { OTHER.into() } else { Arc::clone(own) });
        let kind = Shape { size_class: None, landing, ..*shape };
        kinds.entry(kind).and_modify(|known| known.merge(seen)).or_insert(*seen);
    }
    kinds.into_iter().collect()
}

/// The shapes whose responses may all be one page.
fn list_constant_sizes(all: &Responses) -> Vec<(Shape, Occurrences)> {
    let is_page = |shape: &Shape| shape.size_class.is_some() && shape.landing.is_none() && shape.status == 200;
    all.0.iter().filter(|(shape, seen)| is_page(shape) && are_same_size(seen, seen)).cloned().collect()
}

fn are_same_size(one: &Occurrences, other: &Occurrences) -> bool {
    let (least, most) = (one.least_bytes.min(other.least_bytes), one.most_bytes.max(other.most_bytes));
    (most - least.min(most)) as f64 <= most as f64 * SAME_SIZE_SHARE
}

impl Change<'_> {
    /// The share of the endpoint's responses that came between two plan times.
    fn find_share_between(&self, from_us: u64, to_us: u64) -> f64 {
        let between = self.estimate_until(to_us) - self.estimate_until(from_us);
        between.max(self.seen.count as f64) / self.estimate_until(u64::MAX)
    }

    /// The responses of the endpoint until a plan time, if those of each shape came evenly.
    fn estimate_until(&self, at_us: u64) -> f64 {
        let count_until = |Occurrences { count, from_us, to_us, .. }: Occurrences| {
            let share = at_us.saturating_sub(from_us) as f64 / to_us.saturating_sub(from_us).max(1) as f64;
            count as f64 * share.min(1.0)
        };
        self.all.0.iter().map(|(_, seen)| count_until(*seen)).sum()
    }

    fn find_share(&self) -> f64 {
        self.seen.count as f64 / self.estimate_until(u64::MAX)
    }

    fn list_earlier(&self) -> impl Iterator<Item = &(Shape, Occurrences)> {
        self.all.0.iter().filter(|(_, seen)| seen.from_us < self.seen.from_us)
    }

    /// Whether it is a redirect that is new, a page where there was data, or a form that comes back instead of leading on.
    fn is_diversion(&self) -> bool {
        // A job that was accepted is meant to give something else later.
        if self.list_earlier().all(|(shape, _)| shape.status == 202) {
            return false;
        }
        let is_redirect = |shape: &Shape| shape.landing.is_some() || matches!(shape.status, 301..=303 | 307 | 308);
        let is_rejected = &*self.key.method == "POST" && self.list_earlier().all(|(shape, _)| is_redirect(shape));
        let is_new = |is_such: &dyn Fn(&Shape) -> bool| {
            is_such(&self.shape) && !self.list_earlier().any(|(shape, _)| is_such(shape))
        };
        let has_landed_here = |shape: &Shape| match self.shape.landing.as_deref() {
            Some(OTHER) => shape.landing.is_some(),
            landing => landing.is_some() && shape.landing.as_deref() == landing,
        };
        is_new(&has_landed_here)
            || is_new(&|shape| is_redirect(shape) && shape.landing.is_none())
            || (is_rejected && !is_redirect(&self.shape))
            || is_new(&|shape| shape.is_html && shape.status == 200)
    }

    /// Whether endpoints that had their own responses have got this one at the same time. Several lists may be empty or
    /// full alike, so that takes a page, or most endpoints. A test of a single page needs a jump in its size.
    fn is_shared(&self, changes: &[Self], endpoints: usize) -> bool {
        if endpoints == 1 {
            return self.shape.is_html && self.has_shrunk();
        }
        let is_simultaneous =
            |other: &Self| other.seen.from_us < self.seen.to_us && self.seen.from_us < other.seen.to_us;
        let alike = changes.iter().filter(|other| {
            other.shape.is_html == self.shape.is_html
                && are_same_size(&self.seen, &other.seen)
                && is_simultaneous(other)
        });
        let differed = |other: &Self| {
            !self.list_earlier().all(|(_, own)| other.list_earlier().any(|(_, seen)| are_same_size(own, seen)))
        };
        alike.clone().any(|other| other.key != self.key && differed(other))
            && (self.shape.is_html || alike.count() * 2 > endpoints)
    }

    fn has_shrunk(&self) -> bool {
        self.list_earlier().all(|(_, seen)| seen.least_bytes / 2 > self.seen.most_bytes)
    }

    fn describe_kind(&self) -> String {
        match self.shape.landing.as_deref().filter(|landing| *landing != OTHER) {
            Some(landing) => format!("ended at {}", one_line(landing)),
            None if self.shape.landing.is_none() && self.list_earlier().all(|(shape, _)| shape.landing.is_some()) => {
                "were no longer redirected".to_owned()
            }
            None => format!("had {}", self.shape.to_kind()),
        }
    }

    fn describe_page(&self) -> String {
        format!(
            "became one {} of about {} bytes",
            if self.shape.is_html { "page" } else { "answer" },
            self.round_size()
        )
    }

    /// Two digits, which endpoints with the same page mostly share.
    fn round_size(&self) -> String {
        let unit = 10_u64.pow(self.seen.most_bytes.checked_ilog10().unwrap_or(0).saturating_sub(1));
        grouped(self.seen.most_bytes / unit * unit)
    }

    /// "responses ended at /login: GET /admin (120 of 180, from 2 s to 6 s)"
    fn to_check(&self, code: Code, status: Status, what: &str) -> Check {
        let (Occurrences { count, from_us, to_us, .. }, all) =
            (self.seen, self.estimate_until(u64::MAX).round() as u64);
        let (from_s, to_s) = (to_s(from_us), to_s(to_us));
        let item = format!("{} ({} of {}, from {from_s:.0} s to {to_s:.0} s)", self.key, grouped(count), grouped(all));
        Check::listed(code, status, self.key, [&format!("in mid-run, responses {what}: "), &item, ""])
            .with_counts(0, count)
    }
}
