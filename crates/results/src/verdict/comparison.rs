//! What the comparison with its baseline means for the verdict of a run.

use akrida_analysis::figure_change::Outcome;
use akrida_notice::Code;
use akrida_state::baseline_spec::BaselineMode;

use crate::check::{Check, Status};
use crate::view::RunView;

pub(super) fn check(view: &RunView) -> Option<Check> {
    let (mode, comparison) = view.analysis.as_ref()?.comparison.as_ref()?;
    let regressed = format!("regressed against {}", comparison.name_base());
    let (code, status, what) = match (mode, comparison.result) {
        (BaselineMode::Required, Outcome::Regressed) => (Code::Regression, Status::Failed, &*regressed),
        (BaselineMode::Required, Outcome::Inconclusive) => {
            (Code::ComparisonInconclusive, Status::Gap, "the comparison is inconclusive")
        }
        (_, Outcome::Regressed) if comparison.caveats.is_empty() => {
            (Code::Regression, Status::Gap, "regressed against the pinned baseline")
        }
        (_, Outcome::NoBaseline) => (Code::BaselineMissing, Status::Warning, "no baseline"),
        _ => return None,
    };
    Some(Check::new(code, status, format!("{what}: {}", comparison.message)))
}
