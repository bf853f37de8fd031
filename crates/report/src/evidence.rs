//! The evidence of a verdict in a few lines, so that a reader sees why a pass is one.

use akrida_results::verdict::evidence::EvidenceResult;
use akrida_results::view::RunView;

/// None until the verdict is final.
pub(crate) fn lines(view: &RunView) -> Vec<String> {
    let verdict = &view.verdict;
    let is_strict = view.gate.as_ref().is_some_and(|gate| gate.is_strict);
    if verdict.evidence.is_empty() && verdict.exit_code.is_some() && is_strict {
        return vec![
            "None is required: the run started before all masters had 0.4.0, and is judged as in 0.3.0".to_owned(),
        ];
    }
    verdict.evidence.iter().map(EvidenceResult::to_text).collect()
}
