//! Detects messages larger than any that a well-behaved worker sends. Masters keep workers' profiles and measurements
//! in the replicated state and show them throughout the web UI, so a single oversized worker could exhaust the memory
//! of all masters.

use std::sync::Arc;

use akrida_model::hooks::{CHUNKED_VALUES_BYTES_MAX, HookOutcome, VALUES_BYTES_MAX};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::ErrorKey;
use akrida_model::stats::load_report::LoadReport;
use akrida_model::stats::measurements::{ExceptionKey, Measurements};
use akrida_model::stats::observed;
use akrida_model::stats::response_history::Responses;
use akrida_model::{limits, samples};
use akrida_state::packed_size::packed_size;
use akrida_state::worker::WorkerProfile;

use super::hooks::HookReport;
use super::packed_delta::PackedDelta;
use super::{FromWorker, Greeting};
use crate::limits::{INTERVAL_WIDTH_MAX_S, USER_CLASSES_TOLD_MAX, WORKER_PROFILE_BYTES_MAX};

/// What is longer than any worker makes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the worker's message exceeds the limit for {0}")]
pub struct Excess(&'static str);

impl FromWorker {
    /// Checks that a worker keeps to its own limits. Fields not checked here are truncated where they are stored.
    ///
    /// # Errors
    /// When it does not: it is none of ours.
    pub fn check_bounds(&self) -> Result<(), Excess> {
        match self {
            Self::Hello(Greeting { profile, .. }) if !is_short(profile) => Err(Excess("its tags and version")),
            Self::Hello(Greeting { capabilities, .. }) if packed_size(capabilities) > WORKER_PROFILE_BYTES_MAX => {
                Err(Excess("its capabilities"))
            }
            Self::Hook(HookReport::Ended(_, outcome)) if !has_bounded_values(outcome) => {
                Err(Excess("the values of a setup"))
            }
            Self::DebugReport(report) if !report.is_bounded() => Err(Excess("the output of a user")),
            Self::PackedDelta(packed)
                if packed.endpoints.longest_name_bytes() > bytes_max(limits::ENDPOINT_NAME_CHARS_MAX) =>
            {
                Err(Excess("the name of a request"))
            }
            Self::Delta(delta) | Self::PackedDelta(PackedDelta { delta, .. }) => check_interval(&delta.interval),
            _ => Ok(()),
        }
    }
}

fn has_bounded_values(HookOutcome { values, chunked, .. }: &HookOutcome) -> bool {
    values.0.len() <= VALUES_BYTES_MAX
        && chunked.as_ref().is_none_or(|file| file.is_sound() && file.bytes <= CHUNKED_VALUES_BYTES_MAX as u64)
}

fn is_short(profile: &WorkerProfile) -> bool {
    let is_visible = |text: &Arc<str>| !text.chars().any(char::is_control);
    packed_size(profile) <= WORKER_PROFILE_BYTES_MAX && profile.tags.iter().chain([&profile.version]).all(is_visible)
}

fn check_interval(interval: &Interval) -> Result<(), Excess> {
    let mut users = interval.old_side.iter().map(|old| &old.users).chain([&interval.users]);
    holds(users.all(|users| users.len() <= USER_CLASSES_TOLD_MAX), "the users of its classes")?;
    let has_few = |report: &LoadReport| report.loads.len().max(report.iterations.len()) <= limits::LOADS_MAX;
    holds(interval.load.as_ref().is_none_or(has_few), "its loads")?;
    interval.sides().try_for_each(check_measurements)
}

fn holds(is_so: bool, what: &'static str) -> Result<(), Excess> {
    if is_so { Ok(()) } else { Err(Excess(what)) }
}

fn check_measurements(measured: &Measurements) -> Result<(), Excess> {
    let Measurements { endpoints, errors, exceptions, generator_errors, unanswered, sources, omissions, .. } = measured;
    holds(measured.resolution.interval_s <= INTERVAL_WIDTH_MAX_S, "the width of its interval")?;
    let mut names =
        endpoints.keys().chain(unanswered.0.keys()).chain(sources.endpoints.keys()).chain(omissions.0.keys());
    holds(names.all(is_short_name), "the name of a request")?;
    holds(measured.response_kinds.0.keys().all(is_short_name), "the name of a request")?;
    let is_short_text = |text: &Arc<str>| fits(text, limits::ERROR_TEXT_CHARS_MAX);
    holds(measured.user_time.texts().all(is_short_text), "the name of a class")?;
    let has_short_texts = |(key, responses): (&EndpointKey, &Responses)| {
        is_short_name(key) && responses.0.iter().filter_map(|(shape, _)| shape.landing.as_ref()).all(is_short_text)
    };
    holds(measured.response_history.0.iter().all(has_short_texts), "the shapes of responses")?;
    holds(measured.unfinished_timings.0.keys().all(is_short_name), "the name of a group")?;
    let is_short_metric = |name: &Arc<str>| fits(name, limits::METRIC_NAME_CHARS_MAX + limits::ENDPOINT_NAME_CHARS_MAX);
    let mut metrics = measured.metrics.0.keys().chain(sources.metrics.keys());
    holds(metrics.all(is_short_metric), "the name of a metric")?;
    holds(measured.builtins.0.keys().all(is_short_metric), "the name of a metric")?;
    holds(measured.samples.bytes() <= samples::DELTA_BYTES_MAX, "its samples")?;
    holds(measured.observed.texts().all(|text| fits(text, observed::TEXT_CHARS_MAX)), "an observed series")?;
    let has_short_reasons = omissions.0.values().all(|row| fits(&row.unsent_reason, limits::ERROR_TEXT_CHARS_MAX));
    holds(has_short_reasons && errors.keys().all(is_short_error), "the text of a failure")?;
    let mut groups = measured.failure_groups.0.iter();
    holds(groups.all(|(key, group)| is_short_error(key) && is_short_text(&group.example)), "the text of a failure")?;
    let servers = &measured.servers.0;
    let mut texts = servers.iter().flat_map(|(address, row)| [address, &row.connect_error]);
    let is_short = texts.all(|text| fits(text, limits::ERROR_TEXT_CHARS_MAX));
    holds(is_short && servers.len() <= limits::SERVER_ADDRESSES_MAX + 1, "the addresses of servers")?;
    // It is the leader that records on which worker an exception occurred.
    let is_short = exceptions.iter().all(|(key, count)| is_short_exception(key) && count.nodes.is_empty());
    holds(is_short, "an exception")?;
    let is_short = generator_errors.len() <= limits::ERRORS_MAX && generator_errors.keys().all(is_short_text);
    holds(is_short, "its own errors")
}

fn is_short_name(key: &EndpointKey) -> bool {
    [&key.name, &key.method].into_iter().all(|text| fits(text, limits::ENDPOINT_NAME_CHARS_MAX))
}

fn is_short_error(key: &ErrorKey) -> bool {
    is_short_name(&key.endpoint) && fits(&key.text, limits::ERROR_TEXT_CHARS_MAX)
}

fn is_short_exception(key: &ExceptionKey) -> bool {
    fits(&key.message, limits::ERROR_TEXT_CHARS_MAX) && fits(&key.traceback, limits::TRACEBACK_CHARS_MAX)
}

/// Whether `text` could be `chars_max` characters and an ellipsis. Checks only the byte length: this runs thousands of
/// times a second.
fn fits(text: &str, chars_max: usize) -> bool {
    text.len() <= bytes_max(chars_max)
}

fn bytes_max(chars_max: usize) -> usize {
    (chars_max + 1) * char::MAX.len_utf8()
}

#[cfg(test)]
mod tests {
    use akrida_model::chunks::{ChunkHash, ChunkedFile};
    use akrida_model::hooks::HookEnd;
    use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
    use akrida_model::stats::delta::Delta;
    use akrida_model::stats::errors::ErrorCount;
    use akrida_model::stats::measurements::ExceptionCount;
    use akrida_model::stats::recorder::{Phases, Recorder, Sample};

    use super::*;
    use crate::hooks::JobId;

    /// Longer than any bound, in the longest characters.
    fn endless() -> String {
        "\u{1f980}".repeat(100_000)
    }

    fn told(users: Vec<u64>, measurements: Measurements) -> Result<(), Excess> {
        let message = FromWorker::Delta(Box::new(Delta {
            run: RunId(1),
            worker: WorkerId("w".into()),
            incarnation: Incarnation(1),
            seq: Seq(1),
            interval: Interval { users, measurements, ..Interval::default() },
            last: false,
            exchanges_so_far: 0,
        }));
        let packed = FromWorker::from_body(&message.clone().into_body()).expect("a delta");
        assert_eq!(packed.check_bounds(), message.check_bounds());
        message.check_bounds()
    }

    fn hello(tag: &str, version: &str) -> Result<(), Excess> {
        let profile = WorkerProfile { tags: vec![tag.into()], version: version.into(), ..WorkerProfile::default() };
        FromWorker::Hello(Greeting { profile, running: None, greeted_us: 0, capabilities: Default::default() })
            .check_bounds()
    }

    #[test]
    fn whatever_a_worker_measures_it_may_say() {
        let mut recorder = Recorder::default();
        let endpoint = recorder.endpoint(&EndpointKey::request(&endless(), &endless()));
        let text = endless();
        recorder.record(&Sample {
            endpoint,
            latency_us: 1,
            lag_us: None,
            ended_us: 1,
            class: Default::default(),
            content_bytes: 0,
            phases: Phases::default(),
            failure: Some(&text),
        });
        recorder.record_exception(&text, &text);
        recorder.count_generator_error("no local ports left");
        assert_eq!(told(vec![1; 1_000], recorder.drain()), Ok(()));
        assert_eq!(hello("zone:a", "0.1.0"), Ok(()));
    }

    #[test]
    fn values_in_chunks_have_a_limit_and_as_many_chunks_as_their_size_needs() {
        let is_taken = |bytes: usize, chunks| {
            let file = ChunkedFile { bytes: bytes as u64, chunks: vec![ChunkHash::compute(b""); chunks] };
            let outcome = HookOutcome { chunked: Some(file.into()), ..HookEnd::Succeeded.into() };
            FromWorker::Hook(HookReport::Ended(JobId { run: RunId(1), seq: 1 }, outcome)).check_bounds().is_ok()
        };
        let most = CHUNKED_VALUES_BYTES_MAX;
        assert_eq!([is_taken(most, 64), is_taken(most + 1, 65), is_taken(1, 64)], [true, false, false]);
    }

    #[test]
    fn a_worker_that_says_more_than_any_other_is_found() {
        let long: Arc<str> = endless().into();
        let name = EndpointKey::request("GET", &long);
        let error = |endpoint: &EndpointKey, text: &Arc<str>| Measurements {
            errors: [(ErrorKey { endpoint: endpoint.clone(), text: Arc::clone(text) }, ErrorCount::at(0, 1))].into(),
            ..Measurements::default()
        };
        let exception = |message: &Arc<str>, nodes: &[&str]| Measurements {
            exceptions: [(
                ExceptionKey { message: Arc::clone(message), traceback: "".into() },
                ExceptionCount { count: 1, nodes: nodes.iter().map(|node| WorkerId((*node).into())).collect() },
            )]
            .into(),
            ..Measurements::default()
        };
        for measured in [
            Measurements { endpoints: [(name.clone(), Default::default())].into(), ..Measurements::default() },
            error(&name, &"".into()),
            error(&EndpointKey::request("GET", "/"), &long),
            exception(&long, &[]),
            exception(&"".into(), &["another"]),
            Measurements { generator_errors: [(Arc::clone(&long), 1)].into(), ..Measurements::default() },
        ] {
            assert!(told(Vec::new(), measured.clone()).is_err(), "{measured:?}");
        }
        assert!(told(vec![0; USER_CLASSES_TOLD_MAX + 1], Measurements::default()).is_err());
        assert!(hello(&long, "0.1.0").is_err() && hello("a", &long).is_err());
        assert!(hello("a\u{1b}[2J", "0.1.0").is_err() && hello("a", "1\n2").is_err(), "they go to terminals and logs");
    }
}
