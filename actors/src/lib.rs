//! Internal to Akrida: its interface may change in any release.
//!
//! The actix actors of a worker.
//!
//! - [`user`]: the user actor and the steps it runs
//! - [`engine`]: users on one arbiter per core, and the stats collectors
//! - [`worker`]: executes a worker's decisions
//! - [`clock`]: plan time on this machine

pub mod clock;
pub mod engine;
pub mod limits;
pub mod user;
pub mod worker;
