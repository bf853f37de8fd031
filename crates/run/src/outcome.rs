//! Evaluates a run (`akrida_cluster::verdict`) under the options of this process.

use akrida_cluster::verdict::{Circumstances, Exit, Verdict, evaluate};
use akrida_state::view::RunView;

use crate::options::{RunOptions, StartMode};

/// The exit code of a run that has ended, and the reason unless it passed. `locustfile_code` is the exit code that the
/// code of a locustfile gives it.
pub fn of(
    view: &RunView,
    locustfile_code: Option<u8>,
    is_stopped_from_here: bool,
    options: &RunOptions,
) -> (Exit, Option<String>) {
    // Beside the web UI, whoever looks at it may end the run.
    let may_be_stopped = is_stopped_from_here || options.mode != StartMode::Headless;
    let Verdict { exit, reason } =
        evaluate(view, Circumstances { policy: options.into(), locustfile_code, may_be_stopped });
    (exit, reason)
}
