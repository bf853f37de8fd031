//! Groups of replicas in simulated time.

#![allow(clippy::unwrap_used, reason = "tests")]

mod replica_bootstrap;
mod replica_cluster;
