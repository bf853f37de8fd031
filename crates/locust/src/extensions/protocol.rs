//! The messages on the socket of a run, each a control frame. `run_link.py` is the other end.

use std::sync::Arc;

use akrida_feeders::{CallSite, NoRow};
use akrida_scenario::data::row::Row;
use serde::{Deserialize, Serialize, Serializer};

/// How a process connects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct LinkOptions {
    /// The name of the socket, in the abstract namespace.
    pub(crate) address: String,
    /// Whether the run has an open model.
    pub(crate) is_open: bool,
}

/// A message to a process.
#[derive(Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ToProcess {
    /// Start a user of the open model.
    Start { user: u64, class: Arc<str> },
    /// Run one task, which was due `lag_s` before this was sent, by `time.monotonic()`.
    Serve { user: u64, sent_s: f64, lag_s: f64 },
    /// End a user.
    Stop { user: u64 },
    /// The last arrival has been served.
    Finish {},
    /// The answer to a `Draw`.
    Row {
        id: u64,
        #[serde(serialize_with = "as_object")]
        row: Row,
    },
    /// The other answer.
    NoRow {
        id: u64,
        #[serde(with = "NoRowName")]
        reason: NoRow,
    },
}

#[derive(Serialize)]
#[serde(remote = "NoRow", rename_all = "snake_case")]
enum NoRowName {
    UnknownFeeder,
    Exhausted,
    TooManyUsers,
}

/// What a process reports, or asks for.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum FromProcess {
    /// Whether it takes users: from the end of `test_start` to `test_stopping`.
    Available(bool),
    /// This user waits for an arrival.
    Idle(u64),
    /// This user has ended.
    Ended(u64),
    /// This user has ended for lack of a row.
    OutOfRows(u64),
    /// This user was not started, because the process takes none any more.
    Refused(u64),
    /// A user wants its next row. The process chooses the numbers.
    Draw {
        id: u64,
        holder: u64,
        feeder: String,
        #[serde(with = "CallSiteName")]
        site: CallSite,
    },
    /// This holder has ended, and its rows are free.
    Release(u64),
}

#[derive(Deserialize)]
#[serde(remote = "CallSite", rename_all = "snake_case")]
enum CallSiteName {
    UserStart,
    TaskSetStart,
    Task,
}

fn as_object<S: Serializer>(row: &Row, serializer: S) -> Result<S::Ok, S::Error> {
    row.clone().into_value().serialize(serializer)
}
