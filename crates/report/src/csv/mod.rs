//! The four CSV files of `--csv PREFIX`, with Locust's names, columns, line ends and number formats, and Akrida's own for
//! custom metrics and for the series of endpoints and workers.
//!
//! Transactions are not in Locust's files: a script that adds up the rows must arrive at the Aggregated one.

mod rows;
mod series;
#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use akrida_results::view::{RunView, Status};
pub use rows::{exceptions, failures, history, history_header, history_rows, metrics, stats};
pub use series::{endpoint_series, full_history, worker_series};

use crate::file::{self, WriteError};
use crate::percentiles::Columns;
use crate::utc;

/// Every file that `--csv PREFIX` may write.
#[must_use]
pub fn list_files(prefix: &Path) -> [PathBuf; 7] {
    ["stats", "stats_history", "failures", "exceptions", "metrics", "endpoint_series", "worker_series"].map(|table| {
        let mut name = OsString::from(prefix);
        name.push(format!("_{table}.csv"));
        PathBuf::from(name)
    })
}

/// Writes the four files, each time it is given a view.
#[derive(Debug)]
pub struct CsvWriter {
    stats: PathBuf,
    failures: PathBuf,
    exceptions: PathBuf,
    metrics: PathBuf,
    endpoint_series: PathBuf,
    worker_series: PathBuf,
    history: PathBuf,
    history_file: File,
    /// Length of the history up to the end of its last whole row.
    history_bytes: u64,
    /// Where the rows of its last second begin.
    last_second_at: u64,
    full_history: bool,
    columns: Columns,
    last_unix_s: Option<u64>,
    /// Whether its last rows are those of a run that is over.
    is_over: bool,
}

impl CsvWriter {
    /// Starts all four files again: `PREFIX_stats.csv`, `PREFIX_stats_history.csv`, `PREFIX_failures.csv` and
    /// `PREFIX_exceptions.csv`. With `full_history` the history gets a row for each endpoint too. A missing directory
    /// is made.
    ///
    /// # Errors
    /// When the directory cannot be made or a file cannot be written.
    pub fn create(prefix: &Path, full_history: bool, columns: Columns) -> Result<Self, WriteError> {
        let [stats, history, failures, exceptions, metrics, endpoint_series, worker_series] = list_files(prefix);
        file::replace(&stats, rows::stats_header(&columns).as_bytes())?;
        file::replace(&failures, rows::failures_header().as_bytes())?;
        file::replace(&exceptions, rows::exceptions_header().as_bytes())?;
        let opened = File::create(&history).and_then(|mut opened| {
            opened.write_all(history_header(&columns).as_bytes())?;
            Ok(opened)
        });
        let history_file = opened.map_err(|reason| WriteError::Io { file: history.clone(), reason })?;
        let history_bytes = history_header(&columns).len() as u64;
        Ok(Self {
            stats,
            failures,
            exceptions,
            metrics,
            endpoint_series,
            worker_series,
            history,
            history_file,
            history_bytes,
            last_second_at: history_bytes,
            full_history,
            columns,
            last_unix_s: None,
            is_over: false,
        })
    }

    /// Rewrites statistics, failures and exceptions, and appends to the history unless it has rows of this second. Once
    /// the run is over, its last rows take the place of those, so that the history ends with all that was counted.
    ///
    /// # Errors
    /// When a file cannot be written; the others may have been.
    pub fn write(&mut self, view: &RunView) -> Result<(), WriteError> {
        self.rewrite(view)?;
        let (unix_s, is_over) = (utc::moment_unix_ms(view) / 1_000, view.status == Status::Stopped);
        if self.last_unix_s == Some(unix_s) {
            if !is_over || self.is_over {
                return Ok(());
            }
            self.history_bytes = self.last_second_at;
        }
        self.last_second_at = self.history_bytes;
        self.append(&history_rows(view, self.full_history, &self.columns))?;
        (self.last_unix_s, self.is_over) = (Some(unix_s), is_over);
        if is_over { self.write_series(view) } else { Ok(()) }
    }

    /// Writes all files for a run that was not followed live: the history is the whole time series.
    ///
    /// # Errors
    /// As [`Self::create`].
    pub fn write_past(prefix: &Path, view: &RunView, is_full: bool) -> Result<(), WriteError> {
        let mut files = Self::create(prefix, false, Columns::default())?;
        files.rewrite(view)?;
        files.write_series(view)?;
        let history = if is_full { full_history(view) } else { history(view) };
        files.append(history.strip_prefix(&history_header(&files.columns)).unwrap_or(&history))
    }

    /// They may have megabytes, so they are not rewritten every second.
    fn write_series(&self, view: &RunView) -> Result<(), WriteError> {
        if !view.breakdown.is_recorded() {
            return Ok(());
        }
        file::replace(&self.endpoint_series, endpoint_series(view).as_bytes())?;
        file::replace(&self.worker_series, worker_series(view).as_bytes())
    }

    fn rewrite(&self, view: &RunView) -> Result<(), WriteError> {
        file::replace(&self.stats, stats(view, &self.columns).as_bytes())?;
        file::replace(&self.failures, failures(view).as_bytes())?;
        if !view.metrics.is_empty() {
            file::replace(&self.metrics, metrics(view).as_bytes())?;
        }
        file::replace(&self.exceptions, exceptions(view).as_bytes())
    }

    fn append(&mut self, rows: &str) -> Result<(), WriteError> {
        self.append_whole(rows).map_err(|reason| WriteError::Io { file: self.history.clone(), reason })
    }

    /// Appends rows to the history, in place of what a full disk left of those before them.
    fn append_whole(&mut self, rows: &str) -> io::Result<()> {
        // A pipe has no position, and keeps what it was given.
        if self.history_file.stream_position().is_ok_and(|end| end > self.history_bytes) {
            self.history_file.set_len(self.history_bytes)?;
            self.history_file.seek(SeekFrom::Start(self.history_bytes))?;
        }
        // One call for all rows of a second, so that a reader who follows the file sees whole rows.
        self.history_file.write_all(rows.as_bytes())?;
        self.history_bytes += rows.len() as u64;
        Ok(())
    }
}
