//! The public keys of an issuer, and the validation of a token with them.

use jsonwebtoken::errors::{Error, ErrorKind};
use jsonwebtoken::jwk::{Jwk, PublicKeyUse};
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Header, Validation};
use serde_json::Value;

use crate::claims::Claims;
use crate::{Rejection, signature};

const NOT_SIGNED: &str = "the token is not signed with a key of its issuer";

#[derive(Debug)]
pub(crate) struct KeySet(Vec<(Option<String>, DecodingKey)>);

impl KeySet {
    /// Reads a JWK set. Keys for encryption, and of kinds that are not supported, are left out.
    pub(crate) fn parse(document: &Value) -> Result<Self, String> {
        signature::install();
        let listed = document["keys"].as_array().into_iter().flatten();
        let keys = listed.filter_map(|key| {
            let key: Jwk = serde_json::from_value(key.clone()).ok()?;
            let decoding = DecodingKey::from_jwk(&key).ok()?;
            let is_for_signatures = key.common.public_key_use.is_none_or(|purpose| purpose == PublicKeyUse::Signature);
            (is_for_signatures && decoding.family() != AlgorithmFamily::Hmac).then_some((key.common.key_id, decoding))
        });
        Some(Self(keys.collect())).filter(|set| !set.0.is_empty()).ok_or_else(|| "it has no usable key".to_owned())
    }

    /// Whether a token names no key, or one of these.
    pub(crate) fn knows_key_of(&self, header: &Header) -> bool {
        header.kid.is_none() || self.0.iter().any(|(id, _)| *id == header.kid)
    }

    /// The claims of a token that this issuer has signed for one of these audiences, and that is valid now.
    pub(crate) fn verify(&self, token: &str, issuer: &str, audiences: &[&str]) -> Result<Claims, Rejection> {
        let header = read_header(token)?;
        let mut validation = Validation::new(header.alg);
        validation.set_required_spec_claims(&["exp", "iss", "aud", "sub"]);
        validation.set_issuer(&[issuer]);
        validation.set_audience(audiences);
        validation.validate_nbf = true;
        for (_, key) in self.0.iter().filter(|(id, _)| header.kid.is_none() || *id == header.kid) {
            match jsonwebtoken::decode(token, key, &validation) {
                Ok(verified) => return Ok(Claims(verified.claims)),
                Err(error) if matches!(error.kind(), ErrorKind::InvalidSignature | ErrorKind::InvalidAlgorithm) => {}
                Err(error) => return Err(Rejection::Invalid(describe(&error))),
            }
        }
        Err(Rejection::invalid(NOT_SIGNED))
    }
}

pub(crate) fn read_header(token: &str) -> Result<Header, Rejection> {
    jsonwebtoken::decode_header(token).map_err(|_| Rejection::invalid(NOT_SIGNED))
}

fn describe(error: &Error) -> String {
    match error.kind() {
        ErrorKind::ExpiredSignature => "the token has expired".to_owned(),
        ErrorKind::ImmatureSignature => "the token is not valid yet; check the clocks".to_owned(),
        ErrorKind::InvalidIssuer => "the token is of another issuer".to_owned(),
        ErrorKind::InvalidAudience => "the token is for another audience".to_owned(),
        ErrorKind::MissingRequiredClaim(claim) | ErrorKind::InvalidClaimFormat(claim) => {
            format!("the token has no valid claim `{claim}`")
        }
        _ => "the token is malformed".to_owned(),
    }
}
