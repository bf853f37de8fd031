//! Decodes a body to text, in the charset that its response names.

use std::borrow::Cow;
use std::sync::LazyLock;

use akrida_model::http::coding::encoding_for;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use regex::bytes::Regex;

/// Bytes of a document that are searched for its charset. HTML asks for 1 024, but pages put it later and browsers follow.
const PRESCAN_BYTES_MAX: usize = 64 * 1024;

/// Starts the sequences of ISO-2022-JP, whose bytes are all ASCII.
const ESCAPE: u8 = 0x1b;

/// A body as text.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Text<'a> {
    pub(super) text: Cow<'a, str>,
    pub(super) fidelity: Fidelity,
}

/// How far a text is what the server meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fidelity {
    /// Every byte was decoded.
    Exact,
    /// Some bytes are invalid in the charset, and were replaced or guessed. ASCII is right.
    Lossy,
    /// The charset is not supported, so even ASCII may be wrong.
    UnknownCharset,
}

/// Decodes by the first of: a byte order mark, `Content-Type`, an XML declaration, a `<meta>`, UTF-8.
///
/// Valid UTF-8 is taken as such although another charset is named, as many servers do. Invalid bytes become U+FFFD if a
/// charset is named, and are read as Windows-1252 if none is.
pub(super) fn decode<'a>(bytes: &'a [u8], content_type: Option<&str>) -> Text<'a> {
    if let Some((encoding, mark_bytes)) = Encoding::for_bom(bytes).filter(|_| is_text(bytes, content_type)) {
        return decode_as(encoding, &bytes[mark_bytes..]);
    }
    let utf8 = std::str::from_utf8(bytes).ok();
    let label = content_type.and_then(charset_parameter).map(str::as_bytes);
    let mut encoding = label.and_then(encoding_for);
    let mut is_named = label.is_some();
    let may_differ = || utf8.is_none() || bytes.iter().take(2).any(|byte| *byte == 0) || bytes.contains(&ESCAPE);
    if encoding.is_none() && may_differ() && is_markup(bytes, content_type) {
        let label = document_label(&bytes[..bytes.len().min(PRESCAN_BYTES_MAX)]);
        is_named |= label.is_some();
        encoding = match bytes {
            [b'<', 0, ..] => Some(UTF_16LE),
            [0, b'<', ..] => Some(UTF_16BE),
            // A declaration that could be read as ASCII is not in UTF-16, whatever it claims.
            _ => label.and_then(encoding_for).map(Encoding::output_encoding),
        };
    }
    match (utf8, encoding) {
        (Some(text), _) if encoding.is_none_or(Encoding::is_ascii_compatible) => {
            Text { text: text.into(), fidelity: Fidelity::Exact }
        }
        (_, Some(encoding)) => decode_as(encoding, bytes),
        (_, None) => {
            let fidelity = if is_named { Fidelity::UnknownCharset } else { Fidelity::Lossy };
            Text { text: guess(bytes).into(), fidelity }
        }
    }
}

/// The charset in which a browser reads a page and sends its forms. Unlike [`decode`], it believes what is declared.
pub(super) fn find_page_charset(bytes: &[u8], content_type: Option<&str>) -> &'static Encoding {
    let of_header = || encoding_for(content_type.and_then(charset_parameter)?.as_bytes());
    let of_document = || encoding_for(document_label(&bytes[..bytes.len().min(PRESCAN_BYTES_MAX)])?);
    let is_utf8 = || {
        content_type.is_some_and(|name| essence(name).ends_with("xml"))
            || (!bytes.is_ascii() && std::str::from_utf8(bytes).is_ok())
    };
    (Encoding::for_bom(bytes).map(|(encoding, _)| encoding))
        .or_else(of_header)
        .or_else(|| of_document().map(Encoding::output_encoding))
        .unwrap_or_else(|| if is_utf8() { UTF_8 } else { WINDOWS_1252 })
}

/// The text of a body, unless it is binary.
#[must_use]
pub fn decode_if_text<'a>(bytes: &'a [u8], content_type: Option<&str>) -> Option<Cow<'a, str>> {
    let Text { text, fidelity } = decode(bytes, content_type);
    ((fidelity == Fidelity::Exact || is_text(bytes, content_type)) && !text.contains('\0')).then_some(text)
}

/// Whether a body is meant as text: by its type, or by its first character if it has none.
pub(super) fn is_text(bytes: &[u8], content_type: Option<&str>) -> bool {
    let Some(content_type) = content_type else { return matches!(first_character(bytes), Some(b'<' | b'{' | b'[')) };
    let essence = essence(content_type);
    essence.starts_with("text/")
        || ["json", "/xml", "+xml", "javascript", "urlencoded"].iter().any(|suffix| essence.ends_with(suffix))
        || charset_parameter(content_type).is_some_and(|label| encoding_for(label.as_bytes()).is_some())
}

fn is_markup(bytes: &[u8], content_type: Option<&str>) -> bool {
    first_character(bytes) == Some(b'<') || content_type.is_some_and(|name| essence(name).ends_with("html"))
}

pub(super) fn first_character(bytes: &[u8]) -> Option<u8> {
    let mark_bytes = Encoding::for_bom(bytes).map_or(0, |(_, length)| length);
    bytes[mark_bytes..].iter().copied().find(|byte| *byte != 0 && !byte.is_ascii_whitespace())
}

pub(super) fn essence(content_type: &str) -> String {
    content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

fn decode_as<'a>(encoding: &'static Encoding, bytes: &'a [u8]) -> Text<'a> {
    let (text, has_errors) = encoding.decode_without_bom_handling(bytes);
    Text { text, fidelity: if has_errors { Fidelity::Lossy } else { Fidelity::Exact } }
}

/// UTF-8 where it is valid and Windows-1252 elsewhere: right for a page in either, and for one that mixes them.
fn guess(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
    }
    text
}

fn charset_parameter(content_type: &str) -> Option<&str> {
    let parameters = content_type.split([';', ',']).filter_map(|parameter| parameter.split_once('='));
    let mut charsets = parameters.filter(|(name, _)| name.trim().eq_ignore_ascii_case("charset"));
    charsets.next().map(|(_, value)| value.trim().trim_matches(['"', '\''])).filter(|label| !label.is_empty())
}

/// The charset that an XML declaration or a `<meta>` outside of comments names.
fn document_label(start: &[u8]) -> Option<&[u8]> {
    static TAG: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"<!--.*?-->|(?:<meta[\s/]|\A\s*<\?xml\s)((?:[^>"']|"[^"]*"|'[^']*')*)>"#));
    static ATTRIBUTE: LazyLock<Regex> = LazyLock::new(|| pattern(r#"([\w-]+)\s*=\s*("[^"]*"|'[^']*'|[^\s"']+)"#));
    TAG.captures_iter(start).filter_map(|tag| tag.get(1)).find_map(|tag| {
        let attribute = |wanted: &str| {
            let mut attributes = ATTRIBUTE.captures_iter(tag.as_bytes()).map(|found| found.extract().1);
            let [_, value] = attributes.find(|[name, _]| name.eq_ignore_ascii_case(wanted.as_bytes()))?;
            Some(std::str::from_utf8(value).ok()?.trim_matches(['"', '\'', '/', ' ']))
        };
        let is_content_type = attribute("http-equiv").is_some_and(|name| name.eq_ignore_ascii_case("content-type"));
        let of_content = || charset_parameter(attribute("content").filter(|_| is_content_type)?);
        attribute("charset").or_else(|| attribute("encoding")).or_else(of_content).map(str::as_bytes)
    })
}

fn pattern(source: &str) -> Regex {
    Regex::new(&format!("(?is-u){source}")).expect("the pattern is a constant, and tested")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HTML: Option<&str> = Some("text/html");

    #[test]
    fn the_charset_is_the_first_that_is_named() {
        for (content_type, bytes, end) in [
            (Some("text/html; charset=iso-8859-1"), &b"h\xe9llo"[..], "héllo"),
            (Some("text/html;version=1; Charset=\"Windows-1252\""), b"h\xe9llo", "héllo"),
            (Some("text/html; charset=latin-1"), b"h\xe9llo", "héllo"),
            (Some("text/html; charset=iso-8859-1"), "héllo".as_bytes(), "héllo"),
            (Some("text/plain; charset=utf-16le"), b"h\0\xe9\0", "hé"),
            (Some("text/plain; charset=iso-8859-1"), b"\xfe\xff\0h\0\xe9", "hé"),
            (Some("text/html; charset=iso-8859-1"), b"<meta charset=koi8-r>\xe4", "ä"),
            (Some("text/html; charset=none"), b"<meta charset=koi8-r>\xe4", "Д"),
            (HTML, b"<META CHARSET='windows-1251'/>\xe4", "д"),
            (HTML, b"<meta charset=windows-1251/>\xe4", "д"),
            (HTML, b"<meta content=\"text/html; charset=Shift_JIS\" http-equiv=Content-Type>\x83\x47", "エ"),
            (HTML, b"<!-- <meta charset=koi8-r> --><meta content='a;charset=koi8-r'><meta charset=cp1251>\xe4", "д"),
            (HTML, b"<meta charset=iso-2022-jp>\x1b$B%(\x1b(B", "エ"),
            (None, b"<meta charset=windows-1251>\xe4", "д"),
            (Some("application/soap+xml"), b"<?xml version='1.0' encoding='ISO-8859-15'?><a>\xa4", "€"),
            (Some("text/xml"), b"<\0a\0>\0", "<a>"),
        ] {
            let Text { text, fidelity } = decode(bytes, content_type);
            assert!(text.ends_with(end) && fidelity == Fidelity::Exact, "{content_type:?} {text:?} {fidelity:?}");
        }
        assert_eq!(decode(b"\xef\xbb\xbfa", HTML).text, "a");
    }

    #[test]
    fn invalid_bytes_leave_the_rest_readable() {
        let stray = b"\xc3\xa4 caf\xe9.";
        for (content_type, text, fidelity) in [
            ("text/html; charset=utf-8", "ä caf\u{fffd}.", Fidelity::Lossy),
            ("text/html", "ä café.", Fidelity::Lossy),
            ("text/html; charset", "ä café.", Fidelity::Lossy),
            ("text/html; charset=ibm037", "ä café.", Fidelity::UnknownCharset),
        ] {
            assert_eq!(decode(stray, Some(content_type)), Text { text: text.into(), fidelity }, "{content_type}");
        }
        assert_eq!(decode(b"<meta charset=utf-16>\xff", HTML).text, "<meta charset=utf-16>\u{fffd}");
    }
}
