//! The masters that a client asks: their URLs, the certificates to trust, and the login.

use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rustls::ClientConfig;

use crate::{Login, WEB_PORT, limits};

/// The URL of a master's web port, with the certificates to trust and the login to use there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MasterUrl {
    host: String,
    /// As it is written.
    is_https: bool,
    /// Unknown for a URL with a scheme and no port, until a client has found it. Clones share it.
    endpoint: Arc<OnceLock<Endpoint>>,
    trust: Option<Trust>,
    authorization: Option<Authorization>,
    /// For a stored credential: the id of its cluster, and whether this master has shown that id. Clones share it.
    own_cluster: Option<Arc<(String, OnceLock<()>)>>,
    is_guessed: bool,
}

/// A port and its protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// Whether it speaks HTTPS.
    pub is_https: bool,
    pub port: u16,
}

impl Endpoint {
    /// The default of `http://`.
    pub const HTTP: Self = Self { is_https: false, port: 80 };
    /// The default of `https://`.
    pub const HTTPS: Self = Self { is_https: true, port: 443 };
}

/// Which certificates are believed to be those of masters.
#[derive(Clone)]
pub struct Trust(pub Arc<ClientConfig>);

impl fmt::Debug for Trust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Trust")
    }
}

impl PartialEq for Trust {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Trust {}

/// What a client signs in with: the value of the header `Authorization`. It is not printed by mistake, and its clones
/// share a token that is renewed.
#[derive(Clone)]
pub struct Authorization(Arc<RwLock<String>>);

impl PartialEq for Authorization {
    fn eq(&self, other: &Self) -> bool {
        self.expose() == other.expose()
    }
}

impl Eq for Authorization {}

impl fmt::Debug for Authorization {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl Authorization {
    /// An API token.
    ///
    /// # Errors
    /// When it cannot be one, without the text.
    pub fn of_token(token: &str) -> Result<Self, String> {
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("invalid API token; allowed: visible ASCII characters".to_owned());
        }
        Ok(Self(Arc::new(format!("Bearer {token}").into())))
    }

    /// Makes it and all its clones use another token.
    ///
    /// # Errors
    /// When it cannot be one, without the text.
    pub fn replace_token(&self, token: &str) -> Result<(), String> {
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = Self::of_token(token)?.expose();
        Ok(())
    }

    /// A name and a password.
    ///
    /// # Errors
    /// When they are not, without the text.
    pub fn of_login(text: &str) -> Result<Self, String> {
        match text.split_once(':') {
            Some((user, password)) if !user.is_empty() && !password.is_empty() => {
                Ok(Self(Arc::new(format!("Basic {}", BASE64_STANDARD.encode(text)).into())))
            }
            _ => Err("invalid credentials, expected `user:password`".to_owned()),
        }
    }

    /// The name and the password; `None` for a token.
    #[must_use]
    pub fn to_login(&self) -> Option<Login> {
        let text = String::from_utf8(BASE64_STANDARD.decode(self.expose().strip_prefix("Basic ")?).ok()?).ok()?;
        text.split_once(':').map(|(user, password)| Login { user: user.to_owned(), password: password.to_owned() })
    }

    /// The value of the header.
    #[must_use]
    pub fn expose(&self) -> String {
        self.0.read().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl MasterUrl {
    /// Where a master of this machine would be, for a command that knows of no cluster.
    ///
    /// # Errors
    /// None in practice.
    pub fn guess_local() -> Result<Self, String> {
        Ok(Self { is_guessed: true, ..format!("127.0.0.1:{WEB_PORT}").parse()? })
    }

    /// Whether nothing has named it.
    #[must_use]
    pub fn is_guessed(&self) -> bool {
        self.is_guessed
    }

    /// What to sign in with, if anything. Nothing while the port or the cluster is unknown: another service may listen there.
    #[must_use]
    pub fn authorization(&self) -> Option<&Authorization> {
        self.endpoint.get().and(self.authorization.as_ref()).filter(|_| self.find_unconfirmed_cluster().is_none())
    }

    /// Uses a stored credential, unless it has another, and only once this master is known to be of its cluster.
    #[must_use]
    pub fn or_with_stored(mut self, authorization: Authorization, cluster_id: &str) -> Self {
        if self.authorization.is_none() {
            self.authorization = Some(authorization);
            self.own_cluster = Some(Arc::new((cluster_id.to_owned(), OnceLock::new())));
        }
        self
    }

    /// The cluster that this master must be of to get the stored credential, while that is not known.
    #[must_use]
    pub fn find_unconfirmed_cluster(&self) -> Option<&str> {
        self.own_cluster.as_deref().filter(|(_, confirmed)| confirmed.get().is_none()).map(|(id, _)| id.as_str())
    }

    pub fn confirm_cluster(&self) {
        self.own_cluster.iter().for_each(|own| *own.1.get_or_init(|| ()));
    }

    /// Whether it has no credential, or a stored one.
    #[must_use]
    pub fn may_need_login(&self) -> bool {
        self.authorization.is_none() || self.own_cluster.is_some()
    }

    /// As it can be written, without credentials.
    #[must_use]
    pub fn to_address(&self) -> String {
        format!("{}://{self}", if self.is_https { "https" } else { "http" })
    }

    /// Uses `authorization` for this master, unless its address has credentials of its own.
    #[must_use]
    pub fn or_with(mut self, authorization: Option<&Authorization>) -> Self {
        self.authorization = self.authorization.or_else(|| authorization.cloned());
        self
    }

    /// Whether it is written with `https://`.
    #[must_use]
    pub fn is_https(&self) -> bool {
        self.is_https
    }

    /// Where it may be while its port is unknown: on the web port of masters, or else on that of a load balancer.
    #[must_use]
    pub fn candidates(&self) -> Option<[Endpoint; 2]> {
        let balancer = if self.is_https { Endpoint::HTTPS } else { Endpoint::HTTP };
        self.endpoint.get().is_none().then(|| [self.endpoint(), balancer])
    }

    /// Sets its port, unless that is known.
    pub fn settle(&self, endpoint: Endpoint) {
        self.endpoint.get_or_init(|| endpoint);
    }

    fn endpoint(&self) -> Endpoint {
        self.endpoint.get().copied().unwrap_or(Endpoint { is_https: self.is_https, port: WEB_PORT })
    }

    /// The same master, which has one of these certificates if it speaks HTTPS.
    #[must_use]
    pub fn with_trust(self, trust: Trust) -> Self {
        Self { trust: Some(trust), ..self }
    }

    /// Which certificates it may have.
    #[must_use]
    pub fn trust(&self) -> Option<&Trust> {
        self.trust.as_ref()
    }

    /// The URL of a path, which begins with `/`, on this master.
    #[must_use]
    pub fn url(&self, path: &str) -> String {
        self.url_at(self.endpoint(), path)
    }

    /// The same on another port of its host.
    #[must_use]
    pub fn url_at(&self, Endpoint { is_https, port }: Endpoint, path: &str) -> String {
        format!("{}://{}:{port}{path}", if is_https { "https" } else { "http" }, self.bracketed_host())
    }

    fn bracketed_host(&self) -> String {
        if self.host.contains(':') { format!("[{}]", self.host) } else { self.host.clone() }
    }
}

impl FromStr for MasterUrl {
    type Err = String;

    /// Reads `host`, `host:port`, and both after `http://` or `https://`; an IPv6 address with a port is in brackets. A name
    /// and a password may stand before the host, as in `ann:secret@host`.
    fn from_str(text: &str) -> Result<Self, String> {
        // What stands before the last @ is secret.
        let (scheme, rest) = text.split_once("://").map_or(("", text), |(scheme, rest)| (scheme, rest));
        let (login, place) = rest.rsplit_once('@').map_or((None, rest), |(login, place)| (Some(login), place));
        let authorization = login.map(Authorization::of_login).transpose()?;
        let text = if scheme.is_empty() { place.to_owned() } else { format!("{scheme}://{place}") };
        let text = text.as_str();
        let advice = if place.trim_end_matches('/').contains('/') { ", without a path" } else { "" };
        let wrong =
            || format!("invalid master address \"{text}\"; allowed: HOST or HOST:PORT, such as m1:{WEB_PORT}{advice}");
        let is_https = scheme == "https";
        let place = text.strip_prefix(if is_https { "https://" } else { "http://" }).unwrap_or(text);
        let place = place.strip_suffix('/').unwrap_or(place);
        let (host, port) = match place.rsplit_once(':') {
            // An address of IPv6 without a port.
            Some((front, _)) if front.contains(':') && !front.ends_with(']') => (place, None),
            Some((host, port)) => (host, Some(port)),
            None => (place, None),
        };
        let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
        let is_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ':' | '%');
        if host.is_empty() || !host.chars().all(is_name) {
            return Err(wrong());
        }
        let port = port.map(|port| port.parse().ok().filter(|port| *port > 0).ok_or_else(wrong)).transpose()?;
        let port = port.or(scheme.is_empty().then_some(WEB_PORT));
        let endpoint = port.map_or_else(OnceLock::new, |port| OnceLock::from(Endpoint { is_https, port }));
        Ok(Self {
            host: host.to_owned(),
            is_https,
            endpoint: Arc::new(endpoint),
            trust: None,
            authorization,
            own_cluster: None,
            is_guessed: false,
        })
    }
}

/// Host and port as they stand in a URL; the host alone while the port is unknown.
impl fmt::Display for MasterUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.bracketed_host())?;
        self.endpoint.get().map_or(Ok(()), |endpoint| write!(f, ":{}", endpoint.port))
    }
}

/// Reads masters apart by commas or blanks; at least one.
///
/// # Errors
/// What is wrong with the first that is no master, or with their number.
pub fn parse_list(text: &str) -> Result<Vec<MasterUrl>, String> {
    let parts = text.split(|c: char| c == ',' || c.is_whitespace()).filter(|part| !part.is_empty());
    let masters: Vec<MasterUrl> = parts.map(str::parse).collect::<Result<_, _>>()?;
    match masters.len() {
        0 => Err("no master is specified".to_owned()),
        count if count > limits::CLIENT_MASTERS_MAX => {
            Err(format!("{count} masters are specified; allowed: up to {}", limits::CLIENT_MASTERS_MAX))
        }
        _ => Ok(masters),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> Vec<String> {
        parse_list(text).expect(text).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_master_that_speaks_https_has_such_urls() {
        let masters = parse_list("https://m1/ https://ann:x@[::1]:443 m2").expect("three masters");
        let urls: Vec<_> = masters.iter().map(|master| master.url("/x")).collect();
        assert_eq!(urls, ["https://m1:8089/x", "https://[::1]:443/x", "http://m2:8089/x"]);
    }

    #[test]
    fn a_url_without_a_port_has_no_credentials_until_its_port_is_found() {
        let ports = |text: &str| text.parse::<MasterUrl>().expect(text).candidates().map(|all| all.map(|one| one.port));
        assert_eq!(["https://lb", "http://lb/"].map(ports), [Some([8_089, 443]), Some([8_089, 80])]);
        assert_eq!(["lb", "https://lb:443"].map(ports), [None; 2]);
        let master: MasterUrl = "http://ann:x@lb".parse().expect("a URL");
        let clone = master.clone();
        assert_eq!((clone.authorization(), clone.to_string().as_str()), (None, "lb"));
        master.settle(Endpoint::HTTPS);
        assert!(clone.authorization().is_some());
        assert_eq!(clone.url("/x"), "https://lb:443/x");
    }

    #[test]
    fn masters_have_a_port_or_the_usual_one() {
        assert_eq!(shown("m1, m2:80 http://m3:90/"), ["m1:8089", "m2:80", "m3:90"]);
        assert_eq!(
            shown("10.0.0.1,[::1]:70,::1,[fe80::1]"),
            ["10.0.0.1:8089", "[::1]:70", "[::1]:8089", "[fe80::1]:8089"]
        );
    }

    #[test]
    fn a_login_stands_before_the_host_and_is_not_shown() {
        let masters = parse_list("http://ann:se:cr@et@m1:80 m2").expect("two masters");
        assert_eq!(masters[0].to_string(), "m1:80");
        assert!(!format!("{masters:?}").contains("et"), "{masters:?}");
        let value = masters[0].authorization().map(Authorization::expose);
        assert_eq!(value, Some(format!("Basic {}", BASE64_STANDARD.encode("ann:se:cr@et"))));
        let token = Authorization::of_token("akrida_x").expect("a token");
        let both = masters.into_iter().map(|master| master.or_with(Some(&token)));
        let values: Vec<_> = both.map(|master| master.authorization().map(|it| it.expose().len())).collect();
        assert_eq!(values, [Some(22), Some("Bearer akrida_x".len())], "the address says more");
        for bad in ["hidden@m1", "a:hidden@m/1", "a:hidden@"] {
            let message = bad.parse::<MasterUrl>().expect_err("wrong");
            assert!(!message.contains("hidden"), "{message}");
        }
    }

    #[test]
    fn what_is_no_master_is_refused() {
        for bad in
            ["", " , ", "m1:", "m1:0", "m1:65536", ":80", "ftp://m1", "m1/x", "a@b", ":x@b", "a:@b", "m1:8089/x?y", "ä"]
        {
            assert!(parse_list(bad).is_err(), "{bad}");
        }
        assert!(parse_list(&"m,".repeat(limits::CLIENT_MASTERS_MAX + 1)).is_err());
    }
}
