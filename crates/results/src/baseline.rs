//! Gives a run that is about to start the statistics of its pinned baseline.

use akrida_analysis::comparison::Rules;
use akrida_state::baseline_spec::{BaselineMode, BaselineSpec};
use akrida_state::command::RunSpec;
use akrida_state::run::Run;

use crate::view::RunView;

/// Copies the estimates of the pinned baseline, so that the verdict outlives that run. It takes as long as a view.
pub fn attach_baseline(spec: &mut RunSpec, pinned: &Run) {
    let baseline = spec.baseline.get_or_insert_with(|| BaselineSpec {
        mode: BaselineMode::Advisory,
        rules: Rules::new(None),
        estimates: None,
    });
    if baseline.mode != BaselineMode::Off && spec.against.is_none() {
        baseline.estimates.get_or_insert_with(|| RunView::from_run(pinned).estimates().to_json().into());
    }
}
