//! The public keys of an issuer, and the validation of a token with them.

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Header, Validation, get_current_timestamp};
use serde_json::{Value, json};

use crate::claims::Claims;
use crate::{Rejection, limits, signature};

const NOT_SIGNED: &str = "the token is not signed with a key of its issuer";

/// The members of a key that verifying needs. Certificates would make a stored set large.
const MEMBERS: [&str; 7] = ["kty", "kid", "n", "e", "crv", "x", "y"];

#[derive(Debug)]
pub(crate) struct KeySet {
    keys: Vec<(Option<String>, DecodingKey)>,
    /// The same as a JWK set.
    pub(crate) json: String,
}

impl KeySet {
    /// Reads a JWK set. Keys for encryption, and of kinds that are not supported, are left out.
    pub(crate) fn parse(document: &Value) -> Result<Self, String> {
        signature::install();
        let listed = document["keys"].as_array().into_iter().flatten();
        let usable = listed.filter(|key| key["use"].is_null() || key["use"] == "sig").filter_map(|key| {
            let members = Value::from_iter(MEMBERS.iter().filter_map(|name| Some((*name, key.get(name)?.clone()))));
            let key: Jwk = serde_json::from_value(members.clone()).ok()?;
            let decoding = DecodingKey::from_jwk(&key).ok().filter(|key| key.family() != AlgorithmFamily::Hmac)?;
            Some(((key.common.key_id, decoding), members))
        });
        let (keys, members): (Vec<_>, Vec<_>) = usable.unzip();
        if keys.is_empty() {
            return Err("it has no usable key".to_owned());
        }
        Ok(Self { keys, json: json!({ "keys": members }).to_string() })
    }

    /// The claims of a token that has one of these keys, whatever they say.
    pub(crate) fn verify_signature(&self, token: &str) -> Result<Claims, Rejection> {
        let header = read_header(token)?;
        // The library takes no number that is sent as text.
        let mut validation = Validation::new(header.alg);
        validation.required_spec_claims.clear();
        (validation.validate_exp, validation.validate_aud) = (false, false);
        for (_, key) in self.keys.iter().filter(|(id, _)| header.kid.is_none() || *id == header.kid) {
            match jsonwebtoken::decode(token, key, &validation) {
                Ok(verified) => return Ok(Claims(verified.claims)),
                Err(error) if matches!(error.kind(), ErrorKind::InvalidSignature | ErrorKind::InvalidAlgorithm) => {}
                Err(_) => return Err(Rejection::invalid("the token is malformed")),
            }
        }
        Err(Rejection::invalid(NOT_SIGNED))
    }
}

pub(crate) fn read_header(token: &str) -> Result<Header, Rejection> {
    jsonwebtoken::decode_header(token).map_err(|_| Rejection::invalid(NOT_SIGNED))
}

/// The claims of a signed token, if it is of this issuer, for one of these audiences, and valid now.
pub(crate) fn accept(claims: Claims, issuer: &str, audiences: &[&str]) -> Result<Claims, Rejection> {
    validate(&claims, issuer, audiences, get_current_timestamp() as f64).map_err(Rejection::Invalid)?;
    Ok(claims)
}

fn validate(claims: &Claims, issuer: &str, audiences: &[&str], now_unix_s: f64) -> Result<(), String> {
    let invalid = |name: &str| format!("the token has no valid claim `{name}`");
    let read_time = |name| {
        let time = claims.single(name).and_then(|text| text.parse::<f64>().ok());
        time.filter(|time| time.is_finite()).ok_or_else(|| invalid(name))
    };
    let leeway_s = limits::CLOCK_LEEWAY.as_secs_f64();
    let problem = if read_time("exp")? + leeway_s < now_unix_s {
        "the token has expired"
    } else if claims.has("nbf") && read_time("nbf")? - leeway_s > now_unix_s {
        "the token is not valid yet; check the clocks"
    } else if !claims.values("iss").iter().any(|named| named == issuer) {
        "the token is of another issuer"
    } else if !claims.values("aud").iter().any(|audience| audiences.contains(&audience.as_str())) {
        "the token is for another audience"
    } else {
        return claims.single("sub").map(drop).ok_or_else(|| invalid("sub"));
    };
    Err(problem.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_may_be_text_and_nothing_that_is_needed_may_be_missing() {
        let is_valid = |name: &str, value: Value| {
            let mut claims = json!({ "iss": "i", "aud": "a", "sub": "s", "exp": 1_000 });
            claims[name] = value;
            validate(&Claims(claims), "i", &["a"], 1_000.0).is_ok()
        };
        let good = json!([["exp", "940"], ["exp", 1000.5], ["nbf", "1060"], ["sub", 7], ["aud", ["b", "a"]]]);
        let bad = json!([
            ["exp", "939"],
            ["exp", "NaN"],
            ["exp", "inf"],
            ["exp", null],
            ["exp", [2000]],
            ["nbf", "1061"],
            ["nbf", "soon"],
            ["sub", null],
            ["aud", null],
            ["aud", []],
            ["iss", null],
            ["iss", "i/"],
        ]);
        for (changes, expected) in [(good, true), (bad, false)] {
            for change in changes.as_array().expect("a list") {
                assert_eq!(is_valid(change[0].as_str().expect("a name"), change[1].clone()), expected, "{change}");
            }
        }
    }
}
