//! Internal to Akrida: its interface may change in any release.
//!
//! A run from its options to its exit code, the same on one machine and on a cluster.
//!
//! - [`kinds`]: the kinds of test
//! - [`run_spec`]: the run that is made of a test and its options; [`start_notices`]: what is said before it
//! - [`hosting`], [`own_file`]: who runs its master-side code
//! - [`local_run`]: a headless run on this machine; [`debug_user`]: one user alone
//! - [`follow`], [`outputs`], [`conclusion`]: show a run of a [`run_group`], write its files, and evaluate it

pub mod awaited_workers;
mod changed_entries;
pub mod conclusion;
pub mod debug_user;
pub mod follow;
pub mod hangup;
pub mod hosting;
pub mod kinds;
pub mod local_run;
pub mod locust_log;
pub mod open_model;
pub mod outcome;
pub mod outputs;
pub mod own_file;
mod pairing;
mod progress;
mod proxy_variables;
pub mod recipe;
pub mod run_group;
pub mod run_spec;
pub mod secret_parts;
mod standalone;
pub mod start_notices;
