//! Indents the continuation lines of a log entry. An entry may contain text from a target or another process, which
//! could otherwise forge entries with a line break.

use std::borrow::Cow;
use std::io::{self, Write};

use tracing_subscriber::fmt::MakeWriter;

/// Does so for each writer that another one makes.
pub(super) struct Indented<M>(pub(super) M);

/// Does so for each write, which is one entry.
pub(super) struct IndentedWriter<W>(W);

impl<'a, M: MakeWriter<'a>> MakeWriter<'a> for Indented<M> {
    type Writer = IndentedWriter<M::Writer>;

    fn make_writer(&'a self) -> Self::Writer {
        IndentedWriter(self.0.make_writer())
    }
}

impl<W: Write> Write for IndentedWriter<W> {
    fn write(&mut self, entry: &[u8]) -> io::Result<usize> {
        self.0.write_all(&indented(entry))?;
        Ok(entry.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

fn indented(entry: &[u8]) -> Cow<'_, [u8]> {
    let (text, end) = entry.split_at(entry.len() - usize::from(entry.ends_with(b"\n")));
    if !text.iter().any(|byte| matches!(byte, b'\n' | b'\r')) {
        return entry.into();
    }
    let mut lines = Vec::with_capacity(2 * entry.len());
    for byte in text {
        match byte {
            b'\n' => lines.extend_from_slice(b"\n  "),
            // On a terminal, what follows would take the place of the line.
            b'\r' => lines.push(b' '),
            other => lines.push(*other),
        }
    }
    lines.extend_from_slice(end);
    lines.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_in_an_entry_looks_like_another_entry() {
        for (entry, written) in [
            ("12:00 INFO got a\n", "12:00 INFO got a\n"),
            ("12:00 INFO got a\n12:01 ERROR all is lost\n", "12:00 INFO got a\n  12:01 ERROR all is lost\n"),
            ("12:00 INFO got a\r12:01 ERROR all is lost", "12:00 INFO got a 12:01 ERROR all is lost"),
            ("", ""),
        ] {
            let mut log = Vec::new();
            IndentedWriter(&mut log).write_all(entry.as_bytes()).expect("memory takes it");
            assert_eq!(String::from_utf8(log).expect("text"), written);
        }
    }
}
