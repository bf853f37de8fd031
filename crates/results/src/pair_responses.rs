//! Whether the sides of a paired run gave other answers. A login form, a fallback page or an accepted 429 only appears to
//! be faster, and a reset that is retried is no failure.

use std::collections::BTreeMap;

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_model::stats::response_kinds::ResponseKind;
use akrida_text::numbers::grouped;

/// A share has changed if it is higher on one side by the first of these and twice as high, or by the second.
const RISES: [f64; 2] = [0.02, 0.25];

/// A difference of so many standard errors is no chance, among many names either.
const STANDARD_ERRORS: f64 = 4.0;

/// So few responses on each side show a change only if it is total.
const RESPONSES_MIN: f64 = 3.0;

/// What one side has answered to some names.
#[derive(Default)]
struct Responses {
    by_kind: BTreeMap<ResponseKind, f64>,
    count: f64,
    failures: f64,
}

/// The first change among the judged names. The old side is first.
pub(crate) fn describe_change(sides: [&Measurements; 2], judged: &[&EndpointKey]) -> Option<String> {
    let of = |keys: &[&EndpointKey]| sides.map(|side| Responses::collect(side, keys));
    let mut of_names = judged.iter().filter_map(|key| describe_kinds(&key.to_string(), &of(&[key])));
    match (of_names.next(), of_names.count()) {
        (Some(first), 0) => Some(first),
        (Some(first), more) => Some(format!("{first} (the first of {} names)", more + 1)),
        (None, _) => describe_kinds("all names", &of(judged)).or_else(|| describe_retries(sides)),
    }
}

impl Responses {
    fn collect(side: &Measurements, keys: &[&EndpointKey]) -> Self {
        let mut all = Self::default();
        for (key, kinds) in keys.iter().filter_map(|key| side.response_kinds.0.get_key_value(*key)) {
            all.failures += side.endpoints.get(key).map_or(0.0, |measured| measured.failures() as f64);
            for (kind, count) in kinds {
                *all.by_kind.entry(*kind).or_default() += *count as f64;
                all.count += *count as f64;
            }
        }
        all
    }
}

fn describe_kinds(subject: &str, sides: &[Responses; 2]) -> Option<String> {
    let counts = sides.each_ref().map(|side| side.count);
    let shares_of = |kind| sides.each_ref().map(|side| side.by_kind.get(kind).unwrap_or(&0.0) / side.count);
    // Failures have their own figure.
    let failed = (sides[1].failures / counts[1] - sides[0].failures / counts[0]).abs();
    let mut all = sides.iter().rev().flat_map(|side| side.by_kind.keys()).map(|kind| (kind, shares_of(kind)));
    let (kind, shares) = all.find(|(_, shares)| has_changed(*shares, failed, counts))?;
    let [before, now] = shares.map(|share| 100.0 * share);
    Some(format!("{now:.0} % of the responses of {subject} have {kind}, instead of {before:.0} %"))
}

/// Exchanges are not counted by name. Those of a redirect that one side has gained are named before.
fn describe_retries(sides: [&Measurements; 2]) -> Option<String> {
    let [(before, count_before), (now, count_now)] = sides.map(|side| {
        let kinds = side.response_kinds.0.values().flatten();
        let (responses, redirects) = kinds.fold((0.0, 0.0), |(all, redirects), (kind, count)| {
            (all + *count as f64, redirects + f64::from(kind.is_redirected) * *count as f64)
        });
        let failures: f64 = side.endpoints.values().map(|measured| measured.failures() as f64).sum();
        // An exception within `catch_response` leaves an exchange without a request.
        let raised: f64 = side.exceptions.values().map(|one| one.count as f64).sum();
        ((side.count(&HTTP_EXCHANGES) as f64 - responses - redirects - failures - raised).max(0.0), responses)
    });
    has_changed([(before / count_before).min(1.0), (now / count_now).min(1.0)], 0.0, [count_before, count_now]).then(
        || {
            format!(
                "the new side needed {} further HTTP exchanges, as for retries, and the old one {}",
                grouped(now),
                grouped(before)
            )
        },
    )
}

/// Whether two shares differ, in either direction, by more than is `explained`.
fn has_changed([one, other]: [f64; 2], explained: f64, counts: [f64; 2]) -> bool {
    let (lower, higher) = (one.min(other), one.max(other) - explained);
    let (rise, mean) = (higher - lower, f64::midpoint(lower, higher));
    let chance = STANDARD_ERRORS * (mean * (1.0 - mean) * (1.0 / counts[0] + 1.0 / counts[1])).sqrt();
    let is_large = rise >= RISES[0].max(lower).min(RISES[1]);
    counts.iter().all(|count| *count >= RESPONSES_MIN) && (rise >= 1.0 || (is_large && rise >= chance))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Of `names` names with so many responses each, `limited` of which have the status 429.
    fn side(names: usize, responses: u64, limited: u64, retries: u64) -> Measurements {
        let mut side = Measurements::default();
        for key in (0..names).map(|name| EndpointKey::request("GET", &format!("/{name}"))) {
            for (status, count) in [(200, responses - limited), (429, limited)] {
                side.response_kinds.add(&key, ResponseKind { status, is_html: false, is_redirected: false }, count);
            }
        }
        side.add(&HTTP_EXCHANGES, names as u64 * responses + retries);
        side
    }

    fn describe(old: &Measurements, new: &Measurements) -> Option<String> {
        describe_change([old, new], &Vec::from_iter(new.response_kinds.0.keys()))
    }

    #[test]
    fn a_change_beyond_chance_is_named() {
        for (old, new, text) in [
            (side(1, 500, 0, 0), side(1, 500, 25, 0), "5 % of the responses of GET /0 have status 429, instead of 0 %"),
            (
                side(1, 500, 90, 0),
                side(1, 500, 0, 0),
                "0 % of the responses of GET /0 have status 429, instead of 18 %",
            ),
            (side(2, 3, 0, 0), side(2, 3, 3, 0), "(the first of 2 names)"),
            (side(50, 10, 0, 0), side(50, 10, 1, 0), "10 % of the responses of all names"),
            (side(5, 100, 0, 0), side(5, 100, 0, 36), "needed 36 further HTTP exchanges"),
        ] {
            let described = describe(&old, &new).unwrap_or_default();
            assert!(described.contains(text), "{described}");
        }
    }

    #[test]
    fn chance_and_small_shifts_are_no_change() {
        for (old, new) in [
            (side(1, 100, 45, 0), side(1, 100, 55, 0)),
            (side(1, 500, 0, 0), side(1, 500, 3, 3)),
            (side(1, 1_000_000, 300_000, 0), side(1, 1_000_000, 350_000, 1_000)),
            (Measurements::default(), side(1, 100, 50, 0)),
        ] {
            assert_eq!(describe(&old, &new), None);
        }
    }
}
