//! Bounds of scenarios, and of what stands in them.

use std::time::Duration;

/// Size of a scenario file.
pub const SCENARIO_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Size of a file of another tool that is imported. Recordings of browsers hold all that they got.
pub const IMPORT_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// Depth of nesting in a scenario file.
pub const SCENARIO_DEPTH_MAX: usize = 64;

/// Values that the aliases of a YAML file may repeat.
pub const SCENARIO_ALIAS_NODES_MAX: usize = 100_000;

/// Problems of one scenario file that are shown; further ones are counted.
pub const SCENARIO_PROBLEMS_MAX: usize = 200;

/// What `use` of named task sets and what defaults of all classes may repeat, by its size in the file.
pub const SCENARIO_REUSED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Depth of nesting of task sets, named sets included.
pub const TASK_SET_DEPTH_MAX: usize = 32;

/// Code of one expression of a template, or of all its statements, strings aside.
pub const TEMPLATE_CODE_BYTES_MAX: usize = 1_024;

/// Instructions that one template may take each time it is rendered.
pub const TEMPLATE_INSTRUCTIONS_MAX: u64 = 1_000_000;

/// Regular expressions of one scenario.
pub const PATTERNS_MAX: usize = 500;

/// Size of one compiled regular expression.
pub const PATTERN_BYTES_MAX: usize = 1024 * 1024;

/// Tags in one list.
pub const TAGS_MAX: usize = 32;

/// Filters of one JSONPath.
pub const JSONPATH_FILTERS_MAX: usize = 8;

/// Opening brackets of one JSONPath.
pub const JSONPATH_BRACKETS_MAX: usize = 64;

/// Longest wait time, pacing or mean of a Poisson wait.
pub const WAIT_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Largest rate of a `throughput` or `poisson` wait time of one user.
pub const USER_RATE_MAX_PER_S: f64 = 1_000_000.0;

/// Longest time-out of a request that a scenario may ask for.
pub const REQUEST_TIMEOUT_MAX: Duration = Duration::from_secs(3_600);

/// Most redirects that a scenario may ask to follow.
pub const REDIRECTS_LIMIT_MAX: u32 = 1_000;

/// Largest weight of a user class or task.
pub const WEIGHT_MAX: u32 = 1_000_000;

/// Largest `repeat` count or `iterations` of a task set.
pub const REPEAT_MAX: u64 = 1_000_000;

/// Attributes of one user class of a locustfile that a run may change.
pub const CLASS_ATTRIBUTES_MAX: usize = 100;

/// Thresholds of one scenario, and of one run.
pub const THRESHOLDS_MAX: usize = 200;

/// Longest text of a threshold.
pub const THRESHOLD_CHARS_MAX: usize = 500;

/// Longest `for` and `after` of a threshold.
pub const THRESHOLD_SPAN_MAX: Duration = Duration::from_secs(7 * 24 * 3_600);

/// Largest rate that a threshold may name.
pub const THRESHOLD_RATE_MAX_PER_S: u64 = 1_000_000_000;

/// How long after the start of the statistics a threshold that aborts is first judged, unless it says otherwise.
pub const THRESHOLD_ABORT_AFTER: Duration = Duration::from_secs(10);

/// Size of a data file, and of all its cells together.
pub const DATA_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// Size of a file that requests send. Each thread with users has a copy of it for each `multipart` that it is in.
pub const SENT_FILE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Rows of a data file.
pub const DATA_ROWS_MAX: u64 = 100_000_000;

/// Columns of a data file.
pub const DATA_COLUMNS_MAX: usize = 1_000;

/// Files that one scenario includes.
pub const INCLUDED_FILES_MAX: usize = 100;

/// Data feeders of one scenario.
pub const FEEDERS_MAX: usize = 100;

/// Size of a scenario with those data files that go through the log with it.
pub const BUNDLE_BYTES_MAX: usize = 16 * 1024 * 1024;
