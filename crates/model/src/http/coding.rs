//! The codings that a response declares for its body. The client removes them; checks need to know where it cannot.

use encoding_rs::Encoding;

use super::headers::Headers;
use akrida_text::excerpt::cut_text;

/// Codings on top of each other that are removed. Each may inflate to the limit of a body.
pub const CODINGS_MAX: usize = 5;

/// Characters of an unsupported coding's name in a message.
const NAME_CHARS_MAX: usize = 24;

/// Names that leave a body as it is. All but the first two are mistakes of servers.
const NO_CODING: [&str; 8] = ["identity", "chunked", "", "none", "binary", "7bit", "8bit", "plain"];

/// A coding that the client removes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coding {
    /// `gzip` or `x-gzip`
    Gzip,
    /// `deflate`, with or without the zlib wrapper
    Deflate,
    /// `br`
    Brotli,
    /// `zstd`
    Zstandard,
}

/// Why a body stays as it came.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnsupportedCoding {
    /// One of the codings is unknown.
    #[error("its coding {0:?} is not supported; send `Accept-Encoding: gzip`")]
    Unknown(String),
    /// There are more than [`CODINGS_MAX`].
    #[error("it has more than {CODINGS_MAX} codings")]
    TooMany,
}

/// The codings of a body, in the order in which the server applied them.
///
/// # Errors
/// When they cannot be removed.
pub fn codings_of(headers: &dyn Headers) -> Result<Vec<Coding>, UnsupportedCoding> {
    let lines = [headers.header_values("content-encoding"), headers.header_values("transfer-encoding")];
    let mut codings = Vec::new();
    for name in lines.iter().flatten().flat_map(|line| line.split(',')) {
        codings.push(match name.trim().to_ascii_lowercase().as_str() {
            "gzip" | "x-gzip" => Coding::Gzip,
            "deflate" => Coding::Deflate,
            "br" => Coding::Brotli,
            "zstd" => Coding::Zstandard,
            // Some servers put their charset here.
            name if NO_CODING.contains(&name) || encoding_for(name.as_bytes()).is_some() => continue,
            name => return Err(UnsupportedCoding::Unknown(cut_text(name, NAME_CHARS_MAX))),
        });
    }
    if codings.len() > CODINGS_MAX { Err(UnsupportedCoding::TooMany) } else { Ok(codings) }
}

/// The charset of a label, also as Python spells it: `latin-1`, `utf_8`.
#[must_use]
pub fn encoding_for(label: &[u8]) -> Option<&'static Encoding> {
    Encoding::for_label_no_replacement(label).or_else(|| {
        let plain: Vec<u8> = label.iter().copied().filter(|byte| !matches!(byte, b'-' | b'_')).collect();
        Encoding::for_label_no_replacement(&plain)
    })
}
