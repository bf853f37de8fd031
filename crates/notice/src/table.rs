//! The table of codes.
//!
//! A row has the code, the evidence that it concerns, its level, its first cluster version, and what its subject is, if it
//! has one. Then follow its meaning and its remedy. `UPDATE_GOLDEN=1 just test akrida codes` copies it to the manual.

use serde::{Deserialize, Serialize};

use crate::{EvidenceKind, Level, Row};

macro_rules! codes {
    ($($code:ident $name:literal $evidence:ident $level:ident $since:literal $($subject:ident)?
        : $meaning:literal $remedy:literal,)+) => {
        /// What a notice is about. A released name never changes. Reports list the notices of a level in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Code {
            $(#[serde(rename = $name)] $code,)+
            /// A process of another release has found it.
            #[serde(rename = "other", other)]
            Other,
        }

        impl Code {
            pub const ALL: &[Self] = &[$(Self::$code),+];

            #[must_use]
            pub fn row(self) -> &'static Row {
                match self {
                    $(Self::$code => &Row {
                        name: $name,
                        evidence: EvidenceKind::$evidence,
                        level: Level::$level,
                        since: $since,
                        subject: codes!(@subject $($subject)?),
                        meaning: $meaning,
                        remedy: $remedy,
                    },)+
                    Self::Other => &OTHER,
                }
            }
        }
    };
    (@subject) => { None };
    (@subject $subject:ident) => { Some(stringify!($subject)) };
}

const OTHER: Row = Row {
    name: "other",
    evidence: EvidenceKind::Criteria,
    level: Level::Warning,
    since: 0,
    subject: None,
    meaning: "A process of another release has reported it.",
    remedy: "Read the message.",
};

codes! {
    // Checks, which results derive from a run.
    SearchResult "search_result" Load Error 6:
        "A capacity search found no capacity, was cut short, or the target did not recover. If the workers were the \
         limit, the run is DEGRADED."
        "Read the search's conclusion. Widen its range, or add workers.",
    ScheduleLag "schedule_lag" Time Invalid 6:
        "The generator started planned work late. Below the limit for INVALID, the run is DEGRADED."
        "Add workers or `--processes`.",
    ArrivalsLost "arrivals_lost" Load Invalid 6:
        "Arrivals were due and did not start. A few make the run only DEGRADED."
        "Raise `max_users`, unless the target is too slow for this rate.",
    UsersWithoutMemory "users_without_memory" Load Degraded 6:
        "Users did not start, because a worker had no memory left."
        "Raise the worker's `memory_limit`, or add workers.",
    StatisticsLost "statistics_lost" Requests Invalid 6:
        "A panic on a worker destroyed statistics." "Repeat the run, and report the panic in the worker's log.",
    GeneratorLimit "generator_limit" Requests Invalid 6:
        "A worker lacked file descriptors or ports for some requests, or a Locust process stalled or was lost."
        "Fix the cause in the message; `akrida doctor` checks a host's limits.",
    LatenciesRounded "latencies_rounded" Time Note 6:
        "A Locust worker behind a bridge has rounded the response times."
        "For exact times, run the locustfile on Akrida's workers.",
    GeneratorCpu "generator_cpu" Time Invalid 6 worker:
        "A worker used over 95 % of its CPU for some time. Over 80 %, the run is DEGRADED."
        "Add workers or `--processes`.",
    LoadShortfall "load_shortfall" Load Invalid 6:
        "Planned load was not delivered, or a k6 process was paused. A small loss makes the run only DEGRADED."
        "Look for a lost or busy worker at that time, and repeat the run.",
    PartUnchecked "part_unchecked" Criteria Gap 6:
        "Part of the test went unchecked, such as the end of a load shape or a locustfile's master-side code."
        "Fix the cause in the message.",
    ScriptFailed "script_failed" Load Error 6:
        "A k6 script failed, was aborted or was stopped." "Fix the cause in the message.",
    StoppedEarly "stopped_early" Load Gap 6:
        "A signal, the web UI or a lack of rows for its users stopped the run, or its search had not ended. A stop by another client fails any run."
        "Let the run end, or add rows.",
    IterationsIncomplete "iterations_incomplete" Load Gap 6 class:
        "Under 90 % of the iterations ran, for lack of time or of rows for users, or users with `iterations_per_user` had no worker."
        "Run longer, or add users or rows.",
    StatisticsMissing "statistics_missing" Requests Invalid 6 worker:
        "A worker's last statistics never came." "Read that worker's log, and repeat the run.",
    RunAborted "run_aborted" Load Error 6:
        "The run could not start or go on." "Fix the cause in the message.",
    WorkerLost "worker_lost" Load Degraded 6 worker:
        "A worker left, died or timed out in mid-run."
        "Read its log. In a failover drill, use `validity: { accept: worker_losses }`.",
    LeaderChanged "leader_changed" Load Degraded 6:
        "Another master became the leader. Once workers report their load, that is only a note."
        "Unless it was a drill, read the log of the former leader.",
    UsersWithoutWorker "users_without_worker" Load Degraded 6:
        "Users did not run, because no worker could take them." "Add workers, or raise their `max_users`.",
    SegmentIncomplete "segment_incomplete" Load Invalid 6:
        "A worker's share of a k6 script did not run to its end." "Read that worker's log, and repeat the run.",
    IterationsDropped "iterations_dropped" Load Invalid 6:
        "Iterations of a k6 script were due and did not start. A few make the run only DEGRADED."
        "Raise `maxVUs`, unless the target is too slow for this rate.",
    ThresholdMissed "threshold_missed" Criteria Error 6 threshold:
        "A threshold failed, or had no data." "Fix the target, or the threshold.",
    RequestsFailed "requests_failed" Requests Error 6:
        "Requests failed, and no threshold says how many may."
        "Fix them, or allow some with a threshold such as `fail_ratio < 1%`.",
    Exceptions "exceptions" Requests Error 6:
        "Users raised exceptions." "Fix the test; the report lists them.",
    SetupFailed "setup_failed" Load Invalid 6:
        "The setup failed, so the load did not start." "Fix the cause in the message.",
    TeardownFailed "teardown_failed" Criteria Error 6:
        "The teardown failed. The measurements are not affected."
        "Fix the cause in the message, and clean up the target.",
    TargetStalled "target_stalled" Names Error 6:
        "The whole target stopped answering." "Look at the target from the time in the message on.",
    NameStalled "name_stalled" Names Error 6 request:
        "The requests of one name were no longer answered." "Look at that endpoint from the time in the message on.",
    MetricsOverflow "metrics_overflow" Criteria Error 6:
        "A k6 script has too many metrics to keep them all." "Use fewer metrics.",
    AnswersOverdue "answers_overdue" Requests Gap 6 request:
        "Requests were overdue at the end of the run." "Set a `timeout`, so that they count as failures.",
    StreamSilent "stream_silent" Names Gap 6 request:
        "A stream fell silent for unusually long before the run ended."
        "Allow it with a threshold such as `max(event_gap /chat) < 10s`.",
    FailuresUncovered "failures_uncovered" Criteria Gap 6 request:
        "A threshold allows failures of one name, and another failed. A threshold on a group does not cover its requests."
        "Add `fail_ratio < 1%`; in k6, a threshold on `http_req_failed`.",
    ThresholdUndecided "threshold_undecided" Criteria Gap 6 threshold:
        "The run could not decide a threshold."
        "Run longer, or add the threshold without `for`. For a rounded k6 metric, use a smaller unit.",
    LoadNotStarted "load_not_started" Load Gap 6 class:
        "The run time ended before a load with `start_after` began. After any other end it is a note." "Run longer.",
    RequestsCancelled "requests_cancelled" Requests Gap 6 request:
        "A user gave a request up: in Rust by dropping its future, in a locustfile by a `gevent.Timeout` or a kill."
        "Use the request's `timeout`, or a latency threshold on its name.",
    RequestsUnnamed "requests_unnamed" Requests Gap 6:
        "An outdated worker left requests unanswered, and cannot name them." "Upgrade it.",
    NoRequests "no_requests" Requests Gap 6:
        "The run measured no request." "Check tags and waits.",
    ThresholdWithoutSamples "threshold_without_samples" Criteria Gap 6 threshold:
        "A k6 threshold passed without samples." "Correct its tags.",
    ChecksUncovered "checks_uncovered" Criteria Gap 6:
        "Checks of a k6 script failed, and no threshold covers them." "Add a threshold on `checks`.",
    IterationExceptions "iteration_exceptions" Requests Gap 6:
        "Iterations of a k6 script threw exceptions." "Fix the script.",
    Regression "regression" Criteria Gap 6:
        "The run regressed against the pinned baseline. With `--baseline` or `--against`, that fails any run."
        "Fix the target. To accept a change against a pinned baseline, pin this run.",
    ComparisonInconclusive "comparison_inconclusive" Criteria Gap 6:
        "The comparison cannot tell. In a strict run, the exit code is 3."
        "Run as long as the message says, or remove the cause that it names.",
    BaselineMissing "baseline_missing" Criteria Gap 6:
        "`--baseline pinned` found none. An empty directory of baselines is only a warning." "Pin a run.",
    QueryIncomplete "query_incomplete" Criteria Gap 6 query:
        "An observed query lacks a fifth of the run, or an answer was refused or partial. Without a threshold, a warning."
        "Aggregate the query, or repair the server.",
    QueryStale "query_stale" Criteria Gap 7 query:
        "All samples of an observed query are from before the run. Without a threshold, a warning."
        "Run longer than the scrape interval.",
    DetailReduced "detail_reduced" Requests Note 6:
        "Names or checks were merged, or latencies rounded. Totals are exact."
        "Give requests with ids one `name`, or raise `--max-names`.",
    HostLost "host_lost" Load Degraded 6:
        "The process with a locustfile's master-side code was lost, and its state with it. Before the launch, INVALID."
        "Keep `akrida run` alive until the run ends.",
    RunWarning "run_warning" Load Note 6:
        "A notice of a worker or of master-side code, as `verdict.checks` lists it."
        "Read the message.",
    UsersOutOfRows "users_out_of_rows" Load Note 6 feeder:
        "Users ended, because a data file had no rows left." "Add rows, or recycle them.",
    RowsStranded "rows_stranded" Load Degraded 6:
        "Users went without rows while other workers had some." "Add rows, or use fewer workers.",
    UsersNotReached "users_not_reached" Load Gap 7 class:
        "Under 90 % of the users of a peak ran, because its ramp was cut off or they started late. Above that, a note."
        "Raise `--spawn-rate`, or run longer. If users were late, look for a slow `__init__` or a busy worker.",
    StagesCutOff "stages_cut_off" Load Gap 7 class:
        "The run time ends before a stage begins, or before the arrival rate reaches 90 % of its peak." "Remove `-t`.",
    WarmUpUnfinished "warm_up_unfinished" Load Gap 7:
        "The run ended in its warm-up." "Run longer.",
    ClassWithoutUsers "class_without_users" Load Note 7 class:
        "A user class got no user." "Add users, or raise its weight.",
    UsersEnded "users_ended" Load Note 7:
        "At least half of the users had stopped themselves before the end."
        "If that is not intended, look for what stops them.",
    UsersGone "users_gone" Load Gap 8 class:
        "Users ended after a failure, or before any work. Up to 10 % of the planned user time, a note."
        "Look at the failures from the time in the message on, such as those of a login. If users got no row, add rows, and `per: user` for accounts.",
    UsersStuck "users_stuck" Load Gap 8 class:
        "Users waited for a row, or in their own code until they were stopped. Up to 10 % of the planned user time, a note."
        "Add rows, or give a timeout to what they wait for at the place in the message.",
    PacingMissed "pacing_missed" Load Note 8 class:
        "Tasks took longer than their pacing, and reached under 90 % of its rate."
        "Add users, or use an arrival rate, unless the target is too slow for this rate.",
    ResponsesDiverted "responses_diverted" Names Gap 8 request:
        "Responses that pass became a redirect or one page for several endpoints, such as a login form. Up to 10 %, a note."
        "Look at what the target answers, from the time in the message on. If it is by design, accept it, or give those requests their own name.",
    ResponsesChanged "responses_changed" Names Note 8 request:
        "Responses that pass got another status or type in mid-run, became much smaller, or have other sizes than in the replayed log." "If that is wrong, check it in the test.",
    RequestsUnsent "requests_unsent" Requests Gap 6 request:
        "Requests could not be built. Without a threshold on failures, that fails any run."
        "Fix the cause in the message.",
    RefreshesRejected "refreshes_rejected" Requests Note 7:
        "The OAuth 2 provider rejected refresh tokens." "Check how long the provider keeps them valid.",
    CredentialsWithheld "credentials_withheld" Requests Note 8:
        "A redirect or a form led to another origin, which did not get the scenario's `Authorization`, `Cookie` or `Host`."
        "If that origin needs them, request its URL directly.",
    IterationsInterrupted "iterations_interrupted" Requests Gap 7:
        "k6 or a Locust worker behind a bridge cut off tasks after a long silence: their requests hung, or a sleep outlasts the run. Without a silence, a note."
        "Set a request `timeout`, or run longer. Behind a bridge, set `--stop-timeout` to cover the longest task, `on_stop` and `test_stop`.",
    OlderWorker "older_worker" Requests Note 7:
        "A worker of an earlier release took part. What it cannot report is judged as in its release." "Upgrade it.",
    NameNeverSucceeded "name_never_succeeded" Names Gap 7 request:
        "Every request of a name failed or was unsent, in the warm-up too. If chance may explain it, a note."
        "Fix it, or give the name its own threshold, such as `fail_ratio(/legacy) <= 100%`.",
    NameStoppedSucceeding "name_stopped_succeeding" Names Gap 7 request:
        "A name worked at first, but by the end its requests only failed or were unsent."
        "Fix it, or give the name its own threshold on failures.",
    PoolWait "pool_wait" Time Degraded 7:
        "Response times include a locustfile's wait for its own connection pool. Up to 10 % of them, a note."
        "Use a larger pool.",
    WaitsLeftOut "waits_left_out" Time Gap 7 threshold:
        "A latency threshold would fail in Locust, which also counts waits in auth objects, hooks, uploads and retries."
        "Call the token service through `self.client`, or use `--locust-client stock`.",
    RepliesOverlap "replies_overlap" Time Gap 7:
        "WebSocket replies were measured from a later message than their own." "Set `pipelined: true`.",
    LocustfileExitCode "locustfile_exit_code" Criteria Error 6:
        "A locustfile set the exit code, or one of its listeners raised an exception." "Read the locustfile's output.",
    LoadDelivered "load_delivered" Load Gap 7:
        "The evidence of the load: the share of the plan that workers delivered. It is a gap if no worker reported it."
        "Read the workers' logs.",
    RequestsCounted "requests_counted" Requests Gap 7:
        "The evidence of the requests: the attempts, and those that ended. It is a gap if no worker reported it."
        "Read the workers' logs.",
    NamesSucceeded "names_succeeded" Names Gap 7:
        "The evidence of the names: all names of requests, and those with a success. It is a gap if no worker reported it."
        "Read the workers' logs.",
    TimeAttributed "time_attributed" Time Gap 7:
        "The evidence of the time: the p99 of the schedule lag, and its limit. It is a gap if no worker reported it."
        "Read the workers' logs.",
    CriteriaEvaluated "criteria_evaluated" Criteria Gap 7:
        "The evidence of the criteria: all thresholds, and those that were met. It is a gap if no worker reported it."
        "Read the workers' logs.",
    ResetLate "reset_late" Requests Gap 6:
        "A locustfile's reset had to wait for a leader or a paused master, so the requests of that time are miscounted."
        "Repeat the run, or use `--reset-stats`.",
    RequestsUncounted "requests_uncounted" Requests Gap 7 request:
        "Locust did not log calls of `self.client`, so nobody knows whether they failed."
        "Call `failure()` or `success()` first, in a `with` block.",
    WorkerExcluded "worker_excluded" Load Warning 6 worker:
        "A worker could not prepare the run, and the others took its share." "Fix the cause in the message.",
    RequestLogIncomplete "request_log_incomplete" Requests Warning 6:
        "Lines of the request log were dropped, because the file could not keep up."
        "Use a faster disk, or `--request-log-lines`.",
    AddressFailed "address_failed" Load Warning 6 address:
        "Connections to one of several addresses of a host failed, and its share of the load went to the others."
        "Repair that server, or remove its address.",
    ExtraExchanges "extra_exchanges" Requests Note 6:
        "Half of the requests or more took several HTTP exchanges."
        "Unless you expect redirects or retries, check that the login works.",

    // Notices that are raised before a run.
    OptionIgnored "option_ignored" Criteria Warning 8 option:
        "An option has no effect in this process, or on this kind of test." "Remove it, or give it where it applies.",
    VariableIgnored "variable_ignored" Criteria Warning 8:
        "An environment variable does not reach the test, or has no effect."
        "Pass it as the message says, or unset it.",
    ProxyIgnored "proxy_ignored" Load Warning 8:
        "The environment names a proxy, and users connect directly."
        "Set `connection: { proxy: ... }`, or list the host in `NO_PROXY`.",
    TagUnknown "tag_unknown" Load Warning 8 tag:
        "No task of a scenario has a tag of `--tags` or `--exclude-tags`." "Correct the tag.",
    ClassWithoutTasks "class_without_tasks" Load Warning 8 class:
        "A user class has no tasks, or none with the selected tags, and gets no users."
        "Name the classes to run, or correct the tags.",
    FixedCountsDiffer "fixed_counts_differ" Load Warning 8:
        "The `fixed_count` of the classes does not fit the number of users, or limits a class's arrivals."
        "Change `--users` or the counts, or use weights.",
    ThresholdNameUnknown "threshold_name_unknown" Criteria Warning 8 threshold:
        "No request or group of the scenario has the name in a threshold." "Correct the name.",
    ValueAmbiguous "value_ambiguous" Criteria Warning 8:
        "A value in the scenario probably does not mean what its author intended." "Write it as the message says.",
    HeaderReplaced "header_replaced" Load Warning 8:
        "A header of the scenario is not sent as it is written, because Akrida sets that header itself."
        "Remove the header, or what the message says replaces it.",
    HeaderSkipped "header_skipped" Load Note 8:
        "Some requests leave out a header of the scenario, which does not fit their protocol or their body."
        "Set the header only where it applies.",
    SecretInName "secret_in_name" Criteria Warning 8:
        "The name of a request shows a secret, and names are not masked." "Set another `name`.",
    SecretsInPlainText "secrets_in_plain_text" Criteria Note 8:
        "The masters store secrets of this run without encryption."
        "Give the masters a cluster secret or an encryption key.",
    DataRowSuspect "data_row_suspect" Load Warning 8:
        "A row of a data file looks like units or totals, and users draw it too." "Delete the row.",
    RowsUnderused "rows_underused" Load Warning 8 feeder:
        "Arrivals reuse idle users, so `per: user` may draw only a few rows." "Use `per: iteration`.",
    LogIrregular "log_irregular" Load Warning 8:
        "A replayed log has unreadable lines or long pauses, or a selection matches none of it."
        "Check the log and the selection with `--dry-run`.",
    FileNotSent "file_not_sent" Load Warning 8:
        "A file of a Python project may not reach the workers." "Correct `.akridaignore` or `.gitignore`.",
    HostLimitLow "host_limit_low" Requests Warning 8:
        "The users need more open files or local ports than this machine allows."
        "Raise the limit in the message, or add workers.",
    CoresUnused "cores_unused" Time Note 8:
        "A locustfile runs in one process, on one of several cores." "If that core is busy, use `--processes -1`.",
    ShapeMayBeCutOff "shape_may_be_cut_off" Load Warning 8:
        "`--run-time` may end the run before its load shape does." "Remove `-t`.",
    LocustDifference "locust_difference" Criteria Note 8:
        "Akrida does something that the locustfile or its options use differently from Locust."
        "Check whether the file depends on it.",
    K6Difference "k6_difference" Criteria Note 8:
        "Akrida does something that the script or its options use differently from `k6 run`."
        "Check whether the script depends on it.",
    ScriptDivided "script_divided" Load Warning 8:
        "A k6 script uses something that each of its processes has for itself, such as `__VU`."
        "Change the script as the message says, or use `--workers 1`.",
    ScriptWarning "script_warning" Criteria Warning 8:
        "k6 has warned of a script while loading it, or part of the script could not be checked."
        "Fix the cause in the message.",

    // Notices that workers and master-side code raise.
    InternalError "internal_error" Requests Invalid 8:
        "Akrida's own Python code raised an exception in a Locust process. That fails any run, with exit code 3."
        "Report it, with the traceback in the log. Another version of Locust may avoid it.",
    LocustUntested "locust_untested" Criteria Note 8:
        "The installed Locust is newer than those that this release was tested with."
        "If results look wrong, install the version in the message, or upgrade Akrida.",
    SettingIgnored "setting_ignored" Criteria Warning 8:
        "Something that a locustfile sets or calls has no effect here." "Give the option instead, or remove that code.",
    FileDiffers "file_differs" Load Warning 8:
        "A worker runs its own copy of a locustfile, which differs from the one that was sent."
        "Update that copy, or start the worker with `-f -`.",
    HostsPartlyRestricted "hosts_partly_restricted" Load Warning 8:
        "`--allow-host` restricts only `self.client`, not other clients of a locustfile."
        "Restrict those with a firewall.",
    AddressesUnused "addresses_unused" Load Note 8:
        "A host has several addresses, and a locustfile connects to the first, as in Locust."
        "Spread the connections with `--dns once`.",
    MasterSideMissing "master_side_missing" Load Warning 8:
        "No process runs a locustfile's master-side code." "Use `akrida run`, or start all masters with `-f`.",
    MessageUndelivered "message_undelivered" Load Warning 8:
        "A custom message between a locustfile's master and a worker was lost, or has no handler."
        "Register the handler in `init`, and send only to workers that are ready.",
    UncaughtException "uncaught_exception" Requests Warning 8:
        "A listener, a message handler, `on_stop`, a greenlet or a thread of a locustfile raised an exception."
        "Fix the code; the log has the traceback.",
    SlowCode "slow_code" Load Warning 8:
        "Code of a locustfile holds up the start or the end of users."
        "Move slow work to `on_start`, and give it a timeout.",
    RequestsUnreported "requests_unreported" Requests Warning 8:
        "Requests of a locustfile are in no report, or their outcome is not."
        "Send them from a task, and let them end before the run does.",
    StatisticsChanged "statistics_changed" Requests Warning 8:
        "A locustfile has changed `environment.stats`, and not all reports follow that."
        "Use `--reset-stats`, or `reset_all()`.",
    NegativeTime "negative_time" Time Warning 8:
        "A locustfile has logged a negative response time, which counts as 0." "Measure with a monotonic clock.",
    ExitCodeIgnored "exit_code_ignored" Criteria Warning 8:
        "A locustfile set an exit code where that does not count: on a worker, or on the old side."
        "Set it in master-side code.",
    LocustProcessFault "locust_process_fault" Load Warning 8:
        "A Locust process ended abruptly, did not exit, or sent something invalid." "Read its output in the log.",
    FastPathDisabled "fast_path_disabled" Time Warning 8:
        "The installed libraries differ from those that the native client reproduces, which costs CPU."
        "Install the versions of the libraries that Locust pins.",
    PythonTime "python_time" Time Note 8:
        "Where a worker's saturated Python processes spent their CPU time. It explains `generator_cpu` or `schedule_lag`."
        "If the locustfile's share is large, speed up the functions in the message. Otherwise add workers or `--processes`.",
    ResetMissed "reset_missed" Requests Warning 8:
        "A reset reached a worker late, so requests around that time may be miscounted."
        "Repeat the run, or use a warm-up.",
    RefreshFailed "refresh_failed" Load Warning 8:
        "A refresh of the setup's values failed, and users keep the previous ones." "Fix the cause in the message.",
    ValuesRounded "values_rounded" Criteria Warning 8 metric:
        "A k6 metric has values so small that rounding to six decimals changes them." "Use a smaller unit.",
    OutputIncomplete "output_incomplete" Criteria Warning 8:
        "An output of `--out` has failed, and may lack samples." "Fix the cause in the message.",
}
