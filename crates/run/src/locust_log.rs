//! Locust's lines of progress, which scripts wait for, where Akrida takes the step in Locust's place. They are logged
//! only under the name `locust`. Locust's runners log the others.

use std::ops::Range;
use std::sync::Once;

use akrida_kind::options::{RunOptions, StartMode};
use akrida_model::stop_reason::StopReason;
use akrida_results::view::RunView;

/// The web port is open.
pub fn log_web_interface(options: &RunOptions, url: &str) {
    if options.locust.is_drop_in && options.mode != StartMode::Headless {
        tracing::info!("Starting web interface at {url}");
    }
}

/// Workers with these numbers have connected.
pub fn log_ready_workers(indexes: Range<usize>) {
    indexes
        .for_each(|index| tracing::info!("Worker (index {index}) reported as ready. {} workers connected.", index + 1));
}

/// Locust's messages about awaited workers differ from Akrida's only in their capital first letter.
#[must_use]
pub fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

pub(crate) fn log_run_end(options: &RunOptions, view: &RunView) {
    let has_reached_limit = options.params.run_time.is_some() && view.run.stop_reason == Some(StopReason::RunTime);
    match options.mode {
        _ if !options.locust.is_drop_in || !has_reached_limit => {}
        StartMode::Headless => tracing::info!("--run-time limit reached, shutting down"),
        StartMode::Autostart { .. } => tracing::info!("--run-time limit reached, stopping test"),
        StartMode::WebUi => {}
    }
}

/// The process stayed after its run for as long as `--autoquit` says.
pub fn log_autoquit(options: &RunOptions) {
    if options.locust.is_drop_in && options.mode != StartMode::Headless {
        tracing::info!("--autoquit time reached, shutting down");
    }
}

/// The process is about to exit. Only the first call logs, which is before the final tables if there are any.
pub fn log_shutdown(is_drop_in: bool, exit_code: i32) {
    static LOGGED: Once = Once::new();
    if is_drop_in {
        LOGGED.call_once(|| tracing::info!("Shutting down (exit code {exit_code})"));
    }
}
