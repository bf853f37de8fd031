//! Sends and records requests, for the steps of a scenario and for users in Rust.

pub(crate) mod completion;
pub(crate) mod exchanges;
pub(crate) mod in_flight;
pub(crate) mod measure;
pub(crate) mod parallel;
pub(crate) mod recording;
pub(crate) mod stream;
pub(crate) mod timing;
