//! Names the likely cause of a failed TLS handshake with a target. Servers report little: one alert covers many causes.

use akrida_tls::fault;
use rustls::{AlertDescription as Alert, CertificateError, Error, PeerIncompatible};

/// The likely causes of a connection that ends in the handshake without an alert.
pub(super) const HANG_UP_CAUSE: &str = "the server may be overloaded, or share no TLS version or cipher suite with us";

const OLD_VERSION: &str = "the server supports neither TLS 1.2 nor TLS 1.3";

/// What went wrong and, where that is not plain, why. There are few different texts.
pub(super) fn describe(error: &Error) -> String {
    let cause = match error {
        Error::AlertReceived(Alert::HandshakeFailure | Alert::InsufficientSecurity) => {
            "likely no common cipher suite or key type (CBC-only suites, RSA or DHE key exchange and P-521 keys are \
             not supported), or the server requires a client certificate"
        }
        Error::AlertReceived(Alert::ProtocolVersion)
        | Error::PeerIncompatible(
            PeerIncompatible::ServerDoesNotSupportTls12Or13 | PeerIncompatible::ServerTlsVersionIsDisabledByOurConfig,
        ) => OLD_VERSION,
        Error::AlertReceived(Alert::UnrecognisedName) => "the server does not serve the host name of the URL (SNI)",
        Error::AlertReceived(Alert::InternalError) => "the server may have no certificate for the host name (SNI)",
        Error::AlertReceived(Alert::NoApplicationProtocol) => {
            "no common protocol (ALPN); a server that speaks only HTTP/2 needs `connection: { http2: auto }`"
        }
        Error::AlertReceived(Alert::CertificateRequired) => "the server requires a client certificate",
        Error::AlertReceived(
            Alert::BadCertificate | Alert::UnknownCA | Alert::CertificateUnknown | Alert::CertificateExpired,
        ) => "the server rejects the client certificate, or requires one",
        Error::InvalidCertificate(
            CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => "its key or signature algorithm is not supported, such as P-521 or SHA-1",
        Error::InvalidCertificate(CertificateError::BadSignature) => {
            "a signature is wrong, or made with an RSA key under 2048 bits, which is not supported"
        }
        _ => return fault::text(error),
    };
    format!("{}; {cause}", fault::text(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alert_is_followed_by_its_likely_cause() {
        for (alert, cause) in [
            (Alert::HandshakeFailure, "CBC-only suites, RSA or DHE key exchange and P-521 keys"),
            (Alert::ProtocolVersion, "neither TLS 1.2 nor TLS 1.3"),
            (Alert::UnrecognisedName, "SNI"),
            (Alert::NoApplicationProtocol, "http2: auto"),
        ] {
            let text = describe(&Error::AlertReceived(alert));
            assert!(text.starts_with(&format!("peer sent alert {alert:?}; ")) && text.contains(cause), "{text}");
        }
        assert_eq!(describe(&Error::InvalidCertificate(CertificateError::Expired)), "certificate expired");
    }
}
