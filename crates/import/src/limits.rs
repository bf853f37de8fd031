//! The limits and timers of this crate.

/// Size of a file of another tool that is imported. Recordings of browsers hold all that they got.
pub const IMPORT_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// The other files that the `$ref`s of an OpenAPI description name, and their size together.
pub const REFERENCED_FILES_MAX: usize = 10_000;
/// See [`REFERENCED_FILES_MAX`].
pub const REFERENCED_BYTES_MAX: usize = 256 * 1024 * 1024;
