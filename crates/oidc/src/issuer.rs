//! Fetches and caches what an issuer publishes: its endpoints and its keys.

use std::sync::{Arc, PoisonError, RwLock};

use akrida_config::oidc::{IssuerConfig, parse_secure_url};
use akrida_http::destination::{Destination, Response};
use akrida_text::excerpt::cut_text;
use akrida_tls::client::TlsOptions;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use url::Url;

use crate::claims::Claims;
use crate::key_set::{KeySet, read_header};
use crate::{Rejection, limits};

#[derive(Debug)]
pub(crate) struct Issuer {
    pub(crate) config: IssuerConfig,
    /// Of the last fetch that succeeded. It stays in use while the issuer is down.
    published: RwLock<Option<Arc<Published>>>,
    /// Locked during a fetch.
    last_fetch: Mutex<Option<Fetch>>,
    /// Has the TLS settings for all its URLs.
    destination: Destination,
}

#[derive(Debug)]
pub(crate) struct Published {
    /// The discovery document; null if the configuration names the keys.
    pub(crate) metadata: Value,
    keys: KeySet,
}

#[derive(Debug)]
struct Fetch {
    began: Instant,
    outcome: Result<Arc<Published>, String>,
}

impl Issuer {
    pub(crate) fn new(config: IssuerConfig) -> Result<Self, String> {
        let url = config.keys_url.clone().map_or_else(|| parse_secure_url(&config.issuer), Ok)?;
        let destination = Destination::new(url, &TlsOptions { ca_file: config.ca.clone(), ..TlsOptions::default() })?;
        let destination = destination.with_body_limit(limits::RESPONSE_BYTES_MAX);
        Ok(Self { config, published: RwLock::default(), last_fetch: Mutex::default(), destination })
    }

    pub(crate) async fn follow(&self) {
        let (issuer, mut logged) = (&self.config.issuer, None);
        loop {
            let error = self.fetch_after(Instant::now()).await.err();
            match &error {
                Some(error) if logged.as_ref() != Some(error) => tracing::warn!(issuer, error, "cannot fetch keys"),
                None if logged.is_some() => tracing::info!(issuer, "keys can be fetched again"),
                _ => {}
            }
            sleep(if error.is_some() { limits::KEYS_RETRIED_EVERY } else { limits::KEYS_FETCHED_EVERY }).await;
            logged = error;
        }
    }

    fn cached(&self) -> Option<Arc<Published>> {
        self.published.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// What the issuer publishes now, which also shows that it is up.
    pub(crate) async fn fetch(&self) -> Result<Arc<Published>, Rejection> {
        within_wait(async { self.fetch_after(Instant::now()).await.map_err(Rejection::Unavailable) }).await
    }

    pub(crate) async fn cached_or_fetch(&self) -> Result<Arc<Published>, Rejection> {
        match self.cached() {
            Some(published) => Ok(published),
            None => self.fetch().await,
        }
    }

    /// Validates a token. If it names a key that is not cached, the issuer may have rotated its keys, and is asked.
    pub(crate) async fn verify(&self, token: &str, audiences: &[&str]) -> Result<Claims, Rejection> {
        let header = read_header(token)?;
        let published = match self.cached().filter(|published| published.keys.knows_key_of(&header)) {
            Some(published) => published,
            None => self.fetch().await?,
        };
        published.keys.verify(token, &self.config.issuer, audiences)
    }

    /// The same with the cached keys alone.
    pub(crate) fn verify_cached(&self, token: &str, audiences: &[&str]) -> Option<Claims> {
        self.cached()?.keys.verify(token, &self.config.issuer, audiences).ok()
    }

    /// The outcome of a fetch that began no earlier than `asked`. All who wait share one.
    async fn fetch_after(&self, asked: Instant) -> Result<Arc<Published>, String> {
        let mut last = self.last_fetch.lock().await;
        match &*last {
            Some(fetch) if fetch.began >= asked => return fetch.outcome.clone(),
            Some(fetch) => sleep_until(fetch.began + limits::FETCH_GAP_MIN).await,
            None => {}
        }
        // This stays if the caller gives up.
        let fetch = last.insert(Fetch { began: Instant::now(), outcome: Err("timeout".to_owned()) });
        fetch.outcome = self.download().await.map(Arc::new);
        if let Ok(published) = &fetch.outcome {
            *self.published.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(published));
        }
        fetch.outcome.clone()
    }

    async fn download(&self) -> Result<Published, String> {
        let IssuerConfig { issuer, keys_url, token_file, .. } = &self.config;
        // Kubernetes replaces the file before its token expires.
        let read = |file| std::fs::read_to_string(file).map_err(|error| format!("cannot read `token_file`: {error}"));
        let token = token_file.as_ref().map(read).transpose()?;
        let token = token.as_deref().map(str::trim);
        let (metadata, keys_url) = match keys_url {
            Some(url) => (Value::Null, url.clone()),
            None => {
                let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
                let metadata = self.get(parse_secure_url(&url)?, token).await?;
                let named = metadata["issuer"].as_str().unwrap_or_default();
                if named != issuer {
                    return Err(format!(
                        "it calls itself {:?}, and `issuer` must be exactly that",
                        cut_text(named, limits::NAME_CHARS_MAX)
                    ));
                }
                let keys_url = find_endpoint(&metadata, "jwks_uri")?;
                (metadata, keys_url)
            }
        };
        let keys = KeySet::parse(&self.get(keys_url.clone(), token).await?);
        Ok(Published { metadata, keys: keys.map_err(|error| format!("{keys_url}: {error}"))? })
    }

    /// A JSON document.
    pub(crate) async fn get(&self, url: Url, token: Option<&str>) -> Result<Value, String> {
        let bearer = token.map(|token| format!("Bearer {token}"));
        let headers = Vec::from_iter(bearer.as_deref().map(|bearer| ("authorization", bearer)));
        let response = self.destination.at(url.clone()).get(&headers, limits::EXCHANGE_TIMEOUT).await;
        let document = response.and_then(|response| match response.status.as_u16() {
            200 if response.is_too_large => Err("the response is too large".to_owned()),
            200 => serde_json::from_slice(&response.body).map_err(|_| "the response is not JSON".to_owned()),
            status => Err(format!("status {status}")),
        });
        document.map_err(|error| format!("{url}: {error}"))
    }

    pub(crate) async fn post(&self, url: &Url, headers: &[(&str, &str)], body: Vec<u8>) -> Result<Response, String> {
        let response = self.destination.at(url.clone()).post(headers, body.into(), limits::EXCHANGE_TIMEOUT).await;
        response.map_err(|error| format!("{url}: {error}"))
    }
}

/// A URL of a discovery document.
pub(crate) fn find_endpoint(metadata: &Value, name: &str) -> Result<Url, String> {
    let text = metadata[name].as_str().ok_or_else(|| format!("its discovery document has no `{name}`"))?;
    parse_secure_url(text).map_err(|error| format!("`{name}` of its discovery document: {error}"))
}

pub(crate) async fn within_wait<T>(asking: impl Future<Output = Result<T, Rejection>>) -> Result<T, Rejection> {
    let late = |_| Rejection::Unavailable(format!("no response within {} s", limits::ISSUER_WAIT.as_secs()));
    timeout(limits::ISSUER_WAIT, asking).await.map_err(late)?
}
