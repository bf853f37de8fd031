//! The values of variables: how they are read from JSON, written as JSON and compared, without losing a digit.

pub(crate) mod compare;
pub mod json;
pub(crate) mod number;
