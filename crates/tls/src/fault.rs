//! Describes a TLS error with stable text, without times, names or numbers. The text can thus be a statistics key, and
//! a logger can recognize a reason that it has logged already.

use std::io;

use rustls::{CertificateError, Error};

/// The error of TLS that a stream over it failed with.
#[must_use]
pub fn of_stream(error: &io::Error) -> Option<&Error> {
    error.get_ref().and_then(|inner| inner.downcast_ref::<Error>())
}

/// What is wrong. A certificate is that of the peer.
#[must_use]
pub fn text(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(reason) => match reason {
            // The last one is that of a certificate that its server has made itself, as an authority.
            CertificateError::UnknownIssuer | CertificateError::BadSignature | CertificateError::Other(_) => {
                "certificate not trusted".to_owned()
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => "certificate expired".to_owned(),
            CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                "certificate not valid yet".to_owned()
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                "certificate is for another name".to_owned()
            }
            CertificateError::Revoked => "certificate revoked".to_owned(),
            _ => "certificate invalid".to_owned(),
        },
        Error::AlertReceived(alert) => format!("peer sent alert {alert:?}"),
        Error::InvalidMessage(_) => "peer does not speak TLS".to_owned(),
        Error::PeerIncompatible(_) => "peer is incompatible".to_owned(),
        _ => "protocol error".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rustls::pki_types::UnixTime;

    use super::*;

    #[test]
    fn an_expired_certificate_has_the_same_text_at_any_time() {
        let at = |seconds| {
            let (time, not_after) = (Duration::from_secs(seconds), Duration::from_secs(1));
            let (time, not_after) = (UnixTime::since_unix_epoch(time), UnixTime::since_unix_epoch(not_after));
            let error = Error::InvalidCertificate(CertificateError::ExpiredContext { time, not_after });
            let error = io::Error::new(io::ErrorKind::InvalidData, error);
            text(of_stream(&error).expect("it is one of TLS"))
        };
        assert_eq!([at(2), at(3)], ["certificate expired"; 2]);
    }
}
