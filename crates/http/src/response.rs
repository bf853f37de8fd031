//! A response that was read to its end.

use std::borrow::Cow;

use actix_http::header::{HeaderMap, LOCATION, SET_COOKIE};
use akrida_model::http::coding::codings_of;
use akrida_model::http::headers::Headers;
use bytes::Bytes;
use percent_encoding::{AsciiSet, percent_encode};

use crate::decompress::decompress;
use crate::error::{GeneratorFault, HttpError};
use crate::lean::content::Content;
use crate::lean::header_block::HeaderBlock;

/// A complete response.
#[derive(Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    pub headers: ResponseHeaders,
    /// The body as far as it was kept; decoded, unless one of its codings is not supported.
    pub body: Bytes,
    /// Whether the body was longer than what is kept.
    pub body_cut: bool,
    pub(super) body_loss: Option<BodyLoss>,
    /// Length of the whole body as it was sent, before any decoding.
    pub content_bytes: u64,
    /// The start of the body as it was sent, if `body` was not wanted and the request may fail.
    pub(super) unread: Option<Box<Content>>,
}

/// Why a body was discarded.
#[derive(Clone, Copy, Debug)]
pub(super) enum BodyLoss {
    /// It does not match its `Content-Encoding`.
    Undecodable,
    NoMemory,
}

impl From<BodyLoss> for HttpError {
    fn from(loss: BodyLoss) -> Self {
        match loss {
            BodyLoss::Undecodable => Self::UndecodableBody,
            BodyLoss::NoMemory => Self::Generator(GeneratorFault::BodyMemory),
        }
    }
}

impl Response {
    /// A response with its body as it came.
    #[inline]
    pub(super) fn new(status: u16, headers: ResponseHeaders, content: Content, content_bytes: u64) -> Self {
        let (content, unread) =
            if content.is_for_sample() { (Content::default(), Some(Box::new(content))) } else { (content, None) };
        Self {
            status,
            headers,
            body: content.bytes.into(),
            body_cut: content.cut,
            body_loss: content.is_discarded.then_some(BodyLoss::NoMemory),
            content_bytes,
            unread,
        }
    }

    /// A copy with no more than so many bytes of the body.
    #[must_use]
    pub fn abridge(&self, bytes_max: usize) -> Self {
        let body = Bytes::copy_from_slice(&self.body[..self.body.len().min(bytes_max)]);
        let unread = self.unread.as_ref().map(|unread| Box::new(unread.abridge(bytes_max)));
        let body_cut = self.body_cut || body.len() < self.body.len();
        Self { headers: self.headers.clone(), body, body_cut, unread, ..*self }
    }

    /// The size of [`Self::known_body`]; `None` if only decoding would tell.
    #[must_use]
    pub fn known_bytes(&self) -> Option<usize> {
        let Some(unread) = &self.unread else { return Some(self.body.len()) };
        self.headers.header("content-encoding").is_none().then_some(unread.bytes.len())
    }

    /// What is known of the decoded body, and whether it goes on after that.
    #[must_use]
    pub fn known_body(&self) -> (Cow<'_, [u8]>, bool) {
        let Some(unread) = &self.unread else { return (Cow::Borrowed(&self.body), self.body_cut) };
        let decoded =
            codings_of(&self.headers).ok().and_then(|codings| decompress(&codings, &unread.bytes, unread.cut));
        decoded
            .map_or((Cow::Borrowed(&unread.bytes), unread.cut), |decoded| (decoded.bytes.into(), decoded.is_truncated))
    }

    /// Removes the codings that the headers declare. A body that nothing reads is not kept, and so not decoded.
    pub(super) fn decode_body(&mut self) {
        if self.body.is_empty() {
            return;
        }
        let Some(codings) = codings_of(&self.headers).ok().filter(|codings| !codings.is_empty()) else { return };
        let decoded = decompress(&codings, &self.body, self.body_cut);
        self.body_loss = decoded.is_none().then_some(BodyLoss::Undecodable);
        let decoded = decoded.unwrap_or_default();
        (self.body, self.body_cut) = (decoded.bytes.into(), decoded.is_truncated);
    }
}

#[derive(Clone, Debug, Default)]
pub struct ResponseHeaders(Repr);

#[derive(Clone, Debug)]
enum Repr {
    /// Raw header bytes, searched on demand.
    Block { block: HeaderBlock, sets_cookies: bool },
    /// Boxed: it is large, and a response changes hands often.
    Map(Box<HeaderMap>),
}

impl Default for Repr {
    fn default() -> Self {
        Self::Block { block: HeaderBlock::default(), sets_cookies: false }
    }
}

impl ResponseHeaders {
    pub(super) fn new(map: HeaderMap) -> Self {
        Self(Repr::Map(Box::new(map)))
    }

    /// From a head that was found to be valid.
    pub(super) fn of_block(block: HeaderBlock, sets_cookies: bool) -> Self {
        Self(Repr::Block { block, sets_cookies })
    }

    /// The values of a header, in order.
    fn values<'a, 'n>(&'a self, name: &'n str) -> impl Iterator<Item = &'a [u8]> + use<'a, 'n> {
        let (map, block) = match &self.0 {
            Repr::Map(map) => (Some(&**map), None),
            Repr::Block { block, .. } => (None, Some(block)),
        };
        let of_map = map.into_iter().flat_map(move |map| map.get_all(name)).map(|value| value.as_bytes());
        of_map.chain(block.into_iter().flat_map(move |block| block.values(name)))
    }

    /// All headers in order, as text.
    #[must_use]
    pub fn all(&self) -> Vec<(String, String)> {
        let text = |bytes: &[u8]| text_of(bytes).into_owned();
        match &self.0 {
            Repr::Map(map) => map.iter().map(|(name, value)| (name.to_string(), text(value.as_bytes()))).collect(),
            Repr::Block { block, .. } => block.all().map(|(name, value)| (text(name), text(value))).collect(),
        }
    }

    /// Whether the body is declared as an HTML page.
    #[must_use]
    pub fn is_html(&self) -> bool {
        const HTML: &[u8] = b"text/html";
        self.values("content-type")
            .any(|value| value.get(..HTML.len()).is_some_and(|own| own.eq_ignore_ascii_case(HTML)))
    }

    /// The redirect target, if the response has one. A value that is not UTF-8 is percent-encoded, as in browsers.
    pub(super) fn location(&self) -> Option<Cow<'_, str>> {
        let value = self.values(LOCATION.as_str()).next().filter(|value| !value.is_empty())?;
        Some(std::str::from_utf8(value).map_or_else(|_| percent_encode(value, &AsciiSet::EMPTY).into(), Cow::Borrowed))
    }

    /// The values of all `Set-Cookie` headers.
    pub(super) fn cookies(&self) -> impl Iterator<Item = &[u8]> {
        let may_set = !matches!(self.0, Repr::Block { sets_cookies: false, .. });
        let values = may_set.then(|| self.values(SET_COOKIE.as_str()));
        values.into_iter().flatten()
    }
}

impl Headers for ResponseHeaders {
    fn header(&self, name: &str) -> Option<&str> {
        self.values(name).next().and_then(|value| std::str::from_utf8(value).ok())
    }

    fn header_values(&self, name: &str) -> Vec<Cow<'_, str>> {
        self.values(name).map(text_of).collect()
    }

    fn set_cookie(&self, name: &str) -> Option<String> {
        let named = self.cookies().filter_map(|cookie| {
            let pair = text_of(cookie.split(|byte| *byte == b';').next()?);
            let (found, value) = pair.split_once('=')?;
            (found.trim() == name).then(|| value.trim().to_owned())
        });
        // A later one replaces an earlier one: servers that renew a session in the same response send both.
        named.last()
    }
}

/// A value as text: UTF-8 if it is valid, or else Latin-1, the charset that HTTP began with.
fn text_of(value: &[u8]) -> Cow<'_, str> {
    std::str::from_utf8(value).map_or_else(|_| value.iter().copied().map(char::from).collect(), Cow::Borrowed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HeaderValue;

    #[test]
    fn headers_are_found_whatever_their_case_and_cookies_by_name() {
        let mut map = HeaderMap::new();
        map.append(SET_COOKIE, HeaderValue::from_static("a=1; Path=/"));
        map.append(SET_COOKIE, HeaderValue::from_static("b=old"));
        map.append(SET_COOKIE, HeaderValue::from_static("b=x=y ;HttpOnly"));
        map.append(SET_COOKIE, HeaderValue::from_bytes(b"d=caf\xe9").expect("valid"));
        let headers = ResponseHeaders::new(map);
        assert_eq!(headers.header_values("set-cookie"), ["a=1; Path=/", "b=old", "b=x=y ;HttpOnly", "d=café"]);
        assert_eq!(headers.set_cookie("d").as_deref(), Some("café"));
        assert_eq!(headers.header("SET-cookie"), Some("a=1; Path=/"));
        assert_eq!(headers.header("missing"), None);
        assert_eq!(headers.set_cookie("b").as_deref(), Some("x=y"));
        assert_eq!(headers.set_cookie("c"), None);
    }

    #[test]
    fn a_redirect_leads_somewhere_whatever_the_charset_of_its_location() {
        let location = |value: &[u8]| {
            let mut map = HeaderMap::new();
            map.append(LOCATION, HeaderValue::from_bytes(value).expect("valid"));
            ResponseHeaders::new(map).location().map(Cow::into_owned)
        };
        assert_eq!(location(b"/caf\xe9?a=b").as_deref(), Some("/caf%E9?a=b"));
        assert_eq!(location("/café".as_bytes()).as_deref(), Some("/café"));
        assert_eq!(location(b""), None, "an empty one would lead to itself");
    }
}
