//! The cluster's own CA, the keys of nodes, and their requests for certificates.

use akrida_encryption::Keyring;
use akrida_state::enrollment::{Authority, NodeRole};
use anyhow::Context;
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKey, PublicKeyData, SanType, SerialNumber,
};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use time::OffsetDateTime;

use crate::claims::Claims;
use crate::keys::derive_setup_keys;
use crate::{MASTERS_NAME, draw_hex, hash, to_hex};

const DAY_S: u64 = 86_400;

/// The CA is never replaced, so it outlasts the cluster.
const CA_LIFETIME_S: u64 = 30 * 365 * DAY_S;

/// Nothing renews a balancer's certificate by itself. Some browsers refuse one of more than 825 days.
pub const BALANCER_LIFETIME_S: u64 = 730 * DAY_S;

/// Certificates begin so long before they are signed, for machines whose clocks are behind.
const BACKDATED_S: i64 = 3_600;

/// The CA with its private key.
pub struct Signer {
    issuer: Issuer<'static, KeyPair>,
}

/// A node's private key. It never leaves the node's machine.
pub struct NodeKey(KeyPair);

/// A request whose signature shows that its sender has the key.
#[derive(Debug)]
pub struct Request(PublicKey);

/// Creates a CA, and encrypts its key with that of the masters.
///
/// # Errors
/// When there is no key to encrypt with.
pub fn create(keys: &Keyring, lifetime_s: u64, now_unix_s: i64) -> anyhow::Result<Authority> {
    let key = KeyPair::generate()?;
    let mut params = describe(&format!("Akrida cluster {}", draw_hex(4)), now_unix_s, CA_LIFETIME_S)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let encrypted =
        derive_setup_keys(keys).encrypt(key.serialize_pem().as_bytes()).context("there is no encryption key")?;
    let certificate = params.self_signed(&key)?.pem().into();
    Ok(Authority { certificate, encrypted_key: encrypted.into(), lifetime_s, balancer: None })
}

/// SHA-256 of the first certificate of a text (PEM), in hexadecimal.
#[must_use]
pub fn compute_fingerprint(pem: &str) -> Option<String> {
    CertificateDer::from_pem_slice(pem.as_bytes()).ok().map(|certificate| to_hex(&hash(certificate)))
}

fn describe(common_name: &str, now_unix_s: i64, lifetime_s: u64) -> anyhow::Result<CertificateParams> {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    // By default it follows from the key, and browsers refuse two certificates with one number.
    params.serial_number = Some(SerialNumber::from_slice(&hash(draw_hex(16))[..16]));
    params.not_before = OffsetDateTime::from_unix_timestamp(now_unix_s - BACKDATED_S)?;
    params.not_after = OffsetDateTime::from_unix_timestamp(now_unix_s.saturating_add_unsigned(lifetime_s))?;
    Ok(params)
}

impl Signer {
    /// # Errors
    /// When these are not the keys that the CA's was encrypted with.
    pub fn open(authority: &Authority, keys: &Keyring) -> anyhow::Result<Self> {
        let pem = derive_setup_keys(keys).decrypt(authority.encrypted_key.as_bytes());
        let pem = pem.context("the key of the cluster's CA cannot be decrypted with this encryption key")?;
        let key = KeyPair::from_pem(std::str::from_utf8(&pem)?)?;
        Ok(Self { issuer: Issuer::from_ca_cert_pem(&authority.certificate, key)? })
    }

    /// A certificate (PEM) for the key of a request. A worker's has no host and cannot serve, so it never passes for a
    /// master's. `balancer` is the host of a balancer.
    ///
    /// # Errors
    /// When a host cannot stand in a certificate.
    pub fn sign(
        &self,
        request: &Request,
        claims: &Claims,
        balancer: Option<&str>,
        now_unix_s: i64,
    ) -> anyhow::Result<String> {
        use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
        let (hosts, purposes) = match claims.role {
            NodeRole::Master => {
                let own = claims.address.as_ref().context("a master needs an address")?;
                (vec![&*own.host, MASTERS_NAME, "localhost", "127.0.0.1"], vec![ServerAuth, ClientAuth])
            }
            NodeRole::Worker => (Vec::new(), vec![ClientAuth]),
            NodeRole::Balancer => {
                (vec![balancer.context("the cluster knows no host of a balancer")?], vec![ServerAuth])
            }
        };
        let mut params = describe(&format!("{} {}", claims.role, claims.name), now_unix_s, claims.lifetime_s)?;
        params.subject_alt_names =
            CertificateParams::new(Vec::from_iter(hosts.into_iter().map(str::to_owned)))?.subject_alt_names;
        params.subject_alt_names.push(SanType::URI(claims.to_uri().try_into()?));
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = purposes;
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(&request.0, &self.issuer)?.pem())
    }
}

impl NodeKey {
    /// # Errors
    /// When the system gives no random numbers.
    pub fn generate() -> anyhow::Result<Self> {
        Ok(Self(KeyPair::generate()?))
    }

    /// # Errors
    /// When the text is no private key.
    pub fn parse(pem: &str) -> anyhow::Result<Self> {
        Ok(Self(KeyPair::from_pem(pem)?))
    }

    #[must_use]
    pub fn expose(&self) -> String {
        self.0.serialize_pem()
    }

    /// What the state knows it by.
    #[must_use]
    pub fn fingerprint(&self) -> [u8; 32] {
        hash(self.0.der_bytes())
    }

    /// A certificate signing request (PEM).
    ///
    /// # Errors
    /// When the key cannot sign.
    pub fn to_request(&self) -> anyhow::Result<String> {
        Ok(CertificateParams::default().serialize_request(&self.0)?.pem()?)
    }
}

impl Request {
    /// # Errors
    /// When the text is no request, or its signature is wrong.
    pub fn parse(pem: &str) -> anyhow::Result<Self> {
        Ok(Self(CertificateSigningRequestParams::from_pem(pem).context("invalid certificate request")?.public_key))
    }

    /// As [`NodeKey::fingerprint`].
    #[must_use]
    pub fn fingerprint(&self) -> [u8; 32] {
        hash(self.0.der_bytes())
    }
}

impl std::fmt::Debug for Signer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Signer")
    }
}

impl std::fmt::Debug for NodeKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeKey")
    }
}
