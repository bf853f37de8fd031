//! The stages of a simulation, from faults to the last checks.

use akrida_model::ids::RunId;

use crate::message::ActionId;

/// How far the world is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Things go wrong.
    Chaos,
    /// All nodes come back, and every client receives the outcome of its action.
    Gathering { since_us: u64 },
    /// The run that goes on gets all its users, or ends by itself. `queued` runs wait, and each that starts needs its own time.
    Recovering { since_us: u64, queued: usize },
    /// In a shared cluster, each run is stopped once it has load, until the queue is empty. `left` runs are active or queued.
    Draining { since_us: u64, left: usize },
    /// The run that goes on is to stop.
    Stopping { since_us: u64, was_asked: bool },
    /// A new run is to start.
    Starting { since_us: u64, action: ActionId },
    /// It goes on.
    Serving { since_us: u64, run: RunId },
    /// It is to stop.
    Ending { since_us: u64, run: RunId },
    /// All masters come to the same state.
    Agreeing { since_us: u64 },
    /// All is well.
    Done,
}

impl Stage {
    pub(crate) fn since_us(self) -> Option<u64> {
        match self {
            Self::Chaos | Self::Done => None,
            Self::Gathering { since_us }
            | Self::Recovering { since_us, .. }
            | Self::Draining { since_us, .. }
            | Self::Stopping { since_us, .. }
            | Self::Starting { since_us, .. }
            | Self::Serving { since_us, .. }
            | Self::Ending { since_us, .. }
            | Self::Agreeing { since_us } => Some(since_us),
        }
    }
}
