//! The connection rules of a user class: age, number of requests, source addresses, proxy, HTTP/2, DNS resolution, and
//! the HTTP client.

use core::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use url::Url;

use super::dns::DnsPolicy;
use crate::limits::UNIX_SOCKET_PATH_BYTES_MAX;
use akrida_text::url_credentials::basic_authorization;

/// How users connect. The default keeps connections for as long as both sides like.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConnectionRules {
    /// A connection that is older is closed before the next request.
    pub max_age: Option<Duration>,
    /// Requests on one connection.
    pub max_requests: Option<u64>,
    /// Own addresses to connect from, in turn over the users; any if there are none.
    pub sources: Arc<[IpAddr]>,
    /// The proxy to go through.
    pub proxy: Option<Proxy>,
    /// Whether servers over TLS may choose HTTP/2.
    pub http2: bool,
    /// Whether they must, and plain connections speak it with prior knowledge (h2c). Implies `http2`.
    pub http2_only: bool,
    /// When host names are resolved.
    pub dns: DnsPolicy,
    /// What speaks HTTP/1.1.
    pub client: HttpClient,
    /// The Unix socket that every connection goes to, whatever server a URL names.
    pub unix_socket: Option<Arc<str>>,
    /// Whether a user resumes its earlier TLS sessions.
    pub resumes_tls: bool,
    /// The name that TLS asks for and verifies, in place of `own_host` or an IP address.
    pub server_name: Option<Arc<str>>,
    /// The host of the class, once that is known.
    pub own_host: Option<Arc<str>>,
}

/// The implementations of HTTP/1.1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HttpClient {
    /// Akrida's own, on the socket.
    #[default]
    Builtin,
    /// The client of actix-web. It goes through no proxy, and speaks no HTTP/2 here.
    Awc,
}

impl ConnectionRules {
    /// The name that TLS asks a host for. An IPv6 address has no brackets.
    #[must_use]
    pub fn find_server_name<'a>(&'a self, host: &'a str) -> &'a str {
        let applies = |_: &&str| self.own_host.as_deref() == Some(host) || host.parse::<IpAddr>().is_ok();
        self.server_name.as_deref().filter(applies).unwrap_or(host)
    }

    /// Whether a connection of this age, on which so many requests were sent, is not to be used again.
    #[must_use]
    pub fn is_worn(&self, age: Duration, requests: u64) -> bool {
        self.max_age.is_some_and(|max| age >= max) || self.max_requests.is_some_and(|max| requests >= max)
    }
}

/// Checks that a text can be the path of a Unix socket.
///
/// # Errors
/// Why it cannot.
pub fn check_socket_path(path: &str) -> Result<(), String> {
    if path.is_empty() || path.contains('\0') || path.len() > UNIX_SOCKET_PATH_BYTES_MAX {
        return Err(format!("invalid path of a Unix socket: expected 1 to {UNIX_SOCKET_PATH_BYTES_MAX} bytes"));
    }
    Ok(())
}

/// An HTTP proxy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proxy {
    /// Its name or address; an IPv6 address without brackets.
    pub host: Arc<str>,
    pub port: u16,
    /// The value of `Proxy-Authorization`.
    pub authorization: Option<Arc<str>>,
}

impl Proxy {
    /// Reads `http://host:port` or `http://user:password@host:port`. Without a port it is 80.
    ///
    /// # Errors
    /// Why the text is no such URL.
    pub fn parse(text: &str) -> Result<Self, String> {
        let url = Url::parse(text).map_err(|error| error.to_string())?;
        if url.scheme() != "http" {
            return Err("a proxy URL must begin with http://".to_owned());
        }
        if !matches!(url.path(), "" | "/") || url.query().is_some() || url.fragment().is_some() {
            return Err("a proxy has neither a path nor a query".to_owned());
        }
        let host = url.host_str().ok_or("it has no host")?.trim_matches(['[', ']']);
        let authorization = basic_authorization(&url).map(Into::into);
        Ok(Self { host: host.into(), port: url.port_or_known_default().unwrap_or(80), authorization })
    }

    /// Its host as it stands in URLs: an IPv6 address in brackets.
    #[must_use]
    pub fn host_in_urls(&self) -> String {
        if self.host.contains(':') { format!("[{}]", self.host) } else { self.host.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_is_a_base_url_with_or_without_credentials() {
        let proxy = Proxy::parse("http://u%40x:p+%3A@proxy.test:3128").expect("valid");
        assert_eq!((&*proxy.host, proxy.port), ("proxy.test", 3128));
        assert_eq!(proxy.authorization.as_deref(), Some("Basic dUB4OnArOg=="));
        let proxy = Proxy::parse("http://[::1]/").expect("valid");
        assert_eq!((&*proxy.host, proxy.host_in_urls().as_str(), proxy.port), ("::1", "[::1]", 80));
        assert_eq!(proxy.authorization, None);
        for text in ["", "proxy:3128", "https://p", "socks5://p:1", "http://p/path", "http://p?q", "http://"] {
            assert!(Proxy::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_connection_is_worn_by_age_or_by_use() {
        let (s, none) = (Duration::from_secs, ConnectionRules::default());
        assert!(!none.is_worn(s(1_000_000), u64::MAX));
        let aged = ConnectionRules { max_age: Some(s(60)), ..none.clone() };
        assert_eq!([aged.is_worn(s(59), 1_000), aged.is_worn(s(60), 0)], [false, true]);
        let used = ConnectionRules { max_requests: Some(2), ..none };
        assert_eq!([used.is_worn(s(600), 1), used.is_worn(s(0), 2)], [false, true]);
    }
}
