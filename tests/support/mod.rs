//! Servers and a client for the tests that need real sockets.

#![allow(unreachable_pub, reason = "tests are no library")]

pub mod akrida;
pub mod bad_server;
pub mod balancer;
pub mod browser;
pub mod certificates;
pub mod cluster;
pub mod echo_worker;
pub mod example;
pub mod feed;
pub mod host;
mod late_wire;
pub mod network;
pub mod nginx;
pub mod nginx_exporter;
pub mod prometheus;
pub mod raw_http;
pub mod receiver;
pub mod relaunch;
pub mod site;
pub mod target;
pub mod terminal;
pub mod tinyproxy;
pub mod tls_http;
pub mod unread;
pub mod waiting;
pub mod with_pages;
