//! What a verdict on the measurement means, for those who read it for the first time.

use akrida_state::view::validity::Verdict;

/// What the figures of a run with this verdict are worth.
#[must_use]
pub fn meaning(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Valid => "the figures describe the target",
        Verdict::Degraded => "something disturbed the run: compare the figures with care",
        Verdict::Invalid => "the figures do not describe the target",
    }
}
