//! Akrida: load tests in Locust's workflow.
//!
//! As a program it runs scenario files. As a library it runs users that are written in Rust: a type for each kind of
//! user, async functions for its tasks, and any protocol. Command line, reports and validity are the same.
//!
//! ```no_run
//! use akrida::prelude::*;
//!
//! struct Shopper {
//!     token: String,
//! }
//!
//! impl User for Shopper {
//!     fn describe() -> UserDescription<Self> {
//!         UserDescription::new("Shopper")
//!             .weight(3)
//!             .wait_time(wait::between(Duration::from_secs(1), Duration::from_secs(5)))
//!             .task("browse", 3, Self::browse)
//!             .tagged_task("buy", 1, ["checkout"], Self::buy)
//!     }
//!
//!     async fn start(context: &mut UserContext) -> TaskResult<Self> {
//!         let login = context.http().post("/login").form([("username", "ann"), ("password", "secret")]).send().await?;
//!         let token = login.header("x-token").ok_or_else(|| TaskError::new("no token"))?.to_owned();
//!         Ok(Self { token })
//!     }
//! }
//!
//! impl Shopper {
//!     async fn browse(&mut self, context: &mut UserContext) -> TaskResult {
//!         let product = context.random().u32(1..1_000);
//!         context.http().get(format!("/products/{product}")).name("/products/[id]").send().await?;
//!         Ok(())
//!     }
//!
//!     async fn buy(&mut self, context: &mut UserContext) -> TaskResult {
//!         context.http().post("/cart").bearer_auth(&self.token).body("7").expect_status(201).send().await?;
//!         Ok(())
//!     }
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     akrida::App::new().user::<Shopper>().host("http://127.0.0.1:8000").main()
//! }
//! ```
//!
//! Everything that a test needs is in [`prelude`]. The other modules are the parts of the `akrida` command; they are
//! public for its own tests and may change at any time.

#![warn(missing_docs)]

mod app;
pub mod cli;
mod commands;
pub use akrida_run::debug_user;
pub mod init;
mod program;
mod stale_reports;
mod summaries;

pub use akrida_api as api;
pub use akrida_client as client;
pub use akrida_config as config;
pub use akrida_doctor as doctor;
pub use akrida_report as report;
pub use akrida_report::live;
pub use akrida_storage as raft;
pub use akrida_target_server as target;
pub use akrida_telemetry::{logging, monitoring};
pub use akrida_web as web;

pub use app::App;
pub use program::main;

/// Paths that programs written for 0.1.0 may use.
pub mod compose {
    pub use akrida_node::web_parts;

    pub use crate::{App, main};
}

/// What a test in Rust needs: `use akrida::prelude::*;`.
pub mod prelude {
    pub use std::time::Duration;

    pub use akrida_http::events::StreamEvent;
    pub use akrida_model::http::StreamFormat;
    pub use akrida_users::native::description::UserDescription;
    pub use akrida_users::native::error::{TaskError, TaskResult};
    pub use akrida_users::native::grpc::{
        GrpcCode, GrpcMessage, GrpcReply, GrpcRequest, GrpcStream, ProtoError, Protos,
    };
    pub use akrida_users::native::http::stream::EventStream;
    pub use akrida_users::native::http::{Http, HttpRequest};
    pub use akrida_users::native::response::Response;
    pub use akrida_users::native::rows::DataRow;
    pub use akrida_users::native::sample::{Content, Sample};
    pub use akrida_users::native::{User, UserContext, wait};
    pub use akrida_users::steps::metrics::MetricValue;

    pub use crate::App;
}
