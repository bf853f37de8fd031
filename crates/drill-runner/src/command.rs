//! The parameters of `akrida drill`.

use std::path::PathBuf;

use akrida_api::{Drill, MasterUrl};
use akrida_drill::Goals;
use akrida_model::ids::RunId;

use crate::local::shipped_balancer::BalancerKind;

/// What `akrida drill` was asked for.
#[derive(Clone, Debug, PartialEq)]
pub struct DrillCommand {
    /// What to do, in this order; at least one.
    pub drills: Vec<Drill>,
    /// Where.
    pub site: DrillSite,
    /// The run to measure; the only active one if `None`.
    pub run: Option<RunId>,
    /// What the restore drill restores; a new backup if `None`.
    pub backup: Option<PathBuf>,
    /// Number of rounds.
    pub rounds: u32,
    /// Where the results go as JSON.
    pub json: Option<PathBuf>,
    /// Where the report goes.
    pub html: Option<PathBuf>,
    /// Where the results go as JUnit XML.
    pub junit: Option<PathBuf>,
    /// What passes.
    pub goals: Goals,
}

/// The cluster that is drilled, and its load balancer.
#[derive(Clone, Debug, PartialEq)]
pub enum DrillSite {
    /// Both are started on this machine.
    Local(Option<BalancerKind>),
    /// Both are run by others.
    Cluster {
        /// Each master's own address.
        masters: Vec<MasterUrl>,
        /// The address of the load balancer to measure through.
        balancer: Option<MasterUrl>,
    },
}

impl DrillCommand {
    /// The drills that inject a fault, in their order through all rounds.
    pub fn faults(&self) -> impl Iterator<Item = Drill> {
        (0..self.rounds).flat_map(|_| &self.drills).copied().filter(|drill| *drill != Drill::Restore)
    }

    /// Whether any drill injects a fault.
    #[must_use]
    pub fn has_faults(&self) -> bool {
        self.faults().next().is_some()
    }

    /// Every drill with its round, in order.
    pub(crate) fn turns(&self) -> impl Iterator<Item = (u32, Drill)> {
        (1..=self.rounds).flat_map(move |round| self.drills.iter().map(move |drill| (round, *drill)))
    }
}
