//! Redeems an authorization code at the provider's token endpoint.

use akrida_config::oidc::ProviderConfig;
use akrida_text::excerpt::cut_text;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;
use url::form_urlencoded::{Serializer, byte_serialize};

use crate::Rejection;
use crate::issuer::{Issuer, find_endpoint};
use crate::limits::NAME_CHARS_MAX;

/// What is needed of the response. Its other members may have any type.
pub(crate) struct Tokens {
    pub(crate) id_token: String,
    pub(crate) access_token: Option<String>,
}

/// Why the provider gives no tokens, with its word for it.
pub(crate) enum Refused {
    /// One for each way to authenticate, with its description.
    Client(Vec<(String, Option<String>)>),
    Code(String),
}

/// How the client authenticates.
#[derive(PartialEq, Eq)]
enum Authentication {
    /// With this value of the header `Authorization`.
    Basic(String),
    Body,
}

/// Tries each way to authenticate until the provider accepts the client.
pub(crate) async fn redeem(
    issuer: &Issuer,
    config: &ProviderConfig,
    metadata: &Value,
    [code, verifier]: [&str; 2],
) -> Result<Result<Tokens, Refused>, Rejection> {
    let endpoint = find_endpoint(metadata, "token_endpoint").map_err(Rejection::Unavailable)?;
    let mut errors = Vec::new();
    for way in list_ways(config, metadata) {
        let mut form = vec![("grant_type", "authorization_code"), ("code", code), ("code_verifier", verifier)];
        form.push(("redirect_uri", config.redirect_url.as_str()));
        let mut headers = vec![("accept", "application/json"), ("content-type", "application/x-www-form-urlencoded")];
        if let Authentication::Basic(value) = &way {
            headers.push(("authorization", value));
        } else {
            form.push(("client_id", &config.client_id));
            form.extend(config.client_secret.iter().map(|secret| ("client_secret", secret.expose())));
        }
        let body = Serializer::new(String::new()).extend_pairs(form).finish();
        let response = issuer.post(&endpoint, &headers, body.into()).await.map_err(Rejection::Unavailable)?;
        let (status, body) = (response.status.as_u16(), serde_json::from_slice(&response.body).unwrap_or(Value::Null));
        let text = |name: &str| body[name].as_str().map(str::to_owned);
        let error = text("error").map(|error| cut_text(&error, NAME_CHARS_MAX).replace(char::is_control, "?"));
        match (status, text("id_token"), error.as_deref()) {
            (200, Some(id_token), _) => return Ok(Ok(Tokens { id_token, access_token: text("access_token") })),
            (401, ..) | (..500, _, Some("invalid_client" | "unauthorized_client")) => {
                errors.push((error.unwrap_or_else(|| "status 401".to_owned()), text("error_description")));
            }
            (..500, _, Some(error)) => return Ok(Err(Refused::Code(error.to_owned()))),
            (200, ..) => return Err(Rejection::Unavailable(format!("{endpoint}: the response has no ID token"))),
            _ => return Err(Rejection::Unavailable(format!("{endpoint}: status {status}"))),
        }
    }
    Ok(Err(Refused::Client(errors)))
}

/// RFC 6749 encodes the id and the secret for Basic, but not every provider decodes them.
fn list_ways(config: &ProviderConfig, metadata: &Value) -> Vec<Authentication> {
    let Some(secret) = &config.client_secret else { return vec![Authentication::Body] };
    let plain = [config.client_id.clone(), secret.expose().to_owned()];
    let encoded = plain.each_ref().map(|text| String::from_iter(byte_serialize(text.as_bytes())));
    let to_basic =
        |parts: [String; 2]| Authentication::Basic(format!("Basic {}", BASE64_STANDARD.encode(parts.join(":"))));
    let mut ways = vec![to_basic(encoded), to_basic(plain)];
    ways.dedup();
    let methods = metadata["token_endpoint_auth_methods_supported"].as_array();
    let takes_basic = methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"));
    ways.insert(usize::from(takes_basic), Authentication::Body);
    ways
}

impl From<Refused> for Rejection {
    fn from(refused: Refused) -> Self {
        Self::Invalid(match refused {
            Refused::Client(errors) => {
                let error = errors.first().map_or("", |(error, _)| error);
                format!("the provider refused Akrida as its client ({error}); check `client_id` and `client_secret`")
            }
            Refused::Code(error) => format!("the provider refused the code: {error}"),
        })
    }
}
