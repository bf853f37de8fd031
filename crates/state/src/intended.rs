//! The scenario that masters bring for runs that name none, and the run that masters start by themselves.
//!
//! Several masters may be configured to start the same run. The first to become leader records the intent and the run
//! id; the master that is leader when the workers have arrived starts it, once.
//!
//! A restarted master has the same configuration again. While one of the earlier masters is still running, restarted
//! ones rejoin its run, even if that has ended; once all of them have restarted, a new run is intended.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, RunId};
use serde::{Deserialize, Serialize};

use crate::ClusterState;
use crate::command::Refusal;

/// Masters that are there, by name, and which incarnation of each.
pub type Present = BTreeMap<Arc<str>, Incarnation>;

/// A run that masters start by themselves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IntendedRun {
    pub run: RunId,
    /// A hash of what is to be run: masters configured with a different run do not take part.
    pub command: u64,
    /// What has become of it.
    pub fate: IntentStatus,
    /// The masters that take part: those that were there when it was written down or later.
    pub present: Present,
}

/// What has become of a run that masters start by themselves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IntentStatus {
    /// It waits for its workers.
    Waiting,
    Started,
    /// It will not be started.
    Cancelled {
        reason: Arc<str>,
    },
}

impl IntendedRun {
    /// Whether this incarnation of a master takes part.
    #[must_use]
    pub fn is_of(&self, master: &str, life: Incarnation) -> bool {
        self.present.get(master) == Some(&life)
    }

    /// Whether one of these masters takes part.
    #[must_use]
    pub fn is_of_one_of(&self, masters: &Present) -> bool {
        masters.iter().any(|(master, life)| self.is_of(master, *life))
    }

    /// Whether all of these masters take part.
    #[must_use]
    pub fn is_of_all(&self, masters: &Present) -> bool {
        masters.iter().all(|(master, life)| self.is_of(master, *life))
    }
}

impl ClusterState {
    /// The scenario of runs that bring none.
    #[must_use]
    pub fn scenario(&self) -> Option<&Arc<Bundle>> {
        self.scenario.as_ref()
    }

    /// The run that masters start by themselves, or the last one.
    #[must_use]
    pub fn intended(&self) -> Option<&IntendedRun> {
        self.intended.as_ref()
    }

    /// Keeps a scenario for runs that bring none; another one stays unless it is to be replaced.
    pub(super) fn set_scenario(&mut self, bundle: &Arc<Bundle>, replaces: bool) {
        if replaces || self.scenario.is_none() {
            self.scenario = Some(Arc::clone(bundle));
        }
    }

    /// Notes that masters are to start a run. The one of the same command that waits or goes on, or in which one of those
    /// present takes part, is taken instead; all that are present take part in it from now on. While another run goes on
    /// the new one is cancelled at once.
    pub(super) fn intend(&mut self, run: RunId, command: u64, present: &Present) {
        let active: Vec<RunId> = self.active_runs().map(|run| run.id()).collect();
        if let Some(known) = self.intended.as_mut().filter(|known| known.command == command) {
            let goes_on = match known.fate {
                IntentStatus::Waiting => active.is_empty(),
                IntentStatus::Started => active.contains(&known.run),
                IntentStatus::Cancelled { .. } => false,
            };
            if goes_on || known.is_of_one_of(present) {
                known.present.extend(present.iter().map(|(master, life)| (Arc::clone(master), *life)));
                return;
            }
        }
        let fate = match active.first() {
            Some(other) => IntentStatus::Cancelled { reason: format!("run {other} is active in this cluster").into() },
            None => IntentStatus::Waiting,
        };
        self.intended = Some(IntendedRun { run, command, fate, present: present.clone() });
    }

    /// Gives up a run that masters were to start, unless it was started.
    pub(super) fn cancel_intended(&mut self, run: RunId, reason: &Arc<str>) {
        if let Some(intended) =
            self.intended.as_mut().filter(|known| known.run == run && known.fate == IntentStatus::Waiting)
        {
            intended.fate = IntentStatus::Cancelled { reason: Arc::clone(reason) };
        }
    }

    /// Whether an intended run may start.
    ///
    /// # Errors
    /// When it was given up, or was started before.
    pub(super) fn may_start_intended(&self, run: RunId) -> Result<(), Refusal> {
        match self.intended.as_ref().filter(|known| known.run == run).map(|known| &known.fate) {
            Some(IntentStatus::Cancelled { .. }) => Err(Refusal::RunIsCancelled),
            Some(IntentStatus::Started) => Err(Refusal::RunWasStarted),
            Some(IntentStatus::Waiting) | None => Ok(()),
        }
    }

    pub(super) fn note_started(&mut self, run: RunId) {
        if let Some(intended) = self.intended.as_mut().filter(|known| known.run == run) {
            intended.fate = IntentStatus::Started;
        }
    }
}
