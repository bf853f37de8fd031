//! The master-side code of a run: which process hosts it, in which epoch, and what that process may do to the run.
//!
//! The master side is the part of a locustfile that Locust runs on its master. Its host is `akrida run` or a master.

use std::sync::Arc;

use akrida_model::ids::Incarnation;
use akrida_model::plan::rate::SpawnRate;
use serde::{Deserialize, Serialize};

use crate::command::StopReason;

/// The kind of process that hosts master-side code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostKind {
    /// A master that was started with the file.
    Master,
    /// The client that starts the run.
    Client,
}

/// One incarnation of a process that hosts master-side code, or offers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostId {
    /// Its kind.
    pub kind: HostKind,
    /// The name of the master, or a description of the client.
    pub name: Arc<str>,
    /// Differs for each Python process.
    pub incarnation: Incarnation,
}

/// What master-side code does to its run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostAction {
    /// `test_start` is about to fire. No later host fires it again.
    BeginSetup,
    /// The setup is done: the run may be launched, with this load in place of the planned one.
    Launch {
        /// The target.
        users: u64,
        /// The rate to get there.
        rate: SpawnRate,
        /// The run time; none if `None`.
        run_time_ms: Option<u64>,
        /// Whether the planned load is that of a shape, evaluated in advance. It applies while the run has no host.
        has_fallback: bool,
    },
    /// Changes the load.
    Edit {
        /// The target.
        users: u64,
        /// The rate to get there.
        rate: SpawnRate,
    },
    /// Resets the statistics.
    Reset,
    /// Stops the run.
    Stop(StopReason),
    /// The code is done with the run, which has ended.
    Finish {
        /// The exit code that it chose, if any.
        exit_code: Option<u8>,
    },
}
