//! The limits and timers of this crate.

use std::time::Duration;

/// Default maximum number of users that serve arrivals.
pub const ARRIVAL_USERS_MAX_DEFAULT: u64 = 1_000;

/// What `use` of named task sets and what defaults of all classes may repeat, by its size in the file.
pub const SCENARIO_REUSED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Depth of nesting of task sets, named sets included.
pub const TASK_SET_DEPTH_MAX: usize = 32;

/// Regular expressions of one scenario. A large one counts as several.
pub const PATTERNS_MAX: usize = 500;

/// Size of a compiled regular expression that counts as one. `\w` takes about 50 KB, for all of Unicode.
pub const PATTERN_BYTES: usize = 1024 * 1024;

/// How many a regular expression can count as.
pub const PATTERN_WEIGHTS: [usize; 3] = [1, 4, 16];

pub const JSONPATH_FILTERS_MAX: usize = 8;

/// Opening brackets of one JSONPath.
pub const JSONPATH_BRACKETS_MAX: usize = 64;

/// Requests of a `parallel` step in flight at once by default: the connections that browsers open to a server.
pub const CONCURRENCY_DEFAULT: usize = 6;

/// Largest `concurrency` of a `parallel` step.
pub const CONCURRENCY_MAX: usize = 100;

/// Largest rate of a `throughput` or `poisson` wait time of one user.
pub const USER_RATE_MAX_PER_S: f64 = 1_000_000.0;

/// Longest timeout of a request that a scenario may ask for.
pub const REQUEST_TIMEOUT_MAX: Duration = Duration::from_secs(3_600);

/// Most redirects that a scenario may ask to follow.
pub const REDIRECTS_LIMIT_MAX: u32 = 1_000;

/// Largest `repeat` count or `iterations` of a task set.
pub const REPEAT_MAX: u64 = 1_000_000;

/// Largest `count` of a stream.
pub const STREAM_EVENTS_MAX: u64 = 1_000_000_000;

/// Bytes of the events of one stream that `all: true` collects values from.
pub const STREAM_EXTRACTED_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Thresholds of one scenario, and of one run.
pub const THRESHOLDS_MAX: usize = 200;

/// Size of a file that requests send. Each thread with users has a copy of it for each `multipart` that it is in.
pub const SENT_FILE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Rows of a data file.
pub const DATA_ROWS_MAX: u64 = 100_000_000;

/// Columns of a data file.
pub const DATA_COLUMNS_MAX: usize = 1_000;

/// Last line of a CSV file that `header_line` may name.
pub const HEADER_LINE_MAX: u64 = 10_000;

/// Files that one scenario includes.
pub const INCLUDED_FILES_MAX: usize = 100;

/// Data feeders of one scenario.
pub const FEEDERS_MAX: usize = 100;

/// Largest limit of the schedule lag that a scenario may set.
pub const LAG_LIMIT_MAX: Duration = Duration::from_secs(60);

/// Default timeout of one HTTP request.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Default maximum number of redirects that one request follows.
pub const REDIRECTS_MAX: u32 = 30;

/// Source addresses of one user class.
pub const SOURCES_MAX: usize = 4_096;
