//! The accounts of a verdict in a few lines, so that a reader sees why a pass is one.

use akrida_results::verdict::account::AccountResult;
use akrida_results::view::RunView;

/// None until the verdict is final.
pub(crate) fn lines(view: &RunView) -> Vec<String> {
    let verdict = &view.verdict;
    let is_strict = view.gate.as_ref().is_some_and(|gate| gate.is_strict);
    if verdict.accounts.is_empty() && verdict.exit_code.is_some() && is_strict {
        return vec!["No accounts: the run started before all masters had 0.4.0, and is judged as in 0.3.0".to_owned()];
    }
    verdict.accounts.iter().map(AccountResult::to_text).collect()
}
