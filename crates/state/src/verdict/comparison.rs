//! What the comparison with its baseline means for the verdict of a run.

use akrida_analysis::figure_change::Outcome;

use crate::baselines::BaselineMode;
use crate::view::RunView;

/// At most one is set.
#[derive(Default)]
pub(super) struct Compared {
    pub(super) flaw: Option<String>,
    pub(super) gap: Option<String>,
    pub(super) inconclusive: Option<String>,
    pub(super) warning: Option<String>,
}

pub(super) fn judge(view: &RunView) -> Compared {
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
