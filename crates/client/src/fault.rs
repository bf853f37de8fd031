//! Explains why a master did not respond, and what to do about it.

use akrida_tls::fault;
use awc::error::{ConnectError, SendRequestError};
use rustls::{CertificateError, Error};

/// Why a master has given no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) reason: String,
    /// Whether waiting does not fix it: the operator has to change an address, a certificate or whom to trust.
    pub(super) is_lasting: bool,
    /// Whether the master has said it itself, which tells more than another one's silence.
    pub(super) is_answer: bool,
}

impl Fault {
    /// One that may pass.
    pub(super) fn passing(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), is_lasting: false, is_answer: false }
    }

    /// Why a request was not answered.
    pub(super) fn from_error(error: &SendRequestError) -> Self {
        match error {
            SendRequestError::Connect(ConnectError::Io(cause)) if cause.to_string().contains("invalid server name") => {
                Self { is_lasting: true, ..Self::passing("with HTTPS, use a host name in place of an IPv6 address") }
            }
            SendRequestError::Connect(ConnectError::Io(cause)) => {
                fault::of_stream(cause).map_or_else(|| Self::passing(error.to_string()), Self::of_tls)
            }
            // It stands for a connection that has ended before the answer.
            SendRequestError::Connect(ConnectError::Disconnected) => {
                Self::passing("connection closed without a response: the master exited, or this is not a web port")
            }
            _ => Self::passing(error.to_string()),
        }
    }

    fn of_tls(fault: &Error) -> Self {
        let advice = match fault {
            Error::InvalidMessage(_) => "leave out https:// before its address",
            Error::InvalidCertificate(reason) => match reason {
                CertificateError::UnknownIssuer | CertificateError::BadSignature | CertificateError::Other(_) => {
                    "pass its CA, or the certificate itself, with --masters-ca"
                }
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                    "use a host name that the certificate lists"
                }
                _ => "renew it, and check the clocks",
            },
            _ => return Self::passing(fault::text(fault)),
        };
        Self { is_lasting: true, ..Self::passing(format!("{}; {advice}", fault::text(fault))) }
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    fn of_stream(error: io::Error) -> Fault {
        Fault::from_error(&SendRequestError::Connect(ConnectError::Io(error)))
    }

    fn of_certificate(reason: CertificateError) -> Fault {
        of_stream(io::Error::new(io::ErrorKind::InvalidData, Error::InvalidCertificate(reason)))
    }

    #[test]
    fn a_certificate_that_is_not_trusted_stays_so_until_somebody_says_whom_to_trust() {
        let fault = of_certificate(CertificateError::UnknownIssuer);
        assert!(fault.is_lasting && fault.reason.contains("--masters-ca"), "{fault:?}");
        let fault = of_certificate(CertificateError::Expired);
        assert!(fault.is_lasting && !fault.reason.contains("--masters-ca"), "{fault:?}");
    }

    #[test]
    fn a_port_that_nobody_listens_on_may_be_served_later() {
        assert!(!of_stream(io::ErrorKind::ConnectionRefused.into()).is_lasting);
    }
}
