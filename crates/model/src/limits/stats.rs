//! Bounds and intervals of the statistics.

use std::time::Duration;

use super::scenario::SCENARIO_BYTES_MAX;

/// Distinct (method, name) pairs kept apart in a run; samples of further ones are counted under [`OTHER`].
pub const ENDPOINTS_MAX: usize = 500;

/// Longest name or method of an endpoint that is kept; the rest is cut, and what then has the same name is counted
/// together.
pub const ENDPOINT_NAME_CHARS_MAX: usize = 1_000;

/// Distinct (endpoint, error text) pairs kept apart in a run; further ones are counted under [`OTHER`].
pub const ERRORS_MAX: usize = 500;

/// Distinct exceptions kept apart in a run; further ones are counted under [`OTHER`].
pub const EXCEPTIONS_MAX: usize = 200;

/// The name that collects what exceeds a bound.
pub const OTHER: &str = "(other)";

/// Longest error text that is kept; the rest is cut.
pub const ERROR_TEXT_CHARS_MAX: usize = 500;

/// Longest traceback of an exception that is kept: its end, which says what happened. The frames of Locust and of other
/// libraries before it are long.
pub const TRACEBACK_CHARS_MAX: usize = 2_000;

/// User classes of which a worker may tell how many users it has: a class takes more bytes of its scenario than that.
pub const USER_CLASSES_TOLD_MAX: usize = SCENARIO_BYTES_MAX / 4;

/// Width of one statistics interval.
pub const INTERVAL: Duration = Duration::from_secs(1);

/// Points of the one-second series of a run; beyond it those of the older half are joined to wider ones.
pub const SERIES_POINTS_MAX: usize = 2_000;

/// Columns of a run's heat map of latencies; beyond it they become twice as wide.
pub const HEAT_COLUMNS_MAX: usize = 240;

/// Window of the current rate and of the current percentiles.
pub const CURRENT_WINDOW: Duration = Duration::from_secs(10);

/// Longest latency that a histogram tells apart; longer ones count in its last bucket (the maximum stays exact).
pub const LATENCY_MAX: Duration = Duration::from_secs(3_600);

/// Significant decimal digits of total latencies.
pub const LATENCY_DIGITS: u8 = 3;

/// Significant decimal digits of phases (connect, TLS, first byte) and of the schedule lag.
pub const PHASE_DIGITS: u8 = 2;

/// 99th percentile of the schedule lag above which a run is degraded, unless the scenario says otherwise.
pub const LAG_DEGRADED: Duration = Duration::from_millis(10);

/// 99th percentile of the schedule lag above which a run is invalid, unless the scenario says otherwise.
pub const LAG_INVALID: Duration = Duration::from_millis(100);

/// Largest limit of the schedule lag that a scenario may set.
pub const LAG_LIMIT_MAX: Duration = Duration::from_secs(60);

/// How long nobody may run in mid-run, after a loss of the leader or of workers, before the run is degraded.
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

/// Missed and dropped arrivals per million due ones above which a run is invalid, unless the scenario says otherwise; any
/// make it degraded.
pub const LOST_ARRIVALS_INVALID_PPM: u64 = 10_000;

/// Generator errors per thousand requests above which a run is invalid; any makes it degraded.
pub const GENERATOR_ERRORS_INVALID_PERMILLE: u64 = 10;

/// How much later than others a worker may report a second until the percentiles of that second in the time series are
/// final.
pub const REPORTS_SPREAD: Duration = Duration::from_secs(2);

/// How long thresholds wait for a worker that does not report. Then they are judged on what the others have measured.
pub const WATERMARK_WAIT: Duration = Duration::from_secs(20);

/// How long rates and counts wait that have to be high: without that worker they seem too low. It keeps no more seconds
/// apart (`OUTBOX_DELTAS_MAX`).
pub const WATERMARK_WAIT_MAX: Duration = Duration::from_secs(600);
