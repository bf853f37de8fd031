//! What a script has not delivered. It has no plan to compare with, and its request rate alone hides too much in chance.

use akrida_model::script_rules::STORED;
use akrida_notice::Code;
use akrida_results::view::RunView;
use serde::{Deserialize, Serialize};

/// Since the start of a run, or between two moments; all 0 for other kinds of test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ScriptLoad {
    paused_s: f64,
    dropped: f64,
    iterations: f64,
}

impl ScriptLoad {
    pub(crate) fn from_view(view: &RunView) -> Self {
        if view.script.is_none() {
            return Self::default();
        }
        let sum = |name: &str| view.metrics.0.get(name).map_or(0.0, |values| values.sum().to_f64());
        let pauses = view.evidence.iter().flat_map(|all| &all.checks).filter(|check| check.code == Code::LoadShortfall);
        Self {
            paused_s: pauses.filter_map(|check| Some(check.expected? - check.actual?)).sum(),
            dropped: sum(STORED.dropped_iterations_metric),
            iterations: sum(STORED.iterations_metric),
        }
    }

    pub(crate) fn since(self, earlier: Self) -> Self {
        Self {
            paused_s: self.paused_s - earlier.paused_s,
            dropped: self.dropped - earlier.dropped,
            iterations: self.iterations - earlier.iterations,
        }
    }

    /// Why the load was below this share, if it was.
    pub(crate) fn describe_shortfall(self, least: f64) -> Option<String> {
        let (Self { paused_s, dropped, iterations }, program) = (self, STORED.program);
        let due = dropped + iterations;
        let of_pauses = (paused_s > 0.0).then(|| format!("{program} was paused for {paused_s:.0} s"));
        of_pauses.or_else(|| {
            (iterations < least * due).then(|| format!("{program} dropped {dropped:.0} of {due:.0} iterations"))
        })
    }
}
