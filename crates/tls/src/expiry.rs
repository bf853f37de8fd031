//! When certificates expire.

use std::ops::RangeInclusive;
use std::path::Path;

use x509_parser::pem::Pem;

/// When a certificate (DER) is valid, in seconds since the Unix epoch.
#[must_use]
pub fn read_validity(certificate: &[u8]) -> Option<RangeInclusive<i64>> {
    let (_, certificate) = x509_parser::parse_x509_certificate(certificate).ok()?;
    Some(certificate.validity().not_before.timestamp()..=certificate.validity().not_after.timestamp())
}

/// When the first certificate of a file (PEM) expires, in seconds since the Unix epoch.
///
/// # Errors
/// When there is none.
pub fn expiry_unix_s(file: &Path) -> Result<i64, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let pem = Pem::iter_from_buffer(&bytes).flatten().find(|pem| pem.label == "CERTIFICATE");
    let pem = pem.ok_or("there is no certificate in it")?;
    let certificate = pem.parse_x509().map_err(|error| error.to_string())?;
    Ok(certificate.validity().not_after.timestamp())
}
