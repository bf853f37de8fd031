//! Bodies that are text in another charset than UTF-8.

use encoding_rs::{Encoding, UTF_8};

/// The text of a body in the charset that its `Content-Type` names; `None` if the bytes are to be taken as they are: no
/// charset is named, or it is unknown or UTF-8, or they are UTF-8 although another one is named, as many servers do.
pub(super) fn decoded(bytes: &[u8], content_type: &str) -> Option<String> {
    let encoding = Encoding::for_label_no_replacement(charset(content_type)?.as_bytes())?;
    let is_utf8 = encoding == UTF_8 || (encoding.is_ascii_compatible() && std::str::from_utf8(bytes).is_ok());
    (!is_utf8).then(|| encoding.decode(bytes).0.into_owned())
}

fn charset(content_type: &str) -> Option<&str> {
    let parameters = content_type.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
    let mut charsets = parameters.filter(|(name, _)| name.trim().eq_ignore_ascii_case("charset"));
    charsets.next().map(|(_, value)| value.trim().trim_matches('"'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_decoded_by_the_charset_of_its_type() {
        for (content_type, bytes) in [
            ("text/html; charset=iso-8859-1", &b"h\xe9llo"[..]),
            ("text/html;version=1; Charset=\"Windows-1252\"", &b"h\xe9llo"[..]),
            ("text/plain; charset=utf-16le", &b"h\0\xe9\0l\0l\0o\0"[..]),
        ] {
            assert_eq!(decoded(bytes, content_type).as_deref(), Some("héllo"), "{content_type}");
        }
    }

    #[test]
    fn other_bytes_stay_as_they_are() {
        for content_type in ["text/html", "text/html; charset", "text/html; charset=utf-8", "text/html; charset=none"] {
            assert_eq!(decoded(b"h\xe9llo", content_type), None, "{content_type}");
        }
        assert_eq!(decoded("héllo".as_bytes(), "text/html; charset=iso-8859-1"), None, "is UTF-8");
    }
}
