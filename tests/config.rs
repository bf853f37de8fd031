//! The configuration of masters and workers: from the text of a file to what holds.
#![allow(clippy::unwrap_used, reason = "tests")]

mod machine;

mod command;
mod documented;
mod never_panics;
mod problems;
mod reference;
mod resolve;
mod secrets;
mod shared;
mod shipped;
mod variables;
mod webhooks;
