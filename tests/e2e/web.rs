//! The web port of a master and its client, over real sockets, with a stand-in for the master behind it.
#![allow(clippy::unwrap_used, reason = "tests")]

mod fake_master;
mod fake_scenario;
mod served_master;

mod client;
mod cluster_run;
mod custom_routes;
mod documents;
mod feed;
mod forwarding;
mod health;
mod keys;
mod locust;
mod login;
mod methods;
mod openapi;
mod refusals;
mod scenario;
