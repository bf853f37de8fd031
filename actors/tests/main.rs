//! Actors over real sockets.

#![allow(clippy::unwrap_used, reason = "tests")]

mod arrivals;
mod coordinator;
mod engine;
mod exchanges;
mod feeders;
mod master_side;
mod native;
mod support;
mod tls;
mod unauthorized;
mod users;
mod websockets;
mod worker;
