//! Text files as editors and spreadsheets save them: encodings and line ends.

use std::borrow::Cow;

/// Why the bytes of a file are not text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not valid {encoding}; save the file as UTF-8")]
pub struct EncodingError {
    /// The line of the first invalid byte, from 1.
    pub line: usize,
    /// Its column, from 1.
    pub column: usize,
    /// The encoding that the file was read in.
    pub encoding: &'static str,
}

impl EncodingError {
    /// The error at the first byte behind a valid text.
    #[must_use]
    pub fn after(valid: &str, encoding: &'static str) -> Self {
        let last_line = valid.rsplit(['\r', '\n']).next().unwrap_or_default();
        Self { line: count_line_ends(valid) + 1, column: last_line.chars().count() + 1, encoding }
    }
}

/// Decodes UTF-8 or UTF-16, with or without a byte order mark.
///
/// # Errors
/// The position of the first invalid byte.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, EncodingError> {
    match bytes {
        [0xFF, 0xFE, 0, 0, ..] | [0, 0, 0xFE, 0xFF, ..] => Err(EncodingError::after("", "UTF-8, but UTF-32")),
        [0xFF, 0xFE, rest @ ..] => decode_utf16(rest, u16::from_le_bytes),
        [0xFE, 0xFF, rest @ ..] => decode_utf16(rest, u16::from_be_bytes),
        // No text begins with NUL characters, and nearly every file begins with two Latin ones.
        [1..=255, 0, 1..=255, 0, ..] => decode_utf16(bytes, u16::from_le_bytes),
        [0, 1..=255, 0, 1..=255, ..] => decode_utf16(bytes, u16::from_be_bytes),
        _ => {
            let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
            let text = std::str::from_utf8(bytes).map(Cow::Borrowed);
            text.map_err(|error| EncodingError::after(&String::from_utf8_lossy(&bytes[..error.valid_up_to()]), "UTF-8"))
        }
    }
}

fn decode_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<Cow<'static, str>, EncodingError> {
    let mut text = String::with_capacity(bytes.len() / 2);
    for character in char::decode_utf16(bytes.chunks_exact(2).map(|pair| unit([pair[0], pair[1]]))) {
        let character = character.map_err(|_| EncodingError::after(&text, "UTF-16"))?;
        text.push(character);
    }
    if bytes.len().is_multiple_of(2) { Ok(Cow::Owned(text)) } else { Err(EncodingError::after(&text, "UTF-16")) }
}

/// Counts line ends: LF, CR LF, or CR alone.
#[must_use]
pub fn count_line_ends(text: &str) -> usize {
    text.matches('\n').count() + lone_carriage_returns(text).count()
}

/// Replaces each CR that ends a line alone with LF. Byte offsets stay the same.
#[must_use]
pub fn normalize_line_ends(text: &str) -> Cow<'_, str> {
    let mut normalized = Cow::Borrowed(text);
    for at in lone_carriage_returns(text) {
        normalized.to_mut().replace_range(at..=at, "\n");
    }
    normalized
}

fn lone_carriage_returns(text: &str) -> impl Iterator<Item = usize> {
    text.match_indices('\r').map(|(at, _)| at).filter(|at| text.as_bytes().get(at + 1) != Some(&b'\n'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf8_and_utf16_are_read_with_and_without_a_byte_order_mark() {
        for text in ["ab: Łódź 🙂", "\u{feff}ab: Łódź 🙂"] {
            let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            for bytes in [text.into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
                assert_eq!(decode(&bytes).as_deref(), Ok("ab: Łódź 🙂"));
            }
        }
    }

    #[test]
    fn an_invalid_byte_has_a_position() {
        for (bytes, line, column, encoding) in [
            (&b"a\rb\r\n\xc3\xa4\xe4"[..], 3, 2, "UTF-8"),
            (b"\xff\xfea\0\n\0\x00\xd8b\0", 2, 1, "UTF-16"),
            (b"\xff\xfea\0b", 1, 2, "UTF-16"),
        ] {
            assert_eq!(decode(bytes), Err(EncodingError { line, column, encoding }));
        }
    }

    #[test]
    fn a_carriage_return_alone_ends_a_line() {
        assert_eq!(normalize_line_ends("a\rb\r\nc\n\r"), "a\nb\r\nc\n\n");
    }
}
