//! Internal to Akrida: its interface may change in any release.
//!
//! One HTTP client a user, behind one interface.
//!
//! - [`request`] and [`response`]: what goes out and what comes back; [`header_name`]: names as they were written
//! - [`client`]: what every implementation shares: timeout, redirects, cookies, repeats on a dead connection
//! - [`transport`]: the interface of an implementation, which does one exchange; there are two, checked against the
//!   same rules: [`lean`] and [`awc_client`]
//! - [`last_hop`]: what was sent in the end, for samples
//! - [`meter`]: phases of connections and what went over the wire
//! - [`allowed_hosts`]: where requests may go
//! - [`authenticator`]: credentials for each hop of a redirect
//! - [`network`], [`connect`], [`stream`], [`connection`]: connections
//! - [`http2`]: HTTP/2, and its [duplex streams](http2::duplex) for gRPC
//! - [`websocket`]: WebSockets, on connections of their own
//! - [`events`]: responses that are read as server-sent events or NDJSON
//! - [`proxy`]: tunnels through a proxy
//! - [`raw`]: connections for callers that render and parse HTTP themselves
//! - [`counts`]: what all clients of the process have done, for monitoring
//! - [`open_connections`]: how many there are, for monitoring
//! - [`dns`]: how a name becomes an address; [`pinned_addresses`]: names that are not looked up
//! - [`observe`]: events of a watched user, for people who debug a scenario
//!
//! # What counts as an exchange
//! An exchange is a request that was **written in full**: its last byte went into the kernel's socket (over TLS: into
//! the session that was flushed into it), and then it was answered, failed or timed out. So a refused or interrupted
//! connection attempt, a failed handshake and a write that broke off are no exchanges; a reset after the last byte, an
//! answer that is no HTTP and a timeout while waiting are. Every redirect is one more.
//!
//! A server may answer before it has the whole request, and refuse the rest: with 401, or with 413 for its length. It
//! logs that, so a request that it began to answer is an exchange, too.
//!
//! A server that closes an idle connection while the next request is on its way never reads that request, although it
//! was written in full. Therefore an idle connection is asked for a pending end of stream right before it is used again
//! ([`stream`]), which leaves a window of one round trip; within it the retried request counts twice.
//!
//! Over HTTP/2 a request is written in full when its last frame was handed to the connection. A request that the server
//! reports as unprocessed (GOAWAY, or a refused stream) counts as not sent.

pub mod allowed_hosts;
pub mod authenticator;
pub mod awc_client;
mod body_budget;
pub mod client;
pub mod connect;
pub mod connection;
mod cookie_date;
pub mod cookies;
pub mod counts;
mod decompress;
pub mod destination;
pub mod dns;
pub mod error;
pub mod events;
mod handshake_error;
pub mod header_name;
pub mod http2;
mod http2_pool;
pub mod last_hop;
pub mod lean;
pub mod limits;
pub mod meter;
pub mod network;
pub mod observe;
pub mod offline;
pub mod open_connections;
pub mod pinned_addresses;
pub mod proxy;
pub mod raw;
pub mod redirect;
pub mod request;
pub mod request_body;
pub mod response;
mod retry;
mod route_table;
mod routes;
pub mod stream;
pub mod target;
pub mod transport;
mod unix_socket;
pub mod watchdog;
pub mod websocket;

use std::sync::Arc;

pub use actix_http::Method;
pub use actix_http::header::HeaderValue;
use akrida_model::http::dns::DnsPolicy;
use allowed_hosts::AllowedHost;
pub use decompress::decompress_whole;
use dns::KnownAddresses;
pub use header_name::HeaderName;
use pinned_addresses::PinnedAddresses;

/// The `User-Agent` of requests that name none.
pub const USER_AGENT: &str = concat!("akrida/", env!("CARGO_PKG_VERSION"));

/// How users connect. The same for all arbiters of a process.
#[derive(Clone, Debug, Default)]
pub struct HttpOptions {
    /// TLS settings, built by [`akrida_tls::client::build`]; without them an `https` URL is a failure.
    pub tls: Option<Arc<rustls::ClientConfig>>,
    /// When names are resolved. Overrides the rules of every user class.
    pub dns: Option<DnsPolicy>,
    /// Addresses that were looked up before the start, by [`dns::look_up_all`].
    pub addresses: KnownAddresses,
    /// The hosts that requests may go to; any if there is no list.
    pub allowed: Option<Arc<[AllowedHost]>>,
    /// Servers whose addresses are given.
    pub pinned: Arc<[PinnedAddresses]>,
    /// The Unix socket that every connection goes to. Overrides the rules of every user class.
    pub unix_socket: Option<Arc<str>>,
    /// How much is kept for later.
    pub kept: KeptMax,
    /// Whether the servers that users connect to are recorded.
    pub lists_destinations: bool,
}

/// How much is kept for later requests, at most; each is at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeptMax {
    /// Servers to which one user keeps an idle connection.
    pub idle_servers: usize,
    /// Names whose addresses one arbiter remembers.
    pub names: usize,
}

impl Default for KeptMax {
    fn default() -> Self {
        Self { idle_servers: limits::IDLE_SERVERS_MAX, names: limits::RESOLVED_NAMES_MAX }
    }
}
