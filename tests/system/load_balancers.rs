//! The shipped configurations of Nginx and HAProxy, in a real Nginx and a real HAProxy.
#![allow(clippy::unwrap_used, reason = "tests")]

mod stand_in;

pub(crate) mod configuration;
pub(crate) mod failover;
mod hosting;
mod repeating;
