//! Messages from workers to masters: those of Locust since 2.0, and of other programs that speak its protocol.

use std::collections::BTreeMap;
use std::fmt;

use akrida_model::stats::client_paths::ClientPath;
use akrida_notice::Notice;
use serde::Deserialize;
use serde::de::{self, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

use super::evidence::{ReportedTime, SampledTime, ShapeCount};
use crate::samples::Captured;

/// A message from a Locust worker.
#[derive(Clone, Debug, PartialEq)]
pub enum FromWorker {
    /// The worker can take users. Sent at startup until it is acknowledged, and after each stop.
    ClientReady(Program),
    /// The worker is alive.
    Heartbeat(Vitals),
    /// What was measured since the last report, and which users it has.
    Stats(Box<Report>),
    /// The worker has received a spawn command.
    Spawning,
    /// It has made that change.
    SpawningComplete(UserCounts),
    /// Code of a user has failed.
    Exception(Exception),
    /// It has stopped all users.
    ClientStopped,
    /// It ends.
    Quit,
    /// It wants the locustfile.
    Locustfile,
    /// The last lines of the worker's log, including lines that it has sent before.
    Logs(Vec<String>),
    /// The process's index among the processes of all workers. Sent by workers that we start.
    Index(u32),
    /// Further occurrences of a notice. Sent by workers that we start.
    Notice(Notice),
    /// Samples and lines of the request log. Sent by workers that we start.
    Captured(Box<Captured>),
    /// The process is about to exit, and waits for `Flushed`. Sent by workers that we start.
    Flush,
    /// A custom message from the locustfile's code.
    Other(String),
}

/// Which program a worker is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Program {
    /// Locust, which reports its version.
    #[default]
    Locust,
    /// Another program, such as boomer. It runs its own tasks regardless of the user classes, and sends no more reports
    /// after a stop command.
    Other,
}

/// How a worker is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Vitals {
    /// Of one core, in per cent.
    pub current_cpu_usage: f64,
    /// In bytes.
    pub current_memory_usage: u64,
}

/// Which users a worker has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct UserCounts {
    /// By class.
    pub user_classes_count: BTreeMap<String, u64>,
}

/// Code of a user has failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Exception {
    /// What happened.
    pub msg: String,
    pub traceback: String,
}

/// What was measured since the last report.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Report {
    /// By name and method.
    pub stats: Vec<Entry>,
    /// By an id of no further meaning.
    pub errors: BTreeMap<String, Failure>,
    /// The `response_times` of failed requests, by name and method. Sent by workers that we start.
    pub failed_response_times: Option<Vec<FailedTimes>>,
    /// The digits to which response times were rounded. Sent by workers that we start, if not Locust's rounding.
    pub response_time_digits: Option<u8>,
    /// Time since the previous report. Sent by workers that we start.
    pub seconds_since_report: Option<f64>,
    /// The current users by class; `None` if the worker does not report them.
    pub user_classes_count: Option<BTreeMap<String, u64>>,
    /// Requests on the wire, redirects and retries included; `None` for one for each request. This key and the following
    /// ones come from workers that we start. Their prefix keeps them apart from the keys that a locustfile adds.
    #[serde(rename = "akrida_http_exchanges", deserialize_with = "or_default")]
    pub http_exchanges: Option<u64>,
    /// Users that are due, and that a listener or a constructor holds up. Only from a process that runs alone.
    #[serde(rename = "akrida_late_users", deserialize_with = "or_default")]
    pub late_users: u64,
    /// Names and methods of the entries that are not part of the total.
    #[serde(rename = "akrida_side_entries", deserialize_with = "or_default")]
    pub side_entries: Vec<(String, String)>,
    /// Parts of the response times, by name and method.
    #[serde(rename = "akrida_phases", deserialize_with = "or_default")]
    pub phases: Vec<EndpointPhases>,
    /// How late planned work started.
    #[serde(rename = "akrida_schedule_lag", deserialize_with = "or_default")]
    pub schedule_lag: TimesUs,
    /// How long requests waited for a pooled connection.
    #[serde(rename = "akrida_pool_waits", deserialize_with = "or_default")]
    pub pool_waits: TimesUs,
    /// Requests in flight that were cut off.
    #[serde(rename = "akrida_interrupted", deserialize_with = "or_default")]
    pub interrupted: u64,
    /// Their ages, by name and method.
    #[serde(rename = "akrida_unanswered", deserialize_with = "or_default")]
    pub unanswered: Vec<(String, String, TimesUs)>,
    /// Those of them that the locustfile's own code has given up: name, method and how many.
    #[serde(rename = "akrida_cancelled", deserialize_with = "or_default")]
    pub cancelled: Vec<(String, String, u64)>,
    /// Calls that Locust has not logged: name, method and how many.
    #[serde(rename = "akrida_uncounted", deserialize_with = "or_default")]
    pub uncounted: Vec<(String, String, u64)>,
    /// Responses of the native client with another status than 200.
    #[serde(rename = "akrida_not_200", deserialize_with = "or_default")]
    pub not_200: u64,
    /// In a paired run: name, method, status, whether it is HTML, whether a redirect has led to it, and how many.
    #[serde(rename = "akrida_response_kinds", deserialize_with = "or_default")]
    pub response_kinds: Vec<(String, String, u16, bool, bool, u64)>,
    /// The responses that passed, by name and method.
    #[serde(rename = "akrida_shapes", deserialize_with = "or_default")]
    pub shapes: Vec<(String, String, Vec<ShapeCount>)>,
    #[serde(rename = "akrida_user_time", deserialize_with = "or_default")]
    pub user_time: BTreeMap<String, ReportedTime>,
    /// Requests that the generator could not send, by cause.
    #[serde(rename = "akrida_generator_errors", deserialize_with = "or_default")]
    pub generator_errors: BTreeMap<String, u64>,
    /// How the requests of `self.client` were sent.
    #[serde(rename = "akrida_client_paths", deserialize_with = "or_default")]
    pub client_paths: Vec<PathCount>,
    /// The servers that the process has connected to, in a paired run.
    #[serde(rename = "akrida_destinations", deserialize_with = "or_default")]
    pub destinations: Vec<String>,
    /// `None` unless the process was saturated.
    #[serde(rename = "akrida_python_time", deserialize_with = "or_default")]
    pub python_time: Option<SampledTime>,
}

/// All of `environment.stats`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Statistics {
    pub entries: Vec<Entry>,
    pub total: Entry,
    /// From the start or reset of the total to its last request.
    pub span_s: f64,
}

/// How often each time occurred, in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(transparent)]
pub struct TimesUs(#[serde(deserialize_with = "counts")] pub Vec<(f64, u64)>);

/// Name, method, and the phases of their requests.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct EndpointPhases(
    #[serde(deserialize_with = "name")] pub String,
    #[serde(deserialize_with = "name")] pub String,
    pub PhaseTimes,
);

/// What the native client measured of some requests, beside their response times.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct PhaseTimes {
    /// Time to connect.
    pub connect: TimesUs,
    /// Time of the TLS handshake.
    pub tls: TimesUs,
    /// Time to the first byte.
    pub first_byte: TimesUs,
    /// In an open model: response times from when the requests were due.
    pub corrected: TimesUs,
    /// The response times of those that also waited in Python.
    pub without_waits: TimesUs,
    /// The same with those waits.
    pub with_waits: TimesUs,
}

/// A path, the reason for it, and the requests that took it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct PathCount(pub ClientPath, pub String, pub u64);

/// Name, method, and how often each response time of a failed request occurred, in milliseconds.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct FailedTimes(pub String, pub String, #[serde(deserialize_with = "counts")] pub Vec<(f64, u64)>);

/// What was measured under a name.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Entry {
    #[serde(deserialize_with = "name")]
    pub name: String,
    /// The method, or what the code of a locustfile put in its place.
    #[serde(deserialize_with = "name")]
    pub method: String,
    /// Requests, failed ones included.
    pub num_requests: u64,
    /// Failed ones.
    pub num_failures: u64,
    /// Sum of the response times, in milliseconds.
    pub total_response_time: f64,
    /// The longest, in milliseconds.
    pub max_response_time: f64,
    /// The shortest, in milliseconds; `None` without any.
    pub min_response_time: Option<f64>,
    /// Bytes of all responses.
    pub total_content_length: f64,
    /// How often each response time occurred, in milliseconds that were rounded to about two digits.
    #[serde(deserialize_with = "counts")]
    pub response_times: Vec<(f64, u64)>,
}

/// A kind of failure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Failure {
    /// The method of the requests.
    #[serde(deserialize_with = "name")]
    pub method: String,
    #[serde(deserialize_with = "name")]
    pub name: String,
    /// What went wrong.
    pub error: String,
    /// How often.
    pub occurrences: u64,
}

/// Log lines.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Logs {
    logs: Vec<String>,
}

/// A worker's version field. Programs other than Locust send -1, so that Locust's masters skip the version check.
#[derive(Deserialize)]
#[serde(untagged)]
enum Version {
    Number(i64),
    Text(IgnoredAny),
}

/// A name field, for which a locustfile's code may pass a value of any type.
#[derive(Deserialize)]
#[serde(untagged)]
enum Name {
    Text(String),
    Other(Value),
}

/// Reads a message.
///
/// # Errors
/// If it is none.
pub fn read(bytes: &[u8]) -> Result<FromWorker, rmp_serde::decode::Error> {
    rmp_serde::from_slice(bytes)
}

impl<'de> Deserialize<'de> for FromWorker {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Parts)
    }
}

/// A message's type, data and node id. The type determines how the data is decoded.
struct Parts;

impl<'de> Visitor<'de> for Parts {
    type Value = FromWorker;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("type, data and node id")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<FromWorker, A::Error> {
        let kind: String = part(&mut parts)?;
        let said = match kind.as_str() {
            "heartbeat" => FromWorker::Heartbeat(part(&mut parts)?),
            "stats" => FromWorker::Stats(part(&mut parts)?),
            "spawning_complete" => FromWorker::SpawningComplete(part(&mut parts)?),
            "exception" => FromWorker::Exception(part(&mut parts)?),
            "client_ready" => FromWorker::ClientReady(match part(&mut parts)? {
                Version::Number(-1) => Program::Other,
                Version::Number(_) | Version::Text(IgnoredAny) => Program::Locust,
            }),
            "akrida_index" => FromWorker::Index(part(&mut parts)?),
            "akrida_notice" => FromWorker::Notice(part(&mut parts)?),
            "akrida_samples" => FromWorker::Captured(part(&mut parts)?),
            "logs" => FromWorker::Logs(part::<Logs, _>(&mut parts)?.logs),
            _ => {
                let _: IgnoredAny = part(&mut parts)?;
                match kind.as_str() {
                    "spawning" => FromWorker::Spawning,
                    "client_stopped" => FromWorker::ClientStopped,
                    "quit" => FromWorker::Quit,
                    "akrida_flush" => FromWorker::Flush,
                    "locustfile" => FromWorker::Locustfile,
                    _ => FromWorker::Other(kind),
                }
            }
        };
        // Skip the node id: the connection identifies the sender.
        while parts.next_element::<IgnoredAny>()?.is_some() {}
        Ok(said)
    }
}

fn part<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(parts: &mut A) -> Result<T, A::Error> {
    parts.next_element()?.ok_or_else(|| de::Error::invalid_length(1, &Parts))
}

/// The text of a name. Of values that have none, it is Python's word for them, as in reports of workers that we start.
fn name<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(match Name::deserialize(deserializer)? {
        Name::Text(text) => text,
        Name::Other(Value::Null) => "None".to_owned(),
        Name::Other(Value::Bool(true)) => "True".to_owned(),
        Name::Other(Value::Bool(false)) => "False".to_owned(),
        Name::Other(other) => other.to_string(),
    })
}

/// A listener of `report_to_master` may add a key of the same name with any value. That must not cost the whole report.
fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(deserializer: D) -> Result<T, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Field<T> {
        Expected(T),
        Other(IgnoredAny),
    }
    Ok(match Field::deserialize(deserializer)? {
        Field::Expected(value) => value,
        Field::Other(IgnoredAny) => T::default(),
    })
}

/// A map whose keys are numbers of any kind.
fn counts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(f64, u64)>, D::Error> {
    struct Counts;
    impl<'de> Visitor<'de> for Counts {
        type Value = Vec<(f64, u64)>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("counts by response time")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            let mut counts = Vec::new();
            while let Some(count) = map.next_entry()? {
                counts.push(count);
            }
            Ok(counts)
        }
    }
    deserializer.deserialize_map(Counts)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde::Serialize;
    use serde_json::json;

    use super::*;

    fn sent(message: &impl Serialize) -> Result<FromWorker, rmp_serde::decode::Error> {
        read(&rmp_serde::to_vec_named(message).expect("it can be written"))
    }

    /// `["stats", {...}, "host_1"]` as Locust 2.47 sends it, with integers for keys.
    #[test]
    fn a_report_has_times_by_number() {
        #[derive(Serialize)]
        struct Data {
            stats: Vec<Row>,
            stats_total: Option<u8>,
            errors: BTreeMap<String, u8>,
            user_classes_count: BTreeMap<String, u64>,
            user_count: u64,
        }
        #[derive(Serialize)]
        struct Row {
            name: &'static str,
            method: &'static str,
            last_request_timestamp: f64,
            num_requests: u64,
            num_failures: u64,
            total_response_time: f64,
            min_response_time: Option<f64>,
            response_times: BTreeMap<u32, u64>,
        }
        let row = Row {
            name: "/",
            method: "GET",
            last_request_timestamp: 1.5,
            num_requests: 3,
            num_failures: 1,
            total_response_time: 12.5,
            min_response_time: Some(2.25),
            response_times: [(2, 2), (8, 1)].into(),
        };
        let data = Data {
            stats: vec![row],
            stats_total: None,
            errors: [].into(),
            user_classes_count: [("Visitor".to_owned(), 2)].into(),
            user_count: 2,
        };
        let FromWorker::Stats(report) = sent(&("stats", data, "host_1")).expect("a report") else {
            panic!("no report")
        };
        let entry = &report.stats[0];
        assert_eq!((entry.num_requests, entry.min_response_time), (3, Some(2.25)));
        assert_eq!(entry.response_times, [(2.0, 2), (8.0, 1)]);
        assert_eq!(report.user_classes_count, Some([("Visitor".to_owned(), 2)].into()));
    }

    #[test]
    fn names_that_are_no_texts_count_by_their_text() {
        let given = [json!("/"), json!(404), json!(1.5), json!(null), json!(true), json!(["a", 1])];
        let row = |name: &Value| json!({ "name": name, "method": 7, "num_requests": 1 });
        let failure = json!({ "name": 404, "method": null, "error": "no luck", "occurrences": 1 });
        let data = json!({ "stats": given.iter().map(row).collect::<Vec<_>>(), "errors": { "1": failure } });
        let FromWorker::Stats(report) = sent(&("stats", data, "host_1")).expect("a report") else {
            panic!("no report")
        };
        let names: Vec<_> = report.stats.iter().map(|entry| entry.name.as_str()).collect();
        assert_eq!(names, ["/", "404", "1.5", "None", "True", r#"["a",1]"#]);
        assert!(report.stats.iter().all(|entry| entry.method == "7"));
        let failure = &report.errors["1"];
        assert_eq!([&failure.name, &failure.method], ["404", "None"]);
    }

    #[test]
    fn messages_without_data_are_known_by_their_type() {
        for (kind, known) in [
            ("client_ready", FromWorker::ClientReady(Program::Locust)),
            ("spawning", FromWorker::Spawning),
            ("client_stopped", FromWorker::ClientStopped),
            ("quit", FromWorker::Quit),
            ("acme", FromWorker::Other("acme".to_owned())),
        ] {
            assert_eq!(sent(&(kind, None::<u8>, "host_1")).ok(), Some(known.clone()));
            assert_eq!(sent(&(kind, "2.47.0", "host_1")).ok(), Some(known), "with any data");
        }
        assert!(sent(&("stats", 5, "host_1")).is_err());
        assert!(sent(&"stats").is_err());
    }

    #[test]
    fn whole_and_broken_numbers_are_taken() {
        // boomer sends whole ones.
        let whole = [("current_cpu_usage", 12), ("current_memory_usage", 5)];
        let whole: BTreeMap<_, _> = whole.into();
        let vitals = Vitals { current_cpu_usage: 12.0, current_memory_usage: 5 };
        assert_eq!(sent(&("heartbeat", whole, "host_1")).ok(), Some(FromWorker::Heartbeat(vitals)));
    }

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let _ = read(&bytes);
            let _ = read(&[b"\x93\xa5stats", &bytes[..]].concat());
        }
    }
}
