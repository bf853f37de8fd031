//! The limits of this crate. Those of a run's samples are in `akrida_model::samples`.

use std::time::Duration;

/// What a sample keeps of a body, of the headers of a message, and of a URL.
pub const TEXT_BYTES_MAX: usize = 2 * 1024;

/// The same before masking, which shortens a text.
pub const UNMASKED_BYTES_MAX: usize = 2 * TEXT_BYTES_MAX;

/// What a sample keeps of one header, so that a long one leaves room for the others.
pub const HEADER_BYTES_MAX: usize = 400;

/// What a sample keeps of a method, and of the names of a worker and a user class.
pub const NAME_BYTES_MAX: usize = 255;

/// Maximum number of failure kinds that a worker distinguishes. Further ones share the samples of one kind.
pub const KINDS_MAX: usize = 1_000;

/// Lines that wait for the request log's thread.
pub const LOG_QUEUE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Lines that are written at once.
pub const LOG_BATCH_LINES_MAX: usize = 1_000;

/// How long lines gather while the log keeps up, so that requests rarely have to wake its thread.
pub const LOG_GATHER: Duration = Duration::from_millis(20);

/// How long the end of a run waits for the request log.
pub const LOG_FLUSH_WAIT: Duration = Duration::from_secs(5);
