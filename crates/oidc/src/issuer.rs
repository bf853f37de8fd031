//! Fetches and caches what an issuer publishes: its endpoints and its keys.

use std::sync::{Arc, PoisonError, RwLock};

use akrida_config::oidc::{IssuerConfig, parse_secure_url};
use akrida_http::destination::{Destination, Response};
use akrida_model::http::connection::Proxy;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::{Access, AccessChange, IssuerKeys};
use akrida_text::excerpt::cut_text;
use akrida_tls::client::TlsOptions;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use url::Url;

use crate::claims::Claims;
use crate::key_set::{KeySet, accept, read_header};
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
    /// The issuer as its tokens name it.
    pub(crate) name: String,
    pub(crate) keys: KeySet,
    fetched_ms: u64,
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
        let proxy = config.proxy.as_ref().map(|url| Proxy::parse(url.expose())).transpose()?;
        let destination = destination.with_body_limit(limits::RESPONSE_BYTES_MAX).with_proxy(proxy);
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

    /// The claims of a token for one of these audiences that is valid now.
    pub(crate) async fn verify(
        &self,
        token: &str,
        stored: Option<&Access>,
        audiences: &[&str],
    ) -> Result<Claims, Rejection> {
        let (published, claims) = self.verify_signature(token, stored).await?;
        accept(claims?, &published.name, audiences)
    }

    /// If no known key has signed a token, the issuer may have rotated its keys, with or without new ids, and is asked.
    pub(crate) async fn verify_signature(
        &self,
        token: &str,
        stored: Option<&Access>,
    ) -> Result<(Arc<Published>, Result<Claims, Rejection>), Rejection> {
        read_header(token)?;
        let verify = |published: Arc<Published>| {
            let claims = published.keys.verify_signature(token);
            (published, claims)
        };
        match self.cached_or_stored(stored).map(verify) {
            Some(verified @ (_, Ok(_))) => Ok(verified),
            _ => self.fetch().await.map(verify),
        }
    }

    /// The keys that the cluster has stored serve only until this master has fetched its own.
    pub(crate) fn cached_or_stored(&self, access: Option<&Access>) -> Option<Arc<Published>> {
        self.cached().or_else(|| {
            let IssuerKeys { issuer, json, fetched_ms } = access?.issuer_keys(self.name_source(), now_unix_ms())?;
            let keys = KeySet::parse(&serde_json::from_str(json).ok()?).ok()?;
            let published =
                Published { metadata: Value::Null, name: issuer.to_string(), keys, fetched_ms: *fetched_ms };
            is_same_issuer(issuer, &self.config.issuer).then(|| Arc::new(published))
        })
    }

    /// Stores keys that are newer than the stored ones, if they differ or those have aged.
    pub(crate) fn find_keys_to_store(&self, access: &Access) -> Option<AccessChange> {
        let (own, now_ms, every_ms) = (self.cached()?, now_unix_ms(), limits::KEYS_STORED_EVERY.as_millis() as u64);
        let is_due = access.issuer_keys(self.name_source(), now_ms).is_none_or(|stored| {
            own.fetched_ms > stored.fetched_ms + if *stored.json == own.keys.json { every_ms } else { 0 }
        });
        let is_storable =
            now_ms.abs_diff(own.fetched_ms) < every_ms && own.keys.json.len() <= limits::STORED_KEYS_BYTES_MAX;
        (is_due && is_storable).then(|| AccessChange::SetIssuerKeys {
            url: self.name_source().into(),
            keys: IssuerKeys {
                issuer: own.name.as_str().into(),
                json: own.keys.json.as_str().into(),
                fetched_ms: own.fetched_ms,
            },
        })
    }

    fn name_source(&self) -> &str {
        self.config.keys_url.as_ref().map_or(&self.config.issuer, Url::as_str)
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
                let metadata = self.get_json(parse_secure_url(&url)?, token).await?;
                let named = metadata["issuer"].as_str().unwrap_or_default();
                if !is_same_issuer(named, issuer) {
                    return Err(format!(
                        "it calls itself {:?}, and `issuer` must be that",
                        cut_text(named, limits::NAME_CHARS_MAX)
                    ));
                }
                let keys_url = find_endpoint(&metadata, "jwks_uri")?;
                (metadata, keys_url)
            }
        };
        let keys = KeySet::parse(&self.get_json(keys_url.clone(), token).await?);
        let keys = keys.map_err(|error| format!("{keys_url}: {error}"))?;
        let name = metadata["issuer"].as_str().unwrap_or(issuer).to_owned();
        Ok(Published { metadata, name, keys, fetched_ms: now_unix_ms() })
    }

    async fn get_json(&self, url: Url, token: Option<&str>) -> Result<Value, String> {
        serde_json::from_slice(&self.get(&url, token).await?).map_err(|_| format!("{url}: the response is not JSON"))
    }

    pub(crate) async fn get(&self, url: &Url, token: Option<&str>) -> Result<Vec<u8>, String> {
        let bearer = token.map(|token| format!("Bearer {token}"));
        let headers = Vec::from_iter(bearer.as_deref().map(|bearer| ("authorization", bearer)));
        let response = self.destination.at(url.clone()).get(&headers, limits::EXCHANGE_TIMEOUT).await;
        let body = response.and_then(|response| match response.status.as_u16() {
            200 if response.is_too_large => Err("the response is too large".to_owned()),
            200 => Ok(response.body.into()),
            status => Err(format!("status {status}")),
        });
        body.map_err(|error| format!("{url}: {error}"))
    }

    pub(crate) async fn post(&self, url: &Url, headers: &[(&str, &str)], body: Vec<u8>) -> Result<Response, String> {
        let response = self.destination.at(url.clone()).post(headers, body.into(), limits::EXCHANGE_TIMEOUT).await;
        response.map_err(|error| format!("{url}: {error}"))
    }
}

impl Published {
    pub(crate) fn verify(&self, token: &str, audiences: &[&str]) -> Result<Claims, Rejection> {
        accept(self.keys.verify_signature(token)?, &self.name, audiences)
    }
}

/// Both spellings have the same discovery document, which says which one is in tokens.
pub(crate) fn is_same_issuer(one: &str, other: &str) -> bool {
    one.trim_end_matches('/') == other.trim_end_matches('/')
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
