//! The messages between Locust's masters and workers: arrays of type, data and node id in MessagePack.
//!
//! - [`from_worker`]: messages that workers send
//! - [`to_worker`]: messages that masters send
//! - [`relayed`]: messages between a bridge and master-side code

pub mod evidence;
pub mod from_worker;
pub mod relayed;
pub mod to_worker;

#[cfg(test)]
mod boomer_tests;
