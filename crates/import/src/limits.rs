//! The limits and timers of this crate.

/// Size of a file of another tool that is imported. Recordings of browsers hold all that they got.
pub const IMPORT_BYTES_MAX: usize = 1024 * 1024 * 1024;
