//! Tests with other real programs: nginx, HAProxy, Chromium, Locust, Prometheus, Helm. None needs root.

mod deployment;
mod documentation;
mod http2;
mod load_balancers;
mod locust;
mod operations;
mod proxy;
mod test_servers;
mod truth;
mod ui;
