//! Caches parsed response heads. A server repeats the same head, except for the date, which changes once a second. A
//! head that equals a cached one byte for byte is not parsed again.

use super::head::{self, Head};
use super::header_block::HeaderBlock;
use crate::error::HttpError;

/// The heads that were read last, and what they mean.
#[derive(Debug, Default)]
pub(crate) struct KnownHeads {
    heads: Vec<KnownHead>,
    /// The one that has been known for longest.
    oldest: usize,
}

#[derive(Debug)]
struct KnownHead {
    answers_head: bool,
    head: Head,
    block: HeaderBlock,
}

/// Heads that are known at once: about as many as there are kinds of requests in a task.
const KNOWN_MAX: usize = 4;

impl KnownHeads {
    /// Reads a head from the front of `bytes`, as [`head::parse`]. What a head means depends on nothing behind it.
    pub(super) fn read(&mut self, bytes: &[u8], answers_head: bool) -> Result<Option<(Head, HeaderBlock)>, HttpError> {
        let is_same = |known: &&KnownHead| known.answers_head == answers_head && known.block.begins(bytes);
        if let Some(known) = self.heads.iter().find(is_same) {
            return Ok(Some((known.head, known.block.clone())));
        }
        let Some(head) = head::parse(bytes, answers_head)? else { return Ok(None) };
        let block = HeaderBlock::new(&bytes[..head.bytes], head.is_folded);
        // An unfolded block is not the bytes that came.
        if !head.is_folded {
            self.keep(KnownHead { answers_head, head, block: block.clone() });
        }
        Ok(Some((head, block)))
    }

    fn keep(&mut self, known: KnownHead) {
        if self.heads.len() < KNOWN_MAX {
            self.heads.push(known);
            return;
        }
        self.heads[self.oldest] = known;
        self.oldest = (self.oldest + 1) % KNOWN_MAX;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ResponseDefect;

    #[test]
    fn a_head_means_the_same_whether_it_is_known_or_not() {
        let mut heads = KnownHeads::default();
        let texts: Vec<String> = (0..=2 * KNOWN_MAX)
            .map(|length| format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\nHTTP/1.1 204 None\r\n"))
            .collect();
        for text in texts.iter().chain(&texts).flat_map(|text| [text, text]) {
            for answers_head in [false, true, false] {
                let read = heads.read(text.as_bytes(), answers_head).expect("valid").expect("complete");
                let parsed = head::parse(text.as_bytes(), answers_head).expect("valid").expect("complete");
                assert_eq!(read.0, parsed);
                assert!(read.1.begins(text.as_bytes()), "its own headers");
            }
            assert!(heads.heads.len() <= KNOWN_MAX);
        }
        let incomplete = &texts[0].as_bytes()[..20];
        assert!(heads.read(incomplete, false).expect("valid so far").is_none());
        assert_eq!(heads.read(b"no HTTP\r\n\r\n", false).err(), Some(ResponseDefect::NotHttp.into()));
    }
}
