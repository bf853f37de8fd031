//! Internal to Akrida: its interface may change in any release.
//!
//! A run from its options to its exit code, the same on one machine and on a cluster.
//!
//! - [`options`], [`option_problem`]: what was asked for, checked
//! - [`runnable`]: the scenario, from a file ([`scenario_file`], [`bundle_file`]), a [`locustfile`] or a program
//!   ([`program_users`])
//! - [`run_spec`], [`http_setup`]: the run that is made of it, and how its users connect
//! - [`local_run`]: a headless run on this machine
//! - [`follow`], [`outputs`], [`outcome`]: show a run of a [`run_group`], write its files, and evaluate it

pub mod awaited_workers;
pub mod bundle_file;
pub mod follow;
pub mod hangup;
pub mod http_setup;
pub mod limits;
pub mod local_run;
pub mod locustfile;
pub mod logging;
pub mod open_model;
pub mod option_problem;
pub mod options;
pub mod outcome;
pub mod outputs;
pub mod program_users;
mod progress;
pub mod recipe;
pub mod run_group;
pub mod run_spec;
pub mod runnable;
pub mod scenario_file;
mod standalone;
