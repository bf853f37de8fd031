//! Sets up logging from the options.

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

use akrida_actors::worker::log_notice;
use akrida_config::logging::LogLevel;
use akrida_notice::Notices;
use akrida_os::transient_error::TransientError;
use akrida_telemetry::logging::{self, LoggingError};

use crate::options::Log;

/// In a single-machine run, filters out the master's own status and audit lines, except for run events.
const OF_ONE_MACHINE: [&str; 4] = [
    "akrida_storage=warn",
    "akrida::audit=warn",
    "akrida_node::master=warn",
    "akrida_node::master::duties::event_log=info",
];

/// Writes notices to the log.
pub fn log_notices(notices: &Notices) {
    notices.iter().for_each(|notice| log_notice(notice.code(), &notice.text));
}

/// Starts logging as configured; `fallback` receives the lines if no file is set. Only the first call has an effect.
pub fn start(log: &Log, fallback: impl Write + Send + 'static) -> anyhow::Result<()> {
    static HAS_STARTED: AtomicBool = AtomicBool::new(false);
    if log.skip || HAS_STARTED.swap(true, Ordering::Relaxed) {
        return Ok(());
    }
    // Who asks for everything gets it.
    let is_quiet = log.is_for_one_machine && log.config.level == LogLevel::Info;
    let started = logging::start(&log.config, if is_quiet { &OF_ONE_MACHINE[..] } else { &[] }, fallback);
    started.map_err(|error| match error {
        LoggingError::Thread(_) => anyhow::Error::from(error).context(TransientError::new("cannot start logging")),
        LoggingError::File { .. } | LoggingError::Started(_) => error.into(),
    })
}
