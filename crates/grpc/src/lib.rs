//! Internal to Akrida: its interface may change in any release.
//!
//! The gRPC client that generates load, on the HTTP/2 streams of `akrida-http`.
//!
//! - [`protos`], [`reflection`]: the descriptors of methods, from `.proto` files or from the server
//! - [`encode`], [`json`]: from the JSON form of a message to its bytes, and back
//! - [`head`], [`framing`], [`status`]: the protocol, without sockets
//! - [`call`]: one call of any kind, with its deadline and retries; `trace` shows it for `--debug-user`
//! - [`step`]: the step of scenario files

pub mod call;
mod descriptors;
mod early_end;
pub mod encode;
pub mod framing;
pub mod head;
pub mod json;
pub mod limits;
pub mod protos;
pub mod reflection;
pub mod status;
pub mod step;
mod trace;
mod unknown_any;

pub use prost_reflect::{MessageDescriptor, MethodDescriptor};

#[cfg(test)]
mod tests;
