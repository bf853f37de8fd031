//! What scenarios and the HTTP client share.

pub mod coding;
pub mod connection;
pub mod dns;
pub mod headers;
pub mod route;

/// How the body of a response is divided into events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StreamFormat {
    /// Server-sent events.
    Sse,
    /// A JSON value on each line.
    Ndjson,
}
