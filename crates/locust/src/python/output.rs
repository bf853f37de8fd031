//! The output of a process: its lines are logged, and the last ones are kept to explain a failure.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;

use akrida_samples::mask::Masker;

use crate::limits;
use crate::log_line::LogLines;

/// The lines of one process.
#[derive(Clone, Debug)]
pub(super) struct Output(Arc<Mutex<Lines>>);

#[derive(Debug)]
struct Lines {
    process: String,
    log: LogLines,
    masker: Masker,
    /// Lines that wait for [`Output::release`].
    held: Option<Vec<String>>,
    last: VecDeque<String>,
}

impl Output {
    /// Reads a pipe on a thread of its own. The receiver is disconnected at the end of the pipe.
    pub(super) fn read(
        process: &str,
        log: LogLines,
        masker: Masker,
        pipe: impl Read + Send + 'static,
    ) -> io::Result<(Self, mpsc::Receiver<()>)> {
        let lines = Lines { process: process.to_owned(), log, masker, held: Some(Vec::new()), last: [].into() };
        let (output, (is_open, closed)) = (Self(Arc::new(Mutex::new(lines))), mpsc::channel());
        let (writer, mut reader) = (output.clone(), BufReader::new(pipe));
        thread::Builder::new().name(format!("locust-{process}-log")).spawn(move || {
            let mut line = Vec::new();
            while (&mut reader).take(limits::LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|read| read > 0) {
                writer.lines().push(String::from_utf8_lossy(&line).trim_end().to_owned());
                line.clear();
            }
            drop(is_open);
        })?;
        Ok((output, closed))
    }

    /// Logs the lines so far, and later ones as they come. Until then a failure is reported once, by its error alone.
    pub(super) fn release(&self) {
        let mut lines = self.lines();
        let Lines { process, log, held, .. } = &mut *lines;
        held.take().into_iter().flatten().for_each(|line| log.log(process, &line));
    }

    /// Masks these values too, also in the lines that it still has.
    pub(super) fn mask<'v>(&self, secrets: impl IntoIterator<Item = &'v str>) {
        let mut lines = self.lines();
        let Lines { masker, held, last, .. } = &mut *lines;
        secrets.into_iter().for_each(|secret| masker.add(secret));
        held.iter_mut().flatten().chain(last).for_each(|line| *line = masker.mask_values(line));
    }

    /// The last lines, oldest first.
    pub(super) fn last_lines(&self) -> Vec<String> {
        self.lines().last.iter().cloned().collect()
    }

    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Lines {
    fn push(&mut self, line: String) {
        let line = self.masker.mask_values(&line);
        match &mut self.held {
            Some(held) => held.extend((held.len() < limits::HELD_LINES_MAX).then(|| line.clone())),
            None => self.log.log(&self.process, &line),
        }
        self.last.push_back(line);
        if self.last.len() > limits::LAST_LINES {
            self.last.pop_front();
        }
    }
}
