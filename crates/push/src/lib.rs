//! Internal to Akrida: its interface may change in any release.
//!
//! What Akrida sends to other systems unasked: a run's metrics by [`otlp`], and its events by [`webhook`]. Both are
//! made from a [`RunView`](akrida_results::view::RunView), away from the threads that generate load. [`pod_marks`]
//! tells Kubernetes which workers are in a run.

pub mod otlp;
pub mod pod_marks;
pub mod webhook;

/// The version of Akrida.
const VERSION: &str = env!("CARGO_PKG_VERSION");
