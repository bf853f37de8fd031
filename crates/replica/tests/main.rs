//! Groups of replicas in simulated time.

#![allow(clippy::unwrap_used, reason = "tests")]

mod replica_cluster;
mod replica_formation;
