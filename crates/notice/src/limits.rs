//! The limits of notices.

/// Different notices of one code that are kept apart. Further ones are counted together.
pub const NOTICES_PER_CODE_MAX: usize = 16;

/// Codes of one collection: more than the table has, since later releases add some.
pub const CODES_MAX: usize = 256;

/// Characters of a code.
pub const CODE_CHARS_MAX: usize = 64;

/// Values of `--accept-gap`, and of `--fail-on`, in one run.
pub const SELECTORS_MAX: usize = 200;
