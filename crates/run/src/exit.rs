//! The exit codes of the program.

pub use akrida_cluster::verdict::Exit;
use akrida_cluster::verdict::ExitPolicy;

use crate::options::RunOptions;

impl From<&RunOptions> for ExitPolicy {
    fn from(options: &RunOptions) -> Self {
        Self { exit_code_on_error: options.exit_code_on_error, fail_on_invalid: options.fail_on_invalid }
    }
}
