//! The body of a response, read as text, JSON or HTML at most once however many checks and extractions look at it.

use std::cell::OnceCell;

use scraper::Html;

use crate::charset::decoded;
use crate::json_outline::JsonOutline;
use crate::json_query::JsonQuery;
use crate::response::{Headers, ResponseView};

/// Values of `Content-Encoding` whose bodies stay as they came.
const COMPRESSIONS_LEFT: [&str; 3] = ["br", "zstd", "compress"];

/// A body that is parsed when it is first looked at. It belongs to one response and one thread.
pub struct ParsedBody<'a> {
    bytes: &'a [u8],
    cut: bool,
    headers: &'a dyn Headers,
    decoded: OnceCell<Option<String>>,
    json: OnceCell<Result<serde_json::Value, String>>,
    outline: OnceCell<Option<JsonOutline<'a>>>,
    html: OnceCell<Result<Html, String>>,
}

impl<'a> ParsedBody<'a> {
    /// The body of a response; nothing is parsed yet.
    #[must_use]
    pub fn of(response: &ResponseView<'a>) -> Self {
        Self {
            bytes: response.body,
            cut: response.body_cut,
            headers: response.headers,
            decoded: OnceCell::new(),
            json: OnceCell::new(),
            outline: OnceCell::new(),
            html: OnceCell::new(),
        }
    }

    /// What was kept, for a search of text: in UTF-8 if the response names its charset, else the bytes as they are.
    #[must_use]
    pub fn text_bytes(&self) -> &[u8] {
        let decode = || decoded(self.bytes, self.headers.header("content-type")?);
        self.decoded.get_or_init(decode).as_ref().map_or(self.bytes, String::as_bytes)
    }

    /// How the body is still compressed: in a way that no request asks for by itself, and that is not undone here.
    fn compression(&self) -> Option<&'static str> {
        // An answer to HEAD names it, too.
        let coding = self.headers.header("content-encoding").filter(|_| !self.bytes.is_empty())?.trim();
        COMPRESSIONS_LEFT.into_iter().find(|known| coding.eq_ignore_ascii_case(known))
    }

    /// Whether a search sees the whole body.
    pub(super) fn is_seen_whole(&self) -> bool {
        !self.cut && self.compression().is_none()
    }

    /// Said after "not found" messages: nothing, or that the search did not see the whole body.
    pub(super) fn unseen_note(&self) -> String {
        if let Some(compression) = self.compression() {
            format!(", {}", left_compressed(compression))
        } else if self.cut {
            format!(" in its first {} bytes, and the rest was not kept", self.bytes.len())
        } else {
            String::new()
        }
    }

    /// The body as JSON.
    ///
    /// # Errors
    /// When the body was cut, is not UTF-8 or is not JSON.
    pub fn json(&self) -> Result<&serde_json::Value, String> {
        self.json.get_or_init(|| self.parse_json()).as_ref().map_err(Clone::clone)
    }

    /// What a query finds in the body as JSON. A query that leads to one place only builds what is there, which gives
    /// the same result.
    ///
    /// # Errors
    /// When the body was cut, is not UTF-8 or is not JSON, wherever in it the query looks.
    pub fn find(&self, query: &JsonQuery) -> Result<Option<serde_json::Value>, String> {
        if let Some(steps) = query.steps()
            && self.json.get().is_none()
            && let Some(outline) = self.outline.get_or_init(|| self.outlined())
        {
            return outline.find(steps).map(serde_json::from_str).transpose().map_err(|error| not_json(&error));
        }
        Ok(query.find(self.json()?))
    }

    fn outlined(&self) -> Option<JsonOutline<'a>> {
        if self.cut {
            return None;
        }
        JsonOutline::of(std::str::from_utf8(without_mark(self.bytes)).ok()?)
    }

    fn parse_json(&self) -> Result<serde_json::Value, String> {
        if self.cut {
            return Err(format!("body is longer than the {} bytes kept, so it is not read as JSON", self.bytes.len()));
        }
        if self.bytes.is_empty() {
            return Err("body is empty, expected JSON".to_owned());
        }
        let text = std::str::from_utf8(without_mark(self.bytes));
        let text = text.map_err(|_| self.not_text("JSON"))?;
        serde_json::from_str(text).map_err(|error| not_json(&error))
    }

    /// The body as HTML. Of a body that was cut, the part that was kept.
    ///
    /// # Errors
    /// When the body is not UTF-8 and the response does not name its charset.
    pub fn html(&self) -> Result<&Html, String> {
        self.html.get_or_init(|| self.parse_html()).as_ref().map_err(Clone::clone)
    }

    fn parse_html(&self) -> Result<Html, String> {
        let bytes = self.text_bytes();
        let text = match std::str::from_utf8(bytes) {
            Ok(text) => text,
            // The cut may have gone through the middle of a character.
            Err(error) if self.cut && error.error_len().is_none() => {
                std::str::from_utf8(&bytes[..error.valid_up_to()]).unwrap_or_default()
            }
            Err(_) => return Err(self.not_text("HTML")),
        };
        Ok(Html::parse_document(text))
    }

    fn not_text(&self, expected: &str) -> String {
        match self.compression() {
            Some(compression) => format!("body is no {expected}, {}", left_compressed(compression)),
            None => format!("body is not UTF-8, expected {expected}"),
        }
    }
}

/// JSON without the byte order mark that some servers put before it. Parsers may ignore it (RFC 8259, section 8.1), and
/// those of browsers and of Python's `requests` do.
#[must_use]
pub fn without_mark(json: &[u8]) -> &[u8] {
    json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json)
}

fn left_compressed(compression: &str) -> String {
    format!("it is compressed with {compression}; send `Accept-Encoding: gzip`")
}

fn not_json(error: &serde_json::Error) -> String {
    format!("body is not JSON: {error}")
}
