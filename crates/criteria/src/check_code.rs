//! The stable codes of a verdict's checks, and the account that each belongs to.

use serde::{Deserialize, Serialize};

/// What a run has to give evidence of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Account {
    Load,
    Requests,
    Names,
    Time,
    Criteria,
}

impl Account {
    pub const ALL: [Self; 5] = [Self::Load, Self::Requests, Self::Names, Self::Time, Self::Criteria];

    /// Its name in reports.
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Load => "Load",
            Self::Requests => "Requests",
            Self::Names => "Names",
            Self::Time => "Time",
            Self::Criteria => "Criteria",
        }
    }

    /// The check without which it stays open.
    #[must_use]
    pub fn evidence(self) -> Code {
        match self {
            Self::Load => Code::LoadDelivered,
            Self::Requests => Code::RequestsCounted,
            Self::Names => Code::NamesSucceeded,
            Self::Time => Code::TimeAttributed,
            Self::Criteria => Code::CriteriaEvaluated,
        }
    }
}

/// How a user may accept the gaps of a code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    Never,
    Whole,
    /// All of them, or those of one subject.
    ByName,
}

macro_rules! codes {
    ($($code:ident $name:literal $account:ident $acceptance:ident,)+) => {
        /// What a check is about. A released name never changes. Reports list checks in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Code {
            $(#[serde(rename = $name)] $code,)+
            /// A master of another release has found it.
            #[serde(rename = "other", other)]
            Other,
        }

        impl Code {
            pub const ALL: &[Self] = &[$(Self::$code),+];

            fn describe(self) -> (&'static str, Account, Acceptance) {
                match self {
                    $(Self::$code => ($name, Account::$account, Acceptance::$acceptance),)+
                    Self::Other => ("other", Account::Criteria, Acceptance::Never),
                }
            }
        }
    };
}

codes! {
    SearchResult "search_result" Load Never,
    ScheduleLag "schedule_lag" Time Never,
    ArrivalsLost "arrivals_lost" Load Never,
    UsersWithoutMemory "users_without_memory" Load Never,
    StatisticsLost "statistics_lost" Requests Never,
    GeneratorLimit "generator_limit" Requests Never,
    LatenciesRounded "latencies_rounded" Time Never,
    GeneratorCpu "generator_cpu" Time Never,
    LoadShortfall "load_shortfall" Load Never,
    PartUnchecked "part_unchecked" Criteria Whole,
    ScriptFailed "script_failed" Load Never,
    StoppedEarly "stopped_early" Load Whole,
    IterationsIncomplete "iterations_incomplete" Load ByName,
    StatisticsMissing "statistics_missing" Requests Never,
    RunAborted "run_aborted" Load Never,
    WorkerLost "worker_lost" Load Never,
    LeaderChanged "leader_changed" Load Never,
    UsersWithoutWorker "users_without_worker" Load Never,
    SegmentIncomplete "segment_incomplete" Load Never,
    IterationsDropped "iterations_dropped" Load Never,
    ThresholdMissed "threshold_missed" Criteria Never,
    RequestsFailed "requests_failed" Requests Never,
    Exceptions "exceptions" Requests Never,
    SetupFailed "setup_failed" Load Never,
    TeardownFailed "teardown_failed" Criteria Never,
    TargetStalled "target_stalled" Names Never,
    NameStalled "name_stalled" Names Never,
    MetricsOverflow "metrics_overflow" Criteria Never,
    AnswersOverdue "answers_overdue" Requests ByName,
    StreamSilent "stream_silent" Names ByName,
    FailuresUncovered "failures_uncovered" Criteria ByName,
    ThresholdUndecided "threshold_undecided" Criteria ByName,
    LoadNotStarted "load_not_started" Load ByName,
    RequestsCancelled "requests_cancelled" Requests ByName,
    RequestsUnnamed "requests_unnamed" Requests Whole,
    NoRequests "no_requests" Requests Whole,
    ThresholdWithoutSamples "threshold_without_samples" Criteria ByName,
    ChecksUncovered "checks_uncovered" Criteria Whole,
    IterationExceptions "iteration_exceptions" Requests Whole,
    Regression "regression" Criteria Whole,
    ComparisonInconclusive "comparison_inconclusive" Criteria Whole,
    BaselineMissing "baseline_missing" Criteria Whole,
    QueryIncomplete "query_incomplete" Criteria ByName,
    QueryStale "query_stale" Criteria ByName,
    DetailReduced "detail_reduced" Requests Never,
    HostLost "host_lost" Load Never,
    RunWarning "run_warning" Load Never,
    UsersOutOfRows "users_out_of_rows" Load Never,
    RowsStranded "rows_stranded" Load Never,
    UsersNotReached "users_not_reached" Load ByName,
    StagesCutOff "stages_cut_off" Load ByName,
    WarmUpUnfinished "warm_up_unfinished" Load Whole,
    ClassWithoutUsers "class_without_users" Load Never,
    UsersEnded "users_ended" Load Never,
    RequestsUnsent "requests_unsent" Requests ByName,
    RefreshesRejected "refreshes_rejected" Requests Never,
    IterationsInterrupted "iterations_interrupted" Requests Whole,
    OlderWorker "older_worker" Requests Never,
    NameNeverSucceeded "name_never_succeeded" Names ByName,
    NameStoppedSucceeding "name_stopped_succeeding" Names ByName,
    PoolWait "pool_wait" Time Never,
    WaitsLeftOut "waits_left_out" Time ByName,
    RepliesOverlap "replies_overlap" Time Whole,
    LocustfileExitCode "locustfile_exit_code" Criteria Never,
    LoadDelivered "load_delivered" Load Never,
    RequestsCounted "requests_counted" Requests Never,
    NamesSucceeded "names_succeeded" Names Never,
    TimeAttributed "time_attributed" Time Never,
    CriteriaEvaluated "criteria_evaluated" Criteria Never,
    ResetLate "reset_late" Requests Whole,
    RequestsUncounted "requests_uncounted" Requests ByName,
}

impl Code {
    #[must_use]
    pub fn as_str(self) -> &'static str {
        self.describe().0
    }

    #[must_use]
    pub fn account(self) -> Account {
        self.describe().1
    }

    #[must_use]
    pub fn acceptance(self) -> Acceptance {
        self.describe().2
    }
}
