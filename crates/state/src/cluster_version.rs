//! The version of a cluster: what its masters may write to the log while they are of different builds.
//!
//! A master that ignores a command or a field diverges from the others. So a leader writes none that the cluster's version
//! lacks, and raises that version, by a command, once every master has announced a higher one.

use akrida_model::bundle::BundleKind;
use akrida_model::layout::Versioned;

use crate::ClusterState;
use crate::command::{Command, RunSpec, StopReason};
use crate::hooks::HookChange;
use crate::library::{LibraryChange, SavedScenario};
use crate::schedules::ScheduleChange;
use crate::webhooks::WebhookChange;

/// The highest version that this build knows.
pub const NEWEST: u32 = RELEASE_0_3;

/// The lowest version of a master that can connect to this build. Logs and snapshots of earlier ones are only read.
pub const OLDEST: u32 = RELEASE_0_2;

/// The version of release 0.2.0. Below it, a cluster has one run at a time, no queue and no named scenarios.
pub const RELEASE_0_2: u32 = 5;

/// The version that has all that release 0.3.0 adds. It may change until that release.
pub const RELEASE_0_3: u32 = 6;

/// The highest version that all masters know, of what each has announced. One that is away may come back with the oldest.
#[must_use]
pub fn find_common(announced: impl IntoIterator<Item = Option<u32>>) -> u32 {
    announced.into_iter().min().flatten().unwrap_or(OLDEST)
}

impl Command {
    /// The name of a capability that it needs, and that masters of this version lack.
    #[must_use]
    pub fn find_unsupported(&self, version: u32) -> Option<&str> {
        let since = |first: u32, name| (version < first).then_some(name);
        match self {
            Self::StartRun { spec, .. } => spec.find_unsupported(version),
            Self::MergeDeltas(batch) => batch.intervals.seconds.values().find_map(|second| {
                second.measurements.find_newer(version).or_else(|| second.load.as_ref()?.find_newer(version))
            }),
            Self::Hook { change: HookChange::Finish { outcome, .. }, .. } => outcome.find_newer(version),
            Self::StopRun { reason: StopReason::Interrupted, .. } => since(RELEASE_0_3, "interrupts"),
            Self::SetScenario { bundle, .. }
            | Self::Library(LibraryChange::Save { scenario: SavedScenario { bundle, .. }, .. })
                if bundle.kind == BundleKind::K6 =>
            {
                since(RELEASE_0_3, "k6")
            }
            Self::ExchangeRows { .. } => since(RELEASE_0_3, "shared rows"),
            Self::SetAvailability(_) => since(RELEASE_0_3, "placement"),
            Self::Schedule { change: ScheduleChange::Settle { start: Ok(spec), .. }, .. } => {
                spec.find_unsupported(version)
            }
            Self::Schedule { .. } => since(RELEASE_0_3, "schedules"),
            Self::Library(LibraryChange::DeleteRun { .. }) => since(RELEASE_0_3, "deleting runs"),
            Self::Library(LibraryChange::Reencrypt { .. }) => since(RELEASE_0_3, "encryption"),
            Self::Webhook(WebhookChange::Subscribe(wanted)) => {
                wanted.iter().find_map(|one| since(one.event.first_version(), one.event.as_str()))
            }
            Self::RegisterWorker { profile, .. } => profile.find_newer(version),
            Self::LoseWorker { .. }
            | Self::ReadmitWorker { .. }
            | Self::SetScenario { .. }
            | Self::IntendRun { .. }
            | Self::CancelIntended { .. }
            | Self::StartQueued { .. }
            | Self::Dequeue { .. }
            | Self::LaunchRun { .. }
            | Self::BeginLoad { .. }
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
            | Self::EndRun { .. }
            | Self::NoteDrill { .. }
            | Self::NoteRequest
            | Self::ChangeMembers { .. }
            | Self::RaiseVersion(..)
            | Self::NoteLeader { .. }
            | Self::DescribeRun { .. }
            | Self::Access { .. }
            | Self::Hook { .. }
            | Self::Library(..)
            | Self::Webhook(..)
            | Self::ClaimHost { .. }
            | Self::HostAct { .. }
            | Self::LoseHost { .. }
            | Self::TimeOutHostClaim { .. }
            | Self::NoteWarning { .. } => None,
        }
    }
}

impl RunSpec {
    fn find_unsupported(&self, version: u32) -> Option<&str> {
        // First by the names that a user knows.
        let strict = self.gate.as_ref().filter(|gate| gate.is_strict).map(|_| "strict");
        let builtins =
            self.thresholds.iter().filter(|one| one.builtin().is_some()).filter_map(|one| one.target.as_deref());
        let mut options = strict.into_iter().chain(builtins).chain(self.settings.names());
        options
            .next()
            .filter(|_| version < RELEASE_0_3)
            .or_else(|| self.find_newer(version))
            .or_else(|| self.plan.find_newer(version))
            .or_else(|| self.distribution.find_newer(version))
            .or_else(|| self.search?.find_newer(version))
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
    fn the_oldest_build_decides_and_one_that_is_away_may_be_it() {
        assert_eq!(find_common([Some(7), Some(6), Some(7)]), 6);
        assert_eq!(find_common([Some(6), None, Some(6)]), OLDEST);
    }

    #[test]
    fn a_version_is_never_lowered() {
        let mut state = ClusterState::default();
        state.raise_version(2);
        state.raise_version(1);
        assert_eq!(state.cluster_version(), 2);
    }
}
