//! The limits of this crate. Those of a run's samples are in `akrida_model::samples`.

use std::time::Duration;

/// What a sample keeps of a body, of the headers of a message, and of a URL.
pub const TEXT_BYTES_MAX: usize = 2 * 1024;

/// The same before masking, which shortens a text.
pub const UNMASKED_BYTES_MAX: usize = 2 * TEXT_BYTES_MAX;

/// The excerpt of a failure's body.
pub const EXCERPT_BYTES_MAX: usize = 1024;

/// Redirects that a sample lists: the first ones.
pub const REDIRECTS_MAX: usize = 10;

/// Bodies that an arbiter holds for the latest failures of an interval. First failures may bring it to twice this.
pub const HELD_BODIES_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Bodies that a worker reads for the excerpts of one delta. Of further ones it reads the start.
pub const READ_BODIES_BYTES_MAX: usize = 2 * 1024 * 1024;

/// What a sample keeps of one header or redirect, so that a long one leaves room for the others.
pub const HEADER_BYTES_MAX: usize = 400;

/// What a sample keeps of a method, and of the names of a worker and a user class.
pub const NAME_BYTES_MAX: usize = 255;

/// Patterns of failures that a worker distinguishes. Further ones of an endpoint share their samples.
pub const KINDS_MAX: usize = 1_000;

/// The same for one endpoint, so that it leaves room for the others.
pub const KINDS_OF_ENDPOINT_MAX: usize = 16;

/// Different excerpts of one kind that keep samples of their own.
pub const REASONS_OF_KIND_MAX: usize = 4;

/// Lines that wait for the request log's thread.
pub const LOG_QUEUE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Lines that are written at once.
pub const LOG_BATCH_LINES_MAX: usize = 1_000;

/// How long lines gather while the log keeps up, so that requests rarely have to wake its thread.
pub const LOG_GATHER: Duration = Duration::from_millis(20);

/// How long the end of a run waits for the request log.
pub const LOG_FLUSH_WAIT: Duration = Duration::from_secs(5);
