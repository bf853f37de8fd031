//! k6's log in JSON, and its exit codes.

use std::collections::BTreeSet;
use std::process::ExitStatus;

use akrida_kind::runtime::RuntimeError;
use serde::Deserialize;

use crate::limits::WARNINGS_MAX;

pub(crate) const SETUP_TIMED_OUT: u8 = 100;
pub(crate) const TEARDOWN_TIMED_OUT: u8 = 101;
pub(crate) const INVALID_CONFIGURATION: u8 = 104;
pub(crate) const SIGNALLED: u8 = 105;
pub(crate) const EXCEPTION: u8 = 107;
pub(crate) const ABORTED: u8 = 108;
pub(crate) const MARKED_AS_FAILED: u8 = 110;

/// Why k6 has exited: its code and its last error, unless it has crashed.
pub(crate) fn explain_exit(status: ExitStatus, last_error: Option<String>) -> RuntimeError {
    match status.code().and_then(|code| u8::try_from(code).ok()).filter(|code| *code != 0).zip(last_error) {
        Some((exit_code, message)) => RuntimeError { exit_code, message },
        None => RuntimeError::from_cause(format_args!("k6 ended unexpectedly ({status})")),
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct LogLine {
    pub(crate) level: String,
    #[serde(rename = "msg")]
    pub(crate) message: String,
    /// `console` for what the script prints, `stacktrace` for an exception.
    pub(crate) source: String,
    pub(crate) hint: String,
    error: String,
    output: String,
    component: String,
}

impl LogLine {
    pub(crate) fn parse(line: &[u8]) -> Self {
        serde_json::from_slice(line).unwrap_or_else(|_| {
            let message = String::from_utf8_lossy(line).into_owned();
            let is_crash = message.starts_with("panic:") || message.starts_with("fatal error:");
            Self { message, level: if is_crash { "error" } else { "info" }.to_owned(), ..Self::default() }
        })
    }

    /// Whether it is a warning or an error.
    pub(crate) fn is_warning(&self) -> bool {
        matches!(&*self.level, "warning" | "error")
    }

    /// Whether it can be the reason for k6's exit.
    pub(crate) fn is_own_error(&self) -> bool {
        self.level == "error" && self.source != "console"
    }

    pub(crate) fn is_output_error(&self) -> bool {
        self.is_own_error() && (!self.output.is_empty() || self.component == "output-manager")
    }

    pub(crate) fn to_text(&self) -> String {
        join_lines(&if self.error.is_empty() {
            self.message.clone()
        } else {
            format!("{}: {}", self.message, self.error)
        })
    }
}

/// Each warning or error once, those of k6 before those that the script prints.
pub(crate) fn list_warnings(log: &[LogLine]) -> Vec<String> {
    let warnings = log.iter().filter(|line| line.is_warning());
    let texts = BTreeSet::from_iter(warnings.map(|line| (line.source == "console", line.to_text())));
    let rest = (texts.len() > WARNINGS_MAX).then(|| format!("and {} more warnings", texts.len() - WARNINGS_MAX));
    texts.into_iter().map(|(_, text)| text).take(WARNINGS_MAX).chain(rest).collect()
}

pub(crate) fn join_lines(text: &str) -> String {
    text.trim().lines().map(str::trim).collect::<Vec<_>>().join(" ")
}
