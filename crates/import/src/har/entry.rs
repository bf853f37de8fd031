//! Reads one entry of a recording.

use std::time::Duration;

use akrida_model::document::problem::Position;
use akrida_model::http_token::is_token;
use jiff::Timestamp;
use url::Url;

use crate::node::{Node, NodeValue};

/// Endings of files that belong to pages.
const STATIC_ENDINGS: &[&str] = &[
    "avif", "css", "eot", "gif", "ico", "jpeg", "jpg", "js", "map", "mjs", "mp3", "mp4", "otf", "png", "svg", "ttf",
    "webm", "webp", "woff", "woff2",
];

/// What a browser calls the kinds of such files.
const STATIC_KINDS: &[&str] = &["font", "image", "manifest", "media", "script", "stylesheet", "texttrack"];

/// A request and its response.
pub(super) struct Recorded<'n> {
    pub(super) at: Position,
    pub(super) request: &'n Node,
    pub(super) response: Option<&'n Node>,
    /// In upper case.
    pub(super) method: String,
    /// Without what follows `#`.
    pub(super) url: Url,
    /// 0 if there was no answer.
    pub(super) status: u64,
    /// The type of the answer without its parameters, in lower case.
    pub(super) media_type: String,
    /// Where a redirect led.
    pub(super) redirects_to: Option<Url>,
    /// What Chrome takes it for.
    kind: String,
    started: Option<Timestamp>,
    took: Duration,
}

impl<'n> Recorded<'n> {
    /// Reads an entry.
    ///
    /// # Errors
    /// Why it is no request over HTTP.
    pub(super) fn of(node: &'n Node) -> Result<Self, String> {
        let request = node.field("request").ok_or("an entry without `request`")?;
        let text = request.str_of("url").ok_or("an entry without `request.url`")?;
        let mut url = Url::parse(text).map_err(|error| format!("its URL is none: {error}"))?;
        url.set_fragment(None);
        if !matches!(url.scheme(), "http" | "https" | "ws" | "wss") {
            return Err(format!("{}: is no request over HTTP", url.scheme()));
        }
        let method = request.str_of("method").unwrap_or("GET").to_uppercase();
        if !is_token(&method) {
            return Err("its method is none".to_owned());
        }
        let response = node.field("response");
        let status = response.and_then(|response| number(response.field("status")?)).unwrap_or_default() as u64;
        let redirect = response.and_then(|response| response.str_of("redirectURL")).filter(|target| !target.is_empty());
        let media_type =
            response.and_then(|response| response.path(&["content", "mimeType"])?.str()).unwrap_or_default();
        let took_ms = node.field("time").and_then(number).filter(|time| (0.0..1e9).contains(time)).unwrap_or_default();
        Ok(Self {
            at: node.at,
            request,
            response,
            method,
            status,
            media_type: essence(media_type),
            redirects_to: redirect.filter(|_| (300..400).contains(&status)).and_then(|target| url.join(target).ok()),
            kind: node.str_of("_resourceType").unwrap_or_default().to_lowercase(),
            started: node.str_of("startedDateTime").and_then(|time| time.parse().ok()),
            took: Duration::from_secs_f64(took_ms / 1_000.0),
            url,
        })
    }

    /// Scheme, name and port.
    pub(super) fn server(&self) -> String {
        self.url.origin().ascii_serialization()
    }

    /// How long nothing happened before this request.
    pub(super) fn pause_after(&self, quiet_since: Option<Timestamp>) -> Option<Duration> {
        let pause = self.started?.duration_since(quiet_since?);
        Duration::try_from(pause).ok()
    }

    /// When its response was complete.
    pub(super) fn ended(&self) -> Option<Timestamp> {
        self.started?.checked_add(self.took).ok()
    }

    /// Whether it belongs to a page, rather than being what a visitor wants.
    pub(super) fn is_static(&self) -> bool {
        if !self.kind.is_empty() && self.kind != "other" {
            return STATIC_KINDS.contains(&&*self.kind);
        }
        let by_type = ["image/", "font/", "audio/", "video/", "text/css", "text/javascript", "application/javascript"];
        if !self.media_type.is_empty() && self.media_type != "x-unknown" {
            return by_type.iter().any(|kind| self.media_type.starts_with(kind))
                || self.media_type.contains("javascript");
        }
        let ending = self.url.path().rsplit_once('.').map(|(_, ending)| ending.to_lowercase());
        ending.is_some_and(|ending| STATIC_ENDINGS.contains(&&*ending))
    }

    /// Whether a browser asked on its own whether it may send.
    pub(super) fn is_preflight(&self) -> bool {
        let asks = || self.header("access-control-request-method").is_some();
        self.kind == "preflight" || self.method == "OPTIONS" && asks()
    }

    /// Whether it became a WebSocket.
    pub(super) fn is_websocket(&self) -> bool {
        self.kind == "websocket" || self.url.scheme().starts_with("ws") || self.status == 101
    }

    /// The value of a header of the request.
    pub(super) fn header(&self, name: &str) -> Option<&'n str> {
        let named = |header: &&Node| header.str_of("name").is_some_and(|known| known.eq_ignore_ascii_case(name));
        self.request.items_of("headers").iter().find(named)?.str_of("value")
    }
}

/// A media type without its parameters.
pub(super) fn essence(media_type: &str) -> String {
    media_type.split(';').next().unwrap_or_default().trim().to_lowercase()
}

fn number(node: &Node) -> Option<f64> {
    match &node.value {
        NodeValue::Number(number, _) => number.as_f64(),
        _ => None,
    }
}
