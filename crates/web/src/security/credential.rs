//! The credentials of a request: a session, an API token, or a name and a password.

use std::fmt;
use std::sync::Arc;

use actix_web::HttpRequest;
use actix_web::cookie::time::Duration as CookieAge;
use actix_web::cookie::{Cookie, SameSite};
use actix_web::http::header::{AUTHORIZATION, COOKIE, HeaderName};
use akrida_state::access::SecretHash;
use akrida_state::limits;
use akrida_tls::crypto_provider;
use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use sha2::{Digest, Sha256};

/// The name of the cookie over plain HTTP.
const PLAIN_COOKIE: &str = "akrida_session";

/// Its name over HTTPS: browsers take a cookie of such a name only from this very host, and only over HTTPS.
const HOST_COOKIE: &str = "__Host-akrida_session";

/// What an API token begins with, so that people and scanners recognise one that lies about.
pub(super) const TOKEN_PREFIX: &str = "akrida_";

/// The credential of a request.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Credential {
    /// The secret of a session.
    Session(Arc<str>),
    /// An API token, that of a pipeline, or the session of a command line.
    Token(Arc<str>),
    /// A name and a password.
    Password {
        /// The name.
        user: Arc<str>,
        password: Arc<str>,
    },
}

impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Session(_) => "Session",
            Self::Token(_) => "Token",
            Self::Password { .. } => "Password",
        })
    }
}

impl Credential {
    /// What a request brings; of several things, what a program sends.
    pub(super) fn from_request(request: &HttpRequest, is_https: bool) -> Option<Self> {
        if let Some(authorization) = request.headers().get(AUTHORIZATION) {
            return Self::of_authorization(authorization.to_str().ok()?);
        }
        // One over HTTPS that is not bound to this host may have been planted by another.
        let plain = || if is_https { None } else { request.cookie(PLAIN_COOKIE) };
        let cookie = request.cookie(HOST_COOKIE).or_else(plain)?;
        Some(Self::Session(cookie.value().into()))
    }

    fn of_authorization(value: &str) -> Option<Self> {
        let (scheme, rest) = value.split_once(' ')?;
        if scheme.eq_ignore_ascii_case("bearer") {
            return Some(Self::Token(rest.trim().into()));
        }
        if !scheme.eq_ignore_ascii_case("basic") {
            return None;
        }
        let text = String::from_utf8(BASE64_STANDARD.decode(rest.trim()).ok()?).ok()?;
        let (user, password) = text.split_once(':')?;
        Some(Self::Password { user: user.into(), password: password.into() })
    }

    /// Whether it claims to be a session that was opened without a quorum.
    pub(super) fn is_read_only(&self) -> bool {
        matches!(self, Self::Session(session) if super::read_only::is_read_only(session))
    }

    /// The header with which a master passes it on.
    pub(super) fn header(&self) -> (HeaderName, String) {
        match self {
            Self::Session(secret) => (COOKIE, format!("{HOST_COOKIE}={secret}")),
            Self::Token(token) => (AUTHORIZATION, format!("Bearer {token}")),
            Self::Password { user, password } => {
                (AUTHORIZATION, format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}"))))
            }
        }
    }
}

/// Whether a cookie, as `name=value`, is that of a session.
pub(crate) fn is_session_cookie(cookie: &str) -> bool {
    let name = cookie.split('=').next().unwrap_or_default().trim();
    // Cookies are decoded when they are read.
    url::form_urlencoded::parse(name.as_bytes()).any(|(name, _)| [PLAIN_COOKIE, HOST_COOKIE].contains(&&*name))
}

/// The cookie of a session. Without a secret it takes the place of one that is to be forgotten.
pub(super) fn cookie(secret: Option<&str>, is_https: bool) -> Cookie<'static> {
    let age = if secret.is_some() { limits::SESSION_AGE_MAX.as_secs().cast_signed() } else { 0 };
    let name = if is_https { HOST_COOKIE } else { PLAIN_COOKIE };
    let cookie = Cookie::build(name, secret.unwrap_or_default().to_owned()).path("/").max_age(CookieAge::seconds(age));
    cookie.http_only(true).secure(is_https).same_site(SameSite::Strict).finish()
}

/// An unguessable secret of letters, digits, `-` and `_`.
pub fn new_secret() -> String {
    BASE64_URL_SAFE_NO_PAD.encode(random_bytes())
}

/// A new API token.
pub(super) fn new_token() -> String {
    format!("{TOKEN_PREFIX}{}", new_secret())
}

/// What the state knows a secret by.
pub(super) fn hash_of(secret: &str) -> SecretHash {
    SecretHash(Sha256::digest(secret).into())
}

/// 256 cryptographically secure random bits.
pub(super) fn random_bytes() -> [u8; 32] {
    let mut bytes = [0; 32];
    crypto_provider().secure_random.fill(&mut bytes).expect("a system that runs gives random numbers");
    bytes
}

/// Constant-time comparison: its duration reveals neither where the inputs differ nor how long they are.
pub(super) fn same(known: &[u8], given: &[u8]) -> bool {
    let pairs = std::iter::zip(Sha256::digest(known), Sha256::digest(given));
    pairs.fold(0, |different, (a, b)| different | (a ^ b)) == 0
}

#[cfg(test)]
mod tests {
    use actix_web::test::TestRequest;

    use super::*;

    fn brought(headers: &[(&'static str, &str)], is_https: bool) -> Option<Credential> {
        let request = headers.iter().fold(TestRequest::get(), |request, header| request.insert_header(*header));
        Credential::from_request(&request.to_http_request(), is_https)
    }

    #[test]
    fn what_is_passed_on_is_read_as_the_same() {
        for credential in [
            Credential::Session(new_secret().into()),
            Credential::Token(new_token().into()),
            Credential::Password { user: "ännchen".into(), password: "a:b c".into() },
        ] {
            let (name, value) = credential.header();
            let request = TestRequest::get().insert_header((name, value)).to_http_request();
            assert_eq!(Credential::from_request(&request, true), Some(credential));
        }
    }

    #[test]
    fn a_cookie_of_plain_http_is_nothing_over_https() {
        let cookie = [("cookie", "a=b; akrida_session=x")];
        assert_eq!(brought(&cookie, false), Some(Credential::Session("x".into())));
        assert_eq!(brought(&cookie, true), None);
        let both = [("cookie", "akrida_session=x; __Host-akrida_session=y")];
        assert_eq!(brought(&both, false), Some(Credential::Session("y".into())));
    }

    #[test]
    fn what_is_no_credential_is_none() {
        assert_eq!(brought(&[], false), None);
        for value in ["", "Bearer", "Basic", "Basic !", "Basic YQ==", "Basic /w==", "Digest a", "basic"] {
            assert_eq!(brought(&[("authorization", value), ("cookie", "akrida_session=x")], false), None, "{value}");
        }
    }

    #[test]
    fn secrets_are_compared_as_a_whole() {
        assert!(same(b"a", b"a") && !same(b"a", b"b") && !same(b"a", b"aa") && !same(b"", b"a"));
        assert_ne!(new_secret(), new_secret());
        assert_eq!(new_secret().len(), 43);
    }
}
