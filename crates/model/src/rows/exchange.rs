//! The messages in which a worker leases rows and returns them. From version 6 on.

use serde::{Deserialize, Serialize};

use super::ranges::RowRange;

/// Identifies a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ExchangeId {
    /// The feeder, in the order of the scenario.
    pub feeder: u32,
    /// The participant. A worker that rejoins has another position, so late messages do not reach its successor.
    pub position: usize,
    /// 1, 2, 3, … for this feeder and participant.
    pub number: u64,
}

/// A worker's request. Only the closing one is sent before the previous one is answered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowExchange {
    pub id: ExchangeId,
    /// How many there are to lease. A run's specification has that only for `unique` feeders.
    pub pool_size: u64,
    /// Rows that were used and that no user has any more.
    pub used: Vec<RowRange>,
    /// Rows for other workers to draw.
    pub returned: Vec<RowRange>,
    /// Undrawn rows that the worker keeps.
    pub kept: u64,
    /// Used rows that it keeps, to recycle them.
    pub reusable: u64,
    /// Users for which it has no undrawn row.
    pub waiting: u64,
    /// How many rows it wants, for these users and in advance.
    pub want: u64,
    /// Set when its users have ended: all that it does not return was used.
    pub closing: Option<Closing>,
}

/// What a closing worker knows of a request that may be in flight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Closing {
    /// The number of the last request whose answer it has.
    pub answered: u64,
    /// What it returned in an unanswered request.
    pub unconfirmed: Vec<RowRange>,
}

/// A leader's message about the latest request of a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowReply {
    /// The request.
    pub id: ExchangeId,
    /// Whether every row has been drawn, on whatever worker.
    pub is_exhausted: bool,
    /// What the worker is to do.
    pub action: RowAction,
}

/// What a leader has a worker do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RowAction {
    /// The answer: take these rows, which may be none.
    Grant(Vec<RowRange>),
    /// The answer: there is none for the users that wait. [`Self::Retry`] follows when that changes.
    Wait,
    /// Ask again.
    Retry,
    /// Return spare rows: users of another worker wait.
    Recall,
}
