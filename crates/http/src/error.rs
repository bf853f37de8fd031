//! The errors of requests, with texts that are keys of the error statistics: short and stable.

use std::time::Duration;
use std::{fmt, io};

use akrida_tls::fault;
use nix::errno::Errno;

use crate::{handshake_error, limits};

/// Why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HttpError {
    /// The name has no address.
    #[error("host not found: {0}")]
    HostNotFound(Box<str>),
    /// The proxy could not be used, or it refused.
    #[error("proxy: {0}")]
    Proxy(Box<str>),
    /// There is no own address of the target's kind, IPv4 or IPv6, to connect from.
    #[error("no source address of the target's address family")]
    NoSource,
    /// The host is not on the list of those that requests may go to.
    #[error("host not allowed: {0}")]
    NotAllowed(Box<str>),
    /// The server did not open a WebSocket.
    #[error("no WebSocket: status was {0}")]
    NoWebSocket(u16),
    /// What comes over a WebSocket, or opens it, breaks the protocol or is too long.
    #[error("invalid WebSocket message")]
    InvalidWebSocket,
    /// The server closed a WebSocket, with this code if it sent a Close frame.
    #[error("WebSocket closed by the server{}", .0.map(|code| format!(" (code {code})")).unwrap_or_default())]
    WebSocketClosed(Option<u16>),
    /// Nothing came over a WebSocket for so long after a ping.
    #[error("no pong within {0:?}")]
    NoPong(Duration),
    /// A pipelined WebSocket is too far ahead of its replies.
    #[error("more than {} pipelined messages await their `expect`", limits::WEBSOCKET_PENDING_REPLIES_MAX)]
    TooManyPendingReplies,
    /// The server broke an exchange over HTTP/2 off.
    #[error("HTTP/2: {0}")]
    Http2(Box<str>),
    /// The server reports that it did not process an HTTP/2 request, with this reason.
    #[error("HTTP/2: request refused ({0:?})")]
    RequestRefused(h2::Reason),
    /// The name servers gave no answer.
    #[error("name look-up failed: {0}")]
    LookupFailed(Box<str>),
    /// Nothing listens there.
    #[error("connection refused")]
    ConnectionRefused,
    /// The peer broke the connection off.
    #[error("connection reset by peer")]
    ConnectionReset,
    /// The peer closed the connection and had not sent a byte of the response.
    #[error("connection closed before the response")]
    ClosedBeforeResponse,
    /// No route leads there.
    #[error("host unreachable")]
    Unreachable,
    /// The kernel gave the connection up.
    #[error("connection timed out")]
    ConnectionTimedOut,
    /// The request's own timeout passed.
    #[error("timed out after {0:?}")]
    TimedOut(Duration),
    /// Connecting to a name with several addresses failed: why, and at which of them.
    #[error("{} at {}", .0.0, .0.1)]
    AtAddresses(Box<(Self, Box<str>)>),
    /// The TLS handshake failed.
    #[error("TLS handshake failed: {0}")]
    Tls(Box<str>),
    /// An `https` URL without TLS settings.
    #[error("https is not set up")]
    TlsNotSetUp,
    /// What came back is not HTTP.
    #[error("invalid HTTP response: {0}")]
    InvalidResponse(#[from] ResponseDefect),
    /// A valid response of a kind that this client cannot read.
    #[error("{0} is not supported")]
    Unsupported(&'static str),
    /// The connection ended within the response.
    #[error("response ended early")]
    EndedEarly,
    /// The body does not match its `Content-Encoding`.
    #[error("response body cannot be decoded")]
    UndecodableBody,
    /// An event of a stream, or a line of it, exceeds the limit.
    #[error("an event is longer than {} MiB", limits::EVENT_BYTES_MAX >> 20)]
    EventTooLong,
    /// More redirects than the request follows.
    #[error("more than {0} redirects")]
    TooManyRedirects(u32),
    /// A redirect to something that is no URL for HTTP.
    #[error("redirect to an invalid URL")]
    InvalidRedirect,
    /// The URL of the request cannot be used.
    #[error("invalid URL: {0}")]
    InvalidUrl(Box<str>),
    /// A header, method or other part of the request cannot be used.
    #[error("invalid request: {0}")]
    InvalidRequest(Box<str>),
    /// This machine, not the target, is at its limit.
    #[error("{0}")]
    Generator(GeneratorFault),
    /// Any other error of the network.
    #[error("network error: {0}")]
    Io(Box<str>),
}

/// What is invalid in a response. No text quotes the response, so that like failures are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResponseDefect {
    #[error("the status line does not start with HTTP/")]
    NotHttp,
    #[error("the server speaks TLS; use an https URL")]
    Tls,
    #[error("binary data instead of a status line; the server may speak only HTTP/2")]
    Binary,
    #[error("the version in the status line is not HTTP/1.0 or HTTP/1.1")]
    Version,
    #[error("the status code is not a number from 100 to 999")]
    StatusCode,
    #[error("header line without a colon")]
    HeaderWithoutColon,
    #[error("NUL byte in a header")]
    NulInHeader,
    #[error("headers are longer than {} KiB", limits::RESPONSE_HEAD_BYTES_MAX / 1024)]
    HeadTooLong,
    #[error("Content-Length is not a valid number")]
    ContentLength,
    #[error("conflicting Content-Length values")]
    ConflictingLengths,
    #[error("chunked is not the last Transfer-Encoding")]
    TransferEncoding,
    #[error("invalid chunk size line")]
    ChunkSize,
    #[error("a chunk does not end where its size says")]
    ChunkEnd,
    #[error("invalid or overlong trailers after the last chunk")]
    Trailers,
    #[error("status 101, but no upgrade was requested")]
    UnrequestedUpgrade,
    #[error("more than {} interim (1xx) responses", limits::INTERIM_RESPONSES_MAX)]
    TooManyInterim,
    #[error("malformed HTTP/2 frame or header")]
    Http2,
    #[error("awc rejects its status line or headers")]
    AwcHead,
    #[error("awc rejects the framing of its body")]
    AwcBody,
}

/// What the generator's machine ran out of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GeneratorFault {
    /// `EMFILE`
    FilesOfProcess,
    /// `ENFILE`
    FilesOfSystem,
    /// `EADDRNOTAVAIL`
    LocalPorts,
    /// `EADDRNOTAVAIL` for an address of our own to connect from.
    SourceAddress,
    /// `ENOBUFS`
    NetworkBuffers,
    /// `ENOMEM`
    Memory,
    /// The bodies that are being read have used up their share of the memory.
    BodyMemory,
}

impl GeneratorFault {
    /// A stable name for the statistics.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::FilesOfProcess => "too many open files in this process",
            Self::FilesOfSystem => "too many open files on this machine",
            Self::LocalPorts => "no local ports left",
            Self::SourceAddress => "source address is not one of this machine",
            Self::NetworkBuffers => "no network buffers left",
            Self::Memory => "no memory left for sockets",
            Self::BodyMemory => "no memory left for response bodies",
        }
    }

    /// What keeps an own address from being bound.
    #[must_use]
    pub fn of_bind(error: &io::Error) -> Option<Self> {
        match error.kind() {
            io::ErrorKind::AddrNotAvailable => Some(Self::SourceAddress),
            io::ErrorKind::AddrInUse => Some(Self::LocalPorts),
            _ => Self::from_error(error),
        }
    }

    /// Whether an error of the operating system is about this machine.
    #[must_use]
    pub fn from_error(error: &io::Error) -> Option<Self> {
        Some(match Errno::from_raw(error.raw_os_error()?) {
            Errno::EMFILE => Self::FilesOfProcess,
            Errno::ENFILE => Self::FilesOfSystem,
            Errno::EADDRNOTAVAIL => Self::LocalPorts,
            Errno::ENOBUFS => Self::NetworkBuffers,
            Errno::ENOMEM => Self::Memory,
            _ => return None,
        })
    }
}

impl fmt::Display for GeneratorFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl HttpError {
    /// The fault of this machine behind it, if there is one: then it is neither a request nor a failure.
    #[must_use]
    pub fn generator_fault(&self) -> Option<GeneratorFault> {
        match self {
            Self::Generator(fault) => Some(*fault),
            _ => None,
        }
    }

    /// Whether this machine is at its limit, so that the target is not to blame.
    #[must_use]
    pub fn is_generator_fault(&self) -> bool {
        self.generator_fault().is_some()
    }

    /// Whether the target did not answer in time.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        match self {
            Self::AtAddresses(named) => named.0.is_timeout(),
            _ => matches!(self, Self::TimedOut(_) | Self::ConnectionTimedOut | Self::NoPong(_)),
        }
    }

    /// Whether the peer ended the connection, as it may do with one that was idle.
    #[must_use]
    pub fn is_hang_up(&self) -> bool {
        matches!(self, Self::ConnectionReset | Self::ClosedBeforeResponse)
    }

    /// From an error of a socket.
    #[must_use]
    pub fn from_io(error: &io::Error) -> Self {
        if let Some(fault) = GeneratorFault::from_error(error) {
            return Self::Generator(fault);
        }
        match error.kind() {
            io::ErrorKind::ConnectionRefused => Self::ConnectionRefused,
            io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe | io::ErrorKind::ConnectionAborted => {
                Self::ConnectionReset
            }
            io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => Self::Unreachable,
            io::ErrorKind::TimedOut => Self::ConnectionTimedOut,
            io::ErrorKind::UnexpectedEof => Self::EndedEarly,
            _ => Self::Io(text_of(error).into()),
        }
    }

    /// Why an address is left whose handshakes do not end.
    pub(crate) fn stalled_handshake() -> Self {
        Self::Tls("timed out".into())
    }

    /// From an error of a handshake, which may hold an error of TLS inside.
    #[must_use]
    pub fn from_handshake(error: &io::Error) -> Self {
        match (fault::of_stream(error), error.kind()) {
            (Some(fault), _) => Self::Tls(handshake_error::describe(fault).into()),
            (None, io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset) => {
                Self::Tls(format!("connection closed by peer; {}", handshake_error::HANG_UP_CAUSE).into())
            }
            (None, _) => match Self::from_io(error) {
                fault @ Self::Generator(_) => fault,
                other => Self::Tls(other.to_string().into()),
            },
        }
    }
}

/// The operating system's text without the number that the standard library appends.
fn text_of(error: &io::Error) -> String {
    match (error.raw_os_error(), error.get_ref()) {
        (Some(code), _) => Errno::from_raw(code).desc().to_lowercase(),
        // A TLS error after the handshake: with TLS 1.3, a server verifies the client's certificate only then.
        // Use the library's text: HTTP/2 preserves nothing else, and both protocols must share a row in the statistics.
        (None, Some(inner)) if error.kind() == io::ErrorKind::InvalidData => inner.to_string(),
        (None, _) => error.kind().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use rustls::CertificateError;

    use super::*;

    #[test]
    fn limits_of_this_machine_are_told_from_failures_of_the_target() {
        for errno in [Errno::EMFILE, Errno::ENFILE, Errno::EADDRNOTAVAIL, Errno::ENOBUFS, Errno::ENOMEM] {
            let error = HttpError::from_io(&io::Error::from_raw_os_error(errno as i32));
            assert!(error.is_generator_fault(), "{errno}");
        }
        for errno in [Errno::ECONNREFUSED, Errno::ECONNRESET, Errno::EPIPE, Errno::EHOSTUNREACH, Errno::EACCES] {
            let error = HttpError::from_io(&io::Error::from_raw_os_error(errno as i32));
            assert!(!error.is_generator_fault(), "{errno}");
        }
    }

    #[test]
    fn texts_are_short_and_hold_no_address_or_number_of_the_system() {
        let text = |errno: Errno| HttpError::from_io(&io::Error::from_raw_os_error(errno as i32)).to_string();
        assert_eq!(text(Errno::ECONNREFUSED), "connection refused");
        assert_eq!(text(Errno::EPIPE), "connection reset by peer");
        assert_eq!(text(Errno::EACCES), "network error: permission denied");
        assert_eq!(HttpError::TimedOut(Duration::from_secs(60)).to_string(), "timed out after 60s");
        assert_eq!(HttpError::TimedOut(Duration::from_millis(300)).to_string(), "timed out after 300ms");
    }

    #[test]
    fn an_untrusted_certificate_says_so() {
        let tls = rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let error = HttpError::from_handshake(&io::Error::new(io::ErrorKind::InvalidData, tls));
        assert_eq!(error.to_string(), "TLS handshake failed: certificate not trusted");
    }

    #[test]
    fn a_server_that_wants_a_certificate_after_the_handshake_says_so() {
        let alert = rustls::Error::AlertReceived(rustls::AlertDescription::CertificateRequired);
        let error = HttpError::from_io(&io::Error::new(io::ErrorKind::InvalidData, alert));
        assert_eq!(error.to_string(), "network error: received fatal alert: CertificateRequired");
    }
}
