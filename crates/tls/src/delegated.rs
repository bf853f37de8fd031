//! The settings of a client that stands in for another TLS library, such as Python's.
//!
//! It offers only what that library would. It does not judge certificates: its caller must have the other library do so
//! before it ends the handshake.

use std::sync::Arc;

pub use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{DigitallySignedStruct, PeerMisbehaved, SignatureScheme};

/// What the other library would offer, by the numbers of its `ClientHello` and in its order.
#[derive(Clone, Copy)]
pub struct Offer<'a> {
    /// They also decide on the versions of TLS.
    pub cipher_suites: &'a [u16],
    pub groups: &'a [u16],
    pub signature_schemes: &'a [u16],
    /// Those of ALPN.
    pub protocols: &'a [String],
    /// Whether the server has to prove that it has the key of its certificate.
    pub checks_signatures: bool,
    /// The client's certificate with its chain, and its private key, both as PEM.
    pub identity: Option<(&'a str, &'a str)>,
}

/// `None` if rustls has nothing in common with the offer, or cannot use its key.
#[must_use]
pub fn build(offer: &Offer<'_>) -> Option<Arc<ClientConfig>> {
    let mut provider = crate::crypto_provider();
    provider.cipher_suites = select(offer.cipher_suites, &provider.cipher_suites, |suite| suite.suite().into());
    provider.kx_groups = select(offer.groups, &provider.kx_groups, |group| group.name().into());
    let algorithms = provider.signature_verification_algorithms;
    let schemes = select(offer.signature_schemes, &algorithms.supported_schemes(), |scheme| (*scheme).into());
    let check = SignatureCheck { schemes, algorithms: offer.checks_signatures.then_some(algorithms) };
    let mut versions = rustls::ALL_VERSIONS.to_vec();
    versions.retain(|version| provider.cipher_suites.iter().any(|suite| suite.version() == *version));
    let keys = provider.key_provider;
    let builder = ClientConfig::builder_with_provider(Arc::new(provider)).with_protocol_versions(&versions).ok()?;
    let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(check));
    let mut config = match offer.identity {
        None => builder.with_no_client_auth(),
        Some((chain, key)) => {
            let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<Vec<_>, _>>().ok();
            let key = keys.load_private_key(PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()?).ok()?;
            let identity = CertifiedKey::new(chain.filter(|chain| !chain.is_empty())?, key);
            builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(identity)))
        }
    };
    config.alpn_protocols = offer.protocols.iter().map(|name| name.clone().into_bytes()).collect();
    config.resumption = Resumption::disabled();
    Some(Arc::new(config))
}

fn select<T: Copy>(offered: &[u16], supported: &[T], number_of: impl Fn(&T) -> u16) -> Vec<T> {
    offered.iter().filter_map(|number| supported.iter().find(|one| number_of(one) == *number).copied()).collect()
}

#[derive(Debug)]
struct SignatureCheck {
    schemes: Vec<SignatureScheme>,
    /// `None` accepts any signature, and so any kind of certificate.
    algorithms: Option<WebPkiSupportedAlgorithms>,
}

impl SignatureCheck {
    fn check(
        &self,
        signed: &DigitallySignedStruct,
        verify: impl FnOnce(&WebPkiSupportedAlgorithms) -> Result<HandshakeSignatureValid, rustls::Error>,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        if !self.schemes.contains(&signed.scheme) {
            return Err(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme.into());
        }
        self.algorithms.as_ref().map_or(Ok(HandshakeSignatureValid::assertion()), verify)
    }
}

impl ServerCertVerifier for SignatureCheck {
    fn verify_server_cert(
        &self,
        _certificate: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.check(signed, |algorithms| verify_tls12_signature(message, certificate, signed, algorithms))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.check(signed, |algorithms| verify_tls13_signature(message, certificate, signed, algorithms))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.schemes.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHACHA_1_3: u16 = 0x1303;
    const AES_128_1_2: u16 = 0xc02b;
    const CBC: u16 = 0xc023;
    const X25519: u16 = 29;
    const X448: u16 = 30;
    const OFFER: Offer<'static> = Offer {
        cipher_suites: &[CBC, AES_128_1_2, CHACHA_1_3],
        groups: &[X448, X25519],
        signature_schemes: &[0x0403],
        protocols: &[],
        checks_signatures: true,
        identity: None,
    };

    #[test]
    fn only_what_both_libraries_have_is_offered_in_the_order_of_the_other() {
        let config = build(&OFFER).expect("builds");
        let provider = config.crypto_provider();
        let suites: Vec<u16> = provider.cipher_suites.iter().map(|suite| suite.suite().into()).collect();
        let groups: Vec<u16> = provider.kx_groups.iter().map(|group| group.name().into()).collect();
        assert_eq!((suites, groups), (vec![AES_128_1_2, CHACHA_1_3], vec![X25519]));
    }

    #[test]
    fn an_offer_that_rustls_cannot_make_is_refused() {
        assert!(build(&Offer { cipher_suites: &[CBC], ..OFFER }).is_none());
        assert!(build(&Offer { groups: &[X448], ..OFFER }).is_none());
        assert!(build(&Offer { identity: Some(("", "")), ..OFFER }).is_none());
    }
}
