//! What a command needs that masters of an earlier cluster version lack.

use akrida_model::layout::Versioned;
use akrida_model::settings::{NOTICE_CODES, REPLAY};
use akrida_model::stop_reason::StopReason;

use crate::access::{AccessChange, find_token_user};
use crate::cluster_version::{RELEASE_0_3, RELEASE_0_4, RELEASE_0_5};
use crate::command::{Command, RunSpec};
use crate::hooks::HookChange;
use crate::library::{LibraryChange, SavedScenario};
use crate::master_side::HostAction;
use crate::schedules::ScheduleChange;
use crate::webhooks::WebhookChange;

impl Command {
    /// The name of a capability that it needs, and that masters of this version lack.
    #[must_use]
    pub fn find_unsupported(&self, version: u32) -> Option<&str> {
        let since = |first: u32, name| (version < first).then_some(name);
        match self {
            Self::StartRun { spec, .. } => spec.find_unsupported(version),
            Self::MergeDeltas(batch) => batch.intervals.seconds.values().find_map(|second| {
                let of_parts = second.measurements.find_newer(version);
                of_parts.or_else(|| second.load.as_ref()?.find_newer(version)).or_else(|| second.find_newer(version))
            }),
            Self::Hook { change: HookChange::Finish { outcome, .. }, .. } => {
                outcome.find_newer(version).or_else(|| outcome.measurements.as_ref()?.find_newer(version))
            }
            Self::StopRun { reason: StopReason::Interrupted, .. } => since(RELEASE_0_3, "interrupts"),
            Self::SetScenario { bundle, .. }
            | Self::Library(LibraryChange::Save { scenario: SavedScenario { bundle, .. }, .. }) => {
                since(bundle.kind.first_cluster_version(), bundle.kind.name())
                    .or_else(|| bundle.selection.find_newer(version))
            }
            Self::ExchangeRows { .. } => since(RELEASE_0_3, "shared rows"),
            Self::NoteDrill { drill, .. } => drill.find_newer(version),
            Self::SetAvailability(_) => since(RELEASE_0_3, "placement"),
            Self::Schedule { change: ScheduleChange::Settle { start: Ok(spec), .. }, .. } => {
                spec.find_unsupported(version)
            }
            Self::Schedule { .. } => since(RELEASE_0_3, "schedules"),
            Self::Library(LibraryChange::DeleteRun { .. }) => since(RELEASE_0_3, "deleting runs"),
            Self::Library(LibraryChange::Reencrypt { .. }) => since(RELEASE_0_3, "encryption"),
            Self::Library(LibraryChange::RecordRun(_) | LibraryChange::SetRetention(_)) => {
                since(RELEASE_0_4, "retention")
            }
            Self::Webhook(WebhookChange::Subscribe(wanted)) => {
                wanted.iter().find_map(|one| since(one.event.first_version(), one.event.as_str()))
            }
            Self::Access { change, .. } => change.find_first_version().and_then(|(first, name)| since(first, name)),
            Self::RecordNotice { .. } | Self::HostAct { action: HostAction::Notice(_), .. } => {
                since(RELEASE_0_5, "notices")
            }
            Self::Lease(_) => since(RELEASE_0_5, "recorded leases"),
            Self::Enrollment(_) => since(RELEASE_0_5, "join tokens"),
            Self::Settings(_) => since(RELEASE_0_5, "shared settings"),
            Self::SupersedeAddress(_) => since(RELEASE_0_5, "another address than the one in the masters' files"),
            Self::RegisterWorker { profile, .. } => profile.find_newer(version),
            Self::LoseWorker { .. }
            | Self::ReadmitWorker { .. }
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
            | Self::NoteRequest
            | Self::ChangeMembers { .. }
            | Self::RaiseVersion(..)
            | Self::NoteLeader { .. }
            | Self::DescribeRun { .. }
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

impl AccessChange {
    fn find_first_version(&self) -> Option<(u32, &'static str)> {
        match self {
            Self::OpenSsoSession { .. } => Some((RELEASE_0_4, "single sign-on")),
            Self::SetRole { .. } | Self::SetSuspended { .. } => Some((RELEASE_0_5, "the roles of people")),
            Self::OpenCommandLineSession { .. } => Some((RELEASE_0_5, "akrida login")),
            Self::SetIssuerKeys { .. } => Some((RELEASE_0_5, "the keys of issuers")),
            Self::MakeToken { name, .. } => find_token_user(name).map(|_| (RELEASE_0_5, "personal tokens")),
            Self::SetRelayKey(_)
            | Self::OpenSession { .. }
            | Self::UseSession { .. }
            | Self::CloseSession { .. }
            | Self::CloseSessionsOf { .. }
            | Self::RevokeToken { .. }
            | Self::Expire
            | Self::Refuse => None,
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
            .or_else(|| (version < RELEASE_0_4 && self.settings.has(REPLAY)).then_some("replays"))
            .or_else(|| (version < RELEASE_0_5 && self.settings.has(NOTICE_CODES)).then_some("fail_on"))
            .or_else(|| self.find_newer(version))
            .or_else(|| self.gate.as_ref()?.find_newer(version))
            .or_else(|| self.plan.find_newer(version))
            .or_else(|| self.distribution.find_newer(version))
            .or_else(|| self.search?.find_newer(version))
    }
}
