//! Internal to Akrida: its interface may change in any release.
//!
//! Wires the parts of a master and of a worker together.
//!
//! - [`master`], [`worker`]: the nodes of a cluster, or both in one process for a run on one machine with the web UI
//! - [`role`]: what each is started with
//! - [`web_parts`]: what the web port of a master needs from other crates

mod certificates;
mod hangup;
pub mod limits;
mod link_security;
pub mod master;
mod monitoring;
mod node_start;
pub mod role;
mod start_file;
pub mod web_parts;
pub mod worker;
