//! What a user in another process does under `--debug-user`.

use akrida_model::http::route::base64_body;
use serde::Deserialize;

/// Something that the user does.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DebugEvent {
    /// `on_start`, a task or `on_stop` begins.
    Begin(String),
    /// A request of an HTTP client is over; one for each hop of a redirected one.
    Exchange(Box<Exchange>),
    /// Another client has reported a request of this type and name.
    Call(String),
    /// The outcome of a request.
    Sample {
        /// Its response time, if it has one.
        latency_us: Option<u64>,
        /// Why it failed, if it did.
        failure: Option<String>,
    },
    /// The user pauses.
    WaitUs(u64),
    /// The code writes to standard output.
    Print(#[serde(with = "base64_body")] Vec<u8>),
    /// The code has failed.
    Exception(String),
    /// The code has raised `StopUser`.
    StopUser,
    /// The code has interrupted its task set.
    Interrupt,
}

/// A request, and what came of it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Exchange {
    /// What was sent.
    pub request: Request,
    /// What was received.
    pub outcome: RequestOutcome,
    /// How long it took.
    pub times: Times,
}

/// An HTTP request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Request {
    /// Its URL, without credentials.
    pub url: String,
    /// Request line and headers.
    pub head: String,
    /// `None` without a body, and for one that is streamed.
    pub body: Option<Body>,
}

/// What came of a request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestOutcome {
    Response {
        /// Its status code.
        status: u16,
        headers: Vec<(String, String)>,
        /// `None` unless the client has read it.
        body: Option<Body>,
    },
    /// Why there is no response.
    Error(String),
}

/// The body of a request or a response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Body {
    /// Its first bytes.
    #[serde(with = "base64_body")]
    pub start: Vec<u8>,
    /// Whether it has more.
    pub is_truncated: bool,
}

/// The phases of an exchange, as far as they were measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Times {
    pub connect_us: Option<u64>,
    /// For the TLS handshake.
    pub tls_us: Option<u64>,
    pub first_byte_us: Option<u64>,
    pub total_us: Option<u64>,
}
