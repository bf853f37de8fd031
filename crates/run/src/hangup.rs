//! Handles SIGHUP in a run without a web UI.

use std::io;

use akrida_os::is_hangup_ignored;
use akrida_os::stdio::has_terminal;
use akrida_telemetry::logging;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::signal::unix::{SignalKind, signal};

use crate::follow::Display;

/// Reopens the log file on each SIGHUP in a run without a web UI, too. If the terminal is gone, the run is stopped
/// instead, since the operator can no longer see its load. A live view detects that itself, and treats every SIGHUP as
/// a lost terminal.
///
/// # Errors
/// When the signal cannot be listened for.
pub fn listen_in_run(display: &Display) -> io::Result<()> {
    if !logging::has_file() || matches!(display, Display::Live { .. }) {
        return Ok(());
    }
    // An operator who has it ignored (`trap '' HUP`) wants the run to outlive its terminal.
    let had_terminal = !is_hangup_ignored() && has_terminal();
    let mut hangups = signal(SignalKind::hangup())?;
    actix_rt::spawn(async move {
        while hangups.recv().await.is_some() {
            if had_terminal && !has_terminal() {
                // A process that may not signal itself does not exist.
                let _ = kill(Pid::this(), Signal::SIGTERM);
            } else {
                logging::reopen_file();
            }
        }
    });
    Ok(())
}
