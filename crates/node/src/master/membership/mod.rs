//! Who the masters are, and how that changes.

pub(crate) mod changes;
pub(crate) mod members;
