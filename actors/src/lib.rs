//! Internal to Akrida: its interface may change in any release.
//!
//! The actix actors of a worker.
//!
//! - [`engine`]: users on one arbiter per core, and the stats collectors
//! - [`worker`]: executes a worker's decisions

pub mod engine;
pub mod limits;
pub mod observer;
pub mod worker;
