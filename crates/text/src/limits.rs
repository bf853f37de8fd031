//! The limits of texts from outside.

/// Characters of a reason that others give: a worker that takes no part in a run, or a caller that ends a connection.
pub const REASON_CHARS_MAX: usize = 1_000;

/// Characters of a reason of several lines, such as the traceback of a worker that cannot run a locustfile.
pub const EXCERPT_CHARS_MAX: usize = 3_000;
