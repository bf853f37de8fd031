//! Tests with other real programs: nginx, HAProxy, Chromium, Locust, Prometheus, Helm. None needs root.

mod awc;
mod clocks;
pub(crate) mod deployment;
mod destinations;
pub(crate) mod documentation;
mod forms;
mod grpc;
mod http2;
pub(crate) mod load_balancers;
mod locust;
mod operations;
mod postman;
mod proxy;
mod push;
mod test_servers;
mod truth;
pub(crate) mod ui;
