//! The filter `jwt`: signs claims as a JSON Web Token.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use minijinja::value::{Kwargs, ValueKind};
use minijinja::{Error, Value};
use ring::hmac;
use ring::rand::SystemRandom;
use ring::signature::{self, EcdsaKeyPair, EcdsaSigningAlgorithm, Ed25519KeyPair, RsaEncoding, RsaKeyPair};

use crate::signature::{bytes_of, invalid};
use crate::template_size::code_of;
use crate::tokens::{Kind, Token, tokenize};
use crate::value::json;

#[derive(Clone, Copy)]
enum Algorithm {
    Hmac(&'static hmac::Algorithm),
    Rsa(&'static dyn RsaEncoding),
    Ecdsa(&'static EcdsaSigningAlgorithm),
    Ed25519,
}

static ALGORITHMS: [(&str, Algorithm); 12] = [
    ("HS256", Algorithm::Hmac(&hmac::HMAC_SHA256)),
    ("HS384", Algorithm::Hmac(&hmac::HMAC_SHA384)),
    ("HS512", Algorithm::Hmac(&hmac::HMAC_SHA512)),
    ("RS256", Algorithm::Rsa(&signature::RSA_PKCS1_SHA256)),
    ("RS384", Algorithm::Rsa(&signature::RSA_PKCS1_SHA384)),
    ("RS512", Algorithm::Rsa(&signature::RSA_PKCS1_SHA512)),
    ("PS256", Algorithm::Rsa(&signature::RSA_PSS_SHA256)),
    ("PS384", Algorithm::Rsa(&signature::RSA_PSS_SHA384)),
    ("PS512", Algorithm::Rsa(&signature::RSA_PSS_SHA512)),
    ("ES256", Algorithm::Ecdsa(&signature::ECDSA_P256_SHA256_FIXED_SIGNING)),
    ("ES384", Algorithm::Ecdsa(&signature::ECDSA_P384_SHA384_FIXED_SIGNING)),
    ("EdDSA", Algorithm::Ed25519),
];

/// Named arguments become fields of the header.
pub(crate) fn sign(claims: &Value, key: &Value, algorithm: Option<String>, fields: Kwargs) -> Result<String, Error> {
    if claims.kind() != ValueKind::Map {
        return Err(invalid("jwt: expected an object of claims".to_owned()));
    }
    if claims.try_iter()?.any(|name| claims.get_item(&name).is_ok_and(|claim| claim.is_undefined())) {
        return Err(minijinja::ErrorKind::UndefinedError.into());
    }
    let mut header = serde_json::json!({ "alg": algorithm.as_deref().unwrap_or("HS256"), "typ": "JWT" });
    for name in fields.args() {
        header[if name == "algorithm" { "alg" } else { name }] = fields.get::<String>(name)?.into();
    }
    let Some((name, algorithm)) = ALGORITHMS.iter().find(|(name, _)| header["alg"] == *name) else {
        return Err(invalid(describe_unknown()));
    };
    let message = [header.to_string(), json::to_string(claims)].map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
    let signature = algorithm
        .sign(&bytes_of(key)?, message.as_bytes())
        .ok_or_else(|| invalid(format!("jwt: {name} needs {}", algorithm.describe_key())))?;
    Ok(format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

fn describe_unknown() -> String {
    format!("jwt: unknown algorithm; allowed: {}", ALGORITHMS.map(|(name, _)| name).join(", "))
}

/// Rejects a valid template that spells out an unknown algorithm, before it is rendered.
pub(crate) fn check_literals(template: &str) -> Result<(), String> {
    for (range, _) in code_of(template) {
        let tokens: Vec<_> = tokenize(&template[range]).collect();
        let is_call = |at: &usize| tokens[*at..].iter().take(3).map(|token| token.text).eq(["|", "jwt", "("]);
        let mut named = (0..tokens.len()).filter(is_call).filter_map(|at| find_literal(&tokens[at + 3..]));
        if named.any(|literal| ALGORITHMS.iter().all(|(name, _)| *name != literal)) {
            return Err(describe_unknown());
        }
    }
    Ok(())
}

/// The algorithm among the arguments that these tokens begin with, if it is a string without escapes.
fn find_literal<'s>(tokens: &[Token<'s>]) -> Option<&'s str> {
    let (mut arguments, mut depth) = (vec![Vec::new()], 0_usize);
    for token in tokens {
        match token.kind {
            Kind::Open => depth += 1,
            Kind::Close if depth == 0 => break,
            Kind::Close => depth -= 1,
            _ => {}
        }
        if depth == 0 && token.text == "," {
            arguments.push(Vec::new());
        } else {
            arguments.last_mut()?.push(token.text);
        }
    }
    let by_name = arguments.iter().find_map(|argument| match &argument[..] {
        ["algorithm" | "alg", "=", value @ ..] => Some(value),
        _ => None,
    });
    let &[literal] = by_name.or(arguments.get(1).map(Vec::as_slice))? else { return None };
    literal.strip_prefix(['\'', '"'])?.strip_suffix(['\'', '"']).filter(|name| !name.contains('\\'))
}

impl Algorithm {
    fn sign(self, key: &[u8], message: &[u8]) -> Option<Vec<u8>> {
        let (random, der) = (SystemRandom::new(), decode_pem(key));
        Some(match self {
            Self::Hmac(_) if der.is_some() => return None,
            Self::Hmac(hash) => hmac::sign(&hmac::Key::new(*hash, key), message).as_ref().to_vec(),
            Self::Rsa(padding) => {
                let der = der?;
                let pair = RsaKeyPair::from_pkcs8(&der).or_else(|_| RsaKeyPair::from_der(&der)).ok()?;
                let mut signature = vec![0; pair.public().modulus_len()];
                pair.sign(padding, &random, message, &mut signature).ok()?;
                signature
            }
            Self::Ecdsa(curve) => {
                EcdsaKeyPair::from_pkcs8(curve, &der?, &random).ok()?.sign(&random, message).ok()?.as_ref().to_vec()
            }
            Self::Ed25519 => Ed25519KeyPair::from_pkcs8_maybe_unchecked(&der?).ok()?.sign(message).as_ref().to_vec(),
        })
    }

    fn describe_key(self) -> &'static str {
        match self {
            Self::Hmac(_) => "a shared secret; name the algorithm of a PEM key, such as 'RS256'",
            Self::Rsa(_) => "an unencrypted private RSA key of 2048 to 4096 bits in PEM",
            Self::Ecdsa(_) | Self::Ed25519 => {
                "a private key of its curve in PKCS#8 PEM; `openssl pkey -in KEY` converts one"
            }
        }
    }
}

/// Line breaks may be lost or written as `\n`, as in many environment variables.
fn decode_pem(key: &[u8]) -> Option<Vec<u8>> {
    let body = str::from_utf8(key).ok()?.split_once("-----BEGIN")?.1.split("-----").nth(1)?;
    STANDARD.decode(body.replace("\\n", "").split_whitespace().collect::<String>()).ok()
}
