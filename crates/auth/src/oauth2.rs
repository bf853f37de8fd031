//! OAuth 2 by RFC 6749: token requests, their responses, and when a token is renewed.

use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use url::form_urlencoded;

/// How long after a failed token request no other is sent.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A token is renewed when a fifth of its lifetime is left, or this.
const RENEWAL_MARGIN_MAX: Duration = Duration::from_secs(60);

const LIFETIME_MAX_S: f64 = 365.0 * 86_400.0;

/// What a token is requested with. Users with equal grants can share a token.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Grant {
    /// The token endpoint.
    pub url: String,
    /// The form of the first request, with `grant_type` and the client's credentials.
    pub fields: Vec<(Arc<str>, String)>,
    /// Whether the client's secret stays in the form. Otherwise it is sent as Basic credentials.
    pub has_client_in_body: bool,
}

impl Grant {
    /// The `Authorization` header and the body of a token request.
    #[must_use]
    pub fn encode(&self, refresh_token: Option<&str>) -> (Option<String>, String) {
        let encoded = |wanted: &str| {
            self.fields.iter().find(|(name, _)| **name == *wanted).map(|(_, value)| {
                form_urlencoded::byte_serialize(value.as_bytes()).collect::<String>().replace('+', "%20")
            })
        };
        let client = encoded("client_id").zip(encoded("client_secret")).filter(|_| !self.has_client_in_body);
        let is_sent = |name: &str| match name {
            "client_id" | "client_secret" => client.is_none(),
            "grant_type" | "username" | "password" | "refresh_token" => refresh_token.is_none(),
            _ => true,
        };
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.extend_pairs(self.fields.iter().filter(|(name, _)| is_sent(name)));
        form.extend_pairs(
            refresh_token.into_iter().flat_map(|token| [("grant_type", "refresh_token"), ("refresh_token", token)]),
        );
        (client.map(|(id, secret)| format!("Basic {}", STANDARD.encode(format!("{id}:{secret}")))), form.finish())
    }
}

/// What a token endpoint has issued.
pub struct Token {
    header: Arc<str>,
    lifetime: Duration,
    refresh_token: Option<String>,
}

impl Token {
    /// Reads the response to a token request.
    ///
    /// # Errors
    /// Why it has no usable token. That quotes the server's description, and must be masked.
    pub fn parse(status: u16, body: &[u8], default_lifetime: Option<Duration>) -> Result<Self, String> {
        let json: Value =
            serde_json::from_slice(body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(body)).unwrap_or_default();
        if !(200..300).contains(&status) || json["error"].is_string() {
            let said = ["error", "error_description"].into_iter().filter_map(|key| json[key].as_str()?.lines().next());
            return Err(said.fold(format!("status was {status}"), |text, part| format!("{text}: {part}")));
        }
        if !json.is_object() {
            let found = if body.trim_ascii_start().starts_with(b"<") { "HTML" } else { "not a JSON object" };
            return Err(format!("the response is {found}; check `token_url`"));
        }
        let token = json["access_token"]
            .as_str()
            .filter(|token| !token.is_empty())
            .ok_or("the response has no `access_token`")?;
        if !token.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            return Err("the `access_token` has characters that cannot be sent".to_owned());
        }
        if json["token_type"].as_str().is_some_and(|kind| !kind.to_ascii_lowercase().starts_with("bearer")) {
            return Err("the `token_type` is not Bearer".to_owned());
        }
        let lifetime = match &json["expires_in"] {
            Value::Null => {
                default_lifetime.ok_or("the response has no `expires_in`; set `expires_in` under `oauth2`")?
            }
            given => {
                let seconds = given.as_f64().or_else(|| given.as_str()?.parse().ok()).filter(|seconds| *seconds >= 1.0);
                Duration::from_secs_f64(
                    seconds.ok_or("`expires_in` is not a number of seconds, at least 1")?.min(LIFETIME_MAX_S),
                )
            }
        };
        Ok(Self {
            header: format!("Bearer {token}").into(),
            lifetime,
            refresh_token: json["refresh_token"].as_str().map(str::to_owned),
        })
    }
}

/// What a user does before a request.
#[derive(Debug, PartialEq, Eq)]
pub enum Decision {
    /// Send this `Authorization` header.
    Use(Arc<str>),
    /// Request a token, unless another user is doing so: this header is still valid.
    Renew(Arc<str>),
    /// Request a token, or wait for the user that is doing so.
    Request,
    /// Fail for this reason, and wait so long.
    Fail(Arc<str>, Duration),
}

/// The token of one grant over time.
#[derive(Default)]
pub struct TokenState {
    current: Option<(Token, Instant)>,
    failure: Option<(Arc<str>, Instant)>,
    /// What the next request uses in place of the grant.
    pub refresh_token: Option<String>,
}

impl TokenState {
    /// Decides for a request at this time.
    #[must_use]
    pub fn decide(&self, now: Instant) -> Decision {
        let failure = self.failure.as_ref().filter(|(_, retry_at)| now < *retry_at);
        match (self.current.as_ref().filter(|(_, expiry)| now < *expiry), failure) {
            (Some((token, expiry)), None) if *expiry - now <= (token.lifetime / 5).min(RENEWAL_MARGIN_MAX) => {
                Decision::Renew(Arc::clone(&token.header))
            }
            (Some((token, _)), _) => Decision::Use(Arc::clone(&token.header)),
            (None, Some((reason, retry_at))) => Decision::Fail(Arc::clone(reason), *retry_at - now),
            (None, None) => Decision::Request,
        }
    }

    /// Takes the result of a token request that has just ended.
    pub fn settle(&mut self, result: Result<Token, Arc<str>>, now: Instant) {
        match result {
            Ok(mut token) => {
                let expiry = now + token.lifetime;
                self.refresh_token = token.refresh_token.take().or(self.refresh_token.take());
                (self.current, self.failure) = (Some((token, expiry)), None);
            }
            Err(reason) => self.failure = Some((reason, now + RETRY_DELAY)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_renewed_early_and_outlasts_a_failed_renewal() {
        let (mut state, start) = (TokenState::default(), Instant::now());
        let (at, header) = (|seconds| start + Duration::from_secs(seconds), || Arc::from("Bearer t"));
        assert_eq!(state.decide(start), Decision::Request);
        state.settle(Token::parse(200, br#"{"access_token":"t","expires_in":"100"}"#, None).map_err(Arc::from), start);
        assert_eq!(
            [79, 80, 100].map(|s| state.decide(at(s))),
            [Decision::Use(header()), Decision::Renew(header()), Decision::Request]
        );
        state.settle(Err("down".into()), at(80));
        assert_eq!([80, 81].map(|s| state.decide(at(s))), [Decision::Use(header()), Decision::Renew(header())]);
        state.settle(Err("down".into()), at(100));
        assert_eq!(state.decide(at(100)), Decision::Fail("down".into(), RETRY_DELAY));
    }

    #[test]
    fn an_unusable_response_is_explained_without_its_token() {
        for (body, reason) in [
            ("<html>hidden", "is HTML"),
            ("access_token=hidden", "not a JSON object"),
            (r#"{"token":"hidden"}"#, "no `access_token`"),
            (r#"{"access_token":"hidden"}"#, "no `expires_in`"),
            (r#"{"access_token":"hidden","expires_in":"NaN"}"#, "number of seconds"),
            (r#"{"access_token":"hidden\n"}"#, "cannot be sent"),
            (r#"{"access_token":"hidden","token_type":"DPoP"}"#, "not Bearer"),
        ] {
            let error = Token::parse(200, body.as_bytes(), None).err().unwrap();
            assert!(error.contains(reason) && !error.contains("hidden"), "{error}");
        }
    }
}
