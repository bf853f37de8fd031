//! The version of a cluster: what its masters may write to the log while they are of different builds.
//!
//! A command that a build does not know, or knows with another meaning, would make its state another one than that of the
//! others. So a release that adds one raises [`NEWEST`] and names it in [`Command::since`]; a leader writes it only where
//! [`ClusterState::cluster_version`] has got there, and refuses it before. The leader raises that, by a command, when every
//! master of the group has said that it knows so much. From then on an older build cannot take part any more.

use akrida_model::positional::is_set;

use crate::ClusterState;
use crate::access::{AccessChange, Role};
use crate::command::{Command, StopReason};
use crate::hooks::HookChange;

/// The highest version that this build knows. What changes before the first release is part of that.
///
/// - 0: the first release, before any master has been heard
/// - 1: every master has been heard; [`Command::ReadmitWorker`]
/// - 2: [`MASTER_SIDE`], [`UNTIMED_REQUESTS`]
/// - 3: [`LOAD_REPORTS`], [`CLIENT_PATHS`]
/// - 4: [`TEST_PLANS`]
/// - 5: [`DETAILS`], [`SHARED_CLUSTER`]
/// - 6: [`RELEASE_0_3`]
pub const NEWEST: u32 = 6;

/// The version that has hosted runs and warnings.
pub const MASTER_SIDE: u32 = 2;

/// The version whose statistics keep requests without a response time out of the latencies.
pub const UNTIMED_REQUESTS: u32 = 2;

/// The version that compares the delivered load with the plan.
pub const LOAD_REPORTS: u32 = 3;

/// The version that counts the requests of a locustfile by the path that they took.
pub const CLIENT_PATHS: u32 = 3;

/// The version that has setup and teardown, iterations, loads by class, custom metrics and capacity searches.
pub const TEST_PLANS: u32 = 4;

/// The version that has time series by endpoint and by worker, failure samples, and a configurable limit of names.
pub const DETAILS: u32 = 5;

/// The version that has the queue, concurrent runs, named scenarios, owners, baselines and webhooks.
pub const SHARED_CLUSTER: u32 = 5;

/// The version that has all that release 0.3.0 adds. It may change until that release.
pub const RELEASE_0_3: u32 = 6;

/// The highest version that all masters know, of what each of them knows. `None` if nothing is known of one, because it is
/// away: it may come back as it was.
#[must_use]
pub fn common(known: impl IntoIterator<Item = Option<u32>>) -> Option<u32> {
    let known: Option<Vec<u32>> = known.into_iter().collect();
    known?.into_iter().min()
}

impl Command {
    /// The version that all masters must know before this is written.
    #[must_use]
    pub fn since(&self) -> u32 {
        match self {
            Self::StartRun { spec, .. } if spec.search.is_some_and(|search| search.is_strict) => RELEASE_0_3,
            Self::StartRun { spec, .. } if spec.gate.is_some() || !spec.settings.is_empty() => RELEASE_0_3,
            Self::Hook { change: HookChange::Finish { outcome, .. }, .. } if outcome.has_recorded => RELEASE_0_3,
            Self::StopRun { reason: StopReason::Interrupted, .. } => RELEASE_0_3,
            Self::MergeDeltas(batch)
                if batch.intervals.seconds.values().any(|second| second.measurements.needs_version_6()) =>
            {
                RELEASE_0_3
            }
            Self::StartRun { spec, .. } if spec.distribution.shares_cluster() => SHARED_CLUSTER,
            Self::StartQueued { .. } | Self::Dequeue { .. } => SHARED_CLUSTER,
            Self::MergeDeltas(batch) if batch.intervals.has_worker_counts() => DETAILS,
            Self::StartRun { spec, .. } if spec.max_names.is_some() => DETAILS,
            Self::MergeDeltas(batch) if batch.intervals.has_resolution() => DETAILS,
            Self::StartRun { spec, .. } if is_set(&spec.capture) => DETAILS,
            Self::MergeDeltas(batch)
                if batch.intervals.seconds.values().any(|second| !second.measurements.samples.is_empty()) =>
            {
                DETAILS
            }
            Self::Library(_) => SHARED_CLUSTER,
            Self::StartRun { spec, .. } if spec.provenance.is_some() => SHARED_CLUSTER,
            Self::Access { change: AccessChange::MakeToken { role: Role::Tester, .. }, .. } => SHARED_CLUSTER,
            Self::StartRun { spec, .. } if spec.search.is_some() => TEST_PLANS,
            Self::StartRun { spec, .. } if spec.has_metrics() => TEST_PLANS,
            Self::MergeDeltas(batch) if batch.intervals.has_metrics() => TEST_PLANS,
            Self::StartRun { spec, .. } if !spec.hooks.is_empty() => TEST_PLANS,
            Self::StartRun { spec, .. } if !spec.plan.loads().is_empty() => TEST_PLANS,
            Self::BeginLoad { .. } => TEST_PLANS,
            Self::StartRun { spec, .. } if spec.distribution.master_side.is_some() => MASTER_SIDE,
            Self::MergeDeltas(batch) if batch.intervals.has_load_reports() => LOAD_REPORTS,
            Self::MergeDeltas(batch) if batch.intervals.has_client_paths() => CLIENT_PATHS,
            Self::MergeDeltas(batch)
                if batch.intervals.seconds.values().any(|second| second.measurements.has_untimed()) =>
            {
                UNTIMED_REQUESTS
            }
            Self::RegisterWorker { .. }
            | Self::LoseWorker { .. }
            | Self::SetScenario { .. }
            | Self::IntendRun { .. }
            | Self::CancelIntended { .. }
            | Self::StartRun { .. }
            | Self::LaunchRun { .. }
            | Self::ExcludeWorker { .. }
            | Self::Rebalance { .. }
            | Self::AdmitWorker { .. }
            | Self::NoteElection { .. }
            | Self::ReleaseSlots { .. }
            | Self::LeaseRows { .. }
            | Self::CloseRows { .. }
            | Self::SetMembers(..)
            | Self::EditRun { .. }
            | Self::ResetStatistics { .. }
            | Self::StopRun { .. }
            | Self::MergeDeltas(..)
            | Self::EndRun { .. }
            | Self::NoteDrill { .. }
            | Self::NoteRequest
            | Self::ChangeMembers { .. }
            | Self::RaiseVersion(..)
            | Self::NoteLeader { .. }
            | Self::DescribeRun { .. }
            | Self::Access { .. } => 0,
            Self::Hook { .. } => TEST_PLANS,
            Self::Webhook(_) => SHARED_CLUSTER,
            Self::ExchangeRows { .. } => RELEASE_0_3,
            Self::ReadmitWorker { .. } => 1,
            Self::ClaimHost { .. }
            | Self::HostAct { .. }
            | Self::LoseHost { .. }
            | Self::TimeOutHostClaim { .. }
            | Self::NoteWarning { .. } => MASTER_SIDE,
        }
    }
}

impl ClusterState {
    /// What may be used in this cluster.
    #[must_use]
    pub fn cluster_version(&self) -> u32 {
        self.cluster_version
    }

    /// It is never lowered: what is in the log and in snapshots stays there.
    pub(super) fn raise_version(&mut self, to: u32) {
        self.cluster_version = self.cluster_version.max(to);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_build_decides_and_nobody_may_be_away() {
        assert_eq!(common([Some(3), Some(2), Some(3)]), Some(2));
        assert_eq!(common([Some(3), None, Some(3)]), None);
        assert_eq!(common([]), None);
    }

    #[test]
    fn a_version_is_never_lowered() {
        let mut state = ClusterState::default();
        state.raise_version(2);
        state.raise_version(1);
        assert_eq!(state.cluster_version(), 2);
    }
}
