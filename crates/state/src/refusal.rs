//! The reasons why a command changes nothing.

use akrida_model::ids::{RunId, Seq, WorkerId};
use serde::{Deserialize, Serialize};

use crate::enrollment::EnrollmentRefusal;
use crate::limits;

/// Why a command changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Refusal {
    /// A run is active already.
    #[error("a run is active")]
    RunIsActive,
    /// The start of a run that was given up.
    #[error("the start of this run was cancelled")]
    RunIsCancelled,
    /// The start of a run that was started before.
    #[error("the run was started before")]
    RunWasStarted,
    /// There is no active run of that id.
    #[error("no such active run")]
    NoSuchRun,
    /// No worker is registered.
    #[error("no workers are connected")]
    NoWorkers,
    /// An edit of a run that is stopping.
    #[error("the run is stopping")]
    RunIsStopping,
    /// The run has not begun yet.
    #[error("the run is being prepared")]
    RunIsPreparing,
    /// A part of a batch does not continue its worker's last delta.
    #[error("deltas {first:?} of worker {worker} do not follow {expected:?}")]
    OutOfOrder {
        worker: WorkerId,
        /// What came.
        first: Seq,
        expected: Seq,
    },
    /// The key of the request was used for another one.
    #[error("this idempotency key was used for another request")]
    KeyReused,
    /// The worker is not registered in this incarnation, or not part of the run.
    #[error("worker {worker} is not registered with this incarnation")]
    UnknownWorker { worker: WorkerId },
    /// A worker was lost too often.
    #[error("worker {worker} was lost {losses} times and is in quarantine")]
    Quarantined {
        worker: WorkerId,
        /// How often.
        losses: u32,
    },
    /// The scenario has no `unique` feeder of that number.
    #[error("no such feeder of unique rows")]
    NoSuchFeeder,
    /// A worker named rows that it does not hold.
    #[error(transparent)]
    NotLeased(#[from] akrida_model::rows::leases::NotLeased),
    /// Another client has changed the members meanwhile.
    #[error("the membership was changed concurrently")]
    MembersHaveChanged,
    /// A tester's change of what is not theirs.
    #[error("{subject} belongs to {owner}; a tester may change only their own")]
    NotOwner {
        /// The run or the named scenario.
        subject: String,
        owner: String,
    },
    #[error("there is no scenario named {name}")]
    NoSuchScenario { name: String },
    /// A queued run still needs the scenario.
    #[error("scenario {name} cannot be deleted while run {run} is queued with it; cancel that run, or let it start")]
    ScenarioIsQueued { name: String, run: akrida_model::ids::RunId },
    /// The named scenarios would exceed a limit.
    #[error(
        "a cluster stores at most {} named scenarios, with {} MiB of text and small files and {} GiB of large files; \
         delete one first",
        limits::NAMED_SCENARIOS_MAX,
        limits::NAMED_SCENARIOS_BYTES_MAX >> 20,
        limits::NAMED_SCENARIOS_LARGE_BYTES_MAX >> 30
    )]
    TooManyScenarios,
    /// A run that has not ended was to be pinned.
    #[error("only a run that has ended can be a baseline")]
    BaselineIsActive,
    /// The baselines would exceed a limit.
    #[error(
        "a cluster keeps at most {} baselines, of {} MiB together; unpin one first",
        limits::BASELINES_MAX,
        limits::BASELINES_BYTES_MAX >> 20
    )]
    TooManyBaselines,
    /// An API token of that name exists.
    #[error("an API token with this name already exists")]
    TokenExists,
    /// No more API tokens are kept.
    #[error("there are too many API tokens; revoke one first")]
    TooManyTokens,
    /// There is no API token of that name.
    #[error("no API token has this name")]
    NoSuchToken,
    /// Authentication failed.
    #[error("not authenticated")]
    NotLetIn,
    /// Masters of an earlier version do not know the command.
    #[error("not all masters support this; upgrade all masters first")]
    NotKnownToAll,
    /// Masters of an earlier version lack something that the command needs.
    #[error("not all masters support this ({capability}); upgrade all masters first")]
    Unsupported {
        /// Its name.
        capability: String,
    },
    /// No worker of that name has ever registered, or it is forgotten.
    #[error("there is no worker {worker}")]
    NoSuchWorker {
        /// Its name.
        worker: WorkerId,
    },
    /// Workers are connected, but none has all the tags that the run selects by. Never in the log: only the leader
    /// returns it.
    #[error("no connected worker has the requested tags: {tags} ({connected} connected)")]
    NoWorkerHasTags {
        tags: String,
        /// Workers that are connected.
        connected: u64,
    },
    /// The epoch of the run's master side is another one, or cannot be claimed by this host.
    #[error("the host does not own the run's master side")]
    WrongHostEpoch,
    /// An earlier action of the host is not applied.
    #[error("an earlier action of the host is missing")]
    HostActionOutOfOrder,
    /// An edit of a run whose plan has several loads, or counts iterations.
    #[error(
        "a run with iterations, start_after, a replay or a load for a class cannot be edited; stop it and change its scenario"
    )]
    PlanIsFixed,
    /// An edit or a reset of a capacity search.
    #[error("the run is a capacity search, which sets the load and measures each step itself; it can only be stopped")]
    RunIsSearching,
    /// An edit or a reset of a run that a script drives.
    #[error("a {} script sets its own load, and its thresholds count from the start; it can only be stopped", akrida_model::script_rules::STORED.program)]
    RunIsSegmented,
    /// Active runs, or queued ones that came first, leave too few workers.
    #[error("not enough free workers: the run needs {needed}, and active and queued runs leave {free}")]
    WorkersBusy {
        /// Workers that the run needs.
        needed: u64,
        /// Those that it could have.
        free: u64,
    },
    /// A run asks for more workers than there are.
    #[error("the run needs {needed} workers, and the cluster has {connected} that it may use")]
    TooFewWorkers {
        /// Workers that the run needs.
        needed: u64,
        /// Connected workers that have its tags.
        connected: u64,
    },
    /// The limit of active runs is reached.
    #[error("{} runs are active, which is the limit", limits::ACTIVE_RUNS_MAX)]
    TooManyRuns,
    /// A master hosts the master-side code of one run at a time.
    #[error("the masters host their locustfile for one run at a time, and another run comes first")]
    HostIsBusy,
    /// A limit of the queue is reached.
    #[error(
        "the queue is full: it holds at most {} runs and {} MiB of scenarios",
        limits::QUEUED_RUNS_MAX,
        limits::QUEUE_BYTES_MAX >> 20
    )]
    QueueIsFull,
    /// A request names no run while several are active. Never in the log.
    #[error("several runs are active, so the request must name one: {runs}")]
    SeveralRuns {
        /// Their ids.
        runs: String,
    },
    /// A queued run waits for workers that the cluster does not have.
    #[error("waiting for workers: {fitting} of {needed} found{others}")]
    TooFewFitting {
        /// Workers that the run needs.
        needed: u64,
        /// Those that it could use, busy or not.
        fitting: u64,
        /// Why it cannot use the others, each reason after a comma.
        others: String,
    },
    /// The workers that are large enough are busy.
    #[error("the workers whose max_users has room for {users} users are busy")]
    WorkersTooSmall {
        /// The peak of the run's plan.
        users: u64,
    },
    /// A run without a verdict was to be deleted.
    #[error("a run that is active or queued cannot be deleted; stop it first")]
    RunIsNotOver,
    /// A baseline was to be deleted.
    #[error("a baseline cannot be deleted; unpin it first")]
    RunIsBaseline,
    /// A schedule still needs the scenario.
    #[error("the scenario cannot be deleted while schedule {schedule} starts it; delete that schedule first")]
    ScenarioIsScheduled {
        /// Its name.
        schedule: String,
    },
    #[error("there is no schedule named {name}")]
    NoSuchSchedule { name: String },
    #[error("a schedule named {name} exists already; delete it first")]
    ScheduleExists { name: String },
    /// The limit of schedules is reached.
    #[error("a cluster has at most {} schedules; delete one first", limits::SCHEDULES_MAX)]
    TooManySchedules,
    /// The schedule has changed since the leader read it.
    #[error("the occurrence is settled already")]
    OccurrenceIsSettled,
    #[error("{0}")]
    Enrollment(EnrollmentRefusal),
    #[error("somebody else has changed the settings meanwhile; show them again")]
    SettingsHaveChanged,
}

impl Refusal {
    /// For a request that names none of these active runs.
    pub fn several_runs(active: impl Iterator<Item = RunId>) -> Self {
        Self::SeveralRuns { runs: active.map(|run| run.to_string()).collect::<Vec<_>>().join(", ") }
    }

    /// Whether a start is refused only because of other runs, so that it could wait for them.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        matches!(
            self,
            Self::RunIsActive
                | Self::WorkersBusy { .. }
                | Self::WorkersTooSmall { .. }
                | Self::TooManyRuns
                | Self::HostIsBusy
        )
    }
}
