//! Reads one entry of a recording.

use std::time::Duration;

use akrida_document::problem::Position;
use akrida_draft::text::on_one_line;
use akrida_text::http_token::is_token;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use jiff::Timestamp;
use url::Url;

use crate::node::Node;

/// Extensions of files that belong to pages.
const STATIC_EXTENSIONS: &[&str] = &[
    "apng",
    "avif",
    "bmp",
    "css",
    "cur",
    "eot",
    "gif",
    "ico",
    "jpeg",
    "jpg",
    "js",
    "map",
    "mjs",
    "mp3",
    "mp4",
    "ogg",
    "otf",
    "png",
    "svg",
    "swf",
    "ttf",
    "wasm",
    "wav",
    "webm",
    "webmanifest",
    "webp",
    "woff",
    "woff2",
];

/// Parts of the media types of such files.
const STATIC_TYPES: &[&str] = &["image/", "audio/", "video/", "font", "text/css", "javascript", "ecmascript"];

/// What a browser calls the kinds of such files.
const STATIC_KINDS: &[&str] = &["font", "image", "manifest", "media", "script", "stylesheet", "texttrack"];

/// A request and its response.
pub(super) struct Recorded<'n> {
    pub(super) at: Position,
    pub(super) node: &'n Node,
    pub(super) request: &'n Node,
    response: Option<&'n Node>,
    /// In upper case.
    pub(super) method: String,
    /// Without its fragment.
    pub(super) url: Url,
    /// 0 if there was no response.
    pub(super) status: u64,
    /// The type of the response without its parameters, in lower case.
    pub(super) media_type: String,
    /// What Chrome takes it for.
    kind: String,
    pub(super) started: Option<Timestamp>,
    pub(super) took: Duration,
}

impl<'n> Recorded<'n> {
    /// Reads an entry.
    ///
    /// # Errors
    /// Why it is not an HTTP request.
    pub(super) fn parse(node: &'n Node) -> Result<Self, String> {
        let request = node.field("request").ok_or("an entry without `request`")?;
        let text = request.str_of("url").ok_or("an entry without `request.url`")?;
        let mut url = Url::parse(text).map_err(|error| format!("invalid URL: {error}"))?;
        url.set_fragment(None);
        if !matches!(url.scheme(), "http" | "https" | "ws" | "wss") {
            return Err(format!("{}: URLs are not sent over HTTP", url.scheme()));
        }
        let method = request.str_of("method").unwrap_or("GET").to_uppercase();
        if !is_token(&method) {
            return Err("invalid method".to_owned());
        }
        let response = node.field("response");
        let media_type = response.and_then(|response| response.path(&["content", "mimeType"])?.str());
        let media_type = media_type.filter(|text| !text.is_empty()).or_else(|| header(response?, "content-type"));
        let took_ms = node.field("time").and_then(number).filter(|time| (0.0..1e9).contains(time)).unwrap_or_default();
        Ok(Self {
            at: node.at,
            node,
            request,
            response,
            method,
            status: response.and_then(|response| number(response.field("status")?)).unwrap_or_default() as u64,
            media_type: essence(media_type.unwrap_or_default()),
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

    /// Its method and path, for notes.
    pub(super) fn label(&self) -> String {
        on_one_line(&format!("{} {}", self.method, self.url.path()))
    }

    /// The response's `Location`, as it is written.
    pub(super) fn location(&self) -> Option<&'n str> {
        self.response_headers().find(|(name, _)| name.eq_ignore_ascii_case("location")).map(|(_, value)| value)
    }

    pub(super) fn is_write(&self) -> bool {
        ["POST", "PUT", "PATCH", "DELETE"].contains(&&*self.method)
    }

    pub(super) fn is_redirect(&self) -> bool {
        matches!(self.status, 301..=303 | 307 | 308)
    }

    /// The method and URL with which a client follows the response.
    pub(super) fn redirect(&self) -> Option<(&str, Url)> {
        let response = self.response.filter(|_| self.is_redirect())?;
        let mut url = self.url.join(header(response, "location").or(response.str_of("redirectURL"))?).ok()?;
        url.set_fragment(None);
        let keeps_method = match self.status {
            301 => self.method != "POST",
            302 | 303 => self.method == "HEAD",
            _ => true,
        };
        Some((if keeps_method { &self.method } else { "GET" }, url))
    }

    /// Whether the browser answered it itself: from a cache, or with the redirect of HSTS.
    pub(super) fn is_from_cache(&self) -> bool {
        let of_response = |key| self.response.and_then(|response| response.str_of(key)).unwrap_or_default();
        let is_marked = self.node.str_of("_fromCache").is_some_and(|cache| !cache.is_empty())
            || ["_fromCache", "_servedFromCache"].iter().any(|key| self.node.is_set(key))
            || self.node.str_of("_fetchType").is_some_and(|source| source.contains("Cache"))
            || of_response("_serviceWorkerResponseSource").contains("cache")
            || of_response("statusText") == "Internal Redirect";
        // The server was asked whether the copy is still valid.
        is_marked && self.status != 304
    }

    /// Whether an extension or a policy kept the browser from sending it.
    pub(super) fn is_blocked(&self) -> bool {
        let error = self.response.and_then(|response| response.str_of("_error"));
        error.is_some_and(|error| error.contains("BLOCKED_BY_CLIENT") || error.contains("BLOCKED_BY_CSP"))
    }

    pub(super) fn is_page(&self) -> bool {
        (self.media_type == "text/html" || self.kind == "document") && matches!(self.status, 200..300 | 304)
    }

    /// Whether it belongs to a page, rather than being what a visitor wants.
    pub(super) fn is_static(&self) -> bool {
        if !self.kind.is_empty() && self.kind != "other" {
            return STATIC_KINDS.contains(&&*self.kind);
        }
        let extension = self.url.path().rsplit_once('.').map(|(_, extension)| extension.to_lowercase());
        let is_document = self.status == 200 && matches!(&*self.media_type, "text/html" | "application/json");
        let by_extension = !is_document && extension.is_some_and(|extension| STATIC_EXTENSIONS.contains(&&*extension));
        let by_type = STATIC_TYPES.iter().any(|part| self.media_type.contains(part));
        // Scripts also come as the answers to XMLHttpRequest.
        self.method == "GET" && (by_extension || by_type && self.header("x-requested-with").is_none())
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
        header(self.request, name)
    }

    pub(super) fn response_headers(&self) -> impl Iterator<Item = (&'n str, &'n str)> {
        self.response.into_iter().flat_map(|response| pairs(response, "headers"))
    }

    /// The names and values of the cookies that the response sets. Firefox puts several into one header.
    pub(super) fn cookies_set(&self) -> Vec<(&'n str, &'n str)> {
        let headers = self.response_headers().filter(|(name, _)| name.eq_ignore_ascii_case("set-cookie"));
        let cookies = headers.flat_map(|(_, value)| value.lines()).filter_map(|line| cookie(line.split(';').next()?));
        cookies.chain(self.response.into_iter().flat_map(|response| pairs(response, "cookies"))).collect()
    }

    /// The names and values of the cookies of the request.
    pub(super) fn cookies_sent(&self) -> Vec<(&'n str, &'n str)> {
        let headers = pairs(self.request, "headers").filter(|(name, _)| name.eq_ignore_ascii_case("cookie"));
        let cookies: Vec<_> = headers.flat_map(|(_, value)| value.split(';')).filter_map(cookie).collect();
        if cookies.is_empty() { pairs(self.request, "cookies").collect() } else { cookies }
    }

    /// The body of the response, if it is text.
    pub(super) fn response_text(&self) -> Option<String> {
        let content = self.response?.field("content")?;
        let text = content.str_of("text")?;
        if content.str_of("encoding") != Some("base64") {
            return Some(text.to_owned());
        }
        let text = String::from_utf8_lossy(&decode_base64(text)?).into_owned();
        (!text.contains('\0')).then_some(text)
    }
}

/// The names and values of a list such as `headers`.
pub(super) fn pairs<'n>(node: &'n Node, key: &str) -> impl Iterator<Item = (&'n str, &'n str)> + use<'n> {
    node.items_of(key).iter().filter_map(|pair| Some((pair.str_of("name")?, pair.str_of("value")?)))
}

fn header<'n>(message: &'n Node, name: &str) -> Option<&'n str> {
    pairs(message, "headers").find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

fn cookie(pair: &str) -> Option<(&str, &str)> {
    pair.split_once('=').map(|(name, value)| (name.trim(), value.trim()))
}

/// A media type without its parameters.
pub(super) fn essence(media_type: &str) -> String {
    media_type.split(';').next().unwrap_or_default().trim().to_lowercase()
}

pub(super) fn number(node: &Node) -> Option<f64> {
    node.written()?.parse().ok()
}

/// Decodes base64 with or without padding and line breaks.
pub(super) fn decode_base64(text: &str) -> Option<Vec<u8>> {
    STANDARD_NO_PAD.decode(text.replace(['\r', '\n', '='], "")).ok()
}
