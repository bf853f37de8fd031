//! Keeps the body of a response: decoded, and no more than the limit. A body that nobody looks at is not decoded.

use std::io::{self, Write};

use flate2::write::ZlibDecoder;

use super::gzip::Gzip;
use crate::limits;

/// How a body is encoded; other codings are left as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Coding {
    /// Not at all, or in a way that is not undone here.
    #[default]
    Identity,
    /// `gzip`, or `x-gzip` as old servers call it.
    Gzip,
    /// `deflate`, which is zlib.
    Deflate,
}

impl Coding {
    /// From the value of `Content-Encoding`.
    pub(crate) fn of(value: &[u8]) -> Self {
        let value = value.trim_ascii();
        if value.eq_ignore_ascii_case(b"gzip") || value.eq_ignore_ascii_case(b"x-gzip") {
            Self::Gzip
        } else if value.eq_ignore_ascii_case(b"deflate") {
            Self::Deflate
        } else {
            Self::Identity
        }
    }
}

/// A body that is being read.
pub(crate) enum Content {
    /// Nothing of it is kept.
    Unwanted,
    /// Not encoded.
    Identity(Kept),
    /// Boxed, as the next one: decoders are large and rare.
    Gzip(Box<Gzip<Kept>>),
    /// See [`Coding::Deflate`].
    Deflate(Box<ZlibDecoder<Kept>>),
    /// Not what its coding says. What follows is read and not kept.
    Undecodable,
}

/// The beginning of a decoded body.
#[derive(Debug, Default)]
pub(crate) struct Kept {
    pub(crate) bytes: Vec<u8>,
    /// Whether the body was longer.
    pub(crate) cut: bool,
    /// Whether it could not be decoded; then nothing is kept.
    pub(crate) is_undecodable: bool,
}

/// Room made for a body of known length before any of it came. A server may promise more than it sends.
const ROOM_BYTES_MAX: u64 = 64 * 1024;

impl Content {
    /// An empty body that is to be kept. `expected` is the length of what will come, if that is known.
    pub(crate) fn new(coding: Coding, expected: Option<u64>) -> Self {
        match coding {
            Coding::Identity => {
                let room = expected.unwrap_or(0).min(ROOM_BYTES_MAX);
                Self::Identity(Kept { bytes: Vec::with_capacity(room as usize), ..Kept::default() })
            }
            Coding::Gzip => Self::Gzip(Box::new(Gzip::new(Kept::default()))),
            Coding::Deflate => Self::Deflate(Box::new(ZlibDecoder::new(Kept::default()))),
        }
    }

    /// Takes the next piece, as it came.
    pub(crate) fn push(&mut self, piece: &[u8]) {
        let decoded = match self {
            Self::Unwanted | Self::Undecodable => Ok(()),
            Self::Identity(kept) => {
                kept.push(piece);
                Ok(())
            }
            Self::Gzip(decoder) => decoder.push(piece),
            Self::Deflate(decoder) => decoder.write_all(piece),
        };
        if decoded.is_err() {
            *self = Self::Undecodable;
        }
    }

    /// Ends the body. An encoded one that is not complete cannot be decoded either.
    pub(crate) fn finish(self) -> Kept {
        let decoded = match self {
            Self::Unwanted => Ok(Kept::default()),
            Self::Identity(kept) => Ok(kept),
            Self::Gzip(decoder) => decoder.finish(),
            Self::Deflate(decoder) => decoder.finish(),
            Self::Undecodable => return Kept::undecodable(),
        };
        decoded.unwrap_or_else(|_| Kept::undecodable())
    }
}

impl Kept {
    fn undecodable() -> Self {
        Self { is_undecodable: true, ..Self::default() }
    }

    fn push(&mut self, piece: &[u8]) {
        let room = limits::BODY_KEPT_BYTES_MAX - self.bytes.len();
        self.cut |= piece.len() > room;
        self.bytes.extend_from_slice(&piece[..piece.len().min(room)]);
    }
}

impl Write for Kept {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        self.push(piece);
        Ok(piece.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::write::{GzEncoder, ZlibEncoder};

    use super::*;

    /// The decoded body, if it can be decoded.
    fn read(coding: Coding, body: &[u8], piece: usize) -> Option<Vec<u8>> {
        let mut content = Content::new(coding, None);
        body.chunks(piece).for_each(|piece| content.push(piece));
        let kept = content.finish();
        (!kept.is_undecodable).then_some(kept.bytes)
    }

    #[test]
    fn a_coding_is_undone_in_whatever_pieces_it_comes() {
        let text = b"hello ".repeat(100);
        let gzip = |text: &[u8]| {
            let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
            gzip.write_all(text).expect("compresses");
            gzip.finish().expect("compresses")
        };
        let mut zlib = ZlibEncoder::new(Vec::new(), Compression::default());
        zlib.write_all(&text).expect("compresses");
        for (name, body) in [
            ("GZIP", gzip(&text)),
            ("gzip", [gzip(&text[..250]), gzip(&text[250..])].concat()),
            ("x-gzip", gzip(&text)),
            ("gzip", [gzip(&text), vec![0; 16]].concat()),
            ("gzip", [gzip(&text[..250]), gzip(&text[250..]), b"\n".to_vec()].concat()),
            (" deflate ", zlib.finish().expect("compresses")),
            ("br", text.clone()),
        ] {
            let coding = Coding::of(name.as_bytes());
            for piece in [1, 7, body.len()] {
                assert_eq!(read(coding, &body, piece).as_ref(), Some(&text), "{name} {piece}");
            }
            let broken = read(coding, &[&body[..12], b"xxxxxxxx"].concat(), 5);
            assert_eq!(broken.is_none(), coding != Coding::Identity, "{name}");
        }
        let cut = [gzip(&text), gzip(&text)[..20].to_vec()].concat();
        assert!(read(Coding::Gzip, &cut, 7).is_none(), "a member that breaks off is no padding");
    }

    #[test]
    fn no_more_than_the_limit_is_kept() {
        let piece = vec![0; limits::BODY_KEPT_BYTES_MAX / 2];
        let mut content = Content::new(Coding::Identity, Some(u64::MAX));
        for _ in 0..2 {
            content.push(&piece);
        }
        assert!(matches!(&content, Content::Identity(kept) if !kept.cut), "all of it");
        content.push(b"x");
        let kept = content.finish();
        assert_eq!((kept.bytes.len(), kept.cut), (limits::BODY_KEPT_BYTES_MAX, true));
    }
}
