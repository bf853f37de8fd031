//! Divides bytes into events, whatever pieces they come in. It has no socket and no clock.
//!
//! Server-sent events are read as in the WHATWG HTML standard, "Interpreting an event stream". `retry` is ignored, since
//! nothing reconnects.

use std::sync::Arc;

use akrida_model::http::StreamFormat;

use crate::error::HttpError;
use crate::limits::EVENT_BYTES_MAX;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// A server-sent event, or a line of NDJSON.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamEvent {
    name: String,
    id: Option<Arc<str>>,
    data: String,
}

impl StreamEvent {
    /// Its type: the field `event`, or else `message`.
    #[must_use]
    pub fn name(&self) -> &str {
        if self.name.is_empty() { "message" } else { &self.name }
    }

    /// The last `id` that the stream has set, with this event or before.
    #[must_use]
    pub fn id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    /// Its lines of data, joined by line feeds. What is not UTF-8 is replaced by U+FFFD.
    #[must_use]
    pub fn data(&self) -> &str {
        &self.data
    }
}

/// Holds nothing between two events but the last id.
#[derive(Debug)]
pub(crate) struct Parser {
    format: StreamFormat,
    /// The start of a line whose end is still to come.
    unfinished: Vec<u8>,
    /// Whether the last line ended with CR, to which a following LF belongs.
    is_after_cr: bool,
    is_first_line: bool,
    event: StreamEvent,
}

impl Parser {
    pub(crate) fn new(format: StreamFormat) -> Self {
        Self { format, unfinished: Vec::new(), is_after_cr: false, is_first_line: true, event: StreamEvent::default() }
    }

    /// Takes bytes from the front of `input`, up to the end of the next event; `None` when all are taken.
    pub(crate) fn next(&mut self, input: &mut &[u8]) -> Result<Option<StreamEvent>, HttpError> {
        while let Some((&first, rest)) = input.split_first() {
            if std::mem::take(&mut self.is_after_cr) && first == b'\n' {
                *input = rest;
                continue;
            }
            let end = match self.format {
                StreamFormat::Sse => memchr::memchr2(b'\n', b'\r', input),
                _ => memchr::memchr(b'\n', input),
            };
            let (piece, rest) = input.split_at(end.unwrap_or(input.len()));
            if self.event.data.len() + self.unfinished.len() + piece.len() > EVENT_BYTES_MAX {
                return Err(HttpError::EventTooLong);
            }
            *input = rest.get(1..).unwrap_or_default();
            self.is_after_cr = rest.first() == Some(&b'\r');
            let event = if end.is_some() && self.unfinished.is_empty() {
                self.line(piece)
            } else {
                self.unfinished.extend_from_slice(piece);
                end.and_then(|_| self.unfinished_line())
            };
            if event.is_some() {
                return Ok(event);
            }
        }
        Ok(None)
    }

    /// Whether the input so far ends within a line that belongs to a server-sent event.
    pub(crate) fn is_within_field(&self) -> bool {
        let line = &self.unfinished;
        let begins = |field: &str| line.starts_with(field.as_bytes()) || field.as_bytes().starts_with(line);
        self.format == StreamFormat::Sse && !line.is_empty() && ["data:", "event:", "id:"].into_iter().any(begins)
    }

    /// The input has ended. A last line of NDJSON needs no line end; an unfinished server-sent event is discarded.
    pub(crate) fn finish(&mut self) -> Option<StreamEvent> {
        if self.format == StreamFormat::Sse { None } else { self.unfinished_line() }
    }

    fn unfinished_line(&mut self) -> Option<StreamEvent> {
        let line = std::mem::take(&mut self.unfinished);
        self.line(&line)
    }

    fn line(&mut self, mut line: &[u8]) -> Option<StreamEvent> {
        if std::mem::take(&mut self.is_first_line) {
            line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line);
        }
        if self.format != StreamFormat::Sse {
            let data = String::from_utf8_lossy(line.trim_ascii()).into_owned();
            return (!data.is_empty()).then(|| StreamEvent { data, ..StreamEvent::default() });
        }
        if line.is_empty() {
            let next = StreamEvent { id: self.event.id.clone(), ..StreamEvent::default() };
            let mut event = std::mem::replace(&mut self.event, next);
            // Each line of data has added a line feed. Without any there is no event.
            return event.data.pop().map(|_| event);
        }
        let line = String::from_utf8_lossy(line);
        let (field, value) = line.split_once(':').unwrap_or((&line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match field {
            "data" => {
                self.event.data.reserve(value.len() + 1);
                self.event.data.extend([value, "\n"]);
            }
            "event" => self.event.name = value.to_owned(),
            "id" if !value.contains('\0') => self.event.id = (!value.is_empty()).then(|| value.into()),
            _ => {}
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse<'a>(format: StreamFormat, pieces: impl IntoIterator<Item = &'a [u8]>) -> Result<Vec<String>, HttpError> {
        let (mut parser, mut events) = (Parser::new(format), Vec::new());
        for mut piece in pieces {
            while let Some(event) = parser.next(&mut piece)? {
                events.push(event);
            }
        }
        events.extend(parser.finish());
        Ok(events
            .iter()
            .map(|event| format!("{}|{}|{}", event.name(), event.id().unwrap_or(""), event.data()))
            .collect())
    }

    #[test]
    fn fields_are_read_as_the_standard_has_it() {
        for (bytes, expected) in [
            (&b"data: a\ndata:b\ndata:  c:d\n\n"[..], &["message||a\nb\n c:d"][..]),
            (b"\xef\xbb\xbfdata: a\n\n\xef\xbb\xbfdata: b\n\n", &["message||a"]),
            (b": ping\n\nretry: 5\nData: x\ndata : x\n\n", &[]),
            (b"data\n\ndata\ndata\n\ndata: cut\n", &["message||", "message||\n"]),
            (b"event: lost\n\ndata: a\n\nevent: e\ndata: b\n\ndata: c\n\n", &["message||a", "e||b", "message||c"]),
            (b"id: 1\n\ndata: a\n\nid: \0\ndata: b\n\nid\ndata: c\n\n", &["message|1|a", "message|1|b", "message||c"]),
            (
                b"data: a\r\rdata: b\r\n\r\ndata: c\n\rdata: \xff\r\n\n",
                &["message||a", "message||b", "message||c", "message||\u{fffd}"],
            ),
        ] {
            assert_eq!(parse(StreamFormat::Sse, [bytes]).expect("short"), expected, "{bytes:?}");
            assert_eq!(parse(StreamFormat::Sse, bytes.chunks(1)).expect("short"), expected, "{bytes:?}");
        }
        let lines = parse(StreamFormat::Ndjson, b"\xef\xbb\xbf1\r\n\n {\r} \n3".chunks(1));
        assert_eq!(lines.expect("short"), ["message||1", "message||{\r}", "message||3"]);
    }

    #[test]
    fn an_endless_line_or_event_is_an_error() {
        let (letters, line) = (vec![b'x'; 65_536], format!("data: {}\n", "x".repeat(65_536)));
        for (format, piece) in
            [(StreamFormat::Sse, &letters[..]), (StreamFormat::Ndjson, &letters), (StreamFormat::Sse, line.as_bytes())]
        {
            assert_eq!(
                parse(format, std::iter::repeat_n(piece, EVENT_BYTES_MAX / 65_536 + 1)),
                Err(HttpError::EventTooLong)
            );
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..Default::default() })]

        #[test]
        fn events_come_out_as_they_were_written_however_they_are_split(
            events in prop::collection::vec(prop::collection::vec("[a-c :é€]{0,5}", 1..4), 0..6),
            end in prop::sample::select(vec!["\n", "\r", "\r\n"]),
            sizes in prop::collection::vec(1_usize..9, 1..9),
        ) {
            let lines = |lines: &Vec<String>| lines.iter().map(|line| format!("data: {line}{end}:c{end}")).collect::<String>() + end;
            let text = format!("\u{feff}{}", events.iter().map(lines).collect::<String>());
            let expected: Vec<_> = events.iter().map(|lines| format!("message||{}", lines.join("\n"))).collect();
            prop_assert_eq!(parse(StreamFormat::Sse, split(text.as_bytes(), &sizes)), Ok(expected));
        }

        #[test]
        fn no_split_changes_what_any_bytes_mean(
            tokens in prop::collection::vec(prop::sample::select(vec![
                &b"data"[..], b"event", b"id", b":", b" ", b"\r", b"\n", b"\n\n", b"x", b"\0", b"\xc3", b"\xa9", BYTE_ORDER_MARK,
            ]), 0..60),
            sizes in prop::collection::vec(1_usize..9, 1..9),
        ) {
            let bytes = tokens.concat();
            for format in [StreamFormat::Sse, StreamFormat::Ndjson] {
                prop_assert_eq!(parse(format, split(&bytes, &sizes)), parse(format, [&bytes[..]]));
            }
        }
    }

    fn split<'a>(mut bytes: &'a [u8], sizes: &[usize]) -> Vec<&'a [u8]> {
        let next = |size: &usize| bytes.split_off(..bytes.len().min(*size)).filter(|piece| !piece.is_empty());
        sizes.iter().cycle().map_while(next).collect()
    }
}
