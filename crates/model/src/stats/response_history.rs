//! When each endpoint gave which responses, of those that passed. A login form or a maintenance page has status 200, so only a
//! change shows that a test measures it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use akrida_text::path_ids::{collapse_path, find_path};
use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use super::response_kinds::ResponseKind;
use super::spans::Spans;
use super::text::cut_at;
use crate::limits::OTHER;

/// Further endpoints are left out.
pub const ENDPOINTS_MAX: usize = 256;

/// Further shapes of an endpoint are left out.
pub const SHAPES_MAX: usize = 48;

/// Further shapes are not told apart by size, which leaves room for another status or landing page.
const SIZED_SHAPES_MAX: usize = 32;

/// Further landing pages of an endpoint count as "(other)".
const LANDINGS_MAX: usize = 8;

const LANDING_CHARS_MAX: usize = 100;

pub const SPANS_MAX: usize = 32;

/// What tells responses apart without their bodies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Shape {
    pub status: u16,
    pub is_html: bool,
    /// The path to which redirects have led, without its ids.
    pub landing: Option<Arc<str>>,
    /// There are four for each doubling of the size. `None` if the size is unknown.
    pub size_class: Option<u8>,
}

/// The responses of one shape.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occurrences {
    pub count: u64,
    /// The start of the first interval with one, in plan time.
    pub from_us: u64,
    /// The end of the last.
    pub to_us: u64,
    pub least_bytes: u64,
    pub most_bytes: u64,
    /// The count over time.
    pub spans: Spans<SPANS_MAX>,
}

/// Those of one endpoint, in the order of their shapes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Responses(pub Vec<(Shape, Occurrences)>);

/// By endpoint. Names that differ only in an id are one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseHistory(pub BTreeMap<EndpointKey, Responses>);

/// Responses that are alike, as a client reports them.
#[derive(Clone, Copy, Debug)]
pub struct Response<'a> {
    pub status: u16,
    pub is_html: bool,
    /// The URL or path to which redirects have led.
    pub landing: Option<&'a str>,
    pub bytes: Option<u64>,
}

impl Shape {
    /// The same without size and landing page.
    #[must_use]
    pub fn to_kind(&self) -> ResponseKind {
        ResponseKind { status: self.status, is_html: self.is_html, is_redirected: self.landing.is_some() }
    }
}

impl Occurrences {
    pub fn merge(&mut self, other: &Self) {
        self.count = self.count.saturating_add(other.count);
        (self.from_us, self.to_us) = (self.from_us.min(other.from_us), self.to_us.max(other.to_us));
        self.least_bytes = self.least_bytes.min(other.least_bytes);
        self.most_bytes = self.most_bytes.max(other.most_bytes);
        self.spans.merge(&other.spans);
    }

    /// How many came before a plan time, if those of each span came evenly.
    #[must_use]
    pub fn estimate_until(&self, at_us: u64) -> f64 {
        let estimate = |(times_us, count): (Range<u64>, u64)| {
            let (from_us, to_us) = (times_us.start.max(self.from_us), times_us.end.min(self.to_us));
            count as f64 * (at_us.saturating_sub(from_us) as f64 / to_us.saturating_sub(from_us).max(1) as f64).min(1.0)
        };
        self.spans.iter().map(estimate).sum()
    }
}

impl Responses {
    /// Counts a response that no redirect has led to, if others had its status and such a size. That spares its caller the
    /// search of its headers.
    #[inline]
    pub fn count_if_known(&mut self, status: u16, bytes: u64) -> bool {
        let known = self.0.iter_mut().find(|(shape, seen)| {
            (seen.least_bytes..=seen.most_bytes).contains(&bytes) && shape.status == status && shape.landing.is_none()
        });
        known.map(|(_, seen)| seen.count += 1).is_some()
    }

    pub fn add(&mut self, Response { status, is_html, landing, bytes }: Response<'_>, count: u64) {
        let shape = Shape { status, is_html, landing: landing.map(name_landing), size_class: bytes.map(classify_size) };
        let bytes = bytes.unwrap_or(0);
        self.add_shape(shape, &Occurrences { count, least_bytes: bytes, most_bytes: bytes, ..Default::default() });
    }

    fn add_shape(&mut self, mut shape: Shape, added: &Occurrences) {
        let find = |all: &Self, shape: &Shape| all.0.binary_search_by(|(known, _)| known.cmp(shape));
        if find(self, &shape).is_err() {
            let landings = BTreeSet::from_iter(self.0.iter().filter_map(|(known, _)| known.landing.as_ref()));
            if landings.len() >= LANDINGS_MAX && shape.landing.as_ref().is_some_and(|own| !landings.contains(own)) {
                (shape.landing, shape.size_class) = (Some(OTHER.into()), None);
            }
            shape.size_class = shape.size_class.filter(|_| self.0.len() < SIZED_SHAPES_MAX);
        }
        match find(self, &shape) {
            Ok(at) => self.0[at].1.merge(added),
            Err(at) if self.0.len() < SHAPES_MAX => self.0.insert(at, (shape, added.clone())),
            Err(_) => {}
        }
    }
}

impl ResponseHistory {
    /// Adds the responses to a name.
    pub fn add(&mut self, key: &EndpointKey, added: &Responses) {
        if !added.0.is_empty() && !key.is_other() {
            self.merge_row(&key.without_ids(), added);
        }
    }

    /// Adds others. Within the limits, the order makes no difference.
    pub fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|(key, added)| self.merge_row(key, added));
    }

    fn merge_row(&mut self, key: &EndpointKey, added: &Responses) {
        if self.0.len() < ENDPOINTS_MAX || self.0.contains_key(key) {
            let known = self.0.entry(key.clone()).or_default();
            added.0.iter().for_each(|(shape, seen)| known.add_shape(shape.clone(), seen));
        }
    }

    /// Gives it the times of its interval, which the processes that run users do not know.
    pub fn stamp(&mut self, from_us: u64, to_us: u64) {
        for (_, seen) in self.0.values_mut().flat_map(|responses| &mut responses.0) {
            (seen.from_us, seen.to_us, seen.spans) = (from_us, to_us, Spans::of_interval(from_us, to_us, seen.count));
        }
    }

    /// Replaces the text of each landing page.
    pub fn map_landings(&mut self, map: impl Fn(&str) -> String) {
        for responses in self.0.values_mut() {
            for (shape, seen) in std::mem::take(&mut responses.0) {
                responses.add_shape(Shape { landing: shape.landing.map(|path| map(&path).into()), ..shape }, &seen);
            }
        }
    }
}

fn name_landing(url: &str) -> Arc<str> {
    let (path, mut name) = (find_path(url).unwrap_or("/"), String::new());
    collapse_path(path.split(['?', '#', ';']).next().unwrap_or(path), &mut name);
    cut_at(&name, LANDING_CHARS_MAX).unwrap_or_else(|| name.into())
}

fn classify_size(bytes: u64) -> u8 {
    let shift = bytes.checked_ilog2().unwrap_or(0).saturating_sub(2);
    (u64::from(shift) * 4 + (bytes >> shift)) as u8
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(landing: Option<&str>, bytes: u64) -> Response<'_> {
        Response { status: 200, is_html: true, landing, bytes: Some(bytes) }
    }

    #[test]
    fn a_landing_page_has_no_host_query_or_id() {
        for (url, expected) in [
            ("https://sso.example/login;jsessionid=A1?next=/orders", "/login"),
            ("/orders/1007#top", "/orders/[id]"),
            ("http://shop.example", "/"),
        ] {
            assert_eq!(&*name_landing(url), expected);
        }
    }

    #[test]
    fn sizes_are_classed_in_order() {
        assert_eq!([0, 7, 8, 9, 10, 1_024, 1_279, 1_280].map(classify_size), [0, 7, 8, 8, 9, 36, 36, 37]);
        assert_eq!(classify_size(u64::MAX), 251);
    }

    #[test]
    fn endless_sizes_leave_room_for_a_login_form_and_endless_redirects_are_bounded() {
        let mut responses = Responses::default();
        (0..60).for_each(|power| responses.add(page(None, 1 << power), 1));
        responses.add(page(Some("/login"), 5), 1);
        assert!(responses.0.iter().any(|(shape, _)| shape.landing.as_deref() == Some("/login")));
        (1..1_000).for_each(|length| responses.add(page(Some(&format!("/{}", "z".repeat(length))), 5), 1));
        assert!(responses.0.len() <= SHAPES_MAX);
        assert_eq!(responses.0.iter().map(|(_, seen)| seen.count).sum::<u64>(), 60 + 1 + 999);
    }
}
