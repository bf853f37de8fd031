//! What a verdict on the measurement means, for those who read it for the first time.

use akrida_results::validity::Verdict;

/// What this verdict means for the results of a run.
#[must_use]
pub fn meaning(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Valid => "the results describe the target",
        Verdict::Degraded => "the run was disturbed: compare the results with care",
        Verdict::Invalid => "the results do not describe the target",
    }
}
