//! The end of the process when the log cannot be trusted to go on.

use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::sync_channel;
use std::thread;

use akrida_model::limits;

/// The exit code after an internal failure, as in sysexits.h.
const EXIT_INTERNAL: i32 = 70;

/// Ends the process: the disk holds everything that others rely on, and what is in memory may be ahead of it.
pub(super) fn end_process(reason: &str) -> ! {
    tracing::error!(reason, "the Raft log has failed; this process exits");
    print(format!("akrida: the Raft log has failed: {reason}\n"));
    std::process::exit(EXIT_INTERNAL)
}

/// Prints to standard error, but does not live on for it. It may be a closed pipe or a full disk, at which eprintln! would
/// panic, or an operator may have stopped to read it.
fn print(text: String) {
    let (printed, is_printed) = sync_channel(1);
    let print = move || {
        let _ = io::stderr().write_all(text.as_bytes());
        let _ = printed.send(());
    };
    // Without a thread, it stands in the log alone.
    let _ = thread::Builder::new().name("last-words".to_owned()).spawn(print);
    let _ = is_printed.recv_timeout(limits::LOG_PATIENCE);
}

/// Runs a thread's work; a panic ends the process.
pub fn or_end_process(thread: &str, work: impl FnOnce()) {
    if let Err(panic) = catch_unwind(AssertUnwindSafe(work)) {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("no message");
        end_process(&format!("thread {thread} panicked: {text}"));
    }
}
