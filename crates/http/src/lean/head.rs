//! Parses the status line and headers, and derives the body's framing and whether the connection stays open.

use memchr::memchr;

use crate::error::{HttpError, ResponseDefect};
use crate::limits;

/// A head that was understood.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) status: u16,
    /// Its length, with the empty line.
    pub(crate) bytes: usize,
    pub(crate) framing: Framing,
    /// Whether it names a coding of the body other than `chunked`.
    pub(crate) is_encoded: bool,
    /// Whether a header goes on in a further line.
    pub(crate) is_folded: bool,
    pub(crate) sets_cookies: bool,
    /// Whether the server leaves the connection open.
    pub(crate) keep_alive: bool,
}

/// Where a body ends (RFC 9112, section 6.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Framing {
    /// After this many bytes.
    Length(u64),
    /// After the last chunk.
    Chunked,
    /// With the connection.
    UntilClose,
}

/// The header values that the client itself needs.
#[derive(Default)]
struct Fields {
    length: Option<u64>,
    /// Whether there is a transfer coding, and whether the last one is chunked.
    transfer: Option<bool>,
    close: bool,
    keep_alive: bool,
    is_encoded: bool,
    /// Whether `chunked` came twice, as from a proxy that copies the header and adds its own.
    is_chunked_twice: bool,
    sets_cookies: bool,
}

/// Line ends that are skipped before a status line, as a server leaves them behind a body.
const LEADING_BYTES_MAX: usize = 16;

/// Reads a head from the front of `bytes`; `None` when it is not complete yet. As with curl, any number of headers may
/// come, folded or not, with any byte but NUL.
///
/// # Errors
/// When it is no HTTP/1.x, too long, or contradicts itself about the length of the body.
pub(crate) fn parse(bytes: &[u8], answers_head: bool) -> Result<Option<Head>, HttpError> {
    let bytes = &bytes[..bytes.len().min(limits::RESPONSE_HEAD_BYTES_MAX)];
    let incomplete = || match bytes.len() {
        limits::RESPONSE_HEAD_BYTES_MAX => Err(ResponseDefect::HeadTooLong.into()),
        _ => Ok(None),
    };
    let leading = bytes.iter().take(LEADING_BYTES_MAX).take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
    let (mut rest, mut is_folded) = (&bytes[leading..], false);
    check_protocol(rest)?;
    let Some(status_line) = take_line(&mut rest, &mut is_folded) else { return incomplete() };
    let (minor, status) = parse_status_line(status_line)?;
    let mut fields = Fields::default();
    let length = loop {
        if let [b'\n', body @ ..] | [b'\r', b'\n', body @ ..] = rest {
            break bytes.len() - body.len();
        }
        let Some(line) = take_line(&mut rest, &mut is_folded) else { return incomplete() };
        let colon = memchr(b':', line).ok_or(ResponseDefect::HeaderWithoutColon)?;
        fields.add(line[..colon].trim_ascii_end(), &line[colon + 1..])?;
    };
    if memchr(0, &bytes[..length]).is_some() {
        return Err(ResponseDefect::NulInHeader.into());
    }
    let framing = fields.framing(status, answers_head);
    // A length has no place beside chunks, nor have chunks in version 1.0. Browsers, curl and Python read such a body all
    // the same, and what comes behind it is not to be trusted (RFC 9112, section 6.3).
    let is_faulty = fields.transfer.is_some() && (fields.length.is_some() || minor == 0 || fields.is_chunked_twice);
    // A 204 must not have a body. The client does not read one, so it would be mistaken for the next response.
    let has_stray_body = status == 204 && (fields.transfer.is_some() || fields.length.is_some_and(|length| length > 0));
    let stays_open = !fields.close && (minor > 0 || fields.keep_alive);
    Ok(Some(Head {
        status,
        bytes: length,
        framing,
        is_encoded: fields.is_encoded,
        is_folded,
        sets_cookies: fields.sets_cookies,
        keep_alive: stays_open && framing != Framing::UntilClose && !has_stray_body && !is_faulty,
    }))
}

/// The minor version and the status code.
fn parse_status_line(line: &[u8]) -> Result<(u8, u16), ResponseDefect> {
    let mut words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let minor = match words.next() {
        Some(b"HTTP/1.1") => 1,
        Some(b"HTTP/1.0") => 0,
        _ => return Err(ResponseDefect::Version),
    };
    let status = words.next().filter(|code| code.len() == 3).and_then(decimal).filter(|status| *status >= 100);
    Ok((minor, status.ok_or(ResponseDefect::StatusCode)? as u16))
}

/// Fails as soon as the first bytes are not those of a status line: another protocol may never send a line end.
fn check_protocol(start: &[u8]) -> Result<(), ResponseDefect> {
    match start {
        _ if start.iter().zip(b"HTTP/").all(|(found, expected)| found == expected) => Ok(()),
        // The record types of an alert and of a handshake.
        [0x15 | 0x16, ..] => Err(ResponseDefect::Tls),
        [0, ..] => Err(ResponseDefect::Binary),
        _ => Err(ResponseDefect::NotHttp),
    }
}

/// Takes a line from the front, with the lines that continue it (RFC 9112, section 5.2); `None` if more may belong to it.
fn take_line<'a>(rest: &mut &'a [u8], is_folded: &mut bool) -> Option<&'a [u8]> {
    let mut end = memchr(b'\n', rest)? + 1;
    while matches!(rest.get(end)?, b' ' | b'\t') {
        *is_folded = true;
        end += memchr(b'\n', &rest[end..])? + 1;
    }
    rest.split_off(..end)
}

impl Fields {
    fn add(&mut self, name: &[u8], value: &[u8]) -> Result<(), ResponseDefect> {
        // The lengths tell almost all headers apart.
        match name.len() {
            10 if name.eq_ignore_ascii_case(b"connection") => {
                for option in value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii) {
                    self.close |= option.eq_ignore_ascii_case(b"close");
                    self.keep_alive |= option.eq_ignore_ascii_case(b"keep-alive");
                }
            }
            10 if name.eq_ignore_ascii_case(b"set-cookie") => self.sets_cookies = true,
            14 if name.eq_ignore_ascii_case(b"content-length") => {
                for length in value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii) {
                    let length = decimal(length).ok_or(ResponseDefect::ContentLength)?;
                    if self.length.replace(length).is_some_and(|before| before != length) {
                        return Err(ResponseDefect::ConflictingLengths);
                    }
                }
            }
            16 if name.eq_ignore_ascii_case(b"content-encoding") => self.is_encoded = true,
            17 if name.eq_ignore_ascii_case(b"transfer-encoding") => {
                for coding in value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii) {
                    let is_chunked = coding.eq_ignore_ascii_case(b"chunked");
                    match self.transfer {
                        _ if coding.is_empty() || coding.eq_ignore_ascii_case(b"identity") => continue,
                        Some(true) if is_chunked => self.is_chunked_twice = true,
                        Some(true) => return Err(ResponseDefect::TransferEncoding),
                        _ => self.is_encoded |= !is_chunked,
                    }
                    self.transfer = Some(is_chunked);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn framing(&self, status: u16, answers_head: bool) -> Framing {
        match (self.transfer, self.length) {
            _ if answers_head || matches!(status, 100..=199 | 204 | 304) => Framing::Length(0),
            (Some(true), _) => Framing::Chunked,
            (_, Some(length)) => Framing::Length(length),
            (_, None) => Framing::UntilClose,
        }
    }
}

/// A number of digits alone, without a sign.
fn decimal(digits: &[u8]) -> Option<u64> {
    if digits.is_empty() {
        return None;
    }
    digits.iter().try_fold(0_u64, |number, digit| {
        let digit = digit.is_ascii_digit().then(|| u64::from(digit - b'0'))?;
        number.checked_mul(10)?.checked_add(digit)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(text: &str) -> Result<Head, HttpError> {
        parse(format!("{text}\r\n\r\n").as_bytes(), false).map(|head| head.expect("complete"))
    }

    #[test]
    fn the_end_of_a_body_follows_the_rules_in_order() {
        for (text, framing) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 5", Framing::Length(5)),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5, 5\r\ncontent-length: 5", Framing::Length(5)),
            ("HTTP/1.1 200\r\nTransfer-Encoding: gzip, Chunked", Framing::Chunked),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\nTransfer-Encoding: chunked", Framing::Chunked),
            ("HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked", Framing::Chunked),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip", Framing::UntilClose),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: identity\r\nContent-Length: 5", Framing::Length(5)),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked, identity", Framing::Chunked),
            ("HTTP/1.1 200 OK", Framing::UntilClose),
            ("HTTP/1.1 204 None\r\nContent-Length: 5", Framing::Length(0)),
            ("HTTP/1.1 304 Same\r\nTransfer-Encoding: chunked", Framing::Length(0)),
            ("HTTP/1.1 103 Early", Framing::Length(0)),
        ] {
            assert_eq!(head(text).expect("valid").framing, framing, "{text}");
        }
        let answer = parse(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", true).expect("valid").expect("complete");
        assert_eq!(answer.framing, Framing::Length(0), "an answer to HEAD");
    }

    #[test]
    fn what_curl_reads_is_read() {
        let many = format!("HTTP/1.1 200 OK{}", "\r\nA: b".repeat(20_000));
        for start in [
            "\r\nHTTP/1.1  200\tOK \x01",
            "HTTP/1.1 200 OK\r\nA: b\r\n\tContent-Length: 7\r\n \r\nB: c",
            "HTTP/1.1 200 OK\r\nA: \x01\x7f\rb\r\nodd name(ä): c\r\n: d",
            &many,
        ] {
            let text = format!("{start}\r\nContent-Length :\r\n 5");
            let head = head(&text).expect("valid");
            assert_eq!((head.status, head.framing, head.bytes), (200, Framing::Length(5), text.len() + 4));
        }
        let twice = head("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked").expect("valid");
        assert_eq!((twice.framing, twice.keep_alive), (Framing::Chunked, false));
    }

    #[test]
    fn what_contradicts_itself_or_is_no_http_is_named() {
        use ResponseDefect::*;
        let long = format!("HTTP/1.1 200 OK\r\nA: {}", "b".repeat(limits::RESPONSE_HEAD_BYTES_MAX));
        for (text, defect) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 6", ConflictingLengths),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5, 6", ConflictingLengths),
            ("HTTP/1.1 200 OK\r\nContent-Length: +5", ContentLength),
            ("HTTP/1.1 200 OK\r\nContent-Length: ", ContentLength),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5x", ContentLength),
            ("HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999", ContentLength),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked, gzip", TransferEncoding),
            ("HTTP/1.1 200 OK\r\nno colon", HeaderWithoutColon),
            ("HTTP/1.1 200 OK\r\nA: \0", NulInHeader),
            ("HTTP/1.1 099 Low", StatusCode),
            ("HTTP/1.1 2000 High", StatusCode),
            ("HTTP/2.0 200 OK", Version),
            ("ICY 200 OK", NotHttp),
            ("\x15\x03\x03", Tls),
            ("\0\0\x12\x04", Binary),
            (&long, HeadTooLong),
        ] {
            assert_eq!(head(text), Err(defect.into()), "{text:.80}");
        }
    }

    #[test]
    fn the_connection_stays_open_unless_one_side_says_otherwise() {
        for (text, keep_alive) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 0", true),
            ("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: foo, Close", false),
            ("HTTP/1.0 200 OK\r\nContent-Length: 0", false),
            ("HTTP/1.0 200 OK\r\nContent-Length: 0\r\nConnection: keep-alive", true),
            ("HTTP/1.1 200 OK", false),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked", true),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Length: 5", false),
            ("HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\nConnection: keep-alive", false),
            ("HTTP/1.1 204 None\r\nContent-Length: 0", true),
            ("HTTP/1.1 204 None\r\nContent-Length: 5", false),
            ("HTTP/1.1 204 None\r\nTransfer-Encoding: chunked", false),
            ("HTTP/1.1 304 Same\r\nContent-Length: 5", true),
        ] {
            assert_eq!(head(text).expect("valid").keep_alive, keep_alive, "{text}");
        }
    }
}
