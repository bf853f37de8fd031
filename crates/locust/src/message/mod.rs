//! The messages between Locust's masters and workers: arrays of type, data and node id in MessagePack.
//!
//! - [`from_worker`]: what workers say
//! - [`to_worker`]: what masters say

pub mod from_worker;
pub mod to_worker;

#[cfg(test)]
mod boomer_tests;
