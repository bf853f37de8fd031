//! The HTTP clients over real sockets.

#![allow(clippy::unwrap_used, reason = "tests")]

mod certificates;
mod http2;
mod http_conformance;
