//! What the comparison with its baseline means for the verdict of a run.

use akrida_analysis::figure_change::Outcome;
use akrida_state::baseline_spec::BaselineMode;

use crate::view::RunView;

/// At most one is set.
#[derive(Default)]
pub(crate) struct Compared {
    pub(crate) flaw: Option<String>,
    pub(crate) gap: Option<String>,
    pub(crate) inconclusive: Option<String>,
    pub(crate) warning: Option<String>,
}

pub(crate) fn judge(view: &RunView) -> Compared {
    let mut compared = Compared::default();
    let Some((mode, comparison)) = view.analysis.as_ref().and_then(|analysis| analysis.comparison.as_ref()) else {
        return compared;
    };
    let (place, what) = match (mode, comparison.result) {
        (BaselineMode::Required, Outcome::Regressed) => (&mut compared.flaw, "regressed against the baseline"),
        (BaselineMode::Required, Outcome::Inconclusive) => {
            (&mut compared.inconclusive, "the comparison is inconclusive")
        }
        (_, Outcome::Regressed) if comparison.caveats.is_empty() => {
            (&mut compared.gap, "regressed against the pinned baseline")
        }
        (_, Outcome::NoBaseline) => (&mut compared.warning, "no baseline"),
        _ => return compared,
    };
    *place = Some(format!("{what}: {}", comparison.message));
    compared
}
