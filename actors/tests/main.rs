//! Actors over real sockets.

#![allow(clippy::unwrap_used, reason = "tests")]

mod arrivals;
mod engine;
mod exchanges;
mod feeders;
mod ledger;
mod master_side;
mod metrics;
mod native;
mod parallel;
mod request_headers;
mod streams;
mod support;
mod templated_wait;
mod tls;
mod unauthorized;
mod users;
mod websockets;
mod worker;
