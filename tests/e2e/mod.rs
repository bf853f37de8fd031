//! Tests that need the binary, loopback and common tools (curl, openssl, Python): no other server, and no root.

mod allowed_hosts;
pub(crate) mod bad_peers;
pub(crate) mod broken_outputs;
mod cli;
mod cluster;
mod cluster_files;
mod cluster_members;
mod cluster_restore;
mod debug_user;
mod demo;
mod drills;
mod feed;
mod feeders;
mod fuzz_corpus;
mod host_login;
mod hostile_target;
mod live_terminal;
mod login;
mod native;
mod one_machine;
mod open_model;
mod raft;
mod roles;
mod scenarios;
mod target;
mod thresholds;
mod web;
