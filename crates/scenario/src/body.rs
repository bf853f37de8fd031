//! The body of a response, parsed as text, JSON, HTML or XML at most once, however many checks read it.

use std::borrow::Cow;
use std::cell::OnceCell;

use akrida_markup::Markup;
use akrida_model::http::coding::codings_of;
use akrida_model::http::headers::Headers;
use minijinja::Value;
use regex::bytes::Regex as BytesRegex;

use crate::charset::{self, Fidelity, Text};
use crate::json_document::JsonDocument;
use crate::json_outline::JsonOutline;
use crate::json_query::JsonQuery;
use crate::response::ResponseView;

const INVALID_BYTES_NOTE: &str = ", but bytes that are invalid in its charset may hide it";

/// The first bytes of gzip and of Zstandard.
const COMPRESSION_MAGIC: [&[u8]; 2] = [b"\x1f\x8b\x08", b"\x28\xb5\x2f\xfd"];

/// A body that is parsed on first access. It belongs to one response and one thread.
pub struct ParsedBody<'a> {
    bytes: &'a [u8],
    cut: bool,
    headers: &'a dyn Headers,
    text: OnceCell<Text<'a>>,
    json: OnceCell<Result<JsonDocument, String>>,
    outline: OnceCell<Option<JsonOutline<'a>>>,
    markup: OnceCell<Result<Box<Markup>, String>>,
}

impl<'a> ParsedBody<'a> {
    /// The body of a response; nothing is parsed yet.
    #[must_use]
    pub fn new(response: &ResponseView<'a>) -> Self {
        Self {
            bytes: response.body,
            cut: response.body_cut,
            headers: response.headers,
            text: OnceCell::new(),
            json: OnceCell::new(),
            outline: OnceCell::new(),
            markup: OnceCell::new(),
        }
    }

    /// What was kept as text, in the charset that a byte order mark, `Content-Type`, an XML declaration or a `<meta>`
    /// names. A byte that is invalid there leaves the rest readable.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.decode().text
    }

    /// What patterns search: [`Self::text`], but binary data as it is.
    #[must_use]
    pub fn text_bytes(&self) -> &[u8] {
        if self.decode().fidelity == Fidelity::Exact || self.is_text() { self.text().as_bytes() } else { self.bytes }
    }

    /// Whether a pattern matches the text, or the bytes as they came: servers label binary data as text.
    pub(super) fn matches(&self, pattern: &BytesRegex) -> bool {
        pattern.is_match(self.text_bytes())
            || (self.decode().fidelity != Fidelity::Exact && pattern.is_match(self.bytes))
    }

    fn decode(&self) -> &Text<'a> {
        self.text.get_or_init(|| {
            // The cut may have gone through the middle of a character.
            let error = self.cut.then(|| std::str::from_utf8(self.bytes).err()).flatten();
            let end = error.filter(|error| error.error_len().is_none()).map_or(self.bytes.len(), |e| e.valid_up_to());
            charset::decode(&self.bytes[..end], self.headers.header("content-type"))
        })
    }

    fn is_text(&self) -> bool {
        charset::is_text(self.bytes, self.headers.header("content-type"))
    }

    /// Why nothing of the body can be read, if that is so.
    fn undecoded_reason(&self) -> Option<String> {
        // An answer to HEAD names a coding, too.
        if self.bytes.is_empty() {
            return None;
        }
        if let Err(unsupported) = codings_of(self.headers) {
            return Some(unsupported.to_string());
        }
        // Valid UTF-8 is no accident, whereas a charset such as Latin-1 decodes any bytes.
        if matches!(self.decode(), Text { text: Cow::Borrowed(_), fidelity: Fidelity::Exact }) {
            return None;
        }
        let has_magic = COMPRESSION_MAGIC.iter().any(|magic| self.bytes.starts_with(magic));
        let is_compressed = if self.is_text() {
            has_magic || is_noise(self.text())
        } else {
            has_magic && self.headers.header("content-type").is_none()
        };
        if is_compressed {
            return Some("it seems compressed, and Content-Encoding does not declare that".to_owned());
        }
        (self.decode().fidelity == Fidelity::UnknownCharset && self.is_text())
            .then(|| "its charset is not supported".to_owned())
    }

    /// Whether a search sees the whole body.
    pub(super) fn is_seen_whole(&self) -> bool {
        !self.cut && self.undecoded_reason().is_none()
    }

    /// The suffix for "not found" messages: empty, or a note that the search did not cover the whole body.
    pub(super) fn unseen_note(&self) -> String {
        if let Some(reason) = self.undecoded_reason() {
            format!(", {reason}")
        } else if self.cut {
            format!(" in its first {} bytes, and the rest was not kept", self.bytes.len())
        } else {
            String::new()
        }
    }

    /// Why a text that was not found may be in the body all the same, as a note like [`Self::unseen_note`].
    pub(super) fn doubt_about_absence(&self, needle: &str) -> Option<String> {
        if !self.is_seen_whole() {
            return Some(self.unseen_note());
        }
        let Text { text, fidelity } = self.decode();
        // In a wrong charset only the ASCII parts of the needle would show; in UTF-16 or UTF-32, between zeros.
        let has_ascii_parts = |text: &str| needle.split(|c: char| !c.is_ascii()).all(|part| text.contains(part));
        let may_hide = (*fidelity != Fidelity::Exact && has_ascii_parts(text))
            || (text.bytes().take(4).any(|byte| byte == 0) && has_ascii_parts(&text.replace('\0', "")));
        may_hide.then(|| INVALID_BYTES_NOTE.to_owned())
    }

    /// The same for a path, pattern or selector that found nothing: beyond ASCII, invalid bytes may hide its match.
    pub(super) fn doubt_about_query(&self, query: &str) -> Option<&'static str> {
        (!query.is_ascii() && self.decode().fidelity != Fidelity::Exact).then_some(INVALID_BYTES_NOTE)
    }

    /// The body as JSON.
    ///
    /// # Errors
    /// When the body was cut or is not JSON.
    pub(super) fn json(&self) -> Result<&JsonDocument, String> {
        self.json.get_or_init(|| self.parse_json()).as_ref().map_err(Clone::clone)
    }

    /// Evaluates a query on the body as JSON. A query for a single location builds only the value there, with the same
    /// result.
    ///
    /// # Errors
    /// If the body was truncated or is not JSON, regardless of which part the query selects.
    pub fn find(&self, query: &JsonQuery) -> Result<Option<Value>, String> {
        if let Some(steps) = query.steps()
            && self.json.get().is_none()
            && let Some(outline) = self.outline.get_or_init(|| self.outlined())
        {
            return Ok(outline.find(steps));
        }
        Ok(query.find(self.json()?))
    }

    /// The empty list that a query without a match stands for, if it asks for the elements of something that is there.
    pub(super) fn empty_list(&self, query: &JsonQuery) -> Option<Value> {
        query.lists_collection_of(self.json().ok()?).then(|| Value::from(Vec::<Value>::new()))
    }

    fn outlined(&self) -> Option<JsonOutline<'a>> {
        if self.cut {
            return None;
        }
        JsonOutline::parse(without_mark(self.bytes))
    }

    fn parse_json(&self) -> Result<JsonDocument, String> {
        if self.cut {
            return Err(format!("body is longer than the {} bytes kept, so it is not read as JSON", self.bytes.len()));
        }
        if self.bytes.is_empty() {
            return Err("body is empty, expected JSON".to_owned());
        }
        // Parse as UTF-8 regardless of the declared charset; fall back only if that fails.
        let error = match std::str::from_utf8(without_mark(self.bytes)).map(JsonDocument::parse) {
            Ok(Ok(document)) => return Ok(document),
            Ok(Err(error)) => format!("body is not JSON: {error}"),
            Err(_) => "body is not UTF-8, expected JSON".to_owned(),
        };
        if let Some(reason) = self.undecoded_reason() {
            return Err(format!("body is not JSON, {reason}"));
        }
        JsonDocument::parse(self.text()).map_err(|_| error)
    }

    /// The body as HTML or XML. Of a body that was cut, the part that was kept.
    ///
    /// # Errors
    /// When the body could not be decoded, is XML that is not well-formed, or is beyond a limit.
    pub(super) fn markup(&self) -> Result<&Markup, String> {
        let parse = || Markup::parse(self.document_text("HTML")?, self.headers.header("content-type"), self.cut);
        self.markup.get_or_init(|| parse().map(Box::new)).as_deref().map_err(Clone::clone)
    }

    /// [`Self::text`] for the parser of a format such as `HTML`, unless the body is still compressed or encoded.
    pub(super) fn document_text(&self, format: &str) -> Result<&str, String> {
        // The markup of an unknown charset is most likely ASCII.
        match self.undecoded_reason().filter(|_| self.decode().fidelity != Fidelity::UnknownCharset) {
            Some(reason) => Err(format!("body is no {format}, {reason}")),
            None => Ok(self.text()),
        }
    }
}

/// JSON without the byte order mark that some servers put before it. Parsers may ignore it (RFC 8259, section 8.1), and
/// those of browsers and of Python's `requests` do.
#[must_use]
pub fn without_mark(json: &[u8]) -> &[u8] {
    json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json)
}

/// Whether bytes look random, as Brotli and deflate do: one in ten is then a control character that no text has.
fn is_noise(text: &str) -> bool {
    let start = || text.chars().take(1_024);
    let controls = start().filter(|c| matches!(c, '\x01'..='\x08' | '\x0e'..='\x1a' | '\x1c'..='\x1f')).count();
    controls > 2 && controls > start().count() / 32
}
