//! The purpose of a proposal, so that no two with the same purpose are under way at a time.

use std::sync::Arc;

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_notice::Notice;
use akrida_state::command::Command;
use akrida_state::webhooks::WebhookChange;

/// The purpose of a command, whatever its instant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Intent {
    Register(WorkerId, Incarnation),
    Lose(WorkerId, Incarnation),
    SetScenario,
    Intend(RunId),
    CancelIntended(RunId),
    Start(RunId),
    Dequeue(RunId),
    Launch(RunId),
    Exclude(RunId, WorkerId),
    Rebalance(RunId),
    Admit(RunId, WorkerId, Incarnation),
    Release(RunId, WorkerId, Incarnation),
    LeaseRows(RunId, WorkerId, u32, u64),
    CloseRows(RunId, WorkerId, u32),
    SetMembers,
    Edit(RunId),
    Reset(RunId),
    Stop(RunId),
    NoteElection(RunId),
    Merge(RunId),
    End(RunId),
    NoteDrill(RunId),
    RaiseVersion,
    NoteLeader(u64),
    Describe(RunId),
    NoteRequest,
    BeginLoad(RunId, usize),
    Access,
    Library,
    Lease,
    /// A change of the enrollment, the settings or an address.
    Setup,
    Availability,
    Schedule(Arc<str>),
    Readmit(WorkerId),
    Hook(RunId),
    Webhook(WebhookChange),
    ClaimHost(RunId, u64),
    HostAct(RunId, u64, u64),
    LoseHost(RunId, u64),
    TimeOutHostClaim(RunId),
    Notice(RunId, WorkerId, Notice),
}

impl Intent {
    pub(super) fn from_command(command: &Command) -> Self {
        match command {
            Command::RegisterWorker { worker, incarnation, .. } => Self::Register(worker.clone(), *incarnation),
            Command::LoseWorker { worker, incarnation, .. } => Self::Lose(worker.clone(), *incarnation),
            Command::SetScenario { .. } => Self::SetScenario,
            Command::IntendRun { run, .. } => Self::Intend(*run),
            Command::CancelIntended { run, .. } => Self::CancelIntended(*run),
            Command::StartRun { run, .. } | Command::StartQueued { run } => Self::Start(*run),
            Command::Dequeue { run, .. } => Self::Dequeue(*run),
            Command::LaunchRun { run } => Self::Launch(*run),
            Command::ExcludeWorker { run, worker, .. } => Self::Exclude(*run, worker.clone()),
            Command::Rebalance { run } => Self::Rebalance(*run),
            Command::AdmitWorker { run, worker, incarnation } => Self::Admit(*run, worker.clone(), *incarnation),
            Command::ReleaseSlots { run, worker, incarnation, .. } => Self::Release(*run, worker.clone(), *incarnation),
            Command::LeaseRows { run, worker, feeder, request, .. } => {
                Self::LeaseRows(*run, worker.clone(), *feeder, *request)
            }
            Command::CloseRows { run, worker, feeder, .. } => Self::CloseRows(*run, worker.clone(), *feeder),
            Command::ExchangeRows { run, worker, request, .. } => match request.closing {
                Some(_) => Self::CloseRows(*run, worker.clone(), request.id.feeder),
                None => Self::LeaseRows(*run, worker.clone(), request.id.feeder, request.id.number),
            },
            Command::SetMembers(_) | Command::ChangeMembers { .. } => Self::SetMembers,
            Command::EditRun { run, .. } => Self::Edit(*run),
            Command::ResetStatistics { run, .. } => Self::Reset(*run),
            Command::StopRun { run, .. } => Self::Stop(*run),
            Command::NoteElection { run, .. } => Self::NoteElection(*run),
            Command::MergeDeltas(batch) => Self::Merge(batch.run),
            Command::EndRun { run, .. } => Self::End(*run),
            Command::NoteDrill { run, .. } => Self::NoteDrill(*run),
            Command::RaiseVersion(_) => Self::RaiseVersion,
            Command::NoteLeader { term, .. } => Self::NoteLeader(*term),
            Command::DescribeRun { run, .. } => Self::Describe(*run),
            Command::BeginLoad { run, load, .. } => Self::BeginLoad(*run, *load),
            Command::NoteRequest => Self::NoteRequest,
            Command::Access { .. } => Self::Access,
            Command::SetAvailability(_) => Self::Availability,
            Command::Schedule { name, .. } => Self::Schedule(Arc::clone(name)),
            Command::Lease(_) => Self::Lease,
            Command::Enrollment(_) | Command::Settings(_) | Command::SupersedeAddress { .. } => Self::Setup,
            Command::Library(_) => Self::Library,
            Command::ReadmitWorker { worker } => Self::Readmit(worker.clone()),
            Command::Hook { run, .. } => Self::Hook(*run),
            Command::Webhook(change) => Self::Webhook(change.clone()),
            Command::ClaimHost { run, after_epoch, .. } => Self::ClaimHost(*run, *after_epoch),
            Command::HostAct { run, epoch, seq, .. } => Self::HostAct(*run, *epoch, *seq),
            Command::LoseHost { run, epoch, .. } => Self::LoseHost(*run, *epoch),
            Command::TimeOutHostClaim { run, .. } => Self::TimeOutHostClaim(*run),
            Command::NoteWarning { run, worker, text } => {
                Self::Notice(*run, worker.clone(), Notice::from_released_text(text, true))
            }
            Command::RecordNotice { run, worker, notice } => Self::Notice(*run, worker.clone(), notice.clone()),
        }
    }
}
