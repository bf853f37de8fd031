//! Asks a master to let this machine join, or to renew its certificate. Nothing is sent before the master has shown a
//! certificate of the expected CA.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::enrollment::{Join, Joined, Renew};
use akrida_api::masters::Trust;
use akrida_api::{ApiError, paths};
use akrida_client::http_client;
use akrida_tls::{fault, master_client};
use anyhow::Context;
use awc::error::{ConnectError, SendRequestError};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};
use serde::Serialize;

use crate::authority::NodeKey;
use crate::identity::Identity;
use crate::{MASTERS_NAME, hash, to_hex};

/// Longer than a master holds a request, and than the leader probes a joining master.
const ANSWER_WAIT: Duration = Duration::from_secs(20);

/// Why a master has not done it.
#[derive(Debug, thiserror::Error)]
pub enum EnrollError {
    /// Nothing has changed, and asking again will not help.
    #[error("{0}")]
    Refused(String),
    /// Nothing was sent.
    #[error("{0}")]
    Unreachable(String),
    /// It may have been done, and may be asked again.
    #[error("{0}")]
    Unavailable(String),
}

/// A client of the masters of the cluster with one CA.
pub struct EnrollClient(awc::Client);

impl std::fmt::Debug for EnrollClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("EnrollClient")
    }
}

impl EnrollClient {
    /// # Errors
    /// When TLS is not available.
    pub fn new(ca_fingerprint: &str) -> anyhow::Result<Self> {
        let algorithms = akrida_tls::crypto_provider().signature_verification_algorithms;
        let verifier = PinnedCa { fingerprint: ca_fingerprint.to_ascii_lowercase(), algorithms };
        let trust = Trust(master_client::with_verifier(Arc::new(verifier))?);
        Ok(Self(http_client(Some(&trust), None, Some(ANSWER_WAIT))))
    }

    /// `master` is the host and port of a web port.
    ///
    /// # Errors
    /// See [`EnrollError`].
    pub async fn join(&self, master: &str, request: &Join) -> Result<Joined, EnrollError> {
        self.post(master, paths::CLUSTER_JOIN, request).await
    }

    async fn post(&self, master: &str, path: &str, request: &impl Serialize) -> Result<Joined, EnrollError> {
        let sent = self.0.post(format!("https://{master}{path}")).force_close().send_json(request).await;
        let mut response = sent.map_err(|error| explain(master, &error))?;
        let body = response.body().await.map_err(|error| EnrollError::Unavailable(format!("{master}: {error}")))?;
        let status = response.status();
        if let (true, Ok(joined)) = (status.is_success(), serde_json::from_slice(&body)) {
            return Ok(joined);
        }
        let reason = serde_json::from_slice::<ApiError>(&body).map(|error| error.reason);
        let reason = reason.unwrap_or_else(|_| format!("{master} has sent an unexpected response (status {status})"));
        Err(if status.is_server_error() { EnrollError::Unavailable(reason) } else { EnrollError::Refused(reason) })
    }
}

/// Gets a node a new certificate and the present masters from the first of these web ports that gives them. A balancer
/// also tells whether it has those masters in its configuration.
///
/// # Errors
/// Why each has failed, or why the files cannot be written.
pub async fn renew(identity: &Identity, masters: &[String], is_configured: bool) -> anyhow::Result<Joined> {
    let damaged = || format!("{} is incomplete; join again", identity.directory().display());
    let claims = identity.read_issued().with_context(damaged)?.claims;
    let request = identity.read_key()?.as_ref().map(NodeKey::to_request).with_context(damaged)??;
    let (client, mut failures) =
        (EnrollClient::new(&identity.read_ca_fingerprint().with_context(damaged)?)?, Vec::new());
    let request = Renew { name: claims.name, role: claims.role, request, is_configured };
    for master in masters {
        match client.post(master, paths::CLUSTER_RENEW, &request).await {
            Ok(joined) => {
                identity.write_masters(&joined.masters)?;
                identity
                    .write_certificate(joined.certificate.as_deref().context("no certificate came")?, &joined.ca)?;
                return Ok(joined);
            }
            Err(error) if failures.contains(&error.to_string()) => {}
            Err(error) => failures.push(error.to_string()),
        }
    }
    anyhow::bail!(if failures.is_empty() { damaged() } else { failures.join("; ") })
}

fn explain(master: &str, error: &SendRequestError) -> EnrollError {
    let of_tls = match error {
        SendRequestError::Connect(ConnectError::Io(cause)) => fault::of_stream(cause),
        SendRequestError::Connect(ConnectError::Disconnected)
        | SendRequestError::Send(_)
        | SendRequestError::Timeout => {
            return EnrollError::Unavailable(format!(
                "{master} has not answered ({error}); is that a master's web port?"
            ));
        }
        _ => None,
    };
    let reason = match of_tls {
        Some(rustls::Error::InvalidCertificate(reason)) => match reason {
            CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                format!("the clock of this machine is more than an hour behind that of {master}; set both by NTP")
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                format!("the certificate of {master} has expired by the clock of this machine; set both clocks by NTP")
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                format!("{master} is no master; name a master, and not the load balancer")
            }
            _ => format!("{master} belongs to another cluster: its certificate is not of the CA that the token names"),
        },
        Some(rustls::Error::InvalidMessage(_)) => {
            format!("{master} speaks no HTTPS; name the web port of a master that 'akrida cluster init' has set up")
        }
        Some(other) => format!("TLS with {master} fails: {}", fault::text(other)),
        None => format!("cannot connect to {master} ({error}); is that master running, and its web port open?"),
    };
    EnrollError::Unreachable(reason)
}

/// Trusts the masters of the CA with this fingerprint, whose certificate they send along, at any address.
#[derive(Debug)]
struct PinnedCa {
    fingerprint: String,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for PinnedCa {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let ca =
            chain.iter().find(|ca| to_hex(&hash(ca)) == self.fingerprint).ok_or(CertificateError::UnknownIssuer)?;
        let mut roots = RootCertStore::empty();
        roots.add(ca.clone())?;
        let certificate = ParsedCertificate::try_from(certificate)?;
        verify_server_cert_signed_by_trust_anchor(&certificate, &roots, &[], now, self.algorithms.all)?;
        verify_server_name(&certificate, &ServerName::try_from(MASTERS_NAME).expect("it is a DNS name"))?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
