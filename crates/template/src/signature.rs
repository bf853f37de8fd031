//! Filters of templates for requests that are signed: hashes, and bytes as text.

use std::borrow::Cow;

use base64::alphabet;
use base64::engine::general_purpose::{GeneralPurpose, GeneralPurposeConfig, STANDARD, URL_SAFE_NO_PAD};
use base64::engine::{DecodePaddingMode, Engine as _};
use hmac::{Hmac, KeyInit, Mac as _};
use md5::Md5;
use minijinja::value::ValueKind;
use minijinja::{Environment, Error, ErrorKind, Value};
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};

use crate::value::number;

/// Reads base64 with and without `=` at its end.
const PADDED_OR_NOT: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Adds the filters to an environment.
///
/// - `text | sha256`, `text | hmac_sha256(key)`: as hexadecimal digits, or as the last argument specifies: `'base64'`,
///   `'base64url'`, or `'bytes'`, which can be the key of another filter
/// - `text | base64`, `text | base64url`, `text | base64_decode`
pub(crate) fn register(environment: &mut Environment<'static>) {
    environment.add_filter("md5", digest::<Md5>);
    environment.add_filter("hmac_md5", hmac::<Md5>);
    environment.add_filter("sha1", digest::<Sha1>);
    environment.add_filter("hmac_sha1", hmac::<Sha1>);
    environment.add_filter("sha256", digest::<Sha256>);
    environment.add_filter("hmac_sha256", hmac::<Sha256>);
    environment.add_filter("sha512", digest::<Sha512>);
    environment.add_filter("hmac_sha512", hmac::<Sha512>);
    environment.add_filter("jwt", crate::jwt::sign);
    environment.add_filter("base64", base64);
    environment.add_filter("base64url", base64url);
    environment.add_filter("base64_decode", base64_decode);
}

fn digest<D: Digest>(value: &Value, form: Option<String>) -> Result<Value, Error> {
    let digest = D::digest(bytes_of(value)?);
    written(&digest, form.as_deref().unwrap_or("hex"))
}

fn hmac<D: hmac::EagerHash>(value: &Value, key: &Value, form: Option<String>) -> Result<Value, Error> {
    let mut mac = Hmac::<D>::new_from_slice(&bytes_of(key)?).expect("HMAC takes keys of any length");
    mac.update(&bytes_of(value)?);
    let code = mac.finalize().into_bytes();
    written(&code, form.as_deref().unwrap_or("hex"))
}

fn base64(value: &Value) -> Result<Value, Error> {
    written(&bytes_of(value)?, "base64")
}

fn base64url(value: &Value) -> Result<Value, Error> {
    written(&bytes_of(value)?, "base64url")
}

/// Text if the bytes are text, else the bytes, which a key may be.
fn base64_decode(value: &Value) -> Result<Value, Error> {
    let in_standard = |byte: &u8| match byte {
        b'-' => b'+',
        b'_' => b'/',
        other => *other,
    };
    let standard: Vec<u8> = bytes_of(value)?.iter().map(in_standard).collect();
    let decoded = PADDED_OR_NOT.decode(standard).map_err(|error| invalid(format!("base64_decode: {error}")))?;
    Ok(String::from_utf8(decoded).map_or_else(|error| Value::from_bytes(error.into_bytes()), Value::from))
}

/// The bytes of a text, or of how a number is written. No server expects those of `None` or of a list as Python writes it.
pub(crate) fn bytes_of(value: &Value) -> Result<Cow<'_, [u8]>, Error> {
    match value.kind() {
        ValueKind::Undefined => Err(ErrorKind::UndefinedError.into()),
        ValueKind::String | ValueKind::Bytes | ValueKind::Number => {
            Ok(value.as_bytes().map_or_else(|| Cow::Owned(value.to_string().into_bytes()), Cow::Borrowed))
        }
        _ if number::is_numeral(value) => Ok(Cow::Owned(value.to_string().into_bytes())),
        other => Err(invalid(format!("expected a text, found a value of type {other}; `tojson` makes a text of it"))),
    }
}

fn written(bytes: &[u8], form: &str) -> Result<Value, Error> {
    Ok(match form {
        "hex" => bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>().into(),
        "base64" => STANDARD.encode(bytes).into(),
        "base64url" => URL_SAFE_NO_PAD.encode(bytes).into(),
        "bytes" => Value::from_bytes(bytes.to_vec()),
        // It may be a key, which errors do not show.
        _ => return Err(invalid("the last argument is none of 'hex', 'base64', 'base64url' and 'bytes'".to_owned())),
    })
}

pub(crate) fn invalid(reason: String) -> Error {
    Error::new(ErrorKind::InvalidOperation, reason)
}

#[cfg(test)]
mod tests {
    use minijinja::context;

    use crate::Templates;

    fn render(source: &str) -> Result<String, String> {
        let mut templates = Templates::new(|_| ());
        let template = templates.text(source).expect("compiles");
        let rendered = templates.render(&template, &context! { key => "Jefe", number => 7 });
        rendered.map(std::borrow::Cow::into_owned).map_err(|error| error.reason)
    }

    #[test]
    fn texts_are_signed_and_hashed_as_others_do() {
        // RFC 4231, test case 2; FIPS 180-2, "abc"; RFC 7636, appendix B.
        for (source, expected) in [
            (
                "{{ 'what do ya want for nothing?' | hmac_sha256(key) }}",
                "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843",
            ),
            ("{{ 'abc' | sha256 }}", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
            (
                "{{ 'dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk' | sha256('base64url') }}",
                "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM",
            ),
            ("{{ 'abc' | sha256('base64') }}", "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0="),
        ] {
            assert_eq!(render(source).as_deref(), Ok(expected), "{source}");
        }
    }

    #[test]
    fn a_signature_may_be_the_key_of_another_one() {
        let chained = "{{ 'b' | hmac_sha256('a' | hmac_sha256(key, 'bytes')) }}";
        let decoded = "{{ 'b' | hmac_sha256('a' | hmac_sha256(key, 'base64') | base64_decode) }}";
        assert_eq!(render(chained), render(decoded));
        assert_ne!(render(chained), render("{{ 'b' | hmac_sha256('a' | hmac_sha256(key)) }}"));
    }

    #[test]
    fn bytes_are_written_as_base64_and_read_again() {
        assert_eq!(render("{{ 'u:ü?>' | base64 }} {{ 'u:ü?>' | base64url }}").as_deref(), Ok("dTrDvD8+ dTrDvD8-"));
        assert_eq!(render("{{ number | base64 }}{{ 'Nw' | base64_decode }}").as_deref(), Ok("Nw==7"));
        assert_eq!(render("{{ 'dTrDvD8-' | base64_decode }}").as_deref(), Ok("u:ü?>"));
    }

    #[test]
    fn what_cannot_be_signed_is_an_error() {
        assert!(render("{{ 'a' | hmac_sha256(key, 'hexa') }}").is_err_and(|reason| reason.contains("none of 'hex'")));
        assert!(render("{{ 'a' | sha256(key) }}").is_err_and(|reason| !reason.contains("Jefe")));
        assert!(render("{{ 'a' | hmac_sha256(secret) }}").is_err_and(|reason| reason.contains("not set: secret")));
        assert!(render("{{ '?' | base64_decode }}").is_err());
        for value in ["none", "true", "[1]", "{'a': 1}"] {
            let signed = render(&format!("{{{{ {value} | hmac_sha256(key) }}}}"));
            assert!(signed.is_err_and(|reason| reason.contains("expected a text")), "{value}");
        }
        assert!(render("{{ 'a' | hmac_sha256(none) }}").is_err(), "a key without a value");
    }
}
