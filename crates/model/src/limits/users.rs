//! Bounds and time-outs of users: their requests, connections and responses.

use std::time::Duration;

/// Time-out of one HTTP request unless the scenario says otherwise.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Redirects that one request follows unless the scenario says otherwise.
pub const REDIRECTS_MAX: u32 = 30;

/// Messages of a WebSocket that are kept until they are asked for; beyond it nothing is read.
pub const WEBSOCKET_MESSAGES_KEPT_MAX: usize = 1_024;

/// How long a user waits for the other side to close a WebSocket.
pub const WEBSOCKET_CLOSE_WAIT: Duration = Duration::from_secs(1);

/// Longest age that a scenario may allow a connection.
pub const CONNECTION_AGE_MAX: Duration = Duration::from_secs(10 * 365 * 86_400);

/// Source addresses of one user class.
pub const SOURCES_MAX: usize = 4_096;

/// Bytes of a response body kept for checks and extractions; the rest is read, counted and dropped.
pub const BODY_KEPT_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Length of the head of a response, and of the trailers behind a chunked body.
pub const RESPONSE_HEAD_BYTES_MAX: usize = 64 * 1024;

/// Headers of one response.
pub const RESPONSE_HEADERS_MAX: usize = 96;

/// Cookies of one server that a user keeps: as many as browsers do.
pub const COOKIES_OF_SERVER_MAX: usize = 180;

/// Interim responses (1xx) to one request.
pub const INTERIM_RESPONSES_MAX: u32 = 16;

/// Length of the line before a chunk: its size and extensions.
pub const CHUNK_LINE_BYTES_MAX: usize = 4_096;

/// Time that requests in flight get to end once their user was told to stop without a stop time-out.
pub const STOP_GRACE: Duration = Duration::from_secs(1);

/// Servers to which one user keeps an idle connection unless the configuration says otherwise.
pub const IDLE_SERVERS_MAX: usize = 8;

/// Names whose addresses an arbiter remembers unless the configuration says otherwise; with one more it starts anew.
pub const RESOLVED_NAMES_MAX: usize = 1_024;

/// Mean pause of a user whose request this machine could not make (no file handles, no ports).
pub const GENERATOR_FAULT_PAUSE: Duration = Duration::from_millis(100);

/// Pause before a user starts again whose code has panicked.
pub const PANIC_PAUSE: Duration = Duration::from_secs(1);
