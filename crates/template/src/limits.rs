//! The limits and timers of this crate.

/// Code of one expression of a template, or of all its statements, strings aside.
pub const TEMPLATE_CODE_BYTES_MAX: usize = 1_024;

/// Instructions that one template may take each time it is rendered.
pub const TEMPLATE_INSTRUCTIONS_MAX: u64 = 1_000_000;
