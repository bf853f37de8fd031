//! Baselines: for each scenario, one run that retention keeps and that later runs are compared with.

use std::sync::Arc;

use akrida_model::ids::RunId;
use akrida_model::scenario_name::is_same_scenario;

use crate::cluster_version::RELEASE_0_4;
use crate::command::{Refusal, RunSpec};
use crate::packed_size::packed_size;
use crate::run::Run;
use crate::{ClusterState, limits};

impl Run {
    /// Whether it is pinned as the baseline of its scenario.
    #[must_use]
    pub fn is_baseline(&self) -> bool {
        self.extension.is_baseline
    }
}

impl RunSpec {
    /// Whether two runs share a baseline and a trend. The name of a file is not enough: every team has a `locustfile.py`.
    #[must_use]
    pub fn is_comparable_to(&self, other: &Self) -> bool {
        // Runs from before cluster version 6 have no gate.
        let goes_by_name = |spec: &Self| spec.scenario_name().is_some() || spec.gate.is_none();
        let is_same_test = self.version() == other.version() && self.host == other.host;
        is_same_scenario(&self.scenario, &other.scenario)
            && (goes_by_name(self) || goes_by_name(other) || self.has_owner_of(other) || is_same_test)
    }

    /// Without the address, which differs between the machines of a pipeline.
    fn has_owner_of(&self, other: &Self) -> bool {
        self.owner().map(|owner| &owner.name) == other.owner().map(|owner| &owner.name)
    }
}

impl ClusterState {
    /// The baseline that a run is compared with.
    #[must_use]
    pub fn baseline_for(&self, spec: &RunSpec) -> Option<RunId> {
        // Pinning replaces this run, and earlier masters replace only one of the same spelling.
        let is_respelt = |run: &Run| run.spec.scenario != spec.scenario;
        let is_allowed = |run: &Run| self.cluster_version >= RELEASE_0_4 || !is_respelt(run);
        let comparable = self.baselines().filter(|run| run.spec.is_comparable_to(spec) && is_allowed(run));
        comparable.min_by_key(|run| (!run.spec.has_owner_of(spec), is_respelt(run))).map(|run| run.id)
    }

    /// The baseline of a named scenario.
    #[must_use]
    pub fn baseline_of(&self, scenario: &str) -> Option<RunId> {
        self.baselines().find(|run| *run.spec.scenario == *scenario).map(|run| run.id)
    }

    pub(super) fn baselines(&self) -> impl Iterator<Item = &Arc<Run>> {
        self.runs().filter(|run| run.is_baseline())
    }

    /// Pins a run in place of its scenario's baseline, or unpins it.
    pub(super) fn set_baseline(&mut self, id: RunId, is_baseline: bool) -> Result<(), Refusal> {
        let run = self.find_run(id).ok_or(Refusal::NoSuchRun)?;
        if run.is_baseline() == is_baseline {
            return Ok(());
        }
        let replaced = self.baseline_for(&run.spec).filter(|_| is_baseline);
        if is_baseline {
            if !run.is_over() {
                return Err(Refusal::BaselineIsActive);
            }
            let pinned = self.baselines().filter(|other| Some(other.id) != replaced).chain([run]);
            let size = |run: &Arc<Run>| if run.is_archived() { run.kept_bytes } else { packed_size(run) };
            let sizes: Vec<_> = pinned.map(size).collect();
            if sizes.len() > limits::BASELINES_MAX || sizes.iter().sum::<u64>() > limits::BASELINES_BYTES_MAX {
                return Err(Refusal::TooManyBaselines);
            }
        }
        for run in self.run.iter_mut().chain(&mut self.history) {
            if run.id == id || Some(run.id) == replaced {
                Arc::make_mut(run).extension.is_baseline = is_baseline && run.id == id;
            }
        }
        Ok(())
    }
}
