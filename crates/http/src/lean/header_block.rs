//! Headers that are looked up in the bytes they came in: most are never asked for.

use std::rc::Rc;

/// The head of a response that was found to be valid. Responses with the same head share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct HeaderBlock(Rc<[u8]>);

impl HeaderBlock {
    /// Copies a head. Each fold becomes one space (RFC 9112, section 5.2).
    pub(crate) fn new(head: &[u8], is_folded: bool) -> Self {
        if !is_folded {
            return Self(head.into());
        }
        let mut unfolded = Vec::with_capacity(head.len());
        for line in head.split_inclusive(|byte| *byte == b'\n') {
            if matches!(line, [b' ' | b'\t', ..]) {
                unfolded.truncate(unfolded.trim_ascii_end().len());
                unfolded.push(b' ');
                unfolded.extend_from_slice(line.trim_ascii());
                unfolded.extend_from_slice(b"\r\n");
            } else {
                unfolded.extend_from_slice(line);
            }
        }
        Self(unfolded.into())
    }

    /// Whether these bytes begin with the same head.
    pub(crate) fn begins(&self, bytes: &[u8]) -> bool {
        bytes.starts_with(&self.0)
    }

    /// The values of a header, in order.
    pub(crate) fn values<'a, 'n>(&'a self, name: &'n str) -> impl Iterator<Item = &'a [u8]> + use<'a, 'n> {
        self.lines().filter_map(move |line| {
            let (found, value) = line.split_at_checked(name.len())?;
            let value = value.trim_ascii_start().strip_prefix(b":")?;
            found.eq_ignore_ascii_case(name.as_bytes()).then(|| value.trim_ascii())
        })
    }

    /// Names and values of all headers, in order.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.lines().filter_map(|line| {
            let colon = line.iter().position(|byte| *byte == b':')?;
            Some((line[..colon].trim_ascii(), line[colon + 1..].trim_ascii()))
        })
    }

    /// The lines after the first, which is the status.
    fn lines(&self) -> impl Iterator<Item = &[u8]> {
        let lines = self.0.split(|byte| *byte == b'\n').skip_while(|line| line.trim_ascii().is_empty());
        lines.skip(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folded_value_is_one_line() {
        let block = HeaderBlock::new(b"HTTP/1.1 200 OK\r\nA: 1; \r\n\t B: 2\r\n \r\nC:\n 3\r\n\r\n", true);
        assert_eq!(block.all().collect::<Vec<_>>(), [(&b"A"[..], &b"1; B: 2"[..]), (b"C", b"3")]);
    }

    #[test]
    fn values_are_found_whatever_the_case_and_the_space_around_them() {
        let block =
            HeaderBlock::new(b"\r\nHTTP/1.1 200 a: b\r\nA:1\r\nAb: 2\r\na :\t 3 \nEmpty:\r\nC: x:y\r\n\r\n", false);
        let values =
            |name| block.values(name).map(|value| String::from_utf8_lossy(value).into_owned()).collect::<Vec<_>>();
        assert_eq!(values("A"), ["1", "3"]);
        assert_eq!(values("aB"), ["2"]);
        assert_eq!(values("c"), ["x:y"]);
        assert_eq!(values("empty"), [""]);
        assert_eq!(block.all().map(|(name, _)| name).collect::<Vec<_>>(), [b"A", &b"Ab"[..], b"a", b"Empty", b"C"]);
        assert!(values("b").is_empty() && values("").is_empty() && values("HTTP/1.1 200 a").is_empty());
    }
}
