//! TLS settings: rustls with ring, certificates checked against the system's roots.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, InconsistentKeys, RootCertStore, SignatureScheme};

use crate::known_certificates::{InFile, Verifier};

/// What an operator may set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsOptions {
    /// Accept any certificate.
    pub insecure: bool,
    /// Certificates (PEM) trusted in addition to the system's.
    pub ca_file: Option<PathBuf>,
    /// The client's certificate and its chain (PEM).
    pub client_certificate: Option<PathBuf>,
    /// The client's private key (PEM).
    pub client_key: Option<PathBuf>,
}

/// Why TLS cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read or is not PEM.
    #[error("{file}: cannot read {what}: {reason}", file = file.display())]
    Unreadable {
        file: PathBuf,
        /// What it should hold.
        what: &'static str,
        /// What is wrong.
        reason: String,
    },
    /// A private key that needs a password.
    #[error("{file}: the private key is encrypted; `openssl pkey -in {file} -out NEW` writes one that is not",
        file = .0.display())]
    EncryptedKey(PathBuf),
    /// A file holds no certificate.
    #[error("{file}: holds no certificate in PEM form", file = .0.display())]
    NoCertificate(PathBuf),
    /// A certificate of the private CA cannot be used.
    #[error("{file}: certificate cannot be used as a root: {reason}", file = file.display())]
    BadRoot {
        file: PathBuf,
        /// What is wrong.
        reason: rustls::Error,
    },
    /// A client certificate without a key, or the other way round.
    #[error("a client certificate needs both files, the certificate and the key")]
    HalfIdentity,
    /// Certificate and key do not fit each other, or the key has an unknown form.
    #[error("{certificate} and {key} cannot be used together: {reason}",
        certificate = certificate.display(), key = key.display())]
    BadIdentity {
        /// The certificate's file.
        certificate: PathBuf,
        /// The key's file.
        key: PathBuf,
        /// What is wrong.
        reason: rustls::Error,
    },
    /// The cryptography refuses the protocol versions.
    #[error("TLS is not available: {0}")]
    Unavailable(rustls::Error),
}

/// Builds the settings that all users of a process share.
///
/// Sessions are not resumed: users are different clients, so each of their connections makes a full handshake.
///
/// # Errors
/// When a file cannot be read or used.
pub fn build(options: &TlsOptions) -> Result<Arc<ClientConfig>, TlsError> {
    let roots = roots(options.ca_file.as_deref())?;
    let mut provider = crate::crypto_provider();
    // Only the first group gets a key share. Browsers and curl send this one, and P-384 costs a server several times as much.
    provider.kx_groups.sort_by_key(|group| group.name() != rustls::NamedGroup::X25519);
    let provider = Arc::new(provider);
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .map_err(TlsError::Unavailable)?;
    let builder = match &options.ca_file {
        _ if options.insecure => {
            builder.dangerous().with_custom_certificate_verifier(Arc::new(AcceptAny(Arc::clone(&provider))))
        }
        // A server may show the very certificate of the file. If that is an authority, as the ones that `openssl req -x509`
        // makes, the usual check takes it for no server's.
        Some(file) => {
            let known = Arc::new(InFile(certificates(file)?));
            let verifier = Verifier::new(usual_check(roots, &provider)?, known);
            builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier))
        }
        None => builder.with_root_certificates(roots),
    };
    let mut config = match (&options.client_certificate, &options.client_key) {
        (None, None) => builder.with_no_client_auth(),
        (Some(certificate), Some(key)) => {
            builder.with_client_cert_resolver(Arc::new(identity(certificate, key, &provider)?))
        }
        _ => return Err(TlsError::HalfIdentity),
    };
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}

/// The client's certificate with its key. It is for the server to judge a certificate: one that rustls itself would not
/// accept, such as one of version 1, which `openssl x509 -req` makes by default, is sent as it is. Whether its key fits
/// is then not known here.
fn identity(certificate: &Path, key: &Path, provider: &CryptoProvider) -> Result<SingleCertAndKey, TlsError> {
    let unfit = |reason| TlsError::BadIdentity { certificate: certificate.to_owned(), key: key.to_owned(), reason };
    let chain = certificates(certificate)?;
    let signing_key = provider.key_provider.load_private_key(private_key(key)?).map_err(unfit)?;
    let identity = CertifiedKey::new(chain, signing_key);
    match identity.keys_match() {
        Ok(())
        | Err(
            rustls::Error::InconsistentKeys(InconsistentKeys::Unknown)
            | rustls::Error::InvalidCertificate(CertificateError::Other(_)),
        ) => Ok(identity.into()),
        Err(reason) => Err(unfit(reason)),
    }
}

/// Checks certificates of servers by these roots.
pub(super) fn usual_check(
    roots: RootCertStore,
    provider: &Arc<CryptoProvider>,
) -> Result<Arc<WebPkiServerVerifier>, TlsError> {
    let check = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(provider)).build();
    check.map_err(|error| TlsError::Unavailable(rustls::Error::General(error.to_string())))
}

/// The system's root certificates, and those of files (PEM).
pub(super) fn roots<'f>(ca_files: impl IntoIterator<Item = &'f Path>) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    let system = rustls_native_certs::load_native_certs();
    for error in &system.errors {
        tracing::warn!(%error, "some of the system's root certificates cannot be read");
    }
    roots.add_parsable_certificates(system.certs);
    for file in ca_files {
        for certificate in certificates(file)? {
            roots.add(certificate).map_err(|reason| TlsError::BadRoot { file: file.to_owned(), reason })?;
        }
    }
    Ok(roots)
}

/// The certificates of a PEM file; at least one.
///
/// # Errors
/// When there is none, or the file cannot be read.
pub fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let unreadable = |error: rustls::pki_types::pem::Error| TlsError::Unreadable {
        file: file.to_owned(),
        what: "certificates",
        reason: error.to_string(),
    };
    let found: Vec<_> =
        CertificateDer::pem_file_iter(file).map_err(unreadable)?.collect::<Result<_, _>>().map_err(unreadable)?;
    if found.is_empty() { Err(TlsError::NoCertificate(file.to_owned())) } else { Ok(found) }
}

/// The private key of a PEM file.
///
/// # Errors
/// When there is none, it is encrypted, or the file cannot be read.
pub fn private_key(file: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    PrivateKeyDer::from_pem_file(file).map_err(|error| match std::fs::read_to_string(file) {
        // `BEGIN ENCRYPTED PRIVATE KEY`, or `Proc-Type: 4,ENCRYPTED` in older files.
        Ok(text) if text.contains("ENCRYPTED") => TlsError::EncryptedKey(file.to_owned()),
        _ => TlsError::Unreadable { file: file.to_owned(), what: "a private key", reason: error.to_string() },
    })
}

/// Trusts every certificate; the operator asked for it.
#[derive(Debug)]
struct AcceptAny(Arc<CryptoProvider>);

impl ServerCertVerifier for AcceptAny {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_defaults_build() {
        let config = build(&TlsOptions::default()).expect("builds");
        assert_eq!(config.alpn_protocols, [b"http/1.1"]);
        assert_eq!(config.crypto_provider().kx_groups[0].name(), rustls::NamedGroup::X25519);
        build(&TlsOptions { insecure: true, ..TlsOptions::default() }).expect("builds");
    }

    #[test]
    fn a_file_that_cannot_be_used_is_named() {
        let missing = PathBuf::from("no/such/ca.pem");
        let error = build(&TlsOptions { ca_file: Some(missing), ..TlsOptions::default() }).expect_err("is missing");
        assert!(error.to_string().starts_with("no/such/ca.pem: cannot read certificates"), "{error}");
        let text = PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"));
        let error = build(&TlsOptions { ca_file: Some(text), ..TlsOptions::default() }).expect_err("is no PEM");
        assert!(error.to_string().ends_with("Cargo.toml: holds no certificate in PEM form"), "{error}");
    }

    #[test]
    fn a_certificate_without_a_key_is_refused() {
        let options = TlsOptions { client_certificate: Some("a.pem".into()), ..TlsOptions::default() };
        assert!(matches!(build(&options), Err(TlsError::HalfIdentity)));
    }

    /// Made by `openssl x509 -req` without extensions, so of version 1.
    const PLAIN_CERTIFICATE: &str = "\
-----BEGIN CERTIFICATE-----
MIIBHjCBxQIUYYpG503942FML8q3DyLT89JW3SIwCgYIKoZIzj0EAwIwETEPMA0G
A1UEAwwGdGVzdGVyMCAXDTI2MTIyMzA1MDMzOFoYDzIxMjYxMTI5MDUwMzM4WjAR
MQ8wDQYDVQQDDAZ0ZXN0ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASX9q3x
s8ZATSk5ysFthHnyEYOgfqeFMr+0K0b7mIaNkWCpJ75hLck6VqDZM1AU80j2fHto
esVcLPMHTMGzU0pBMAoGCCqGSM49BAMCA0gAMEUCIQDEhs3Trj4a1hidW57uTNAt
H7M8sOYsCgFJA2mnSNK4igIgB0FA6p3jq/GwAF1Q31UBY/YzoNCCpYnaHZTVtTHj
guI=
-----END CERTIFICATE-----
";

    /// The key of [`PLAIN_CERTIFICATE`], made for this test alone.
    const PLAIN_KEY: &str = "\
-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgYRJKYfHkx/3H64eo
AehfACpwHuK3PR16xZ3ByRkN60uhRANCAASX9q3xs8ZATSk5ysFthHnyEYOgfqeF
Mr+0K0b7mIaNkWCpJ75hLck6VqDZM1AU80j2fHtoesVcLPMHTMGzU0pB
-----END PRIVATE KEY-----
";

    /// Settings with a certificate and a key of these texts.
    fn with_identity(certificate: &str, key: &str) -> Result<Arc<ClientConfig>, TlsError> {
        let directory = tempfile::tempdir().expect("a folder");
        let [certificate, key] = [("client.pem", certificate), ("client.key", key)].map(|(name, text)| {
            let file = directory.path().join(name);
            std::fs::write(&file, text).expect("a file");
            Some(file)
        });
        build(&TlsOptions { client_certificate: certificate, client_key: key, ..TlsOptions::default() })
    }

    #[test]
    fn a_client_certificate_of_version_1_is_sent_for_the_server_to_judge() {
        let config = with_identity(PLAIN_CERTIFICATE, PLAIN_KEY).expect("builds");
        assert!(config.client_auth_cert_resolver.has_certs());
        let broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        assert!(matches!(with_identity(broken, PLAIN_KEY), Err(TlsError::BadIdentity { .. })));
    }

    #[test]
    fn an_encrypted_key_is_called_one() {
        for (begin, end) in [
            ("BEGIN ENCRYPTED PRIVATE KEY-----\n", "END ENCRYPTED PRIVATE KEY"),
            ("BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n", "END RSA PRIVATE KEY"),
        ] {
            let key = format!("-----{begin}AAAA\n-----{end}-----\n");
            let error = with_identity(PLAIN_CERTIFICATE, &key).expect_err("needs a password").to_string();
            assert!(error.contains("client.key: the private key is encrypted"), "{error}");
        }
    }
}
