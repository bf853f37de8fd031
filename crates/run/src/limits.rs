//! The limits and timers of this crate.

/// Size of the data files of a scenario that go with it through the log; what does not fit goes in chunks.
pub const INLINE_FILES_BYTES_MAX: usize = 1024 * 1024;

/// Attributes of one user class of a locustfile that a run may change.
pub const CLASS_ATTRIBUTES_MAX: usize = 100;
