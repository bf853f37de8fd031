//! The limits and timers of this crate.

use std::time::Duration;

/// Messages of a WebSocket that are kept until they are asked for; beyond it nothing is read.
pub const WEBSOCKET_MESSAGES_KEPT_MAX: usize = 1_024;

/// Messages of a WebSocket whose time of sending is kept for their replies.
pub const WEBSOCKET_PENDING_REPLIES_MAX: usize = 1_024;

/// How long a user waits for the other side to close a WebSocket.
pub const WEBSOCKET_CLOSE_WAIT: Duration = Duration::from_secs(1);

/// Bytes of a response body kept for checks and extractions; the rest is read, counted and dropped.
pub const BODY_KEPT_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Bytes of one event of a stream, and of one line.
pub const EVENT_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Bytes of a response that a raw connection reads before it waits for its caller to take them.
pub const RAW_PIECE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Length of the head of a response, and of the trailers behind a chunked body: as in curl.
pub const RESPONSE_HEAD_BYTES_MAX: usize = 300 * 1024;

/// Members of a gzip body, or frames of a Zstandard one; with more, the body counts as truncated.
pub const COMPRESSED_FRAMES_MAX: usize = 16_384;

/// The window that RFC 9659 allows Zstandard in HTTP. A body within the limit is decoded with a larger one, too.
pub const ZSTD_WINDOW_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Retries of a request that the server did not process.
pub const RETRIES_MAX: u32 = 3;

/// How much later than a round trip after the request the end of a connection can still be a keep-alive race.
pub const KEEP_ALIVE_RACE_MARGIN: Duration = Duration::from_millis(250);

/// How much longer than a round trip a reset is awaited after the server has closed without a response.
pub const RESET_MARGIN: Duration = Duration::from_millis(100);

/// The longest estimate of a round trip. A slower connect has waited for something else.
pub const ROUND_TRIP_MAX: Duration = Duration::from_millis(500);

/// The idle time from which a server's keep-alive timeout can explain that it closes a connection.
pub const IDLE_TIMEOUT_MIN: Duration = Duration::from_millis(500);

/// Cookies that are taken from one response.
pub const COOKIES_OF_RESPONSE_MAX: usize = 1_024;

/// Cookies of one server that a user keeps: as many as browsers do.
pub const COOKIES_OF_SERVER_MAX: usize = 180;

/// Interim responses (1xx) to one request.
pub const INTERIM_RESPONSES_MAX: u32 = 16;

/// Length of the line before a chunk: its size and extensions.
pub const CHUNK_LINE_BYTES_MAX: usize = 4_096;

/// Default number of servers to which one user keeps an idle connection.
pub const IDLE_SERVERS_MAX: usize = 8;

/// Default number of names in an arbiter's DNS cache. One more clears the cache.
pub const RESOLVED_NAMES_MAX: usize = 1_024;

/// Names with several addresses whose routes an arbiter remembers.
pub const ROUTED_NAMES_MAX: usize = 1_024;

/// Pairs of a server address and a source address over which arrivals are spread; with more, only the former count.
pub const BALANCED_ROUTES_MAX: usize = 64;

/// How long a connection attempt is alone before the next address is tried too: at least, and at most (RFC 8305).
pub const ATTEMPT_DELAY_MIN: Duration = Duration::from_millis(250);
pub const ATTEMPT_DELAY_MAX: Duration = Duration::from_secs(2);

/// Attempts of one connection that wait at a time. The oldest makes room for the next.
pub const ATTEMPTS_PENDING_MAX: usize = 4;

/// How long an address is left after a failed connect.
pub const ADDRESS_RETRY_AFTER: Duration = Duration::from_secs(10);

/// Handshakes that fail in a row before their address is left. Sporadic failures are results of the test.
pub const FAILED_HANDSHAKES_MAX: u64 = 3;

/// How often an address is recorded as left while it is.
pub const LEFT_REPEATED_AFTER: Duration = Duration::from_millis(100);

/// Addresses that an error names.
pub const ADDRESSES_NAMED_MAX: usize = 8;

/// TLS sessions that a user keeps. rustls takes eight for each server.
pub const TLS_SESSIONS_MAX: usize = 128;

/// Streams that are opened before the server has stated its limit, as in browsers.
pub const STREAMS_ASSUMED_MAX: usize = 100;
