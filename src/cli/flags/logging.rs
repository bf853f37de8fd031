//! The flags for logging.

use std::path::PathBuf;

use akrida_config::logging::LoggingOverrides;
pub use akrida_config::logging::{LogFormat, LogLevel};

/// What is logged.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Logging")]
pub struct LoggingFlags {
    /// Log level [default: INFO]
    #[arg(short = 'L', long, value_name = "LEVEL", ignore_case = true)]
    pub loglevel: Option<LogLevel>,
    /// Log format: text, or one JSON object per line [default: text]
    #[arg(long, value_name = "FORMAT", ignore_case = true)]
    pub log_format: Option<LogFormat>,
    /// Log to this file [default: standard error]
    #[arg(long, value_name = "FILE")]
    pub logfile: Option<PathBuf>,
    /// Do not set up logging
    #[arg(long)]
    pub skip_log_setup: bool,
}

impl LoggingFlags {
    /// What of it wins over a configuration file.
    pub(crate) fn overrides(&self) -> LoggingOverrides {
        LoggingOverrides { level: self.loglevel, format: self.log_format, file: self.logfile.clone() }
    }
}
