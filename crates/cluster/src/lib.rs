//! Internal to Akrida: its interface may change in any release.
//!
//! The decisions of masters and workers, and the messages between them.
//!
//! Everything here is a function of its arguments. The actors and the simulator are shells around it.
//!
//! - [`coordinator`]: the leader's decisions
//! - [`master`]: a master's copy of the state, and its part as the leader
//! - [`wiring`]: connects a master with its log and its workers
//! - [`membership`]: the steps of adding, removing and replacing masters
//! - [`autostart`]: starts the configured autostart run exactly once
//! - [`master_side`]: the host of a run's master-side code, and its message streams with workers
//! - [`chunks`]: replicates large data files
//! - [`exit`]: the exit codes of the program
//! - [`worker`]: a worker's decisions

pub mod autostart;
pub mod chunks;
pub mod coordinator;
pub mod exit;
#[cfg(test)]
mod fixtures;
pub mod limits;
pub mod master;
pub mod master_side;
pub mod membership;
pub mod peer_clocks;
pub mod schedules;
pub mod wiring;
pub mod worker;
