//! What a run observes of its target: PromQL queries, and the server that answers them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use url::Url;

use crate::limits::METRIC_NAME_CHARS_MAX;
use crate::stats::metrics::is_metric_name;
use akrida_text::one_line::one_line;

/// Queries of a run.
pub const QUERIES_MAX: usize = 10;

/// Series in the result of one query.
pub const SERIES_MAX: usize = 20;

/// Length of a query, and of the server's URL.
const TEXT_BYTES_MAX: usize = 4_096;

/// Time between queries. With more, windows of thresholds would be empty.
pub const EVERY_S_MAX: u64 = 10;

/// The queries of a run. It holds no credentials, since it is stored with the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObserveSpec {
    /// The base URL of the server.
    pub url: String,
    /// Time between queries.
    pub every_s: u64,
    /// PromQL by the name of its metric.
    pub queries: BTreeMap<Arc<str>, String>,
}

/// A server, with the credentials that a scenario or a process has for it.
#[derive(Clone, PartialEq, Eq)]
pub struct ServerAccess {
    /// Its base URL, perhaps with a login.
    pub url: Url,
    /// Sent with each query.
    pub headers: Vec<(String, String)>,
}

impl std::fmt::Debug for ServerAccess {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.public_url())
    }
}

impl ServerAccess {
    /// Reads a base URL.
    ///
    /// # Errors
    /// What is allowed, without the text, which may hold a password.
    pub fn parse(text: &str) -> Result<Self, String> {
        let is_base =
            |url: &Url| matches!(url.scheme(), "http" | "https") && url.query().is_none() && url.fragment().is_none();
        let url = Url::parse(text).ok().filter(|url| is_base(url) && text.len() <= TEXT_BYTES_MAX);
        let url = url.ok_or("expected the base URL of a Prometheus server, such as http://prometheus:9090")?;
        Ok(Self { url, headers: Vec::new() })
    }

    /// The URL without its login.
    #[must_use]
    pub fn public_url(&self) -> String {
        self.url.origin().ascii_serialization() + self.url.path().trim_end_matches('/')
    }
}

impl ObserveSpec {
    /// Adds a query, or replaces the one of that name.
    ///
    /// # Errors
    /// What is allowed.
    pub fn add(&mut self, name: &str, query: &str) -> Result<(), String> {
        if !is_metric_name(name) {
            let allowed = format!("up to {METRIC_NAME_CHARS_MAX} letters from a to z, digits and `_`, no digit first");
            return Err(format!("invalid name `{:.100}` of a query; allowed: {allowed}", one_line(name)));
        }
        if !(1..=TEXT_BYTES_MAX).contains(&query.trim().len()) {
            return Err(format!("the query `{name}` must have 1 to {TEXT_BYTES_MAX} bytes"));
        }
        self.queries.insert(name.into(), query.trim().to_owned());
        if self.queries.len() > QUERIES_MAX { Err(format!("a run has at most {QUERIES_MAX} queries")) } else { Ok(()) }
    }
}
