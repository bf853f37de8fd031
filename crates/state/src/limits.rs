//! The limits and timers of this crate.

use std::time::Duration;

/// People who are signed in at once.
pub const SESSIONS_MAX: usize = 1_000;

/// Of them, sessions of one person: one more ends the one that was not used for longest.
pub const SESSIONS_OF_ONE_MAX: usize = 100;

/// How long a user who does nothing stays signed in.
pub const SESSION_IDLE_MAX: Duration = Duration::from_secs(12 * 3_600);

/// How long a user stays signed in at most.
pub const SESSION_AGE_MAX: Duration = Duration::from_secs(7 * 24 * 3_600);

/// How often the log takes note that a session is used.
pub const SESSION_NOTED_EVERY: Duration = Duration::from_secs(5 * 60);

/// How long a person may take to sign in at the identity provider.
pub const SSO_ATTEMPT_AGE_MAX: Duration = Duration::from_secs(15 * 60);

/// API tokens of operators at once.
pub const API_TOKENS_MAX: usize = 200;

/// Those of testers and viewers, and of one of them.
pub const PERSONAL_TOKENS_MAX: usize = 2_000;
pub const PERSONAL_TOKENS_OF_ONE_MAX: usize = 10;

/// People of the identity provider who are remembered: more than can have a session or a token.
pub const PEOPLE_MAX: usize = 5_000;

/// How long after they were fetched the stored keys of an issuer are used.
pub const ISSUER_KEYS_AGE_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Actions and logins that masters remember.
pub const AUDIT_KEPT_MAX: usize = 1_000;

/// Logins that were refused and that masters remember.
pub const AUDIT_NOT_LET_IN_MAX: usize = 200;

/// Largest body of a frame between masters and workers.
pub const FRAME_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How long a leader waits for the last deltas of a run beyond the stop timeout before it ends the run without them.
pub const LAST_DELTAS_WAIT: Duration = Duration::from_secs(15);

/// The default minimum interval at which late workers are added to a run.
pub const REBALANCE_EVERY: Duration = Duration::from_secs(30);

/// How far ahead the arrivals of slots are handed over: long enough for the change to reach all arbiters, and more than
/// the plan clocks of two workers differ.
pub const HANDOVER_AHEAD: Duration = Duration::from_millis(100);

/// How long a silent worker stays part of its run by default.
pub const LOST_AFTER: Duration = Duration::from_secs(60);

/// How far ahead of its first user a leader launches a run, so that the launch reaches every worker by plan time 0.
pub const LAUNCH_AHEAD: Duration = Duration::from_millis(200);

/// Share of all slots below which evening out a load is not worth a move, as a divisor.
pub const REBALANCE_SLOTS_DIVISOR: u64 = 50;

/// Requests with an idempotency key that are remembered at least so long.
pub const REQUESTS_KEPT: Duration = Duration::from_secs(120);

/// Requests with an idempotency key that are remembered regardless of age: the clocks of two leaders may differ by
/// hours, which makes a recent request appear old.
pub const REQUESTS_KEPT_MIN: usize = 1_000;

/// Requests with an idempotency key that are remembered at most.
pub const REQUESTS_KEPT_MAX: usize = 10_000;

/// Runs of the past that are kept by default, if they are small: teams that share a cluster do dozens in a day.
pub const RUNS_KEPT_DEFAULT: u32 = 500;

/// Runs that the trend of a named scenario has by default.
pub const TREND_RUNS_DEFAULT: u32 = 1_000;

/// Size of the reason in a record of a trend.
pub const TREND_REASON_BYTES_MAX: usize = 120;

/// Runs that are active at once.
pub const ACTIVE_RUNS_MAX: usize = 32;

/// Runs in the queue.
pub const QUEUED_RUNS_MAX: usize = 100;

/// Size of the queued runs with their scenarios, as they are written in a snapshot.
pub const QUEUE_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// Cancelled and expired entries of the queue whose reason is kept.
pub const DEQUEUED_KEPT_MAX: usize = 1_000;

/// How long a queued run keeps its place without a renewal, unless it is detached: longer than a client takes to find a
/// new leader.
pub const QUEUE_CLIENT_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a queued run keeps its place while the cluster has fewer workers than it needs.
pub const QUEUE_WORKERS_TIMEOUT: Duration = Duration::from_secs(300);

pub const NAMED_SCENARIOS_MAX: usize = 200;

/// Size of the texts and small files of all named scenarios. Every master has them in memory.
pub const NAMED_SCENARIOS_BYTES_MAX: u64 = 32 * 1024 * 1024;

/// Size of the large files of all named scenarios. Every master has them on disk, and so has every backup.
pub const NAMED_SCENARIOS_LARGE_BYTES_MAX: u64 = 8 * 1024 * 1024 * 1024;

/// Size of the texts and small files that are kept so that past runs can be repeated.
pub const PAST_CONTENTS_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Size of the large files that are kept for the same purpose.
pub const PAST_CONTENTS_LARGE_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// Baselines, which count among the runs that are kept.
pub const BASELINES_MAX: usize = 200;

/// Size of all baselines, which is not part of [`HISTORY_BYTES_DEFAULT`].
pub const BASELINES_BYTES_MAX: u64 = 32 * 1024 * 1024;

/// Changes of the leader that are remembered.
pub const ELECTIONS_KEPT_MAX: usize = 100;

/// Default size of the past runs that are kept, as they are written in a snapshot. The oldest go first, and the newest stays
/// even if it alone is larger. Every master has all of them in memory.
pub const HISTORY_BYTES_DEFAULT: u64 = 32 * 1024 * 1024;

/// Workers that are known, present or not. When one more registers, one that is gone is forgotten.
pub const WORKERS_MAX: usize = 10_000;

/// Participants of one run, those counted again that came back.
pub const PARTICIPANTS_MAX: usize = 20_000;

/// Workers lost in one run that are kept by name, and changes of leader; further ones are not kept.
pub const INCIDENTS_KEPT_MAX: usize = 500;

/// Spans of plan time whose load is kept apart until every worker has reported it.
pub const LOAD_SPANS_PENDING_MAX: usize = 1_000;

/// For how long after its last report the load of a worker that has timed out can be credited later.
pub const LATE_LOAD_WINDOW: Duration = Duration::from_secs(600);

/// A run is degraded once as much load is missing as its plan has in this time, on average.
pub const SHORTFALL_MIN: Duration = Duration::from_secs(1);

/// Missing user-seconds per million planned ones above which a run is invalid.
pub const SHORTFALL_INVALID_PPM: u64 = 100_000;

/// How long more than half of the users may be missing before a run of any length is invalid.
pub const OUTAGE_INVALID: Duration = Duration::from_secs(30);

/// How long no user may run, after a loss of the leader or of workers, before a run without load reports is degraded.
pub const IDLE_DEGRADED: Duration = Duration::from_secs(3);

/// How long a target that has answered may be silent at the end of a run, while requests are under way, before the run is
/// degraded.
pub const SILENCE_DEGRADED: Duration = Duration::from_secs(5);

/// Requests that must be missing in such a silence, going by the rate before it: a few users may all pause.
pub const SILENCE_REQUESTS_MIN: f64 = 10.0;

/// Seconds without a break of CPU use above 80 % from which a run is degraded.
pub const BUSY_DEGRADED_S: u32 = 10;

/// Seconds without a break of CPU use above 95 % from which a run is invalid.
pub const SATURATED_INVALID_S: u32 = 30;

/// Generator errors per thousand requests above which a run is invalid; any makes it degraded.
pub const GENERATOR_ERRORS_INVALID_PERMILLE: u64 = 10;

/// How soon a failed refresh is retried, unless its interval is shorter.
pub const REFRESH_RETRY: Duration = Duration::from_secs(10);

/// Pairs of a notice and a worker from which a run counts no further worker for a notice that it has.
pub const NOTICE_SOURCES_MAX: usize = 2_000;

/// Warnings that a run before cluster version 8 keeps of one worker, or of its master side.
pub const WARNINGS_PER_SOURCE_MAX: usize = 16;

/// Warnings of such a run from which it keeps no further ones of workers.
pub const WARNINGS_MAX: usize = 200;

/// How long a hosted run waits for a host before its launch.
pub const HOST_CLAIM_TIMEOUT: Duration = Duration::from_secs(30);

/// How long before the end of a run the last event of any stream may have come, for its target to count as answering.
pub const STREAM_SILENCE_MAX: Duration = Duration::from_secs(10);

/// Spares that a run tries for each worker that it wants, when its workers fail to prepare it, or crash.
pub const SPARES_PER_WORKER_MAX: usize = 5;

/// Schedules of a cluster.
pub const SCHEDULES_MAX: usize = 200;

/// Occurrences that are kept of each schedule.
pub const OCCURRENCES_KEPT_MAX: usize = 20;

/// How long a run is exported after its end, so that its final metrics are collected.
pub const EXPORT_AFTER_END: Duration = Duration::from_secs(60);

/// Join tokens that are kept, valid or not.
pub const JOIN_TOKENS_MAX: usize = 200;

/// Workers that have joined with a token. Beyond it, the first to have joined that is not connected loses its access.
pub const JOINED_WORKERS_MAX: usize = WORKERS_MAX;
