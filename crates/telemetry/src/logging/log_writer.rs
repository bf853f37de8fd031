//! Writes log lines, to a file or a stream, and keeps what goes wrong there from the code that logs: a line that cannot be
//! written is lost, and counted.

use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use akrida_model::limits;

use super::rotating_file::RotatingFile;
use crate::limits::LOG_LINES_WAITING_MAX;

/// Lines that this process has written.
static LINES_WRITTEN: AtomicU64 = AtomicU64::new(0);

/// Lines that this process could not write.
static LINES_LOST: AtomicU64 = AtomicU64::new(0);

/// How many log lines this process has written.
#[must_use]
pub fn lines_written() -> u64 {
    LINES_WRITTEN.load(Ordering::Relaxed)
}

/// How many log lines of this process were lost because they could not be written.
#[must_use]
pub fn lines_lost() -> u64 {
    LINES_LOST.load(Ordering::Relaxed)
}

/// Writes log lines for all threads; each write is one line. A thread of its own does it: a disk that does not answer, or a
/// reader of standard error who has stopped, must not keep users or the log of the masters waiting.
#[derive(Debug)]
pub(super) struct LogWriter {
    /// Whether it writes to a file that has a name.
    pub(super) has_file: bool,
    tasks: SyncSender<Task>,
    /// Whether a thread has waited in vain for a line since one was written last.
    is_stuck: Arc<AtomicBool>,
}

/// A task for the log thread, with the channel for its result.
struct Task {
    what: What,
    done: SyncSender<io::Result<()>>,
}

enum What {
    Append(Vec<u8>),
    Reopen,
    /// A barrier: its completion shows that all earlier tasks are done.
    Nothing,
}

impl LogWriter {
    /// Appends to a file, and creates it and its directory if they are missing. It is put aside beyond `max_bytes`.
    ///
    /// # Errors
    /// When it cannot be opened.
    pub(super) fn of_file(path: &Path, max_bytes: Option<u64>, backups: u32) -> io::Result<Self> {
        let mut file = RotatingFile::open(path, max_bytes, backups)?;
        let writer = Self::written_by(move |what| match what {
            What::Append(line) => file.append(&line),
            What::Reopen => file.reopen(),
            What::Nothing => Ok(()),
        })?;
        Ok(Self { has_file: true, ..writer })
    }

    /// Writes to a stream, such as standard error.
    ///
    /// # Errors
    /// When the system starts no thread.
    pub(super) fn of_stream(mut stream: impl Write + Send + 'static) -> io::Result<Self> {
        Self::written_by(move |what| match what {
            What::Append(line) => stream.write_all(&line),
            What::Reopen | What::Nothing => Ok(()),
        })
    }

    fn written_by(mut execute: impl FnMut(What) -> io::Result<()> + Send + 'static) -> io::Result<Self> {
        let (tasks, waiting) = sync_channel::<Task>(LOG_LINES_WAITING_MAX);
        let is_stuck = Arc::new(AtomicBool::new(false));
        let answers = Arc::clone(&is_stuck);
        let work = move || {
            for Task { what, done } in waiting {
                let is_line = matches!(what, What::Append(_));
                let result = execute(what);
                if is_line {
                    let count = if result.is_ok() { &LINES_WRITTEN } else { &LINES_LOST };
                    count.fetch_add(1, Ordering::Relaxed);
                }
                answers.store(false, Ordering::Relaxed);
                // The caller may have stopped waiting for the result.
                let _ = done.send(result);
            }
        };
        thread::Builder::new().name("log".to_owned()).spawn(work)?;
        Ok(Self { has_file: false, tasks, is_stuck })
    }

    /// Goes on in the file that now has the name of the old one: the program that moved that away wants a new one.
    ///
    /// # Errors
    /// When it cannot be opened. Then logging continues in the old one.
    pub(super) fn reopen(&self) -> io::Result<()> {
        self.execute(What::Reopen).unwrap_or_else(|| Err(io::ErrorKind::TimedOut.into()))
    }

    /// Waits, with a timeout, until all lines are written, including those that their callers did not wait for.
    pub(super) fn finish(&self) {
        let (done, is_done) = sync_channel(1);
        // If too much waits, nothing is written any more.
        if self.tasks.try_send(Task { what: What::Nothing, done }).is_ok() {
            let _ = is_done.recv_timeout(limits::LOG_PATIENCE);
        }
    }

    /// Has something done, and waits for it, unless others wait in vain: then it is done later. `None` if too much waits.
    fn execute(&self, what: What) -> Option<io::Result<()>> {
        let (done, result) = sync_channel(1);
        self.tasks.try_send(Task { what, done }).ok()?;
        if self.is_stuck.load(Ordering::Relaxed) {
            return Some(Ok(()));
        }
        Some(result.recv_timeout(limits::LOG_PATIENCE).unwrap_or_else(|_| {
            self.is_stuck.store(true, Ordering::Relaxed);
            Ok(())
        }))
    }
}

impl Write for &LogWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        // What becomes of a line that was taken is counted where it is written.
        if self.execute(What::Append(line.to_vec())).is_none() {
            LINES_LOST.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_line_is_lost_while_many_threads_write_and_the_file_is_put_aside() {
        let (threads, count) = (8, 2_000);
        let directory = tempfile::tempdir().expect("a folder");
        let path = directory.path().join("x.log");
        let file = LogWriter::of_file(&path, Some(4_096), 1_000).expect("a file");
        std::thread::scope(|scope| {
            for thread in 0..threads {
                let file = &file;
                scope.spawn(move || {
                    for line in 0..count {
                        { file }.write_all(format!("{thread} {line}\n").as_bytes()).expect("no error");
                        if line % 500 == 0 {
                            file.reopen().expect("it is there");
                        }
                    }
                });
            }
        });
        let files = std::fs::read_dir(directory.path()).expect("a folder").map(|entry| entry.expect("an entry").path());
        let files: Vec<_> = files.collect();
        let text: String = files.iter().map(|file| std::fs::read_to_string(file).expect("text")).collect();
        let lines: std::collections::BTreeSet<&str> = text.lines().collect();
        assert_eq!((text.lines().count(), lines.len()), (threads * count, threads * count));
        assert!(files.len() > 10, "it was put aside {} times", files.len());
    }

    #[test]
    fn a_full_disk_loses_lines_and_nothing_else() {
        let file = LogWriter::of_file(Path::new("/dev/full"), None, 0).expect("it can be opened");
        let lost = lines_lost();
        assert_eq!((&file).write(b"a line\n").expect("no error"), 7);
        assert_eq!(lines_lost(), lost + 1);
    }

    #[test]
    fn whoever_logs_does_not_wait_for_what_takes_no_lines() {
        let (disk, answer) = sync_channel::<()>(1);
        let written = Arc::new(AtomicU64::new(0));
        let count = Arc::clone(&written);
        let file = LogWriter::written_by(move |_| {
            // Until the test lets go of the other end.
            let _ = answer.recv();
            count.fetch_add(1, Ordering::Relaxed);
            Ok(())
        });
        let file = file.expect("a thread");
        (0..100).for_each(|_| (&file).write_all(b"a line\n").expect("no error"));
        assert_eq!(written.load(Ordering::Relaxed), 0);
        drop(disk);
        // Each line and the end.
        while written.load(Ordering::Relaxed) < 101 {
            file.finish();
        }
    }
}
