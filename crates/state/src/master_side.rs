//! The master-side code of a run: which process hosts it, in which epoch, and what that process may do to the run.
//!
//! The master side is the part of a locustfile that Locust runs on its master. Its host is `akrida run` or a master.

use std::sync::Arc;

use akrida_model::ids::Incarnation;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Notice;
use serde::{Deserialize, Serialize};

/// The kind of process that hosts master-side code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum HostKind {
    /// A master that was started with the file.
    Master,
    /// The client that starts the run.
    Client,
}

/// One incarnation of a process that hosts master-side code, or offers to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HostId {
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
    /// [`Self::Notice`] before cluster version 8.
    Warn(Arc<str>),
    /// Adds a notice to the run, or raises its count.
    Notice(Notice),
}

/// How the master side ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finished {
    /// The exit code that its code chose, if any.
    pub exit_code: Option<u8>,
}

/// The master side of a hosted run in the replicated state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MasterSide {
    /// The last epoch; 0 before the first claim.
    pub epoch: u64,
    /// Its owner; `None` before the first claim and after the owner's loss.
    pub owner: Option<HostId>,
    /// How many actions of this epoch are applied.
    pub applied: u64,
    /// Whether [`HostAction::BeginSetup`] is applied, in any epoch.
    pub has_begun_setup: bool,
    /// Whether [`HostAction::Launch`] is applied, in any epoch.
    pub may_launch: bool,
    /// The load while the run has no host.
    pub fallback: Option<Fallback>,
    /// How many edits of the load came from others than a host.
    pub operator_edits: u64,
    /// Set by [`HostAction::Finish`].
    pub finished: Option<Finished>,
    /// Hosts that were lost after [`HostAction::Launch`], at most `limits::INCIDENTS_KEPT_MAX`.
    pub losses: Vec<HostLoss>,
    /// Why the run was stopped before its launch, if for lack of a host.
    pub failure: Option<HostFailure>,
}

impl MasterSide {
    /// Whether `host` owns the last epoch.
    #[must_use]
    pub fn is_owned_by(&self, host: &HostId) -> bool {
        self.owner.as_ref() == Some(host)
    }
}

/// A load shape that was evaluated in advance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fallback {
    /// Its stages and its end.
    pub plan: Plan,
    /// The end of the live plan, which applies again with the next host's first edit.
    pub live_end_us: Option<u64>,
    /// Whether the run follows it now.
    pub is_in_use: bool,
}

/// The loss of a host. Instants are in plan time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostLoss {
    pub host: HostId,
    pub epoch: u64,
    /// When it was declared lost; `None` if the run had ended.
    pub at_us: Option<u64>,
    /// The host of the next epoch, and when it took over.
    pub successor: Option<(HostId, u64)>,
}

/// Why a hosted run was never launched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostFailure {
    /// No host claimed it in time.
    NoHost,
    /// This host was lost during `test_start`, which must not fire twice.
    LostInSetup(HostId),
}
