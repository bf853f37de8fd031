//! Removes the codings of a body. Each coding stops at the limit of a body, so a bomb costs no more than a large page.

use std::io::{self, Read};

use akrida_model::http::coding::Coding;
use brotli_decompressor::{BrotliDecoderParameter, Decompressor};
use flate2::bufread::{DeflateDecoder, GzDecoder, ZlibDecoder};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

use crate::limits::{BODY_KEPT_BYTES_MAX, COMPRESSED_FRAMES_MAX, ZSTD_WINDOW_BYTES_MAX};

/// The beginning of a decoded body.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Decoded {
    pub(crate) bytes: Vec<u8>,
    /// Whether the body is longer.
    pub(crate) is_truncated: bool,
}

pub(crate) const GZIP_MAGIC: &[u8] = b"\x1f\x8b";
const BROTLI_BUFFER_BYTES: usize = 4_096;

/// Removes codings, the last first. `None` when the body is not what they declare.
pub(crate) fn decompress(codings: &[Coding], body: &[u8], is_truncated: bool) -> Option<Decoded> {
    let Some((last, inner)) = codings.split_last() else {
        return Some(Decoded { bytes: body.to_vec(), is_truncated });
    };
    let mut output = Decoded::default();
    let result = match last {
        // An encoded body that is empty is no encoded body.
        _ if body.is_empty() => Ok(()),
        Coding::Gzip | Coding::Deflate if has_zlib_header(body) => output.inflate(ZlibDecoder::new(body), &body[2..]),
        Coding::Gzip => gunzip(body, &mut output),
        // Against the standard, but IIS and PHP have done it for decades.
        Coding::Deflate => output.fill(DeflateDecoder::new(body)),
        Coding::Brotli => unbrotli(body, &mut output),
        Coding::Zstandard => unzstd(body, &mut output),
    };
    // What we truncated ourselves has to break off.
    if result.is_err() && !is_truncated {
        return None;
    }
    output.is_truncated |= is_truncated;
    if inner.is_empty() { Some(output) } else { decompress(inner, &output.bytes, output.is_truncated) }
}

/// Removes one coding from a complete message. `None` when it is invalid, or decodes to more than a body may keep.
#[must_use]
pub fn decompress_whole(coding: Coding, message: &[u8]) -> Option<Vec<u8>> {
    decompress(&[coding], message, false).filter(|decoded| !decoded.is_truncated).map(|decoded| decoded.bytes)
}

impl Decoded {
    fn room(&self) -> usize {
        BODY_KEPT_BYTES_MAX - self.bytes.len()
    }

    /// Appends what a decoder gives, up to the limit.
    fn fill(&mut self, decoder: impl Read) -> io::Result<()> {
        let read = decoder.take(self.room() as u64 + 1).read_to_end(&mut self.bytes);
        self.is_truncated |= self.bytes.len() > BODY_KEPT_BYTES_MAX;
        self.bytes.truncate(BODY_KEPT_BYTES_MAX);
        read.map(drop)
    }

    /// As [`Self::fill`] for a wrapper around the deflate stream `raw`. Like curl, it accepts a missing checksum; the
    /// stream itself has to be complete.
    fn inflate(&mut self, wrapper: impl Read, raw: &[u8]) -> io::Result<()> {
        let start = self.bytes.len();
        match self.fill(wrapper) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                self.bytes.truncate(start);
                self.fill(DeflateDecoder::new(raw))
            }
            result => result,
        }
    }
}

/// One member after the other, as urllib3 does; what follows them and is none is padding.
fn gunzip(mut input: &[u8], output: &mut Decoded) -> io::Result<()> {
    for _ in 0..COMPRESSED_FRAMES_MAX {
        // It reads the header at once.
        let member = GzDecoder::new(&mut input);
        member.header().ok_or(io::ErrorKind::InvalidData)?;
        let raw = **member.get_ref();
        output.inflate(member, raw)?;
        if output.is_truncated || !input.starts_with(GZIP_MAGIC) {
            return Ok(());
        }
    }
    output.is_truncated = true;
    Ok(())
}

/// RFC 1950, section 2.2.
pub(crate) fn has_zlib_header(body: &[u8]) -> bool {
    body.first_chunk().is_some_and(|header| header[0] & 0x8f == 8 && u16::from_be_bytes(*header).is_multiple_of(31))
}

fn unbrotli(input: &[u8], output: &mut Decoded) -> io::Result<()> {
    let mut decoder = Decompressor::new(input, BROTLI_BUFFER_BYTES);
    // The extension allows windows of 1 GiB, where RFC 7932 has 16 MiB.
    decoder.set_parameter(BrotliDecoderParameter::BROTLI_DECODER_PARAM_LARGE_WINDOW, 0);
    output.fill(decoder)
}

fn unzstd(mut input: &[u8], output: &mut Decoded) -> io::Result<()> {
    for _ in 0..COMPRESSED_FRAMES_MAX {
        match *input {
            // A skippable frame (RFC 8878, section 3.1.2).
            [0x50..=0x5f, 0x2a, 0x4d, 0x18, a, b, c, d, ref rest @ ..] => {
                input = rest.get(u32::from_le_bytes([a, b, c, d]) as usize..).ok_or(io::ErrorKind::UnexpectedEof)?;
            }
            _ => unzstd_frame(&mut input, output)?,
        }
        if output.is_truncated || input.is_empty() {
            return Ok(());
        }
    }
    output.is_truncated = true;
    Ok(())
}

fn unzstd_frame(input: &mut &[u8], output: &mut Decoded) -> io::Result<()> {
    // A new decoder grows with what it decodes; one that is reused reserves the whole window.
    let mut decoder = FrameDecoder::new();
    decoder.init(&mut *input).map_err(io::Error::other)?;
    // It holds a window back until the frame ends. With a larger window than HTTP allows, a long body yields less.
    let budget = BlockDecodingStrategy::UptoBytes(output.room() + ZSTD_WINDOW_BYTES_MAX + 1);
    let is_finished = decoder.decode_blocks(input, budget);
    output.fill(&mut decoder)?;
    output.is_truncated |= !is_finished.map_err(io::Error::other)?;
    let is_damaged = decoder.get_checksum_from_data().is_some_and(|sum| Some(sum) != decoder.get_calculated_checksum());
    if is_damaged && !output.is_truncated { Err(io::ErrorKind::InvalidData.into()) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use Coding::{Brotli, Deflate, Gzip, Zstandard};
    use flate2::Compression;
    use flate2::read::{DeflateEncoder, GzEncoder, ZlibEncoder};

    use super::*;

    const TEXT: &[u8] = b"hello hello hello hello hello hello";

    /// [`TEXT`] from the reference encoders; the frame has a checksum.
    const BROTLI: &[u8] = b"\x1b\x22\x00\xf8\x8d\x94\x6e\xde\x44\x55\x86\x96\x6c\x20\x6f\x41\x4f\x1c\xe0\x71";
    const ZSTD: &[u8] =
        b"\x28\xb5\x2f\xfd\x04\x58\x65\x00\x00\x30\x68\x65\x6c\x6c\x6f\x20\x01\x00\xb9\x4b\x11\x2b\xe1\x68\xe7";

    /// 32 MiB of zeros from the reference encoder.
    const BROTLI_BOMB: &[u8] =
        b"\xcf\xff\xff\x7f\x00\x24\x00\xe2\xb1\x40\x72\xef\xff\xf9\xff\xff\x0f\x80\x04\x40\x1c\x16\x80\xee\xfd\xff";

    fn all(mut encoder: impl Read) -> Vec<u8> {
        let mut bytes = Vec::new();
        encoder.read_to_end(&mut bytes).expect("compresses");
        bytes
    }

    fn gzip(text: &[u8]) -> Vec<u8> {
        all(GzEncoder::new(text, Compression::fast()))
    }

    /// A frame of so many blocks, each 128 KiB of one letter, with a window of 2 to the given power.
    fn zstd_run(window_log: u8, blocks: usize) -> Vec<u8> {
        let header = [0x28, 0xb5, 0x2f, 0xfd, 0, (window_log - 10) << 3];
        [&header[..], &b"\x02\x00\x10a".repeat(blocks - 1), b"\x03\x00\x10a"].concat()
    }

    #[test]
    fn codings_are_removed_and_a_body_that_breaks_off_is_an_error() {
        for (codings, body) in [
            (&[Gzip][..], gzip(TEXT)),
            (&[Gzip], [gzip(&TEXT[..9]), gzip(&TEXT[9..])].concat()),
            (&[Deflate], all(ZlibEncoder::new(TEXT, Compression::fast()))),
            (&[Deflate], all(DeflateEncoder::new(TEXT, Compression::fast()))),
            (&[Brotli], BROTLI.to_vec()),
            (&[Zstandard], ZSTD.to_vec()),
            (&[Zstandard], [b"\x50\x2a\x4d\x18\x01\0\0\0x", ZSTD].concat()),
            (&[Brotli, Gzip, Gzip], gzip(&gzip(BROTLI))),
        ] {
            let whole = Decoded { bytes: TEXT.to_vec(), is_truncated: false };
            assert_eq!(decompress(codings, &body, false), Some(whole), "{codings:?}");
            let start = &body[..body.len().max(15) - 10];
            assert_eq!(decompress(codings, start, false), None, "{codings:?}");
            assert!(decompress(codings, start, true).is_some_and(|decoded| decoded.is_truncated), "{codings:?}");
            assert_eq!(decompress(codings, b"<html>not compressed</html>", false), None, "{codings:?}");
        }
    }

    #[test]
    fn frames_follow_each_other_and_are_checked() {
        let bytes = |coding, body: &[u8]| decompress(&[coding], body, false).map(|decoded| decoded.bytes);
        assert_eq!(bytes(Gzip, &[gzip(TEXT), vec![0; 16]].concat()).as_deref(), Some(TEXT));
        let (member, zlib) = (gzip(TEXT), all(ZlibEncoder::new(TEXT, Compression::fast())));
        assert_eq!(bytes(Gzip, &member[..member.len() - 8]).as_deref(), Some(TEXT), "no checksum");
        assert_eq!(bytes(Deflate, &zlib[..zlib.len() - 4]).as_deref(), Some(TEXT), "no checksum");
        assert_eq!(bytes(Gzip, &[&member[..member.len() - 8], &[0; 8]].concat()), None, "a wrong checksum");
        assert_eq!(bytes(Gzip, &zlib).as_deref(), Some(TEXT), "the wrong wrapper");
        assert_eq!(bytes(Zstandard, &ZSTD.repeat(2)), Some(TEXT.repeat(2)));
        assert_eq!(bytes(Zstandard, &[&ZSTD[..ZSTD.len() - 4], &[0; 4]].concat()), None, "a wrong checksum");
        assert_eq!(bytes(Zstandard, &zstd_run(27, 2)), Some(vec![b'a'; 256 * 1024]), "a large window");
        assert_eq!(bytes(Zstandard, &zstd_run(31, 2)), None, "a window of 2 GiB");
    }

    #[test]
    fn a_bomb_is_decoded_up_to_the_limit() {
        for (codings, body, length) in [
            (&[Gzip, Gzip][..], gzip(&gzip(&vec![0; 1 << 20]).repeat(1_000)), BODY_KEPT_BYTES_MAX),
            (&[Brotli], BROTLI_BOMB.to_vec(), BODY_KEPT_BYTES_MAX),
            (&[Zstandard], zstd_run(23, 100_000), BODY_KEPT_BYTES_MAX),
            (&[Zstandard], zstd_run(27, 100_000), 0),
            (&[Zstandard], b"\x50\x2a\x4d\x18\0\0\0\0".repeat(COMPRESSED_FRAMES_MAX + 1), 0),
        ] {
            let decoded = decompress(codings, &body, false).expect("valid");
            assert_eq!((decoded.bytes.len(), decoded.is_truncated), (length, true), "{codings:?}");
        }
    }
}
