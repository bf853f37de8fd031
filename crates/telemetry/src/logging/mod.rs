//! Logging: where log lines go, and in which form.
//!
//! - `log_writer`: writes lines, and keeps what goes wrong there from the code that logs
//! - `rotating_file`: a file that is put aside when it is large
//! - `json`: an object a line, for programs
//! - `context`: the fields that such a line has about the process
//! - `recent_lines`: the last lines, kept in memory
//! - `indented`: indents continuation lines, to distinguish them from new entries

mod context;
mod indented;
mod json;
mod log_writer;
mod recent_lines;
mod rotating_file;

use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;

use akrida_config::logging::{LogFormat, LogLevel, LoggingConfig};
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::fmt::layer;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Layer};

pub use context::{Context, change_context};
use indented::Indented;
use json::Json;
use log_writer::LogWriter;
pub use log_writer::{lines_lost, lines_written};
use recent_lines::Recent;
pub use recent_lines::recent_lines;

/// Why nothing is logged.
#[derive(Debug, thiserror::Error)]
pub enum LoggingError {
    /// The file cannot be written.
    #[error("the log file {file} cannot be written: {cause}")]
    File { file: String, cause: io::Error },
    /// The system starts no thread for it.
    #[error("no thread can be started for the log: {0}")]
    Thread(io::Error),
    /// Logging was started before.
    #[error("cannot start logging: {0}")]
    Started(#[from] tracing_subscriber::util::TryInitError),
}

/// The tracing target of audit events. They go only to the log: viewers can read the recent lines in the web UI, but
/// only operators may read the audit.
pub const AUDIT: &str = "akrida::audit";

/// What writes the log of this process.
static WRITER: OnceLock<LogWriter> = OnceLock::new();

/// Whether the log goes to a file.
#[must_use]
pub fn has_file() -> bool {
    WRITER.get().is_some_and(|writer| writer.has_file)
}

/// Reopens the log file by name, for log rotation tools, and logs that it did. No line is lost in between.
pub fn reopen_file() {
    match WRITER.get().filter(|writer| writer.has_file).map(LogWriter::reopen) {
        Some(Ok(())) => tracing::info!("reopened the log file"),
        Some(Err(error)) => {
            tracing::error!(%error, "cannot reopen the log file; logging continues in the old one");
        }
        None => {}
    }
}

/// Waits briefly until the last lines are written: the output may have no reader. Called when the process exits.
pub fn finish() {
    if let Some(writer) = WRITER.get() {
        writer.finish();
    }
}

/// Starts logging; `fallback` takes the lines, one each write, when no file is named. `apart` has the levels of parts that log
/// less or more than the others, such as `actix_http=off`. Called once.
///
/// # Errors
/// See [`LoggingError`]. Afterwards nothing that becomes of the lines is an error.
pub fn start(
    config: &LoggingConfig,
    apart: &[&str],
    fallback: impl Write + Send + 'static,
) -> Result<(), LoggingError> {
    let writer = match &config.file {
        None => LogWriter::of_stream(fallback).map_err(LoggingError::Thread)?,
        Some(file) => LogWriter::of_file(file, config.max_bytes, config.backups)
            .map_err(|cause| LoggingError::File { file: file.display().to_string(), cause })?,
    };
    let writer = WRITER.get_or_init(|| writer);
    let has_colours = !writer.has_file && config.format == LogFormat::Text && io::stderr().is_terminal();
    let level = match config.level {
        LogLevel::Debug => "debug",
        LogLevel::Info => "info",
        LogLevel::Warning => "warn",
        LogLevel::Error | LogLevel::Critical => "error",
    };
    // To actix-http it is an error whenever a stranger sends what is no HTTP. Port scanners and workers that call a web port
    // would fill the log, and hide what is one.
    let quiet = "actix_http::h1::dispatcher=off";
    // What a locustfile prints is no entry of a log, and its author expects to see it.
    let printed = "akrida_locust::printed=info";
    // A directive matches by prefix, so this covers every crate of the workspace.
    let own = format!("akrida={level}");
    let filter = EnvFilter::new([&["warn", quiet, printed, &own][..], apart].concat().join(","));
    // Without `log_internal_errors(false)`, a failed write would be reported on standard error, which panics if
    // standard error is closed.
    let lines = layer().with_writer(Indented(move || writer)).log_internal_errors(false);
    let lines = match config.format {
        LogFormat::Text => lines.with_ansi(has_colours).with_target(false).boxed(),
        LogFormat::Json => lines.with_ansi(false).event_format(Json).boxed(),
    };
    let recent =
        layer().with_writer(Indented(|| Recent)).with_ansi(false).with_target(false).log_internal_errors(false);
    let recent = recent.with_filter(filter_fn(|metadata| metadata.target() != AUDIT));
    Ok(tracing_subscriber::registry().with(filter).with(lines).with(recent).try_init()?)
}
