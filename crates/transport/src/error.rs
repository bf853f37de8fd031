//! The errors that end a link, or keep it from coming up.

use std::io;
use std::time::Duration;

use akrida_tls::fault;
use akrida_wire::body::BodyError;
use akrida_wire::excess::Excess;
use akrida_wire::frame::{FrameError, FrameKind};
use akrida_wire::handshake::HandshakeError;
use rustls::AlertDescription;

/// Why a link ended, or did not come up.
#[derive(Debug, thiserror::Error)]
pub(super) enum LinkError {
    #[error("{}", text_of(.0))]
    Io(#[from] io::Error),
    #[error("TLS handshake failed: {}", text_of(.0))]
    Tls(io::Error),
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Body(#[from] BodyError),
    #[error(transparent)]
    Excess(#[from] Excess),
    #[error(transparent)]
    Handshake(#[from] HandshakeError),
    #[error("the other side has closed the connection")]
    Closed,
    #[error("read timeout after {0:?}")]
    Silent(Duration),
    #[error("write timeout after {0:?}")]
    Stalled(Duration),
    #[error("no connection within {0:?}")]
    ConnectTimeout(Duration),
    #[error("the handshake took longer than {0:?}")]
    HandshakeTimeout(Duration),
    #[error("protocol {agreed} was agreed on, and a frame of protocol {version} came")]
    OtherVersion { agreed: u8, version: u8 },
    #[error("a frame of kind {0:?} is not allowed here")]
    NotAllowed(FrameKind),
    #[error("the name does not resolve to an address: {0}")]
    Unresolved(io::Error),
    #[error("every address of the name has a link already")]
    NoAddressLeft,
    #[error("the send queue is full")]
    TooSlow,
    #[error("the receiver has stopped")]
    ListenerGone,
    #[error("no random numbers from the system")]
    NoRandom,
    #[error("it was removed from the cluster")]
    Revoked,
    #[error("closed gracefully")]
    Finished,
    /// The worker repeats the handshake with a follower, to learn which cluster it belongs to.
    #[error("the master belongs to a cluster by now")]
    Founded,
}

impl LinkError {
    /// Whether the other host refused the connection because no process listens on the port.
    pub(super) fn is_refused(&self) -> bool {
        matches!(self, Self::Io(error) if error.kind() == io::ErrorKind::ConnectionRefused)
    }
}

/// The text of a network error. For TLS it names the side whose certificate is at fault, always in the same words: each
/// side logs a reason once, and reconnects every second.
fn text_of(error: &io::Error) -> String {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateRequired, CertificateRevoked, CertificateUnknown, UnknownCA,
        UnsupportedCertificate,
    };
    match fault::of_stream(error) {
        None => error.to_string(),
        Some(fault @ rustls::Error::InvalidCertificate(_)) => {
            format!("{}, that of the other side", fault::text(fault))
        }
        Some(rustls::Error::AlertReceived(
            alert @ (BadCertificate
            | CertificateExpired
            | CertificateRequired
            | CertificateRevoked
            | CertificateUnknown
            | UnknownCA
            | UnsupportedCertificate),
        )) => format!("the other side refuses the certificate of this one: {alert:?}"),
        Some(fault) => fault::text(fault),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rustls::CertificateError;
    use rustls::pki_types::UnixTime;

    use super::*;

    fn tls(error: rustls::Error) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, error)
    }

    #[test]
    fn an_expired_certificate_is_told_in_the_same_words_each_second() {
        let after = |seconds| {
            let time = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
            let not_after = UnixTime::since_unix_epoch(Duration::from_secs(1));
            let error = rustls::Error::InvalidCertificate(CertificateError::ExpiredContext { time, not_after });
            LinkError::Tls(tls(error)).to_string()
        };
        assert_eq!([after(2), after(3)], ["TLS handshake failed: certificate expired, that of the other side"; 2]);
    }

    #[test]
    fn whoever_has_the_refused_certificate_is_told_so() {
        // With TLS 1.3, a server verifies the client's certificate after the handshake.
        let error = LinkError::Io(tls(rustls::Error::AlertReceived(AlertDescription::CertificateExpired)));
        assert_eq!(error.to_string(), "the other side refuses the certificate of this one: CertificateExpired");
        let refused = LinkError::Io(io::Error::from_raw_os_error(nix::errno::Errno::ECONNREFUSED as i32));
        assert_eq!(refused.to_string(), "Connection refused (os error 111)");
    }
}
