//! Messages from masters to workers. Workers of any version since 2.0 understand them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use serde_json::Value;

/// A message from the master to a Locust worker.
#[derive(Clone, Debug, PartialEq)]
pub enum ToWorker {
    /// The worker is known.
    Ack {
        /// Its number.
        index: u32,
    },
    /// Acknowledges a worker's heartbeat. Without it the worker exits after a minute.
    Heartbeat,
    /// The users that the worker is to have.
    Spawn(Spawn),
    /// Overrides the locustfile's settings of a user class.
    UpdateUserClass(ClassChange),
    /// All users of a run have started.
    SpawningComplete { user_count: u64 },
    /// All users are to stop; the worker stays.
    Stop,
    /// All users are to stop, and the worker ends.
    Quit,
    /// The statistics of the run were reset, so samples are selected again. Only for workers that we start.
    ResetSamples,
    /// The answer to `Flush`: all earlier messages have been read.
    Flushed,
    /// The locustfile that was asked for.
    Locustfile(Locustfile),
}

/// The users that a worker should run. All keys must be present and the worker must know all classes, or it stops
/// processing messages.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Spawn {
    /// Seconds since 1970. A worker obeys only if it is more than the last time.
    pub timestamp: f64,
    /// How many of each class.
    pub user_classes_count: BTreeMap<Arc<str>, u64>,
    /// The base URL of the target, if it is not that of the classes.
    pub host: Option<Arc<str>>,
    /// How long tasks may take to end when their user is stopped, in seconds.
    pub stop_timeout: f64,
    /// Options that the locustfile's code may read, plus `tags` and `exclude_tags`.
    pub parsed_options: BTreeMap<String, Value>,
}

/// What is otherwise at a user class. What is `None` stays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ClassChange {
    #[serde(rename = "user_class_name")]
    pub class: String,
    /// The base URL of its target, which may be none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host: Option<Option<String>>,
    /// The only tasks of it that run, by their names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tasks: Option<Vec<String>>,
    /// Attributes that the locustfile gives it.
    #[serde(flatten)]
    pub attributes: BTreeMap<String, Value>,
}

/// The answer to a worker that was started with `-f -`.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Locustfile {
    Locustfiles(Vec<File>),
    /// Why there are none.
    Error(String),
}

/// A file of a test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct File {
    /// Its name without directories.
    pub filename: String,
    /// Its text.
    pub contents: String,
}

impl ToWorker {
    /// The message to a worker of this name, as bytes.
    #[must_use]
    pub fn to_bytes(&self, node: &str) -> Vec<u8> {
        match self {
            Self::Ack { index } => message("ack", one("index", u64::from(*index)), node),
            Self::Heartbeat => message("heartbeat", (), node),
            Self::Spawn(spawn) => message("spawn", spawn, node),
            Self::UpdateUserClass(change) => message("update_user_class", change, node),
            Self::SpawningComplete { user_count } => message("spawning_complete", one("user_count", *user_count), node),
            Self::Stop => message("stop", (), node),
            Self::ResetSamples => message("akrida_reset_samples", (), node),
            Self::Flushed => message("akrida_flushed", (), node),
            Self::Quit => message("quit", (), node),
            Self::Locustfile(locustfile) => message("locustfile", locustfile, node),
        }
    }
}

fn one(key: &'static str, value: u64) -> BTreeMap<&'static str, u64> {
    [(key, value)].into()
}

pub(super) fn message(kind: &str, data: impl Serialize, node: &str) -> Vec<u8> {
    rmp_serde::to_vec_named(&(kind, data, node)).expect("texts, numbers and maps can be written to memory")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_arrays_of_three() {
        assert_eq!(ToWorker::Quit.to_bytes("a"), b"\x93\xa4quit\xc0\xa1a");
        assert_eq!(ToWorker::Ack { index: 3 }.to_bytes("a"), b"\x93\xa3ack\x81\xa5index\x03\xa1a");
        let files = Locustfile::Locustfiles(vec![File { filename: "l.py".into(), contents: "x".into() }]);
        let expected = b"\x93\xaalocustfile\x81\xablocustfiles\x91\x82\xa8filename\xa4l.py\xa8contents\xa1x\xa1a";
        assert_eq!(ToWorker::Locustfile(files).to_bytes("a"), expected);
    }

    #[test]
    fn a_change_of_a_class_names_only_what_is_otherwise() {
        for (host, told) in [(Some("h".to_owned()), &b"\xa1h"[..]), (None, b"\xc0")] {
            let change = ClassChange { class: "A".into(), host: Some(host), ..ClassChange::default() };
            let before = &b"\x93\xb1update_user_class\x82\xafuser_class_name\xa1A\xa4host"[..];
            assert_eq!(ToWorker::UpdateUserClass(change).to_bytes("a"), [before, told, b"\xa1a"].concat());
        }
        let attributes = [("plan".to_owned(), Value::from("x"))].into();
        let change = ClassChange { class: "A".into(), attributes, ..ClassChange::default() };
        let expected = b"\x93\xb1update_user_class\x82\xafuser_class_name\xa1A\xa4plan\xa1x\xa1a";
        assert_eq!(ToWorker::UpdateUserClass(change).to_bytes("a"), expected);
    }

    #[test]
    fn an_order_to_spawn_has_all_its_keys() {
        let spawn = Spawn {
            timestamp: 1.5,
            user_classes_count: [("A".into(), 2)].into(),
            host: None,
            stop_timeout: 1.0,
            parsed_options: BTreeMap::new(),
        };
        let bytes = ToWorker::Spawn(spawn).to_bytes("a");
        let read: (String, Value, String) = rmp_serde::from_slice(&bytes).expect("a message");
        let expected = serde_json::json!({
            "timestamp": 1.5, "user_classes_count": {"A": 2}, "host": null, "stop_timeout": 1.0, "parsed_options": {},
        });
        assert_eq!(read.1, expected);
    }
}
