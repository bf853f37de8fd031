//! Links of masters and workers over real sockets.

#![allow(clippy::unwrap_used, reason = "tests")]

mod link_support;
mod links_chunks;
mod links_peers;
mod links_protocols;
mod links_strangers;
mod links_tls;
mod links_workers;
