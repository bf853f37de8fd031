//! The commands that change the replicated state.

use std::sync::Arc;

use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::rows::exchange::RowExchange;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Notice;
use serde::{Deserialize, Serialize};

use crate::access::AccessChange;
use crate::audit::Author;
pub use crate::delta_batch::{DeltaBatch, DeltaPart};
use crate::drill::DrillNote;
use crate::enrollment::EnrollmentChange;
use crate::hooks::HookChange;
use crate::intended::Present;
use crate::leases::LeaseChange;
use crate::library::LibraryChange;
use crate::master_side::{HostAction, HostId};
use crate::member::Member;
use crate::queue::DequeueReason;
pub use crate::refusal::Refusal;
pub use crate::run_spec::{LossPolicy, QueuePolicy, RunSpec, Strategy, UniqueFeeder, WorkerPolicy};
use crate::schedules::ScheduleChange;
use crate::shared_settings::SettingsChange;
use crate::webhooks::WebhookChange;
use crate::worker::{AvailabilityChange, LossReason, WorkerProfile};

/// One change of the state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// A worker connected.
    RegisterWorker {
        /// Its name.
        worker: WorkerId,
        /// Its current incarnation; a new one starts with no deltas, and proves that the one before is dead.
        incarnation: Incarnation,
        /// The worker's self-description.
        profile: WorkerProfile,
    },
    /// A worker is no longer there, and none of its users is.
    LoseWorker {
        worker: WorkerId,
        /// Which incarnation of it; another one is not touched.
        incarnation: Incarnation,
        reason: LossReason,
    },
    /// Keeps a scenario for runs that bring none.
    SetScenario {
        /// The scenario.
        bundle: Arc<Bundle>,
        /// Whether it takes the place of another one.
        replaces: bool,
    },
    /// Notes that masters start a run by themselves once its workers are there.
    IntendRun {
        /// Its id, unless the same command is executed already.
        run: RunId,
        /// A hash of what is to be run.
        command: u64,
        /// The masters that are there.
        present: Present,
    },
    /// Gives up a run that masters were to start; nothing once it was started.
    CancelIntended {
        run: RunId,
        reason: Arc<str>,
    },
    /// Prepares a run with the registered workers that it selects, or queues it if they are busy and it may wait.
    StartRun {
        /// The new run.
        run: RunId,
        spec: Box<RunSpec>,
    },
    /// Starts the load of a run whose participants are ready.
    LaunchRun {
        run: RunId,
    },
    /// Leaves a worker out of a run that it cannot take part in.
    ExcludeWorker {
        run: RunId,
        worker: WorkerId,
        reason: Arc<str>,
    },
    /// Has workers that registered since the start get ready for a run, and evens out the slots.
    Rebalance {
        run: RunId,
    },
    /// Gives a worker that joins a run, and is ready, its share of the slots.
    AdmitWorker {
        run: RunId,
        worker: WorkerId,
        incarnation: Incarnation,
    },
    /// Notes that a master became leader in mid-run, or went on after it had stalled.
    NoteElection {
        run: RunId,
        /// When, in plan time.
        at_us: u64,
    },
    /// A worker has no users left in the slots that it was to give up.
    ReleaseSlots {
        run: RunId,
        worker: WorkerId,
        incarnation: Incarnation,
        /// The distribution of the slots that it knew.
        epoch: u64,
    },
    /// Leases rows of a `unique` feeder to a worker.
    LeaseRows {
        run: RunId,
        worker: WorkerId,
        incarnation: Incarnation,
        feeder: u32,
        /// The number of the request: a repeat of the last one gets the same answer.
        request: u64,
        used: Vec<RowRange>,
        /// How many more are wanted.
        want: u64,
    },
    /// Takes rows of a feeder back from a worker, and leases it others.
    ExchangeRows {
        run: RunId,
        worker: WorkerId,
        incarnation: Incarnation,
        request: Box<RowExchange>,
    },
    /// Takes back what a worker did not use of a `unique` feeder.
    CloseRows {
        run: RunId,
        worker: WorkerId,
        incarnation: Incarnation,
        feeder: u32,
        /// What it did not use.
        unused: Vec<RowRange>,
    },
    /// Sets the list of masters. The Raft group itself decides who votes; this only records their addresses.
    SetMembers(Vec<Member>),
    /// Changes the load of the run from an instant of plan time on: see [`akrida_model::plan::Plan::edited`].
    EditRun {
        run: RunId,
        /// From when.
        at_us: u64,
        /// New target.
        users: u64,
        /// Rate to get there.
        rate: SpawnRate,
    },
    /// Opens a new statistics segment at an instant of plan time.
    ResetStatistics {
        run: RunId,
        /// From when.
        at_us: u64,
        /// Whether the time series so far stays to be seen, as after a warm-up.
        keep_series: bool,
    },
    /// Ends the plan at an instant of plan time. Cancels the run if it is queued.
    StopRun {
        run: RunId,
        at_us: u64,
        reason: StopReason,
    },
    /// Merges deltas of workers.
    MergeDeltas(Box<DeltaBatch>),
    /// Ends a run although deltas of some workers are missing.
    EndRun {
        run: RunId,
        /// Whose last deltas never came.
        missing: Vec<WorkerId>,
    },
    /// Notes what a drill in mid-run has cost.
    NoteDrill {
        run: RunId,
        drill: Box<DrillNote>,
    },
    /// Changes nothing: a request that is executed outside of the state is noted by its key.
    NoteRequest,
    /// Sets the list of masters if it is still the one that the client read (compare-and-swap): of two concurrent
    /// changes, the second must reread it.
    ChangeMembers {
        seen: Vec<Member>,
        /// What they are to be.
        wanted: Vec<Member>,
    },
    /// All masters know the commands of this [version](crate::cluster_version).
    RaiseVersion(u32),
    /// Notes who leads in a term.
    NoteLeader {
        term: u64,
        /// The name of the master.
        leader: Arc<str>,
    },
    /// Changes the description of a stored run.
    DescribeRun {
        run: RunId,
        /// The fields to change.
        words: RunDescription,
    },
    /// Changes who may do what.
    Access {
        change: AccessChange,
        /// Who asks for it.
        author: Author,
    },
    /// Changes a named scenario or a baseline.
    Library(LibraryChange),
    /// Forgets how often a worker was lost, so that it may come back.
    ReadmitWorker {
        worker: WorkerId,
    },
    /// Advances the setup, a refresh or the teardown of a run.
    Hook {
        run: RunId,
        change: HookChange,
    },
    /// Changes the subscriptions of webhooks, or records an attempt to deliver one.
    Webhook(WebhookChange),
    /// Gives the next epoch of a run's master side to a host, if the run has none.
    ClaimHost {
        run: RunId,
        /// The new owner.
        host: HostId,
        /// The epoch that must still be the last one.
        after_epoch: u64,
        /// When, in plan time.
        at_us: u64,
    },
    /// Applies an action of the host, once and in order.
    HostAct {
        run: RunId,
        /// The host's epoch.
        epoch: u64,
        /// 1, 2, 3, … within the epoch.
        seq: u64,
        /// When it takes effect, in plan time.
        at_us: u64,
        action: HostAction,
    },
    /// Ends the ownership of a host that is silent.
    LoseHost {
        run: RunId,
        /// The host's epoch.
        epoch: u64,
        /// When the fallback plan takes effect, in plan time.
        at_us: u64,
    },
    /// Stops a run that is not launched because no host claims it.
    TimeOutHostClaim {
        run: RunId,
        /// The epoch that must still be the last one.
        epoch: u64,
    },
    /// [`Self::RecordNotice`] before cluster version 8.
    NoteWarning {
        run: RunId,
        worker: WorkerId,
        /// One line.
        text: Arc<str>,
    },
    /// Begins a load that counts iterations, or follows one that does.
    BeginLoad {
        run: RunId,
        /// The number of the load.
        load: usize,
        /// When, in plan time.
        at_us: u64,
    },
    /// Starts a queued run whose turn has come.
    StartQueued {
        run: RunId,
    },
    /// Removes a run from the queue without starting it.
    Dequeue {
        run: RunId,
        reason: DequeueReason,
    },
    /// Notes which workers can take further runs.
    SetAvailability(Vec<AvailabilityChange>),
    Schedule {
        name: Arc<str>,
        change: ScheduleChange,
    },
    /// Adds a worker's notice to a run, or raises its count.
    RecordNotice {
        run: RunId,
        worker: WorkerId,
        notice: Notice,
    },
    Lease(LeaseChange),
    Enrollment(EnrollmentChange),
    Settings(SettingsChange),
    /// Has every master ignore an address that its file may have for another one.
    SupersedeAddress(Member),
}

/// The user-supplied description of a run. A field that is `None` is left unchanged when the entry is applied, so that
/// concurrent edits of the label and the notes do not undo each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunDescription {
    /// Its label, as given with `--profile`; an empty one removes it.
    pub label: Option<Arc<str>>,
    /// Whatever is worth knowing about it.
    pub notes: Option<Arc<str>>,
}
