//! Users: one actix actor each, with its own connection, cookies and variables.
//!
//! - [`context`]: what the users of one arbiter share
//! - [`program`], `request_program`, `request_body` and `websocket_program`: the scenario as the users of one arbiter run
//!   it, compiled once
//! - [`actor`]: a user from its start to its end; `stop` tells it to end
//! - `runner`, `steps`, `request`, `parallel`, `websocket`: what it does in between; `session` is what it remembers,
//!   `variables` what templates see of that
//! - [`step_kinds`]: kinds of steps that are one module each, such as gRPC
//! - [`dispatcher`]: where the arrivals of an open model meet the users that serve them
//! - [`iterations`]: what users take turns from when their load counts iterations
//! - [`permit`]: until when requests may be sent
//! - `held_rows`: the rows of data files that a user has; [`row_link`]: how more are requested
//! - [`exhausted`]: the end of a run that has nothing left to do
//! - [`native`]: users that are code of the program; `recording` is what their requests share with those of steps
//! - `exchanges`: requests as samples and the request log see them
//! - [`remote`]: users of an open model whose code runs in another process
//! - `tasks`, `wait`: which task is next and when, as pure functions
//! - [`functions`]: what templates may call
//! - [`metrics`]: records custom metrics
//! - [`hook`]: a setup, a refresh or a teardown; [`setup_values`]: what they share with users
//! - `stream`, `stream_step`: responses that are read as events
//! - [`watched`]: the life of a user that is debugged

pub mod actor;
pub mod context;
pub mod dispatcher;
mod exchanges;
pub mod exhausted;
pub mod functions;
mod held_rows;
pub mod hook;
mod in_flight;
pub mod iterations;
pub mod metrics;
pub mod native;
mod parallel;
pub mod permit;
pub mod program;
mod recording;
pub mod remote;
mod request;
mod request_body;
mod request_program;
pub mod row_link;
mod runner;
pub mod seeds;
mod session;
pub mod setup_values;
pub mod step_kinds;
mod steps;
mod stop;
mod stream;
mod stream_step;
mod tasks;
mod timing;
mod variables;
mod wait;
pub mod watched;
mod websocket;
mod websocket_program;
