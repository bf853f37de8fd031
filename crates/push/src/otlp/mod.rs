//! `--otlp`: exports a run's metrics by OTLP/HTTP in protobuf.

mod config;
mod delta;
mod exporter;
mod metrics;
mod proto;
mod timeline;

pub use config::{InvalidVariable, Otlp, OtlpConfig};
pub use exporter::Exporter;
