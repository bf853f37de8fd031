//! Translates a report of Locust into measurements of a worker.
//!
//! Locust rounds response times before it counts them: to 1 ms below 100 ms, to 10 ms below a second, and so on, or as
//! the process was configured. The histograms record the reported values and count them as rounded, so that reports can
//! state that; count, sum, minimum and maximum are exact.
//! Locust does not report which times belong to failed requests. Processes that we start do; for other processes,
//! failures get an even share of all times.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_kind::host::Entries;
use akrida_model::limits::{LATENCY_DIGITS, USERS_MAX};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::histogram::{Exact, Histogram};
use akrida_model::stats::measurements::{EndpointMeasurements, ExceptionCount, ExceptionKey, Measurements, Untimed};
use akrida_model::stats::metrics::builtin::ROUNDED_LATENCIES;

use crate::client_report;
use crate::message::from_worker::{Entry, Exception, FailedTimes, Failure, Report, Statistics};

/// Values in microseconds, ascending, and how often each occurred.
type Counts = Vec<(u64, u64)>;

/// The times of failed requests by name and method. There may be thousands, where names hold ids.
type FailedTimesOf<'r> = BTreeMap<(&'r str, &'r str), Counts>;

/// The measurements in a report that arrived at an instant of plan time.
#[must_use]
pub fn measurements(report: &Report, now_us: u64) -> Measurements {
    let mut measured = Measurements::default();
    let is_rounded = report.response_time_digits.is_none_or(|digits| digits < LATENCY_DIGITS);
    let failed_times = failed_times(report);
    let side_entries = BTreeSet::from_iter(report.side_entries.iter().map(|(name, method)| (&**name, &**method)));
    for entry in &report.stats {
        let named = (&*entry.name, &*entry.method);
        let failed = failed_times.as_ref().map(|told| told.get(&named).cloned().unwrap_or_default());
        let endpoint = endpoint(entry, failed.as_ref());
        let rounded = if is_rounded { endpoint.requests().saturating_sub(endpoint.untimed.count()) } else { 0 };
        measured.add(&ROUNDED_LATENCIES, rounded);
        let kind = if side_entries.contains(&named) { EndpointKind::Group } else { EndpointKind::Request };
        measured.endpoints.entry(EndpointKey { kind, ..key(&entry.method, &entry.name) }).or_default().merge(&endpoint);
    }
    for failure in report.errors.values() {
        measured.add_failures(error_key(failure), ErrorCount::at(now_us, failure.occurrences));
    }
    client_report::add(report, &mut measured);
    measured
}

pub(crate) fn to_entries(Statistics { entries, total, span_s }: &Statistics) -> Entries {
    let by_key = entries.iter().map(|entry| (key(&entry.method, &entry.name), endpoint(entry, None))).collect();
    Entries { by_key, total: endpoint(total, None), span_s: *span_s }
}

/// An exception, once.
#[must_use]
pub fn exception(exception: &Exception) -> Measurements {
    let key = ExceptionKey::bounded(&exception.msg, &exception.traceback);
    let count = ExceptionCount { count: 1, ..ExceptionCount::default() };
    Measurements { exceptions: [(key, count)].into(), ..Measurements::default() }
}

pub(crate) fn key(method: &str, name: &str) -> EndpointKey {
    EndpointKey::request(method, name).bounded()
}

fn error_key(failure: &Failure) -> ErrorKey {
    ErrorKey::bounded(key(&failure.method, &failure.name), unwrapped(&failure.error))
}

/// A locustfile's failure message for a response, without the exception that Locust wraps it in.
pub(crate) fn unwrapped(error: &str) -> &str {
    let said = error.strip_prefix("CatchResponseError(").and_then(|rest| rest.strip_suffix(')'));
    let between = |quote: char| said.and_then(|said| said.strip_prefix(quote)?.strip_suffix(quote));
    between('\'').or_else(|| between('"')).unwrap_or(error)
}

/// The response times of failed requests, if the report includes them.
fn failed_times(report: &Report) -> Option<FailedTimesOf<'_>> {
    let told = report.failed_response_times.as_ref()?;
    Some(told.iter().map(|FailedTimes(name, method, times)| ((&**name, &**method), in_us(times))).collect())
}

fn in_us(times: &[(f64, u64)]) -> Counts {
    let mut counts: Counts = times.iter().map(|(ms, count)| (us(*ms), *count)).collect();
    counts.sort_unstable();
    counts
}

fn endpoint(entry: &Entry, failed_times: Option<&Counts>) -> EndpointMeasurements {
    let counts = in_us(&entry.response_times);
    let timed = count_of(&counts);
    let untimed = entry.num_requests.saturating_sub(timed);
    let total = timed.saturating_add(untimed);
    let failures = entry.num_failures.min(total);
    let sum_us = us(entry.total_response_time);
    // Failures that are missing from `failed_times` have no response time.
    let fits = |failed: &&Counts| (failures.saturating_sub(untimed)..=failures).contains(&count_of(failed));
    let told = failed_times.filter(fits).and_then(|failed| Some((without(&counts, failed)?, failed.clone())));
    let told = told.map(|(passed, failed)| (sum_of(&failed).min(sum_us), passed, failed));
    let (failed_us, passed, failed) = told.unwrap_or_else(|| {
        let failures = failures - share(failures, untimed, total);
        let (passed, failed) = split(&counts, timed, failures);
        (share(sum_us, failures, timed), passed, failed)
    });
    let untimed_failures = failures.saturating_sub(count_of(&failed)).min(untimed);
    let (min_us, max_us) = (us(entry.min_response_time.unwrap_or(0.0)), us(entry.max_response_time));
    let bounds = (min_us.min(max_us), max_us);
    EndpointMeasurements {
        ok_latency: histogram(passed, sum_us - failed_us, bounds, &counts),
        failed_latency: histogram(failed, failed_us, bounds, &counts),
        untimed: Untimed { ok: untimed - untimed_failures, failed: untimed_failures },
        content_bytes: entry.total_content_length as u64,
        ..EndpointMeasurements::default()
    }
}

/// A part of all counts. Locust knows the exact bounds of all: they are those of the part that reaches so far.
fn histogram(part: Counts, sum_us: u64, (min_us, max_us): (u64, u64), all: &[(u64, u64)]) -> Histogram {
    let mut values = part.iter().filter(|(_, count)| *count > 0).map(|(value, _)| *value);
    let lowest = values.next().unwrap_or(0);
    let highest = values.next_back().unwrap_or(lowest);
    let reaches = |value: u64, end: Option<&(u64, u64)>| end.is_some_and(|(end, _)| *end == value);
    let exact = Exact {
        sum_us,
        min_us: if reaches(lowest, all.first()) { min_us } else { lowest.clamp(min_us, max_us) },
        max_us: if reaches(highest, all.last()) { max_us } else { highest.clamp(min_us, max_us) },
    };
    Histogram::from_counts(LATENCY_DIGITS, part, exact)
}

/// What is left of all counts without some of them; `None` if they are not all among them.
fn without(all: &Counts, some: &Counts) -> Option<Counts> {
    let mut left = all.clone();
    for (value, count) in some {
        let at = left.binary_search_by_key(value, |(value, _)| *value).ok()?;
        left[at].1 = left[at].1.checked_sub(*count)?;
    }
    Some(left)
}

fn count_of(counts: &Counts) -> u64 {
    counts.iter().fold(0, |sum, (_, count)| sum.saturating_add(*count))
}

fn sum_of(counts: &Counts) -> u64 {
    counts.iter().fold(0, |sum, (value, count)| sum.saturating_add(value.saturating_mul(*count)))
}

/// Deals so many of all values to the second part, evenly over their order.
fn split(counts: &[(u64, u64)], total: u64, failures: u64) -> (Counts, Counts) {
    let (mut passed, mut failed, mut seen) = (Vec::new(), Vec::new(), 0_u64);
    for (value, count) in counts {
        let before = share(failures, seen, total);
        seen = seen.saturating_add(*count);
        let failures = share(failures, seen, total) - before;
        passed.push((*value, count - failures));
        failed.push((*value, failures));
    }
    (passed, failed)
}

/// `whole · part / of`, rounded down; nothing of nothing.
fn share(whole: u64, part: u64, of: u64) -> u64 {
    (u128::from(whole) * u128::from(part)).checked_div(u128::from(of)).unwrap_or(0) as u64
}

/// Milliseconds as whole microseconds; what is no time is 0.
pub(crate) fn us(ms: f64) -> u64 {
    (ms * 1e3).round() as u64
}

/// Converts a worker's user counts by class name to the run's class order. Each count is capped at a run's maximum.
#[must_use]
pub fn in_order(classes: &[Arc<str>], counts: &BTreeMap<String, u64>) -> Vec<u64> {
    classes.iter().map(|class| counts.get(&**class).map_or(0, |users| USERS_MAX.min(*users))).collect()
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
    use akrida_results::verdict::{OF_LISTENER, is_of_listener};
    use proptest::prelude::*;

    use super::*;

    fn entry(times: &[(f64, u64)], failures: u64) -> Entry {
        Entry {
            name: "/".into(),
            method: "GET".into(),
            num_requests: times.iter().map(|(_, count)| count).sum(),
            num_failures: failures,
            total_response_time: times.iter().map(|(ms, count)| ms * *count as f64).sum(),
            min_response_time: times.first().map(|(ms, _)| *ms),
            max_response_time: times.last().map_or(0.0, |(ms, _)| *ms),
            response_times: times.to_vec(),
            ..Entry::default()
        }
    }

    #[test]
    fn times_are_what_locust_tells_and_figures_are_exact() {
        let mut entry = entry(&[(2.0, 5), (140.0, 5)], 0);
        (entry.total_response_time, entry.min_response_time, entry.max_response_time) = (735.5, Some(1.6), 144.9);
        let report = Report { stats: vec![entry], ..Report::default() };
        let measured = measurements(&report, 7);
        let total = measured.total().latency();
        assert_eq!((total.count(), total.sum_us()), (10, 735_500));
        assert_eq!((total.min_us(), total.max_us()), (Some(1_600), Some(144_900)));
        assert_eq!(total.quantile_us(0.5), Some(2_000));
        assert!(total.quantile_us(0.9).is_some_and(|us| (140_000..140_200).contains(&us)));
        assert_eq!((measured.count(&HTTP_EXCHANGES), measured.count(&ROUNDED_LATENCIES)), (10, 10));
        let fine = Report { response_time_digits: Some(3), ..report };
        assert_eq!(measurements(&fine, 7).count(&ROUNDED_LATENCIES), 0);
    }

    #[test]
    fn times_of_failures_are_their_own_where_they_are_told() {
        let told = |times| Some(vec![FailedTimes("/".into(), "GET".into(), times)]);
        let measured = |failed_response_times| {
            let stats = vec![entry(&[(2.0, 5), (800.0, 5)], 5)];
            measurements(&Report { stats, failed_response_times, ..Report::default() }, 0).total()
        };
        let slow = measured(told(vec![(800.0, 5)]));
        assert_eq!((slow.ok_latency.max_us(), slow.failed_latency.sum_us()), (Some(2_000), 4_000_000));
        for unfit in [None, told(vec![(800.0, 4)]), told(vec![(800.0, 6)]), told(vec![(7.0, 5)])] {
            assert_eq!(measured(unfit).failures(), 5, "an even share");
        }
    }

    #[test]
    fn exceptions_of_listeners_are_known_by_their_tracebacks() {
        let worker = include_str!("../python/akrida_runtime/listeners.py");
        assert!(worker.contains(&format!("\nOF_LISTENER = {OF_LISTENER:?}\n")), "both say the same");
        let is_known = |traceback: String| {
            let measured = exception(&Exception { msg: "no luck".into(), traceback });
            measured.exceptions.keys().all(|key| is_of_listener(&key.traceback))
        };
        let long = "a line\n".repeat(10_000);
        assert_eq!([is_known(format!("{long}{OF_LISTENER}")), is_known(long)], [true, false]);
    }

    #[test]
    fn requests_without_a_time_count_and_stay_out_of_the_latencies() {
        let entry = Entry { num_requests: 8, ..entry(&[(5.0, 2)], 4) };
        let measured = measurements(&Report { stats: vec![entry.clone()], ..Report::default() }, 0);
        let (total, latency) = (measured.total(), measured.total().latency());
        assert_eq!((total.requests(), total.failures(), measured.count(&ROUNDED_LATENCIES)), (8, 4, 2));
        assert_eq!((latency.count(), latency.min_us(), latency.mean_us()), (2, Some(5_000), Some(5_000.0)));
        assert_eq!(total.untimed, Untimed { ok: 3, failed: 3 }, "an even share");
        assert_eq!(endpoint(&entry, Some(&Vec::new())).untimed, Untimed { ok: 2, failed: 4 });
        assert_eq!(endpoint(&entry, Some(&vec![(5_000, 2)])).untimed, Untimed { ok: 4, failed: 2 });
    }

    #[test]
    fn users_are_those_of_the_classes_of_a_run_and_no_more_than_there_may_be() {
        let classes = ["B", "A", "None"].map(Arc::<str>::from);
        let told = [("A", 2), ("B", u64::MAX), ("Other", 7)].map(|(class, users)| (class.to_owned(), users));
        assert_eq!(in_order(&classes, &BTreeMap::from(told)), [USERS_MAX, 2, 0]);
    }

    #[test]
    fn failures_are_named_as_in_locust_tables() {
        let failure =
            |error: &str| Failure { method: "GET".into(), name: "/".into(), error: error.into(), occurrences: 2 };
        let texts = ["CatchResponseError('no luck')", "CatchResponseError(\"it's late\")", "HTTPError('404')"];
        let errors = texts.iter().map(|text| ((*text).to_owned(), failure(text))).collect();
        let report = Report { stats: vec![entry(&[(5.0, 6)], 6)], errors, ..Report::default() };
        let measured = measurements(&report, 9);
        let named: Vec<_> = measured.errors.keys().map(|key| &*key.text).collect();
        assert_eq!(named, ["HTTPError('404')", "it's late", "no luck"]);
        assert!(measured.errors.values().all(|count| (count.occurrences, count.first_seen_us) == (2, 9)));
    }

    proptest! {
        #[test]
        fn nothing_is_lost_or_doubled(
            counts in prop::collection::btree_map(0_u32..100_000, 1_u64..1_000, 1..20),
            failures in 0_u64..3_000,
            untimed in prop_oneof![Just(0_u64), 1_u64..3_000],
        ) {
            let times: Vec<_> = counts.iter().map(|(ms, count)| (f64::from(*ms), *count)).collect();
            let requests = counts.values().sum::<u64>() + untimed;
            let entry = Entry { num_requests: requests, ..entry(&times, failures) };
            let measured = endpoint(&entry, None);
            prop_assert_eq!(measured.requests(), requests);
            prop_assert_eq!(measured.failures(), failures.min(requests));
            prop_assert_eq!(measured.latency().sum_us(), us(entry.total_response_time));
            prop_assert_eq!(measured.latency().max_us(), Some(us(entry.max_response_time)));
        }

        #[test]
        fn no_text_of_an_error_causes_a_panic(text: String) {
            for said in [text.as_str(), "'é", "'"] {
                let error = format!("CatchResponseError({said})");
                prop_assert!(error.contains(unwrapped(&error)), "{}", error);
            }
        }

        #[test]
        fn no_figures_cause_a_panic(ms: f64, total: f64, requests: u64, failures: u64, count: u64) {
            let response_times = vec![(ms, count), (total, count)];
            let entry = Entry { num_requests: requests, num_failures: failures, total_response_time: total,
                total_content_length: ms, max_response_time: ms, response_times, ..Entry::default() };
            let failed = vec![FailedTimes(String::new(), String::new(), entry.response_times.clone())];
            let report = Report { stats: vec![entry.clone(), entry], ..Report::default() };
            let _ = measurements(&report, 0);
            let _ = measurements(&Report { failed_response_times: Some(failed), ..report }, 0);
        }
    }
}
