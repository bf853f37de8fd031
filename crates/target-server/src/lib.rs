//! Internal to Akrida: its interface may change in any release.
//!
//! The built-in target: a small web server to run load against.
//!
//! It serves the demo, the tests and anyone who wants to see what Akrida reports when a server is slow, freezes or
//! fails. It counts every request that it received, so what a load generator claims can be compared with what
//! arrived. It runs on threads of its own and can run in the process that generates the load.
//!
//! - [`TargetOptions`], [`Latency`], [`Stall`], [`EventTiming`]: its behaviour
//! - [`start`], [`Target`]: running it
//! - [`Counts`]: what it received
//!
//! Every request but those to `/_count` and `/_reset` passes the gate, which receives the whole request, counts it and
//! responds as the options specify. For a WebSocket that is the opening request; its messages are answered at
//! once. The same port speaks HTTP/2 with prior knowledge, and on it gRPC (`shop.proto`).

mod access_log;
mod basics;
mod behaviour;
mod counts;
mod echo;
mod fixtures;
mod gate;
mod grpc;
mod http2;
mod latency;
mod limits;
mod options;
mod queue;
mod routes;
mod server;
mod shop;
mod stall;
mod streams;
mod upload;
mod websocket;

pub use counts::Counts;
pub use latency::{Latency, LatencyProblem};
pub use options::TargetOptions;
pub use server::{Target, start};
pub use stall::{Stall, StallProblem};
pub use streams::EventTiming;
