//! The messages between Locust's masters and workers: arrays of type, data and node id in MessagePack.
//!
//! - [`from_worker`]: what workers say
//! - [`to_worker`]: what masters say
//! - [`relayed`]: what a bridge and master-side code say to each other

pub mod from_worker;
pub mod relayed;
pub mod to_worker;

#[cfg(test)]
mod boomer_tests;
