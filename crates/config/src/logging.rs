//! The logging settings of a master or worker.

use std::path::PathBuf;

/// The least severe messages to log, as Locust names them.
#[derive(clap::ValueEnum, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[value(rename_all = "UPPER")]
pub enum LogLevel {
    /// Everything.
    Debug,
    /// What happens in the normal course.
    #[default]
    Info,
    /// What may need attention.
    #[value(alias = "WARN")]
    Warning,
    /// What went wrong.
    Error,
    /// What ends the program; there is no such level here, so the same as `Error`.
    Critical,
}

impl LogLevel {
    /// Its name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Debug => "DEBUG",
            Self::Info => "INFO",
            Self::Warning => "WARNING",
            Self::Error => "ERROR",
            Self::Critical => "CRITICAL",
        }
    }
}

/// The form of the log lines.
#[derive(clap::ValueEnum, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    #[default]
    Text,
    /// An object a line, for programs.
    Json,
}

/// Logging settings from the command line and the environment. They override the configuration file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoggingOverrides {
    /// The least severe messages that are logged.
    pub level: Option<LogLevel>,
    /// Their form.
    pub format: Option<LogFormat>,
    /// The file.
    pub file: Option<PathBuf>,
}

/// What is logged, and where to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoggingConfig {
    /// The least severe messages that are logged.
    pub level: LogLevel,
    /// Their form.
    pub format: LogFormat,
    /// The file; standard error if none.
    pub file: Option<PathBuf>,
    /// The size at which the file is put aside and a new one begun; never if `None`.
    pub max_bytes: Option<u64>,
    /// How many files that were put aside are kept.
    pub backups: u32,
}
