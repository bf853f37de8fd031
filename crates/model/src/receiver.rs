//! The URL and signing secret of a server that Akrida pushes to. No error quotes either: a URL may hold a token.

use std::ops::RangeInclusive;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use url::Url;

/// The key sizes that the Standard Webhooks specification allows.
const KEY_BYTES: RangeInclusive<usize> = 24..=64;

/// Parses an `http` or `https` URL.
///
/// # Errors
/// If it is anything else.
pub fn parse_url(text: &str) -> Result<Url, String> {
    const EXPECTED: &str = "expected http://HOST[:PORT][/PATH] or https://HOST[:PORT][/PATH]";
    match Url::parse(text) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(url),
        Ok(_) => Err(format!("invalid URL: {EXPECTED}")),
        Err(error) => Err(format!("invalid URL ({error}): {EXPECTED}")),
    }
}

/// Decodes a Standard Webhooks secret: base64, optionally after `whsec_`.
///
/// # Errors
/// If it is not base64, or the key has a size that is not allowed.
pub fn parse_signing_key(secret: &str) -> Result<Vec<u8>, String> {
    let encoded = secret.trim().trim_start_matches("whsec_").trim_end_matches('=');
    STANDARD_NO_PAD.decode(encoded).ok().filter(|key| KEY_BYTES.contains(&key.len())).ok_or_else(|| {
        let (min, max) = KEY_BYTES.into_inner();
        format!(
            "invalid secret: expected `whsec_` and {min} to {max} bytes in base64; `openssl rand -base64 32` makes them"
        )
    })
}
