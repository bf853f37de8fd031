//! `--request-log`: a JSON line for each request. Users only queue entries; a thread masks, formats and writes them.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::SystemTime;

use akrida_model::ids::RunId;
use akrida_model::samples::PPM;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_text::secrets::Secrets;
use jiff::Timestamp;
use serde::Serialize;

use crate::capture::lock;
use crate::exchange::{ExchangeOutline, cut};
use crate::limits::{LOG_BATCH_LINES_MAX, LOG_GATHER, LOG_QUEUE_BYTES_MAX, TEXT_BYTES_MAX};
use crate::mask::{Masker, find_in_message};

/// Which requests are logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogSelection {
    /// Those that failed.
    Failures,
    /// A random share of all, in parts per million.
    Share(u32),
}

impl LogSelection {
    /// Every request.
    pub const ALL: Self = Self::Share(PPM);

    /// Decides on one request.
    #[must_use]
    pub fn includes(self, has_failed: bool) -> bool {
        match self {
            Self::Failures => has_failed,
            Self::Share(ppm) => fastrand::u32(..PPM) < ppm,
        }
    }
}

/// One request, not masked yet.
#[derive(Debug)]
pub struct LogEntry {
    pub ended: SystemTime,
    /// Its row of the statistics.
    pub endpoint: EndpointKey,
    /// `None` if it has no response time.
    pub latency_us: Option<u64>,
    /// The size of the response body.
    pub content_bytes: u64,
    /// Why it failed, if it did.
    pub error: Option<Arc<str>>,
    /// The number of its user.
    pub user: Option<u64>,
    pub user_class: Option<Arc<str>>,
    /// Its URL, status and trace.
    pub exchange: ExchangeOutline,
    /// The secrets of its user.
    pub secrets: Vec<String>,
}

impl LogEntry {
    fn bytes(&self) -> usize {
        let texts = [self.exchange.url.as_deref(), self.error.as_deref(), Some(&self.endpoint.name)];
        size_of::<Queued>()
            + texts.into_iter().flatten().chain(self.secrets.iter().map(String::as_str)).map(str::len).sum::<usize>()
    }
}

#[derive(Serialize)]
struct Line<'a> {
    time: String,
    run: &'a str,
    worker: &'a str,
    user: Option<u64>,
    user_class: Option<&'a str>,
    method: &'a str,
    name: String,
    url: Option<String>,
    status: Option<u16>,
    latency_us: Option<u64>,
    content_bytes: u64,
    error: Option<String>,
    trace_id: Option<String>,
    trace_sampled: Option<bool>,
}

/// What the lines of one run share.
#[derive(Debug)]
pub(crate) struct RunLog {
    run: String,
    worker: Arc<str>,
    masker: Mutex<Masker>,
    queued: AtomicU64,
    dropped: AtomicU64,
    is_abandoned: AtomicBool,
    has_warned: AtomicBool,
}

impl RunLog {
    pub(crate) fn new(run: RunId, worker: Arc<str>, masker: Masker) -> Self {
        let (queued, dropped, is_abandoned, has_warned) = Default::default();
        Self { run: run.to_string(), worker, masker: Mutex::new(masker), queued, dropped, is_abandoned, has_warned }
    }

    pub(crate) fn worker(&self) -> &Arc<str> {
        &self.worker
    }

    pub(crate) fn masker(&self) -> MutexGuard<'_, Masker> {
        lock(&self.masker)
    }

    pub(crate) fn count_dropped(&self, lines: u64) {
        self.dropped.fetch_add(lines, Ordering::SeqCst);
    }

    pub(crate) fn take_dropped(&self) -> u64 {
        let lines = self.dropped.swap(0, Ordering::SeqCst);
        if lines > 0 && !self.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!("the request log cannot keep up or cannot be written; the report counts the dropped lines");
        }
        lines
    }

    pub(crate) fn is_flushed(&self) -> bool {
        self.queued.load(Ordering::SeqCst) == 0
    }

    /// Counts what is still queued as dropped, and has the writer skip it.
    pub(crate) fn abandon(&self) {
        if !self.is_abandoned.swap(true, Ordering::SeqCst) {
            self.count_dropped(self.queued.load(Ordering::SeqCst));
        }
    }

    fn format(&self, entry: &LogEntry, out: &mut Vec<u8>) {
        let (masker, ExchangeOutline { url, status, trace }) = (self.masker(), &entry.exchange);
        let quoted = entry.error.as_ref().and(url.as_ref()).map(|url| find_in_message(&[], url.as_bytes()));
        let own = Secrets::from_values(entry.secrets.iter().chain(quoted.iter().flatten()));
        let line = Line {
            time: format!("{:.6}", Timestamp::try_from(entry.ended).unwrap_or_default()),
            run: &self.run,
            worker: &self.worker,
            user: entry.user,
            user_class: entry.user_class.as_deref(),
            method: &entry.endpoint.method,
            name: masker.mask_text(&own.mask(&entry.endpoint.name)),
            url: url.as_deref().map(|url| cut(&masker.mask_text(&own.mask(url)), TEXT_BYTES_MAX)),
            status: *status,
            latency_us: entry.latency_us,
            content_bytes: entry.content_bytes,
            error: entry.error.as_deref().map(|error| masker.mask_text(&own.mask(error))),
            trace_id: trace.map(|trace| trace.id()),
            trace_sampled: trace.map(|trace| trace.is_sampled),
        };
        serde_json::to_writer(&mut *out, &line).expect("texts and numbers can be written to memory");
        out.push(b'\n');
    }
}

type Queued = (Arc<RunLog>, LogEntry);

/// A handle to the log of a process. Its thread ends with the last handle.
#[derive(Clone, Debug)]
pub struct RequestLog {
    selection: LogSelection,
    queue: Sender<Queued>,
    queued_bytes: Arc<AtomicUsize>,
}

impl RequestLog {
    /// Opens a file to append to, and starts the thread.
    ///
    /// # Errors
    /// If either fails.
    pub fn open(path: &Path, selection: LogSelection) -> io::Result<Self> {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let file = File::options().create(true).append(true).open(path)?;
        let ((queue, entries), queued_bytes) = (mpsc::channel(), Arc::<AtomicUsize>::default());
        let writer = Writer { path: path.to_owned(), file, has_failed: false, queued_bytes: Arc::clone(&queued_bytes) };
        thread::Builder::new().name("request-log".to_owned()).spawn(move || writer.run(&entries))?;
        Ok(Self { selection, queue, queued_bytes })
    }

    pub(crate) fn selection(&self) -> LogSelection {
        self.selection
    }

    pub(crate) fn push(&self, run: &Arc<RunLog>, entry: LogEntry) {
        if self.queued_bytes.load(Ordering::Relaxed) >= LOG_QUEUE_BYTES_MAX {
            return run.count_dropped(1);
        }
        self.queued_bytes.fetch_add(entry.bytes(), Ordering::Relaxed);
        run.queued.fetch_add(1, Ordering::SeqCst);
        // If the thread has died, the line stays queued, and is counted at the end of the run.
        let _ = self.queue.send((Arc::clone(run), entry));
    }
}

struct Writer {
    path: PathBuf,
    file: File,
    /// Whether the last write failed; only the first of a series is logged.
    has_failed: bool,
    queued_bytes: Arc<AtomicUsize>,
}

impl Writer {
    fn run(mut self, entries: &Receiver<Queued>) {
        let mut text = Vec::new();
        while let Ok(first) = entries.recv() {
            let batch: Vec<_> = std::iter::once(first).chain(entries.try_iter()).take(LOG_BATCH_LINES_MAX).collect();
            text.clear();
            let wanted = batch.iter().filter(|(run, _)| !run.is_abandoned.load(Ordering::SeqCst));
            wanted.for_each(|(run, entry)| run.format(entry, &mut text));
            let result = self.append(&text);
            if let (Err(error), false) = (&result, self.has_failed) {
                tracing::error!("cannot write the request log {}: {error}", self.path.display());
            }
            self.has_failed = result.is_err();
            for (run, entry) in &batch {
                run.count_dropped(u64::from(self.has_failed));
                run.queued.fetch_sub(1, Ordering::SeqCst);
                self.queued_bytes.fetch_sub(entry.bytes(), Ordering::Relaxed);
            }
            if batch.len() < LOG_BATCH_LINES_MAX {
                thread::sleep(LOG_GATHER);
            }
        }
    }

    /// Appends all lines or none. The lock keeps the lines of other processes apart also in a pipe and on NFS; where there
    /// are no locks, append mode still does so for local files.
    fn append(&mut self, lines: &[u8]) -> io::Result<()> {
        let is_locked = self.file.lock().is_ok();
        let length = self.file.metadata().map(|metadata| metadata.len());
        let result = self.file.write_all(lines);
        if let (Err(_), true, Ok(length)) = (&result, is_locked, length) {
            // A full disk has taken a part of a line. Pipes and devices cannot be truncated.
            let _ = self.file.set_len(length);
        }
        let _ = self.file.unlock();
        result
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::{Value, json};

    use super::*;

    fn entry(url: String) -> LogEntry {
        LogEntry {
            ended: SystemTime::UNIX_EPOCH + Duration::from_millis(1_500),
            endpoint: EndpointKey::request("GET", "/a"),
            latency_us: Some(7),
            secrets: Vec::new(),
            content_bytes: 3,
            error: Some("two\nlines".into()),
            user: Some(1),
            user_class: None,
            exchange: ExchangeOutline { url: Some(url), status: Some(500), trace: None },
        }
    }

    fn open(path: &Path) -> (RequestLog, Arc<RunLog>) {
        let run = RunLog::new(RunId(1), "w".into(), Masker::default());
        (RequestLog::open(path, LogSelection::ALL).unwrap(), Arc::new(run))
    }

    fn flush(run: &RunLog) {
        while !run.is_flushed() {
            thread::sleep(LOG_GATHER);
        }
    }

    #[test]
    fn several_writers_append_whole_masked_lines_to_one_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("new/requests.jsonl");
        let logs = [open(&path), open(&path)];
        for (log, run) in logs.iter().cycle().take(3_000) {
            log.push(run, entry("http://a.test/a?token=abc".to_owned()));
        }
        logs.iter().for_each(|(_, run)| flush(run));
        let expected = json!({
            "time": "1970-01-01T00:00:01.500000Z", "run": "0000000000000001", "worker": "w", "user": 1,
            "user_class": null, "method": "GET", "name": "/a", "url": "http://a.test/a?token=***", "status": 500,
            "latency_us": 7, "content_bytes": 3, "error": "two\nlines", "trace_id": null, "trace_sampled": null,
        });
        let text = std::fs::read_to_string(path).unwrap();
        assert_eq!(text.lines().filter(|line| serde_json::from_str::<Value>(line).unwrap() == expected).count(), 3_000);
    }

    #[test]
    fn lines_that_cannot_be_written_are_counted() {
        let (log, run) = open(Path::new("/dev/full"));
        (0..5).for_each(|_| log.push(&run, entry(String::new())));
        flush(&run);
        assert_eq!(run.take_dropped(), 5);
    }

    #[test]
    fn a_blocked_file_fills_the_queue_and_blocks_no_user() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().lock().unwrap();
        let (log, run) = open(file.path());
        let large = || entry(" ".repeat(LOG_QUEUE_BYTES_MAX / 64));
        (0..70).for_each(|_| log.push(&run, large()));
        assert_eq!(run.take_dropped(), 6);
        run.abandon();
        assert_eq!(run.take_dropped(), 64);
    }
}
