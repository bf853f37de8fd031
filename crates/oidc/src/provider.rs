//! The authorization code flow with PKCE, by which people sign in.

use akrida_api::AccessFinding;
use akrida_config::oidc::{IssuerConfig, ProviderConfig};
use akrida_config::secret::Secret;
use oauth2::basic::BasicClient;
use oauth2::{AuthUrl, ClientId, CsrfToken, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, Scope};
use serde_json::Value;
use url::Url;

use crate::claims::Claims;
use crate::issuer::{Issuer, find_endpoint, within_wait};
use crate::redemption::{Refused, redeem};
use crate::{Attempt, Rejection, SignedIn, person};

const UNKNOWN_CODE: &str = "akrida-checks-its-configuration-with-this-code";

/// The identity provider of people.
#[derive(Debug)]
pub struct Provider {
    pub config: ProviderConfig,
    issuer: Issuer,
}

impl Provider {
    pub(crate) fn new(config: &ProviderConfig) -> Result<Self, String> {
        let ProviderConfig { issuer, ca, proxy, .. } = config.clone();
        let issuer = IssuerConfig { issuer, keys_url: None, token_file: None, ca, proxy };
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
        let client = BasicClient::new(ClientId::new(self.config.client_id.clone()))
            .set_redirect_uri(RedirectUrl::from_url(self.config.redirect_url.clone()))
            .set_auth_uri(AuthUrl::from_url(endpoint.map_err(Rejection::Unavailable)?));
        let verifier = PkceCodeVerifier::new(attempt.derive("verifier"));
        let scopes = self.config.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid");
        let request = client
            .authorize_url(|| CsrfToken::new(attempt.derive("state")))
            .add_scopes(std::iter::once("openid").chain(scopes).map(|scope| Scope::new(scope.to_owned())))
            .add_extra_param("nonce", attempt.derive("nonce"))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&verifier));
        Ok(request.url().0)
    }

    /// The person who has returned with this code.
    ///
    /// # Errors
    /// When the provider does not vouch for them.
    pub async fn identify(&self, attempt: &Attempt, code: &str) -> Result<SignedIn, Rejection> {
        person::identify(&self.config, &within_wait(self.fetch_claims(attempt, code)).await?)
    }

    async fn fetch_claims(&self, attempt: &Attempt, code: &str) -> Result<Claims, Rejection> {
        let ProviderConfig { client_id, name_claim, roles_claim, .. } = &self.config;
        let metadata = &self.issuer.cached_or_fetch().await?.metadata;
        let tokens = redeem(&self.issuer, &self.config, metadata, [code, &attempt.derive("verifier")]).await??;
        let mut claims = self.verify(&tokens.id_token).await?;
        if claims.text("nonce") != Some(&attempt.derive("nonce"))
            || claims.single("azp").is_some_and(|to| to != *client_id)
        {
            return Err(Rejection::invalid("the ID token is of another sign-in"));
        }
        // Providers may keep all but the subject out of the ID token.
        if [name_claim, roles_claim].iter().any(|name| claims.values(name).is_empty())
            && let Ok(endpoint) = find_endpoint(metadata, "userinfo_endpoint")
            && let Some(access_token) = &tokens.access_token
        {
            let more = self.fetch_user_info(&endpoint, access_token).await?;
            if more.single("sub") != claims.single("sub") {
                return Err(Rejection::invalid("the provider's user info is of another person"));
            }
            claims.complete_with(more);
        }
        Ok(claims)
    }

    async fn verify(&self, id_token: &str) -> Result<Claims, Rejection> {
        self.issuer.verify(id_token, None, &[&self.config.client_id]).await
    }

    /// It is JSON, or a signed token.
    async fn fetch_user_info(&self, endpoint: &Url, access_token: &str) -> Result<Claims, Rejection> {
        let body = self.issuer.get(endpoint, Some(access_token)).await.map_err(Rejection::Unavailable)?;
        if let Ok(document) = serde_json::from_slice(&body) {
            return Ok(Claims(document));
        }
        let token = std::str::from_utf8(&body).unwrap_or_default().trim();
        if token.split('.').count() != 3 {
            return Err(Rejection::Unavailable(format!("{endpoint}: the response is neither JSON nor a signed token")));
        }
        let (published, claims) = self.issuer.verify_signature(token, None).await?;
        let claims =
            claims.map_err(|_| Rejection::invalid("the user info is not signed with a key of the provider"))?;
        let expected = [("iss", &published.name), ("aud", &self.config.client_id)];
        if expected.iter().any(|(name, value)| claims.has(name) && !claims.values(name).contains(value)) {
            return Err(Rejection::invalid("the user info is of another issuer, or for another client"));
        }
        Ok(claims)
    }

    /// Tries all that needs no person. A provider authenticates its client before it looks at a code.
    pub(crate) async fn check(&self) -> AccessFinding {
        let checking = async {
            let metadata = &self.issuer.fetch().await?.metadata;
            find_endpoint(metadata, "authorization_endpoint").map_err(Rejection::Unavailable)?;
            match redeem(&self.issuer, &self.config, metadata, [UNKNOWN_CODE; 2]).await? {
                Err(refused @ Refused::Client(_)) if !self.knows_secret(metadata, &refused).await? => {
                    Err(refused.into())
                }
                _ => Ok("it publishes its endpoints and keys, and does not refuse the client".to_owned()),
            }
        };
        crate::to_finding(format!("provider {}", self.config.issuer), within_wait(checking).await)
    }

    /// Gitea refuses an unknown code as it does a wrong secret, but in other words. Words that always differ show nothing.
    async fn knows_secret(&self, metadata: &Value, refused: &Refused) -> Result<bool, Rejection> {
        let wrong = ProviderConfig { client_secret: Some(Secret::new(UNKNOWN_CODE)), ..self.config.clone() };
        let ask = async || redeem(&self.issuer, &wrong, metadata, [UNKNOWN_CODE; 2]).await.map(Result::err);
        let is_ambiguous = matches!(refused, Refused::Client(errors) if errors.iter().any(|(error, _)| error == "unauthorized_client"));
        if !is_ambiguous || self.config.client_secret.is_none() {
            return Ok(false);
        }
        let (Some(Refused::Client(first)), Refused::Client(own)) = (ask().await?, refused) else { return Ok(false) };
        let is_other = own.iter().any(|error| !first.contains(error));
        Ok(is_other && matches!(ask().await?, Some(Refused::Client(second)) if second == first))
    }

    /// Who an ID token would sign in.
    pub(crate) async fn explain(&self, id_token: &str, unverified: &Claims) -> Vec<AccessFinding> {
        let person = person::identify(&self.config, unverified).and_then(|SignedIn { name, role, .. }| match role {
            Ok(granted) => Ok(format!("{name} is {}, because of {:?}", granted.role, granted.source)),
            Err(reason) => Err(Rejection::NoRole { name, reason }),
        });
        let validity = self.verify(id_token).await.map(|_| "it is valid".to_owned());
        vec![crate::to_finding("ID token".to_owned(), validity), crate::to_finding("person".to_owned(), person)]
    }
}
