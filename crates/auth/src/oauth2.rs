//! OAuth 2 by RFC 6749: token requests, their responses, and when a token is renewed.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde_json::Value;
use url::form_urlencoded;

/// How long after a failed token request no other is sent.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The longest wait that a provider can ask for.
const RETRY_DELAY_MAX: Duration = Duration::from_mins(10);

/// Tokens of these types need a proof of possession. Providers have many other names for a bearer token.
const BOUND_TYPES: [&str; 3] = ["dpop", "mac", "pop"];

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
    pub fn parse(
        status: u16,
        body: &[u8],
        default_lifetime: Option<Duration>,
        now: SystemTime,
    ) -> Result<Self, String> {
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
        let kind = json["token_type"].as_str().unwrap_or_default();
        if BOUND_TYPES.iter().any(|bound| kind.eq_ignore_ascii_case(bound)) {
            return Err(format!("the `token_type` is {kind}, which is not Bearer"));
        }
        let lifetime = find_lifetime(&json, token, default_lifetime, now)?;
        Ok(Self {
            header: format!("Bearer {token}").into(),
            lifetime,
            refresh_token: json["refresh_token"].as_str().map(str::to_owned),
        })
    }
}

fn find_lifetime(
    json: &Value,
    token: &str,
    default: Option<Duration>,
    now: SystemTime,
) -> Result<Duration, &'static str> {
    let read = |value: &Value| value.as_f64().or_else(|| value.as_str()?.trim().parse().ok()).filter(|s| s.is_finite());
    let to_duration = |seconds: f64| Duration::from_secs_f64(seconds.clamp(1.0, LIFETIME_MAX_S));
    let given = match &json["expires_in"] {
        Value::Null => None,
        given => Some(read(given).ok_or("`expires_in` is not a number of seconds")?),
    };
    let by_expiry = || {
        let claims = token.split('.').nth(1).and_then(|part| URL_SAFE_NO_PAD.decode(part).ok());
        let claims: Value = claims.and_then(|claims| serde_json::from_slice(&claims).ok()).unwrap_or_default();
        let read_date = |value: &Value| Some(value.as_str()?.parse::<jiff::Timestamp>().ok()?.as_second() as f64);
        let mut expiries = [&json["expires_at"], &json["expires_on"], &claims["exp"]].into_iter();
        let expiry = expiries.find_map(|value| read(value).or_else(|| read_date(value)))?;
        let now_s = now.duration_since(UNIX_EPOCH).ok()?.as_secs_f64();
        // It is in seconds or milliseconds, or else a clock is wrong.
        [expiry - now_s, expiry / 1e3 - now_s]
            .into_iter()
            .find(|left_s| (1.0..LIFETIME_MAX_S).contains(left_s))
            .map(to_duration)
    };
    let stated = given.filter(|seconds| *seconds > 0.0).map(to_duration).or(default).or_else(by_expiry);
    // Providers send 0 or -1 for a token that does not expire.
    let endless = given.map(|_| to_duration(LIFETIME_MAX_S));
    stated
        .or(endless)
        .ok_or("the response has no `expires_in`, and no `expires_at` ahead in Unix time or RFC 3339; set `expires_in` under `oauth2`")
}

/// Why a token request has failed.
pub struct Refusal {
    pub reason: Arc<str>,
    /// How long the provider asks to be left alone.
    pub retry_after: Option<Duration>,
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
    pub fn settle(&mut self, result: Result<Token, Refusal>, now: Instant) {
        match result {
            Ok(mut token) => {
                let expiry = now + token.lifetime;
                self.refresh_token = token.refresh_token.take().or(self.refresh_token.take());
                (self.current, self.failure) = (Some((token, expiry)), None);
            }
            Err(Refusal { reason, retry_after }) => {
                self.failure =
                    Some((reason, now + retry_after.unwrap_or_default().clamp(RETRY_DELAY, RETRY_DELAY_MAX)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(body: &str) -> Result<Token, String> {
        Token::parse(200, body.as_bytes(), None, UNIX_EPOCH + Duration::from_secs(1_000))
    }

    fn refusal(retry_after_s: Option<u64>) -> Refusal {
        Refusal { reason: "down".into(), retry_after: retry_after_s.map(Duration::from_secs) }
    }

    #[test]
    fn the_provider_is_left_alone_for_as_long_as_it_asks_within_limits() {
        let (mut state, now) = (TokenState::default(), Instant::now());
        for (asked_s, wait_s) in [(0, 1), (30, 30), (86_400, 600)] {
            state.settle(Err(refusal(Some(asked_s))), now);
            assert_eq!(state.decide(now), Decision::Fail("down".into(), Duration::from_secs(wait_s)));
        }
    }

    #[test]
    fn types_and_lifetimes_are_read_as_providers_send_them() {
        let jwt = format!(r#""access_token":"e30.{}.c2ln""#, URL_SAFE_NO_PAD.encode(r#"{"exp":1300}"#));
        let endless = LIFETIME_MAX_S as u64;
        for (members, lifetime_s) in [
            (r#""access_token":"t","token_type":"Application Access Token","expires_in":7200"#, 7_200),
            (r#""access_token":"t","token_type":"N_A","expires_in":" 60 ""#, 60),
            (r#""access_token":"t","expires_in":0.5"#, 1),
            (r#""access_token":"t","expires_in":0"#, endless),
            (r#""access_token":"t","expires_in":-1"#, endless),
            (r#""access_token":"t","expires_on":"1600""#, 600),
            (r#""access_token":"t","expires_at":"1970-01-01T00:20:00Z""#, 200),
            (r#""access_token":"t","expires_at":2000000000"#, 1_999_000),
            (&jwt, 300),
            (&format!(r#"{jwt},"expires_in":0"#), 300),
        ] {
            let token = parse(&format!("{{{members}}}")).unwrap();
            assert_eq!(token.lifetime.as_secs(), lifetime_s, "{members}");
        }
    }

    #[test]
    fn a_token_is_renewed_early_and_outlasts_a_failed_renewal() {
        let (mut state, start) = (TokenState::default(), Instant::now());
        let (at, header) = (|seconds| start + Duration::from_secs(seconds), || Arc::from("Bearer t"));
        assert_eq!(state.decide(start), Decision::Request);
        state.settle(Ok(parse(r#"{"access_token":"t","expires_in":"100"}"#).unwrap()), start);
        assert_eq!(
            [79, 80, 100].map(|s| state.decide(at(s))),
            [Decision::Use(header()), Decision::Renew(header()), Decision::Request]
        );
        state.settle(Err(refusal(None)), at(80));
        assert_eq!([80, 81].map(|s| state.decide(at(s))), [Decision::Use(header()), Decision::Renew(header())]);
        state.settle(Err(refusal(None)), at(100));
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
            let error = parse(body).err().unwrap();
            assert!(error.contains(reason) && !error.contains("hidden"), "{error}");
        }
    }
}
