//! The values of variables: how they are read from JSON, written as JSON and compared, without losing a digit.

pub mod compare;
pub mod json;
pub mod number;
