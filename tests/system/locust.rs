//! Tests beside and with the real Locust.
#![allow(clippy::unwrap_used, reason = "tests")]

mod python_locust;
mod shape;
mod tcp_balancer;

mod api;
mod client_options;
mod debug_user;
mod extended;
mod extensions;
mod from_the_browser;
mod locustfiles;
mod locustfiles_on_cluster;
mod native_client;
mod on_one_machine;
mod projects;
mod samples;
