//! The standard streams of the process.

use std::io::{self, ErrorKind, IsTerminal, Write};

use anyhow::Context;

/// Prints to standard output. A reader that closes the pipe early has had enough: that is no error.
pub fn print_all(text: impl AsRef<[u8]>) -> anyhow::Result<()> {
    let mut stdout = io::stdout().lock();
    match stdout.write_all(text.as_ref()).and_then(|()| stdout.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error).context("cannot write to standard output"),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// Prints to standard error. A terminal that is gone is no reason to end: there are files to write, and an exit code.
pub fn print_to_stderr(text: &str) {
    if let Err(error) = io::stderr().write_all(text.as_bytes()) {
        tracing::debug!(%error, "standard error is closed");
    }
}

/// Whether the process has a terminal.
#[must_use]
pub fn has_terminal() -> bool {
    io::stdin().is_terminal() || io::stderr().is_terminal()
}
