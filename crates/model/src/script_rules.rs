//! The rules of a kind of test whose script drives its own load.
//!
//! Such a load is divided once into fixed parts, its segments: one for each worker, which no other can take over after the
//! launch. The rules are values here, and not in the kind's crate, because any master must reach the same verdict from the
//! stored run alone.

use crate::settings::Setting;

/// What the script's own program does, and what a run of it therefore does too.
#[derive(Debug, PartialEq, Eq)]
pub struct ScriptRules {
    /// The program's name in messages. It is also the setting that marks a run, and the capability of workers.
    pub program: &'static str,
    /// The exit code when a threshold is missed.
    pub missed_threshold_code: u8,
    /// The exit code when the run is stopped before the script ends.
    pub stopped_code: u8,
    pub runs_teardown_after_failed_setup: bool,
    /// The rate of failed requests.
    pub failures_metric: &'static str,
    /// The rate of checks that passed.
    pub checks_metric: &'static str,
    /// The counter of iterations that ran.
    pub iterations_metric: &'static str,
    /// The counter of iterations that were due and did not start.
    pub dropped_iterations_metric: &'static str,
}

pub const K6: ScriptRules = ScriptRules {
    program: "k6",
    missed_threshold_code: 99,
    stopped_code: 105,
    runs_teardown_after_failed_setup: false,
    failures_metric: "http_req_failed",
    checks_metric: "checks",
    iterations_metric: "iterations",
    dropped_iterations_metric: "dropped_iterations",
};

/// The rules of the only script kind in the stored formats, which mark a script but do not record its program.
pub const STORED: &ScriptRules = &K6;

impl ScriptRules {
    /// The setting that marks a run of such a script.
    #[must_use]
    pub const fn setting(&self) -> Setting<bool> {
        Setting::new(self.program)
    }
}
