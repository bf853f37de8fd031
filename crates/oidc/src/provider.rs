//! The authorization code flow with PKCE, by which people sign in.

use std::io;

use akrida_config::oidc::{IssuerConfig, ProviderConfig};
use akrida_text::excerpt::cut_text;
use oauth2::basic::{
    BasicErrorResponse, BasicRevocationErrorResponse, BasicTokenIntrospectionResponse, BasicTokenType,
};
use oauth2::{
    AuthType, AuthUrl, AuthorizationCode, ClientId, ClientSecret, CsrfToken, ExtraTokenFields, HttpRequest,
    HttpResponse, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, RequestTokenError, Scope, StandardRevocableToken,
    StandardTokenResponse, TokenResponse as _, TokenUrl,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use crate::claims::Claims;
use crate::issuer::{Issuer, find_endpoint, within_wait};
use crate::limits::NAME_CHARS_MAX;
use crate::{Attempt, Principal, Rejection, person};

#[derive(Debug, Serialize, Deserialize)]
struct IdTokenField {
    id_token: String,
}

impl ExtraTokenFields for IdTokenField {}

type Tokens = StandardTokenResponse<IdTokenField, BasicTokenType>;

type Client = oauth2::Client<
    BasicErrorResponse,
    Tokens,
    BasicTokenIntrospectionResponse,
    StandardRevocableToken,
    BasicRevocationErrorResponse,
>;

/// The identity provider of people.
#[derive(Debug)]
pub struct Provider {
    pub config: ProviderConfig,
    issuer: Issuer,
}

impl Provider {
    pub(crate) fn new(config: &ProviderConfig) -> Result<Self, String> {
        let issuer =
            IssuerConfig { issuer: config.issuer.clone(), keys_url: None, token_file: None, ca: config.ca.clone() };
        let issuer = Issuer::new(issuer).map_err(|error| format!("master.web.oidc: {error}"))?;
        Ok(Self { config: config.clone(), issuer })
    }

    pub(crate) fn issuer(&self) -> &Issuer {
        &self.issuer
    }

    /// Checks the page that a browser wants after signing in.
    ///
    /// # Errors
    /// When it is no page of the web UI.
    pub fn check_return_address(&self, next: &str) -> Result<(), Rejection> {
        let [home, wanted] = ["./", next].map(|relative| self.config.redirect_url.join(relative).ok());
        let is_own = home.zip(wanted).is_some_and(|(home, wanted)| wanted.as_str().starts_with(home.as_str()));
        is_own.then_some(()).ok_or_else(|| Rejection::invalid("the return address is on another site"))
    }

    /// Where a browser signs in.
    ///
    /// # Errors
    /// When the provider is down. The browser then stays at the form, where a password still works.
    pub async fn authorization_url(&self, attempt: &Attempt) -> Result<Url, Rejection> {
        let endpoint = find_endpoint(&self.issuer.fetch().await?.metadata, "authorization_endpoint");
        let client = self.client().set_auth_uri(AuthUrl::from_url(endpoint.map_err(Rejection::Unavailable)?));
        let scopes = self.config.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid");
        let request = client
            .authorize_url(|| CsrfToken::new(attempt.derive("state")))
            .add_scopes(std::iter::once("openid").chain(scopes).map(|scope| Scope::new(scope.to_owned())))
            .add_extra_param("nonce", attempt.derive("nonce"))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&verifier_of(attempt)));
        Ok(request.url().0)
    }

    /// The person who has returned with this code.
    ///
    /// # Errors
    /// When the provider does not vouch for them, or they have no role.
    pub async fn identify(&self, attempt: &Attempt, code: &str) -> Result<Principal, Rejection> {
        person::identify(&self.config, &within_wait(self.fetch_claims(attempt, code)).await?)
    }

    async fn fetch_claims(&self, attempt: &Attempt, code: &str) -> Result<Claims, Rejection> {
        let ProviderConfig { client_id, name_claim, roles_claim, .. } = &self.config;
        let metadata = &self.issuer.cached_or_fetch().await?.metadata;
        let tokens = self.redeem(metadata, attempt, code).await?;
        let mut claims = self.issuer.verify(&tokens.extra_fields().id_token, &[client_id]).await?;
        if claims.text("nonce") != Some(&attempt.derive("nonce"))
            || claims.text("azp").is_some_and(|to| to != client_id)
        {
            return Err(Rejection::invalid("the ID token is of another sign-in"));
        }
        // Providers may keep all but the subject out of the ID token.
        if !(claims.has(name_claim) && claims.has(roles_claim))
            && let Ok(endpoint) = find_endpoint(metadata, "userinfo_endpoint")
        {
            let more = self.issuer.get(endpoint, Some(tokens.access_token().secret())).await;
            let more = Claims(more.map_err(Rejection::Unavailable)?);
            if more.text("sub") != claims.text("sub") {
                return Err(Rejection::invalid("the provider's user info is of another person"));
            }
            claims.complete_with(more);
        }
        Ok(claims)
    }

    async fn redeem(&self, metadata: &Value, attempt: &Attempt, code: &str) -> Result<Tokens, Rejection> {
        let endpoint = find_endpoint(metadata, "token_endpoint").map_err(Rejection::Unavailable)?;
        let methods = metadata["token_endpoint_auth_methods_supported"].as_array();
        let takes_basic = methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"));
        let client = self.client().set_token_uri(TokenUrl::from_url(endpoint.clone()));
        let client = client.set_auth_type(if takes_basic { AuthType::BasicAuth } else { AuthType::RequestBody });
        let request =
            client.exchange_code(AuthorizationCode::new(code.to_owned())).set_pkce_verifier(verifier_of(attempt));
        request.request_async(&|request| self.send(&endpoint, request)).await.map_err(|error| match error {
            RequestTokenError::ServerResponse(refusal) => Rejection::Invalid(format!(
                "the provider refused the code: {}",
                cut_text(refusal.error().as_ref(), NAME_CHARS_MAX)
            )),
            RequestTokenError::Request(error) => Rejection::Unavailable(error.to_string()),
            // Its message may quote a token.
            _ => Rejection::Unavailable(format!("{endpoint}: the response has no ID token")),
        })
    }

    async fn send(&self, endpoint: &Url, request: HttpRequest) -> io::Result<HttpResponse> {
        let (head, body) = request.into_parts();
        let headers = head.headers.iter().filter_map(|(name, value)| Some((name.as_str(), value.to_str().ok()?)));
        let response = self.issuer.post(endpoint, &Vec::from_iter(headers), body).await.map_err(io::Error::other)?;
        if response.status.is_server_error() {
            return Err(io::Error::other(format!("{endpoint}: status {}", response.status.as_u16())));
        }
        oauth2::http::Response::builder()
            .status(response.status.as_u16())
            .body(response.body.into())
            .map_err(io::Error::other)
    }

    fn client(&self) -> Client {
        let client = Client::new(ClientId::new(self.config.client_id.clone()));
        let client = client.set_redirect_uri(RedirectUrl::from_url(self.config.redirect_url.clone()));
        match &self.config.client_secret {
            Some(secret) => client.set_client_secret(ClientSecret::new(secret.expose().to_owned())),
            None => client,
        }
    }
}

fn verifier_of(attempt: &Attempt) -> PkceCodeVerifier {
    PkceCodeVerifier::new(attempt.derive("verifier"))
}
