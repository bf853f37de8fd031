//! How a run is judged, as it is stored with the run.

use std::sync::Arc;

use akrida_model::layout;
use akrida_notice::selector::Selector;
use serde::Deserialize;

/// The exit code of a run whose locustfile was to choose one, and could not.
pub const NOT_JUDGED: u8 = 2;

/// How a run is judged, beside its thresholds.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Gate {
    /// The exit code of a failed run; 0 lets it pass.
    pub exit_code_on_error: u8,
    /// Whether an INVALID run fails.
    pub fail_on_invalid: bool,
    /// Whether gaps fail it, and an INVALID run fails.
    pub is_strict: bool,
    /// Whether a stop before its time is a gap instead of a failure. Set, too, when its own client stops it.
    pub may_be_stopped: bool,
    /// Before cluster version 8: the texts of its notices `part_unchecked`.
    pub scenario_gaps: Vec<Arc<str>>,
    /// Whether a load shape ends it, so that any stop is before its time.
    #[serde(default)]
    pub has_shape: bool,
    #[serde(default)]
    pub accept_gaps: Vec<Selector>,
    /// The notices that fail it, whatever their level.
    #[serde(default)]
    pub fail_on: Vec<Selector>,
}

layout!(Gate {
    exit_code_on_error, fail_on_invalid, is_strict, may_be_stopped, scenario_gaps
} optional {
    has_shape
} since 7 {
    accept_gaps
} since 8 {
    fail_on
});

/// That of a run which has stored none.
impl Default for Gate {
    fn default() -> Self {
        Self {
            exit_code_on_error: 1,
            fail_on_invalid: false,
            is_strict: false,
            may_be_stopped: true,
            scenario_gaps: Vec::new(),
            has_shape: false,
            accept_gaps: Vec::new(),
            fail_on: Vec::new(),
        }
    }
}
