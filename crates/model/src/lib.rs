//! Internal to Akrida: its interface may change in any release.
//!
//! The values that all parts of Akrida share.
//!
//! Everything here is a function of its arguments: no clock, no socket, no disk and no source of randomness but a
//! seed that the caller passes in.
//!
//! - [`plan`]: how many users there are at an instant of plan time, and who owns them
//! - [`assignment`], [`stop_reason`]: a worker's part of a run, and why the run stops
//! - [`stats`]: what was measured, from one sample to merged statistics
//! - [`samples`]: single requests, kept as examples
//! - [`validity_limits`]: how much may disturb a run
//! - [`http`]: what scenarios and the HTTP client share
//! - [`bundle`], [`class_change`], [`chunks`]: a scenario as it is stored and sent
//! - [`script_rules`]: how a script that drives its own load is judged
//! - [`settings`]: the named settings of a run, and the capabilities of workers
//! - [`mod@layout`]: how types are written that later versions extend
//! - [`hooks`]: setup and teardown
//! - [`receiver`]: URLs and secrets of OTLP collectors and webhooks
//! - [`rows`]: leases of the rows of data files

pub mod assignment;
pub mod bundle;
pub mod chunks;
pub mod class_change;
pub mod hooks;
pub mod http;
pub mod ids;
pub mod layout;
pub mod limits;
pub mod observe;
pub mod plan;
pub mod receiver;
pub mod replay;
pub mod rows;
pub mod samples;
pub mod scenario_name;
pub mod script_rules;
pub mod settings;
pub mod side;
pub mod stats;
pub mod stop_reason;
pub mod validity_limits;
