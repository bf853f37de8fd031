//! The limits of this crate.

use std::time::Duration;

/// Size of a reply that is read, and of all that a step keeps for its checks. Replies that nothing reads are only counted.
pub const REPLY_BYTES_MAX: usize = akrida_http::limits::BODY_KEPT_BYTES_MAX;

/// What a kept message counts beside its bytes, so that empty ones are bounded, too.
pub const MESSAGE_OVERHEAD_BYTES: usize = 64;

/// Size of the JSON form of the replies of one call.
pub const JSON_BYTES_MAX: usize = 4 * REPLY_BYTES_MAX;

/// Streamed messages that are kept for a retry until the server answers.
pub const RETRY_BUFFER_BYTES_MAX: usize = 256 * 1024;

/// Characters of `grpc-message` in the text of a failure.
pub const STATUS_MESSAGE_CHARS_MAX: usize = 120;

/// `.proto` files of one step with all their imports, and files of one service by reflection.
pub const PROTO_FILES_MAX: usize = 500;

/// Their size together.
pub const PROTO_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Names that an error lists as allowed.
pub const LISTED_NAMES_MAX: usize = 40;

/// Longest `for` and `interval` of a step.
pub const STREAM_TIME_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Longest deadline; a longer one is shortened to this.
pub const DEADLINE_MAX: Duration = Duration::from_secs(365 * 86_400);

/// The share of its `for` after which the server may end a stream: one that sends for just as long ends a little earlier.
pub const STREAM_DURATION_PERCENT_MIN: u32 = 90;
