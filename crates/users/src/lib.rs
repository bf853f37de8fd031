//! Internal to Akrida: its interface may change in any release.
//!
//! Users: one actix actor each, with its own connection, cookies and variables.
//!
//! - [`shared`], [`clock`]: what the users of an arbiter or a process have in common
//! - [`session`]: what one user remembers
//! - `runner`: a user at work, to which the following add methods
//! - `protocols`: sends and records requests, for steps and for code
//! - [`steps`]: compiles and interprets a scenario; [`native`]: users in Rust
//! - [`lifecycle`]: a user or a hook from its start to its end

pub mod auth;
pub mod clock;
mod flow;
pub mod lifecycle;
pub mod limits;
pub mod native;
mod protocols;
mod runner;
pub mod session;
pub mod shared;
pub mod steps;
