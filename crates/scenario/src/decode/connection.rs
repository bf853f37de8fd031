//! The value of `connection`.

use core::net::IpAddr;
use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_model::http::connection::{ConnectionRules, HttpClient, Proxy, check_socket_path};
use akrida_model::http::dns::DnsPolicy;
use akrida_model::limits::CONNECTION_AGE_MAX;
use akrida_text::excerpt::shown;

use super::Decoder;
use super::cursor::Cursor;
use super::keys::CONNECTION;
use crate::limits::SOURCES_MAX;

const CLIENT: &str = "`builtin` or `awc`";

const DNS: &str = "`once`, `connection` or a duration such as `30s`";

const HTTP2: &str = "`auto`, `always` or `never`";

const PROXY: &str = "`http://host:port`, perhaps with `user:password@` before the host";

impl<'n> Decoder<'n> {
    /// Rules for connections, on top of those around them.
    pub(super) fn connection(&mut self, cursor: &Cursor<'n>, around: &ConnectionRules) -> Option<ConnectionRules> {
        let object = self.object(cursor, &CONNECTION)?;
        let max_age = self.optional(&object, "max_age", |decoder, at| {
            let age = decoder.duration(at, "a duration such as `60s`", CONNECTION_AGE_MAX)?;
            if age.is_zero() {
                decoder.problem(at, "the age must be greater than 0; `max_requests: 1` keeps no connection");
                return None;
            }
            Some(age)
        });
        let max_requests = self.optional(&object, "max_requests", |decoder, at| decoder.whole(at, 1, u64::MAX));
        let sources = self.optional(&object, "source", Self::sources);
        let proxy = self.optional(&object, "proxy", Self::proxy);
        let http2 = self.optional(&object, "http2", Self::http2);
        let dns = self.optional(&object, "dns", Self::dns);
        let client = self.optional(&object, "client", Self::client);
        let unix_socket = self.optional(&object, "unix_socket", Self::unix_socket);
        let resumes_tls =
            self.optional(&object, "tls_sessions", |decoder, at| decoder.word(at, &[("new", false), ("resume", true)]));
        let server_name = self.optional(&object, "server_name", Self::server_name);
        let (http2, http2_only) = http2?.unwrap_or((around.http2, around.http2_only));
        let rules = ConnectionRules {
            max_age: max_age?.or(around.max_age),
            max_requests: max_requests?.or(around.max_requests),
            sources: sources?.map_or_else(|| around.sources.clone(), Into::into),
            proxy: proxy?.or_else(|| around.proxy.clone()),
            http2,
            http2_only,
            dns: dns?.unwrap_or(around.dns),
            client: client?.unwrap_or(around.client),
            unix_socket: unix_socket?.or_else(|| around.unix_socket.clone()),
            resumes_tls: resumes_tls?.unwrap_or(around.resumes_tls),
            server_name: server_name?.or_else(|| around.server_name.clone()),
            own_host: None,
        };
        if rules.unix_socket.is_some() && (rules.proxy.is_some() || !rules.sources.is_empty()) {
            self.problem(cursor, "`unix_socket` cannot be combined with `proxy` or `source`");
            return None;
        }
        if rules.client == HttpClient::Awc && (rules.http2 || rules.proxy.is_some()) {
            let other = match (rules.http2_only, rules.http2) {
                (true, _) => "`http2: always`",
                (false, true) => "`http2: auto`",
                (false, false) => "`proxy`",
            };
            self.problem(cursor, format!("`client: awc` cannot be combined with {other}; use `client: builtin`"));
            return None;
        }
        Some(rules)
    }

    fn unix_socket(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        const PATH: &str = "an absolute path such as `/run/app.sock`";
        let path = self.text(cursor, PATH)?;
        // Workers have neither the directory of the scenario nor the same working directory.
        if !path.starts_with('/') {
            self.problem(cursor, format!("found {:?}, expected {PATH}", shown(path)));
            return None;
        }
        check_socket_path(path).map(|()| path.into()).map_err(|reason| self.problem(cursor, reason)).ok()
    }

    fn server_name(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        const NAME: &str = "a host name such as `shop.example`";
        let text = self.text_or_environment(cursor, NAME)?;
        let is_plain = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
        match url::Host::parse(&text) {
            Ok(url::Host::Domain(name)) if is_plain(&name) => Some(name.into()),
            _ => {
                self.problem(cursor, format!("found {:?}, expected {NAME}", shown(&text)));
                None
            }
        }
    }

    fn client(&mut self, cursor: &Cursor<'n>) -> Option<HttpClient> {
        match self.text(cursor, CLIENT)? {
            "builtin" => Some(HttpClient::Builtin),
            "awc" => Some(HttpClient::Awc),
            other => {
                self.problem(cursor, format!("found {:?}, expected {CLIENT}", shown(other)));
                None
            }
        }
    }

    /// Whether HTTP/2 is allowed, and whether it is required.
    fn http2(&mut self, cursor: &Cursor<'n>) -> Option<(bool, bool)> {
        match self.text(cursor, HTTP2)? {
            "auto" => Some((true, false)),
            "always" => Some((true, true)),
            "never" => Some((false, false)),
            other => {
                self.problem(cursor, format!("found {:?}, expected {HTTP2}", shown(other)));
                None
            }
        }
    }

    fn dns(&mut self, cursor: &Cursor<'n>) -> Option<DnsPolicy> {
        let text = self.text(cursor, DNS)?;
        DnsPolicy::parse(text).map_err(|reason| self.problem(cursor, format!("{reason}, expected {DNS}"))).ok()
    }

    fn sources(&mut self, cursor: &Cursor<'n>) -> Option<Vec<IpAddr>> {
        let texts = self.texts(cursor, "an IP address or a list of them")?;
        if texts.is_empty() || texts.len() > SOURCES_MAX {
            self.problem(cursor, format!("expected 1 to {SOURCES_MAX} IP addresses"));
            return None;
        }
        self.all(texts, |decoder, (at, text)| {
            let address = text.parse().ok();
            if address.is_none() {
                decoder.problem(&at, format!("invalid IP address {:?}", shown(text)));
            }
            address
        })
    }

    fn proxy(&mut self, cursor: &Cursor<'n>) -> Option<Proxy> {
        let text = self.text_or_environment(cursor, PROXY)?;
        match Proxy::parse(&text) {
            Ok(proxy) => {
                let is_literal = matches!(&cursor.node.value, NodeValue::Text(written) if *written == text);
                self.note_login(&text, is_literal);
                Some(proxy)
            }
            Err(reason) => {
                self.problem(cursor, format!("invalid proxy: {reason}, expected {PROXY}"));
                None
            }
        }
    }
}
