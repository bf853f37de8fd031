//! ZeroMQ as far as a Locust master needs it: a ROUTER socket that DEALER sockets connect to.
//!
//! - [`frame`]: the bytes, as pure functions
//! - [`router`]: the socket

pub mod frame;
pub mod router;
