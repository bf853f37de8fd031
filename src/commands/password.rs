//! `akrida hash-password`: a hash for the configuration of masters, so that no password is in it.

use std::io::{self, BufRead, IsTerminal};
use std::thread;

use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_text::line_break::without_line_break;
use akrida_web::hash_password;
use anyhow::{Context, anyhow, bail};
use nix::sys::signal::{SigSet, Signal, raise};
use nix::sys::termios::{LocalFlags, SetArg, Termios, tcgetattr, tcsetattr};

/// A password that is read has at most so many bytes.
const BYTES_MAX: usize = 1_024;

/// Signals that end this process, as ctrl-c does.
const OF_THE_END: [Signal; 4] = [Signal::SIGINT, Signal::SIGQUIT, Signal::SIGTERM, Signal::SIGHUP];

/// Reads a password from standard input and prints its hash.
pub(super) fn print_hash() -> anyhow::Result<()> {
    let is_typed = io::stdin().is_terminal();
    if is_typed {
        print_to_stderr("Password: ");
    }
    let silence = is_typed.then(Silence::begin).transpose().context("cannot turn off the terminal's echo")?;
    let mut line = String::new();
    io::Read::take(io::stdin().lock(), BYTES_MAX as u64 + 1).read_line(&mut line).context("no password was read")?;
    drop(silence);
    if is_typed {
        print_to_stderr("\n");
    }
    let password = without_line_break(&line);
    if password.is_empty() || password.len() > BYTES_MAX {
        bail!("a password has 1 to {BYTES_MAX} bytes");
    }
    let hash = hash_password(password).map_err(|reason| anyhow!("the password cannot be hashed: {reason}"))?;
    print_all(format!("{hash}\n"))
}

/// Disables terminal echo until it is dropped.
struct Silence(Termios);

impl Silence {
    fn begin() -> io::Result<Self> {
        let before = tcgetattr(io::stdin())?;
        let mut silent = before.clone();
        silent.local_flags.remove(LocalFlags::ECHO);
        // Held back until the thread waits for them: not every shell repairs a terminal that was left silent.
        let signals: SigSet = OF_THE_END.into_iter().collect();
        signals.thread_block()?;
        tcsetattr(io::stdin(), SetArg::TCSANOW, &silent)?;
        let silence = Self(before.clone());
        thread::Builder::new().spawn(move || end_with_echo(&signals, before))?;
        Ok(silence)
    }
}

/// Waits for one of these signals, gives the terminal back, and lets the signal end this process.
fn end_with_echo(signals: &SigSet, before: Termios) {
    if let Ok(signal) = signals.wait() {
        drop(Silence(before));
        print_to_stderr("\n");
        // A signal that is not held back any more does what it always does.
        let _ = signals.thread_unblock().and_then(|()| raise(signal));
    }
}

impl Drop for Silence {
    fn drop(&mut self) {
        // A terminal that is gone needs no mending.
        let _ = tcsetattr(io::stdin(), SetArg::TCSANOW, &self.0);
    }
}
