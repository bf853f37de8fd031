//! Internal to Akrida: its interface may change in any release.
//!
//! The actix actors of Akrida.
//!
//! - [`user`]: the user actor and the steps it runs
//! - [`engine`]: users on one arbiter per core, and the stats collectors
//! - [`worker`]: executes a worker's decisions
//! - [`coordinator`]: executes the leader's decisions
//! - [`master_side`]: the link of a host of master-side code
//! - [`clock`]: plan time on this machine

pub mod clock;
pub mod coordinator;
pub mod engine;
pub mod limits;
pub mod master_side;
pub mod user;
pub mod worker;
