//! The first steps of every master and worker.

use std::io::Write;

use akrida_kind::logging;
use akrida_kind::options::RunOptions;
use akrida_os::preflight;

/// Starts logging, logs the warnings of the configuration and the notices, and raises the limit of open files. `name` is that of the node;
/// `fallback` takes the lines when no log file is named.
pub(crate) fn begin(
    name: &str,
    warnings: &[String],
    options: &RunOptions,
    fallback: impl Write + Send + 'static,
) -> anyhow::Result<()> {
    logging::start(&options.log, fallback)?;
    akrida_telemetry::logging::change_context(|context| context.node = Some(name.to_owned()));
    warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    logging::log_notices(&options.notices);
    preflight::allow_many_descriptors();
    Ok(())
}
