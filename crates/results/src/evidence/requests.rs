//! The evidence of the requests: each attempt is unsent, succeeded, failed, unanswered or uncounted.

use akrida_model::bundle::BundleKind;
use akrida_model::limits::{ENDPOINTS_MAX, OTHER};
use akrida_model::script_rules::STORED;
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::{LOST_WITH_PROCESS, Measurements, NO_MEMORY_FOR_USERS, STATISTICS_LOST};
use akrida_model::stats::metrics::builtin::{
    AUTH_RETRIES, BUSY_LOOP_PAUSES, CREDENTIALS_WITHHELD, INTERRUPTED, INTERRUPTED_ITERATIONS, ITERATION_STALLS,
    REJECTED_REFRESHES,
};
use akrida_model::stats::unanswered::RequestState;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::limits::GENERATOR_ERRORS_INVALID_PERMILLE;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use super::{Scope, count_of, has_reports, judge_loss};
use crate::bridge::{has_stop_timeouts, is_behind_bridge};
use crate::check::{Check, Status, to_s};
use crate::view::RunView;
use crate::view::silence::Silence;

pub(super) fn check(run: &Run, scope: Scope) -> Vec<Check> {
    let total = &run.stats().total;
    let missing = |worker| {
        let text = format!("worker {worker} did not report its last statistics in time");
        Check::new(Code::StatisticsMissing, Status::Invalid, text).about(worker)
    };
    let mut checks: Vec<_> = run.missing().iter().map(missing).collect();
    if scope >= Scope::Active {
        checks.extend(check_generator(total).chain(check_detail(total)).chain(check_unsent(run)));
    }
    if scope == Scope::Ended {
        checks.extend([check_idle(run), check_unmeasured(total), check_unnamed(total)].into_iter().flatten());
        checks.extend(check_cancelled(run));
        checks.extend(
            [
                check_refreshes(total),
                check_withheld(total),
                check_iterations(total),
                check_stops(run),
                check_versions(run),
            ]
            .into_iter()
            .flatten(),
        );
        checks.extend(check_uncounted(total));
    }
    checks
}

/// "18204 sent, 12 failed, 0 unanswered"
pub(super) fn summarize(run: &Run, view: &RunView) -> Option<Check> {
    let total = &run.stats().total;
    let (ended, unanswered) = (view.total.requests, total.count(&INTERRUPTED));
    let unsent = list_generator_errors(total)
        .map(|(_, count)| count)
        .fold(total.omissions.count_unsent(|_| true), u64::saturating_add);
    let unreported = count_unreported(total);
    let uncounted = total.omissions.uncounted().map(|(_, count)| count).fold(0, u64::saturating_add);
    let sent = ended.saturating_add(unanswered);
    // Neither a script nor Locust's own worker reports the requests that it had in flight.
    let knows_unanswered = !run.spec().is_segmented() && !is_behind_bridge(run);
    let verb = if knows_unanswered { "sent" } else { "ended" };
    let mut text = format!("{} {verb}, {} failed", grouped(sent), grouped(view.total.failures));
    let rest = [
        (unanswered, "unanswered", knows_unanswered || (is_behind_bridge(run) && unanswered > 0)),
        (
            total.count(&INTERRUPTED_ITERATIONS),
            "iterations interrupted",
            run.spec().is_segmented() && !run.has_older_worker(),
        ),
        (unsent.saturating_sub(unreported), "unsent", unsent > unreported),
        (uncounted, "more not counted", uncounted > 0),
        (total.count(&AUTH_RETRIES), "more rejected for their credentials", total.count(&AUTH_RETRIES) > 0),
    ];
    text.extend(
        rest.iter().filter(|(.., is_shown)| *is_shown).map(|(count, what, _)| format!(", {} {what}", grouped(count))),
    );
    if unreported > 0 || has_stop_timeouts(run) {
        text += "; more may be unreported";
    }
    if run.stats().segment > 0 {
        text += &format!("; only those after {:.1} s count", to_s(run.stats().since_us));
    }
    let attempts = sent.saturating_add(unsent).saturating_add(uncounted);
    let check = Check::new(Code::RequestsCounted, Status::Passed, text).with_counts(attempts, ended);
    has_reports(run).then_some(check)
}

fn list_generator_errors(total: &Measurements) -> impl Iterator<Item = (&str, u64)> {
    let errors = total.generator_errors.iter().map(|(kind, count)| (&**kind, *count));
    errors.filter(|(kind, _)| ![NO_MEMORY_FOR_USERS, STATISTICS_LOST].contains(kind))
}

fn count_unreported(total: &Measurements) -> u64 {
    total.generator_errors.get(LOST_WITH_PROCESS).copied().unwrap_or(0)
}

/// What the generator lost, or could not send for lack of file descriptors or ports.
fn check_generator(total: &Measurements) -> impl Iterator<Item = Check> {
    let lost = total
        .generator_errors
        .contains_key(STATISTICS_LOST)
        .then(|| Check::new(Code::StatisticsLost, Status::Invalid, "a worker lost statistics to a panic: see its log"));
    let count = list_generator_errors(total).map(|(_, count)| count).fold(0, u64::saturating_add);
    let unsent = (count > 0).then(|| {
        let attempted = total.requests().saturating_add(count);
        let status = judge_loss(count, attempted, GENERATOR_ERRORS_INVALID_PERMILLE * 1_000);
        Check::new(Code::GeneratorLimit, status, describe_generator_errors(total, count)).with_counts(0, count)
    });
    lost.into_iter().chain(unsent)
}

fn describe_generator_errors(total: &Measurements, count: u64) -> String {
    let unreported = count_unreported(total);
    let of_unsent = (count > unreported).then(|| {
        let kinds = list_generator_errors(total).filter(|(kind, _)| *kind != LOST_WITH_PROCESS);
        let kinds: Vec<_> = kinds.map(|(kind, count)| format!("{kind} ({})", grouped(count))).collect();
        format!("the generator could not send {}: {}", count_of(count - unreported, "request"), kinds.join(", "))
    });
    let of_unreported = (unreported > 0).then(|| format!("an unknown number of requests was {LOST_WITH_PROCESS}"));
    Vec::from_iter(of_unsent.into_iter().chain(of_unreported)).join("; ")
}

/// Requests that could not be built fail a run as failed ones do. In a busy loop they would break any threshold, had their
/// users not been paused.
fn check_unsent(run: &Run) -> impl Iterator<Item = Check> {
    let total = &run.stats().total;
    let limits = || run.spec().thresholds.iter().filter(|threshold| threshold.metric.is_of_failures());
    total.omissions.unsent().map(move |(key, row)| {
        let status = if limits().next().is_none() || total.count(&BUSY_LOOP_PAUSES) > 0 {
            Status::Failed
        } else if limits().any(|limit| limit.applies_to(key)) {
            Status::Note
        } else {
            Status::Gap
        };
        let item = format!("{key} ({}: {})", grouped(row.unsent), row.unsent_reason);
        Check::listed(Code::RequestsUnsent, status, key, ["requests could not be built: ", &item, ""])
            .with_counts(0, row.unsent)
    })
}

/// A run without any request measured nothing, however little disturbed it. Requests before a reset count.
fn check_idle(run: &Run) -> Option<Check> {
    // Those have checks of their own.
    let never_started = run.stop_reason() == Some(StopReason::NoWorkerReady);
    if never_started || may_have_had_requests(run) || Silence::from_run(run).is_some() {
        return None;
    }
    let text = match run.stats().total.count(&INTERRUPTED) {
        0 => "the run sent no request".to_owned(),
        interrupted => format!("the run completed no request; {} in flight were interrupted", grouped(interrupted)),
    };
    Some(Check::new(Code::NoRequests, Status::Degraded, text))
}

fn may_have_had_requests(run: &Run) -> bool {
    let stats = run.stats();
    // Users in Rust may speak other protocols than HTTP, of which a reset that clears the series leaves no trace.
    let is_program = run.spec().bundle.as_ref().is_some_and(|bundle| bundle.kind == BundleKind::Program);
    run.exchanges_merged() > 0
        || stats.total.requests() > 0
        || stats.total.metrics.last_event_us().is_some()
        || stats.series.points().any(|(_, point)| point.requests > 0)
        || (is_program && stats.series_since_segment > 0)
}

/// Streams and conversations may outlast a run.
fn check_unmeasured(total: &Measurements) -> Option<Check> {
    let has_any = total.requests() > 0
        || total.metrics.last_event_us().is_some()
        || total.unanswered.count(|state| state != RequestState::Pending) > 0;
    (!has_any).then(|| Check::new(Code::NoRequests, Status::Gap, "the run measured no request").with_counts(1, 0))
}

/// Code with a timeout of its own would hide an endpoint that hangs. A threshold on its latency sees their ages.
fn check_cancelled(run: &Run) -> impl Iterator<Item = Check> {
    let thresholds = run.spec().thresholds.iter();
    let limits = thresholds.filter(|threshold| threshold.target.is_some() && threshold.latency_limit_us().is_some());
    let rows = run.stats().total.unanswered.0.iter();
    let unchecked =
        rows.filter(move |(key, row)| row.cancelled > 0 && !limits.clone().any(|limit| limit.applies_to(key)));
    unchecked.map(|(key, row)| {
        let parts =
            ["users cancelled requests before their answer: ", &format!("{key} ({})", grouped(row.cancelled)), ""];
        Check::listed(Code::RequestsCancelled, Status::Gap, key, parts).with_counts(0, row.cancelled)
    })
}

/// They may all have failed, and no threshold would see it.
fn check_uncounted(total: &Measurements) -> impl Iterator<Item = Check> {
    total.omissions.uncounted().map(|(key, count)| {
        let cause = "Locust did not count requests that raised, or whose catch_response had no complete `with` block: ";
        let parts = [cause, &format!("{key} ({})", grouped(count)), ""];
        Check::listed(Code::RequestsUncounted, Status::Gap, key, parts).with_counts(0, count)
    })
}

/// A locustfile has such requests with any worker, when it reads a body after Locust has counted the request.
fn check_unnamed(total: &Measurements) -> Option<Check> {
    let unnamed = total.count(&INTERRUPTED).saturating_sub(total.unanswered.count(|_| true));
    let text =
        format!("{} unanswered requests have no name or age, which takes version 0.3.0 on all nodes", grouped(unnamed));
    (unnamed > 0 && total.client_paths.is_empty())
        .then(|| Check::new(Code::RequestsUnnamed, Status::Gap, text).with_counts(0, unnamed))
}

fn check_withheld(total: &Measurements) -> Option<Check> {
    let withheld = Some(total.count(&CREDENTIALS_WITHHELD)).filter(|count| *count > 0)?;
    let text = format!(
        "a redirect or a form led {} to another origin, without the scenario's `Authorization`, `Cookie` and `Host`",
        count_of(withheld, "request")
    );
    Some(Check::new(Code::CredentialsWithheld, Status::Note, text).with_counts(0, withheld))
}

fn check_refreshes(total: &Measurements) -> Option<Check> {
    let rejected = Some(total.count(&REJECTED_REFRESHES)).filter(|count| *count > 0)?;
    let text = format!("the OAuth 2 provider rejected {}; users logged in again", count_of(rejected, "refresh token"));
    Some(Check::new(Code::RefreshesRejected, Status::Note, text).with_counts(0, rejected))
}

/// A script's own program passes a run whose iterations hang until they are interrupted.
fn check_iterations(total: &Measurements) -> Option<Check> {
    let Some(stalls) = total.times(&ITERATION_STALLS) else {
        let has_ended_none =
            total.count(&INTERRUPTED_ITERATIONS) > 0 && !total.metrics.0.contains_key(STORED.iterations_metric);
        return has_ended_none
            .then(|| Check::new(Code::IterationsInterrupted, Status::Note, "no iteration ran to its end"));
    };
    let (count, longest_s) = (count_of(stalls.count(), "iteration"), to_s(stalls.max_us()?));
    let text = format!(
        "{count} had been without progress for up to {longest_s:.1} s when interrupted: requests hung, or an unusually long sleep outlasts the run"
    );
    Some(Check::new(Code::IterationsInterrupted, Status::Gap, text).with_counts(0, stalls.count()))
}

/// Long tasks have the same effect as requests that hang, so it is a gap only if the responses have ceased too.
fn check_stops(run: &Run) -> Option<Check> {
    let silence_s = has_stop_timeouts(run).then(|| Silence::find_possible_length_s(run))?;
    let cause = "a Locust worker was slow to stop, so it may have cut off requests, which Locust does not report";
    let (status, text) = match silence_s {
        Some(silence_s) => (Status::Gap, format!("no request ended in the last {silence_s:.0} s: {cause}")),
        None => (Status::Note, cause.to_owned()),
    };
    Some(Check::new(Code::IterationsInterrupted, status, text))
}

fn check_versions(run: &Run) -> Option<Check> {
    let text = "a worker before 0.4.0 took part: its share is judged by the rules of its release, without unsent requests, \
                waits, interrupted iterations and incomplete queries";
    let of_0_4 = "a worker before 0.5.0 took part: its share is judged by the rules of its release, without users that are \
                  gone or stuck, and without changes of responses";
    let text = run.has_older_worker().then_some(text).or(run.has_unknown_user_time().then_some(of_0_4))?;
    Some(Check::new(Code::OlderWorker, Status::Note, text))
}

/// Detail that the statistics lack. Totals are exact in any case.
fn check_detail(total: &Measurements) -> impl Iterator<Item = Check> {
    let (rounded, interval_s) = (total.resolution.rounded_requests, total.resolution.interval_s);
    let rounded = (rounded > 0).then(|| {
        let requests = total.requests();
        format!(
            "the leader rounded {} of {} latencies up, by less than 0.8 %, to keep up with the workers",
            grouped(rounded),
            grouped(requests)
        )
    });
    let widened = (interval_s > 1).then(|| {
        let percent = if total.resolution.interval_digits() == 1 { "6.3" } else { "0.8" };
        format!(
            "to relieve the leader, workers reported in intervals of up to {interval_s} s instead of 1 s, and \
             rounded their latencies up by less than {percent} %"
        )
    });
    let notes = [
        describe_overflow(total, EndpointKind::Request),
        describe_overflow(total, EndpointKind::Group),
        rounded,
        widened,
    ];
    notes.into_iter().flatten().map(|note| Check::new(Code::DetailReduced, Status::Note, note))
}

fn describe_overflow(total: &Measurements, kind: EndpointKind) -> Option<String> {
    let count = total.endpoints.get(&EndpointKey::other(kind))?.requests();
    let what = if kind == EndpointKind::Request { "request" } else { "transaction" };
    let limit = total.resolution.names_limit();
    let can_raise = total.resolution.max_names > 0 && limit < ENDPOINTS_MAX;
    let advice = if can_raise { "use fewer names, or raise --max-names" } else { "use fewer names" };
    Some(format!("more than {limit} names: {} counted under {OTHER}; {advice}", count_of(count, what)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_error(kind: &str) -> Vec<(Status, String)> {
        let total = Measurements { generator_errors: [(kind.into(), 1)].into(), ..Measurements::default() };
        check_generator(&total).map(|check| (check.status, check.message)).collect()
    }

    #[test]
    fn errors_of_the_generator_are_unsent_requests_unless_they_are_about_users_or_statistics() {
        let unsent = "the generator could not send 1 request: out of file descriptors (1)";
        assert_eq!(check_error("out of file descriptors"), [(Status::Invalid, unsent.to_owned())]);
        let lost = "a worker lost statistics to a panic: see its log";
        assert_eq!(check_error(STATISTICS_LOST), [(Status::Invalid, lost.to_owned())]);
        assert_eq!(check_error(NO_MEMORY_FOR_USERS), []);
        let unreported = "an unknown number of requests was lost with a Locust process";
        assert_eq!(check_error(LOST_WITH_PROCESS), [(Status::Invalid, unreported.to_owned())]);
    }
}
