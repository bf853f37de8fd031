//! The bounds that several parts keep, or that people meet. One that only its own file knows stands there, and the live
//! view, the target and the bridge to Locust have a file `limits` each.
//!
//! A bound that an operator may change is a default here and a key in the configuration.

mod access;
mod chunks;
mod client;
mod config;
mod link;
mod load;
mod monitoring;
mod raft;
mod run;
mod scenario;
mod state;
mod stats;
mod users;
mod web;

pub use self::raft::*;
pub use access::*;
pub use chunks::*;
pub use client::*;
pub use config::*;
pub use link::*;
pub use load::*;
pub use monitoring::*;
pub use run::*;
pub use scenario::*;
pub use state::*;
pub use stats::*;
pub use users::*;
pub use web::*;
