//! The limits of plans and statistics, and those that several crates share.

use std::time::Duration;

/// Size of the chunks in which large files are kept and sent.
pub const CHUNK_BYTES: usize = 1024 * 1024;

/// Masters of one cluster: each entry of the log goes to all of them.
pub const MASTERS_MAX: usize = 9;

/// Addresses of masters that a worker may be given.
pub const MASTER_ADDRESSES_MAX: usize = 32;

/// Longest name of a master or worker.
pub const NODE_NAME_BYTES_MAX: usize = 255;

/// Slots into which the users of a plan are dealt.
pub const SLOTS: usize = 65_536;

/// Largest number of users of one plan.
pub const USERS_MAX: u64 = 10_000_000;

/// Largest spawn rate, in users per second.
pub const SPAWN_RATE_MAX_PER_S: f64 = 1_000_000.0;

/// Largest rate of arrivals.
pub const ARRIVAL_RATE_MAX_PER_S: f64 = 10_000_000.0;

/// Longest plan of arrivals that ends.
pub const ARRIVAL_PLAN_MAX: Duration = Duration::from_secs(10 * 86_400);

pub const LOAD_STAGES_MAX: usize = 1_000;

/// How long a thread that logs waits for the disk, or for the process that reads standard error; later lines wait by
/// themselves.
pub const LOG_PATIENCE: Duration = Duration::from_secs(1);

/// Rows leased to a worker at once.
pub const ROW_LEASE_MAX: u64 = 1_000_000;

/// Loads of one run.
pub const LOADS_MAX: usize = 32;

/// Iterations of one load, in all or for each user.
pub const ITERATIONS_MAX: u64 = 1_000_000_000_000;

/// For how many intervals a worker leases iterations, at the rate at which it used them lately.
pub const ITERATION_LEASE_INTERVALS: u64 = 10;

/// Ranges in which rows are leased or settled at once.
pub const ROW_LEASE_RANGES_MAX: usize = 1_000;

/// Tags in one list.
pub const TAGS_MAX: usize = 32;

/// Longest wait time, pacing or mean of a Poisson wait.
pub const WAIT_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Largest weight of a user class or task.
pub const WEIGHT_MAX: u32 = 1_000_000;

/// Longest text of a threshold.
pub const THRESHOLD_CHARS_MAX: usize = 500;

/// Longest `for` and `after` of a threshold.
pub const THRESHOLD_SPAN_MAX: Duration = Duration::from_secs(7 * 24 * 3_600);

/// Largest rate that a threshold may name.
pub const THRESHOLD_RATE_MAX_PER_S: u64 = 1_000_000_000;

/// Default delay from the start of the statistics until an aborting threshold is first evaluated.
pub const THRESHOLD_ABORT_AFTER: Duration = Duration::from_secs(10);

/// Size of a data file, and of all its cells together.
pub const DATA_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// Distinct (method, name) pairs kept apart in a run without `--max-names`; samples of further ones are counted under
/// [`OTHER`].
pub const ENDPOINTS_DEFAULT: usize = 1_000;

/// The highest value of `--max-names`.
pub const ENDPOINTS_MAX: usize = 5_000;

/// The fixed limit below cluster version 5, which includes [`OTHER`].
pub const ENDPOINTS_LEGACY: usize = 500;

/// Longest name or method of an endpoint that is kept; the rest is cut, and what then has the same name is counted
/// together.
pub const ENDPOINT_NAME_CHARS_MAX: usize = 1_000;

/// Distinct (endpoint, error text) pairs kept apart in a run; further ones are counted under [`OTHER`].
pub const ERRORS_MAX: usize = 500;

/// Distinct exceptions kept apart in a run; further ones are counted under [`OTHER`].
pub const EXCEPTIONS_MAX: usize = 200;

/// Data feeders that a run names when their rows run out; further ones are counted under [`OTHER`].
pub const FEEDERS_REPORTED_MAX: usize = 100;

/// Server addresses whose requests are counted apart.
pub const SERVER_ADDRESSES_MAX: usize = 256;

/// Distinct reasons for which requests of a locustfile left the fast path; further ones are counted under [`OTHER`].
pub const CLIENT_REASONS_MAX: usize = 64;

/// Longest such reason that is kept; the rest is cut.
pub const CLIENT_REASON_CHARS_MAX: usize = 200;

/// Custom metrics that a scenario declares.
pub const METRICS_MAX: usize = 100;

/// The most checks of a script that have a rate of their own, and the most metrics with tags.
pub const SCRIPT_SERIES_MAX: usize = 250;

/// Longest name of one.
pub const METRIC_NAME_CHARS_MAX: usize = 100;

/// Largest magnitude of a value of one. Its millionths fit a histogram.
pub const METRIC_VALUE_MAX: u64 = 9_000_000_000_000;

/// Names of streamed requests whose trends are kept apart; further ones are counted under [`OTHER`].
pub const STREAM_NAMES_MAX: usize = 100;

/// The name that collects what exceeds a bound.
pub const OTHER: &str = "(other)";

/// Longest error text that is kept; the rest is cut.
pub const ERROR_TEXT_CHARS_MAX: usize = 500;

/// Maximum stored length of an exception's traceback. The end is kept, because it describes the error; the preceding
/// frames of Locust and other libraries are long.
pub const TRACEBACK_CHARS_MAX: usize = 2_000;

/// Width of one statistics interval.
pub const INTERVAL: Duration = Duration::from_secs(1);

/// Points of the one-second series of a run; beyond it those of the older half are joined to wider ones.
pub const SERIES_POINTS_MAX: usize = 2_000;

/// Columns of a run's heat map of latencies; beyond it they become twice as wide.
pub const HEAT_COLUMNS_MAX: usize = 240;

/// Window of the current rate and of the current percentiles.
pub const CURRENT_WINDOW: Duration = Duration::from_secs(10);

/// How far that window waits for a worker's reports. A worker that is further behind may be gone, and lowers the rate.
pub const CURRENT_LAG_MAX: Duration = Duration::from_secs(5);

/// Highest latency that a histogram resolves; higher ones count in its last bucket (the maximum stays exact).
pub const LATENCY_MAX: Duration = Duration::from_secs(3_600);

/// Significant decimal digits of total latencies.
pub const LATENCY_DIGITS: u8 = 3;

/// Significant decimal digits of phases (connect, TLS, first byte) and of the schedule lag.
pub const PHASE_DIGITS: u8 = 2;

/// Significant decimal digits of total latencies when there are too many statistics to replicate.
pub const ROUNDED_LATENCY_DIGITS: u8 = 2;

/// Default limit on the 99th percentile of the schedule lag, above which a run is degraded.
pub const LAG_DEGRADED: Duration = Duration::from_millis(10);

/// Default limit on the 99th percentile of the schedule lag, above which a run is invalid.
pub const LAG_INVALID: Duration = Duration::from_millis(100);

/// Default limit on missed and dropped arrivals per million due, above which a run is invalid; any at all make it
/// degraded.
pub const LOST_ARRIVALS_INVALID_PPM: u64 = 10_000;

/// How much later than others a worker may report a second until the percentiles of that second in the time series are
/// final.
pub const REPORTS_SPREAD: Duration = Duration::from_secs(2);

/// How long thresholds wait for a worker that does not report. Then they are judged on what the others have measured.
pub const WATERMARK_WAIT: Duration = Duration::from_secs(20);

/// How long rates and counts wait that have to be high: without that worker they seem too low. It keeps no more seconds
/// apart (`OUTBOX_DELTAS_MAX`).
pub const WATERMARK_WAIT_MAX: Duration = Duration::from_secs(600);

/// Length of the path of a Unix socket: what `sockaddr_un` holds on Linux.
pub const UNIX_SOCKET_PATH_BYTES_MAX: usize = 107;

/// Longest age that a scenario may allow a connection.
pub const CONNECTION_AGE_MAX: Duration = Duration::from_secs(10 * 365 * 86_400);
