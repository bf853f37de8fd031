//! Removes the coding of a body while it comes. Each step yields a bounded piece, so a bomb takes no memory.

use akrida_model::http::coding::{Coding, codings_of};
use akrida_model::http::headers::Headers;
use brotli_decompressor::{BrotliDecompressStream, BrotliResult, BrotliState, StandardAlloc};
use bytes::{Buf as _, BytesMut};
use flate2::bufread::GzDecoder;
use flate2::{Crc, Decompress, FlushDecompress, Status};

use crate::decompress::{GZIP_MAGIC, has_zlib_header};
use crate::error::HttpError;

/// The most that one step yields.
const PIECE_BYTES: usize = 16 * 1024;

/// Longest header of a gzip member, which may hold a file name and a comment.
const GZIP_HEADER_BYTES_MAX: usize = 4_096;

/// Checksum and length behind a gzip member.
const GZIP_TRAILER_BYTES: usize = 8;

pub(super) struct Decoder {
    input: BytesMut,
    state: State,
    /// Of the current gzip member.
    checksum: Crc,
}

enum State {
    /// Before a gzip member, or before a deflate stream with or without its zlib wrapper.
    Header {
        is_first: bool,
    },
    Deflate {
        inflater: Decompress,
        is_gzip: bool,
    },
    GzipTrailer,
    Brotli(Box<BrotliState<StandardAlloc, StandardAlloc, StandardAlloc>>),
    /// What follows is padding.
    Ended,
}

impl Decoder {
    /// The decoder that a response needs, if any.
    pub(super) fn for_response(headers: &dyn Headers) -> Result<Option<Box<Self>>, HttpError> {
        let state = match codings_of(headers).as_deref() {
            Ok([]) => return Ok(None),
            Ok([Coding::Gzip | Coding::Deflate]) => State::Header { is_first: true },
            Ok([Coding::Brotli]) => {
                let allocator = StandardAlloc::default;
                State::Brotli(Box::new(BrotliState::new_strict(allocator(), allocator(), allocator())))
            }
            // The Zstandard decoder holds a whole window back, which would delay events.
            _ => return Err(HttpError::Unsupported("a stream in another coding than gzip, deflate or br")),
        };
        Ok(Some(Box::new(Self { input: BytesMut::new(), state, checksum: Crc::new() })))
    }

    pub(super) fn push(&mut self, piece: &[u8]) {
        self.input.extend_from_slice(piece);
    }

    /// Whether the coded data may end here, once all input is decoded.
    pub(super) fn is_complete(&self) -> bool {
        match self.state {
            State::Header { is_first } => !is_first && self.input.first() != GZIP_MAGIC.first(),
            State::Deflate { .. } | State::GzipTrailer | State::Brotli(_) => false,
            State::Ended => true,
        }
    }

    /// The next decoded piece, which may be empty; `None` if it needs more input.
    pub(super) fn next(&mut self) -> Result<Option<Vec<u8>>, HttpError> {
        let (before, mut output) = (self.input.len(), Vec::new());
        let next = match &mut self.state {
            State::Header { is_first } => read_header(&mut self.input, *is_first)?,
            State::Deflate { inflater, is_gzip } => {
                output.reserve_exact(PIECE_BYTES);
                let read_before = inflater.total_in();
                let status = inflater.decompress_vec(&self.input, &mut output, FlushDecompress::None);
                self.input.advance((inflater.total_in() - read_before) as usize);
                let has_ended = status.map_err(|_| HttpError::UndecodableBody)? == Status::StreamEnd;
                self.checksum.update(&output);
                has_ended.then_some(if *is_gzip { State::GzipTrailer } else { State::Ended })
            }
            State::GzipTrailer if before < GZIP_TRAILER_BYTES => None,
            State::GzipTrailer => {
                let found = std::mem::take(&mut self.checksum);
                if (self.input.get_u32_le(), self.input.get_u32_le()) != (found.sum(), found.amount()) {
                    return Err(HttpError::UndecodableBody);
                }
                Some(State::Header { is_first: false })
            }
            State::Brotli(state) => {
                output.resize(PIECE_BYTES, 0);
                let (mut left, mut read, mut room, mut written) = (before, 0, PIECE_BYTES, 0);
                let (input, out) = (&self.input, &mut output);
                let result =
                    BrotliDecompressStream(&mut left, &mut read, input, &mut room, &mut written, out, &mut 0, state);
                if matches!(result, BrotliResult::ResultFailure) {
                    return Err(HttpError::UndecodableBody);
                }
                self.input.advance(read);
                output.truncate(written);
                matches!(result, BrotliResult::ResultSuccess).then_some(State::Ended)
            }
            State::Ended => {
                self.input.clear();
                None
            }
        };
        let has_progressed = next.is_some() || self.input.len() < before || !output.is_empty();
        if let Some(next) = next {
            self.state = next;
        }
        Ok(has_progressed.then_some(output))
    }
}

/// The state behind the header, once all of it has come.
fn read_header(input: &mut BytesMut, is_first: bool) -> Result<Option<State>, HttpError> {
    if input.len() < GZIP_MAGIC.len() {
        return Ok(None);
    }
    if !input.starts_with(GZIP_MAGIC) {
        let deflate = || State::Deflate { inflater: Decompress::new(has_zlib_header(input)), is_gzip: false };
        return Ok(Some(if is_first { deflate() } else { State::Ended }));
    }
    // It reads the header at once.
    let member = GzDecoder::new(&input[..]);
    if member.header().is_none() {
        return if input.len() > GZIP_HEADER_BYTES_MAX { Err(HttpError::UndecodableBody) } else { Ok(None) };
    }
    let header_bytes = input.len() - member.get_ref().len();
    input.advance(header_bytes);
    Ok(Some(State::Deflate { inflater: Decompress::new(false), is_gzip: true }))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use flate2::Compression;
    use flate2::write::{DeflateEncoder, GzEncoder, ZlibEncoder};

    use super::*;

    struct Coded(&'static str);

    impl Headers for Coded {
        fn header(&self, name: &str) -> Option<&str> {
            (name == "content-encoding").then_some(self.0)
        }

        fn set_cookie(&self, _: &str) -> Option<String> {
            None
        }
    }

    fn decode(coding: &'static str, bytes: &[u8], size: usize) -> Result<Vec<u8>, HttpError> {
        let (mut decoder, mut all) = (Decoder::for_response(&Coded(coding))?.expect("a coding"), Vec::new());
        for piece in bytes.chunks(size) {
            decoder.push(piece);
            while let Some(piece) = decoder.next()? {
                assert!(piece.len() <= PIECE_BYTES);
                all.extend(piece);
            }
        }
        Ok(all)
    }

    #[test]
    fn what_was_flushed_is_decoded_without_waiting_for_more() {
        let text = "data: again\n\n".repeat(5_000).into_bytes();
        macro_rules! flushed {
            ($encoder:ident) => {{
                let mut encoder = $encoder::new(Vec::new(), Compression::fast());
                encoder.write_all(&text).and_then(|()| encoder.flush()).expect("memory");
                (encoder.get_ref().clone(), encoder.finish().expect("memory"))
            }};
        }
        let (gzip, member) = flushed!(GzEncoder);
        for size in [1, 7, usize::MAX] {
            for (coding, bytes) in
                [("gzip", &gzip), ("deflate", &flushed!(ZlibEncoder).0), ("deflate", &flushed!(DeflateEncoder).0)]
            {
                assert!(decode(coding, bytes, size).is_ok_and(|decoded| decoded == text), "{coding} by {size}");
            }
            let padded = [&member[..], &member, b"\0\0\0"].concat();
            assert!(decode("gzip", &padded, size).is_ok_and(|decoded| decoded == text.repeat(2)), "by {size}");
            // One uncompressed meta-block of 9 bytes, and no last one.
            assert_eq!(decode("br", b"\x0b\x04\x80data: a\n\n", size), Ok(b"data: a\n\n".to_vec()));
        }
    }

    #[test]
    fn coded_data_is_complete_only_with_its_last_byte() {
        macro_rules! encode {
            ($encoder:ident) => {{
                let mut encoder = $encoder::new(Vec::new(), Compression::fast());
                encoder.write_all(b"data: a\n\n").and_then(|()| encoder.flush()).expect("memory");
                encoder.finish().expect("memory")
            }};
        }
        for (coding, member, members) in [
            ("gzip", encode!(GzEncoder), 2),
            ("deflate", encode!(ZlibEncoder), 1),
            ("deflate", encode!(DeflateEncoder), 1),
            ("br", b"\x0b\x04\x80data: a\n\n\x03".to_vec(), 1),
        ] {
            let mut decoder = Decoder::for_response(&Coded(coding)).expect("supported").expect("a coding");
            for (length, byte) in (1..).zip(member.repeat(members)) {
                decoder.push(&[byte]);
                while decoder.next().expect("valid").is_some() {}
                assert_eq!(decoder.is_complete(), length % member.len() == 0, "{length} bytes of {coding}");
            }
        }
        let mut damaged = encode!(GzEncoder);
        let checksum_at = damaged.len() - GZIP_TRAILER_BYTES;
        damaged[checksum_at] ^= 1;
        assert_eq!(decode("gzip", &damaged, 9), Err(HttpError::UndecodableBody));
    }

    #[test]
    fn what_cannot_be_decoded_is_an_error() {
        assert_eq!(decode("gzip", b"\xff\xff\xff\xff", 9), Err(HttpError::UndecodableBody));
        assert!(matches!(decode("zstd", b"", 9), Err(HttpError::Unsupported(_))));
    }
}
